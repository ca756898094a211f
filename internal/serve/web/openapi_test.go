package web

import (
	"archive/zip"
	"bufio"
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"mime"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/lagtest"
	"github.com/kraftside/kraftside/web/api"
)

// openAPIDocument is the file of which the server embeds a compressed copy.
//
//go:embed openapi.json
var openAPIDocument string

// contract validates requests and responses against an OpenAPI document. Unlike the published document, it rejects
// undocumented fields. Besides the tests in this file, it checks every response of a scenario's get and post methods.
type contract struct {
	document any
	paths    *http.ServeMux

	mu       sync.Mutex
	compiler *jsonschema.Compiler
}

var published = sync.OnceValues(func() (*contract, error) { return newContract(openAPIDocument) })

func publishedContract(tb testing.TB) *contract {
	c, err := published()
	require.NoError(tb, err)
	return c
}

func newContract(text string) (*contract, error) {
	document, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
	if err != nil {
		return nil, err
	}
	c := &contract{document: document, paths: http.NewServeMux(), compiler: jsonschema.NewCompiler()}
	for _, schema := range c.at("/components/schemas") {
		if schema := schema.(map[string]any); schema["properties"] != nil {
			schema["additionalProperties"] = false
		}
	}
	for path := range c.at("/paths") {
		if path == "/" {
			path = "/{$}"
		}
		c.paths.Handle(path, http.NotFoundHandler())
	}
	c.compiler.AssertFormat()
	return c, c.compiler.AddResource("openapi.json", document)
}

// at returns the object at a JSON pointer, or nil.
func (c *contract) at(pointer string) map[string]any {
	object, _ := c.document.(map[string]any)
	for _, key := range strings.Split(pointer, "/")[1:] {
		object, _ = object[strings.ReplaceAll(key, "~1", "/")].(map[string]any)
	}
	return object
}

func escapePointer(key string) string { return strings.ReplaceAll(key, "/", "~1") }

// operation returns the pointer to r's operation or, failing that, to another one on its path. It returns "" if the path is
// not documented.
func (c *contract) operation(r *http.Request) string {
	_, pattern := c.paths.Handler(r)
	item := "/paths/" + escapePointer(strings.TrimSuffix(pattern, "{$}"))
	for _, method := range []string{strings.ToLower(r.Method), "get", "post"} {
		if c.at(item)[method] != nil {
			return item + "/" + method
		}
	}
	return ""
}

// validate checks JSON against the schema at a pointer.
func (c *contract) validate(pointer string, body []byte) error {
	c.mu.Lock()
	schema, err := c.compiler.Compile("openapi.json#" + (&url.URL{Fragment: pointer}).EscapedFragment())
	c.mu.Unlock()
	if err != nil {
		return err
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(body))
	if err != nil {
		return err
	}
	return schema.Validate(value)
}

// checkResponse checks the status, media type and body of the response to r.
func (c *contract) checkResponse(r *http.Request, w *httptest.ResponseRecorder) error {
	operation := c.operation(r)
	if operation == "" {
		if w.Code == http.StatusOK {
			return errors.New("the route is not documented")
		}
		return c.validate("/components/schemas/Error", w.Body.Bytes())
	}
	response := operation + "/responses/" + strconv.Itoa(w.Code)
	if ref, ok := c.at(response)["$ref"].(string); ok {
		response = strings.TrimPrefix(ref, "#")
	}
	mediaType, _, _ := mime.ParseMediaType(w.Header().Get("Content-Type"))
	content := response + "/content/" + escapePointer(mediaType)
	if c.at(content) == nil {
		return fmt.Errorf("status %d with media type %q is not documented", w.Code, mediaType)
	}
	if mediaType != "application/json" {
		return nil
	}
	return c.validate(content+"/schema", w.Body.Bytes())
}

// checkRequest checks that r's query parameters are documented, and that its body is valid.
func (c *contract) checkRequest(r *http.Request, body string) error {
	operation := c.operation(r)
	documented, _ := c.at(operation)["parameters"].([]any)
	for name := range r.URL.Query() {
		if !slices.ContainsFunc(documented, func(p any) bool { return p.(map[string]any)["name"] == name }) {
			return fmt.Errorf("the parameter %s is not documented", name)
		}
	}
	if body == "" {
		return nil
	}
	return c.validate(operation+"/requestBody/content/application~1json/schema", []byte(body))
}

// localRequest returns a request from a local client. text is a path, followed by a space and a body for a POST.
func localRequest(text string) (r *http.Request, body string) {
	method := http.MethodGet
	path, body, isPost := strings.Cut(text, " ")
	if isPost {
		method = http.MethodPost
	}
	r = httptest.NewRequest(method, path, strings.NewReader(body))
	r.RemoteAddr, r.Host = "127.0.0.1:5000", "localhost:9464"
	return r, body
}

// serveChecked sends r to h, and fails the test unless the response matches the document.
func serveChecked(tb testing.TB, h http.Handler, r *http.Request) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	require.NoError(tb, publishedContract(tb).checkResponse(r, w), "%s %.200s", r.Method, r.URL)
	return w
}

// recordedServer returns a server for the logs of a real cluster with all four group types.
func recordedServer(t *testing.T) *Server {
	archive, err := zip.OpenReader("testdata/recording.zip")
	require.NoError(t, err)
	defer archive.Close()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, archive))
	p, err := pipeline.New(pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All, ClusterID: "UKuOxnYsTdq8vPmNqJxjlQ"})
	require.NoError(t, err)
	partitions, err := filepath.Glob(filepath.Join(dir, "__consumer_offsets-*"))
	require.NoError(t, err)
	require.NoError(t, offsetslog.ReadFiles(t.Context(), partitions, p.GroupsSink()))
	require.NoError(t, metadatalog.ReadDir(filepath.Join(dir, "__cluster_metadata-0"), -1, p.MetadataSink()))
	p.Finish()
	now := time.Date(2026, 11, 29, 22, 50, 0, 0, time.UTC)
	p.Tick(now)
	o := Options{
		View: p.View, Now: func() time.Time { return now }, TraceURL: "https://jaeger.example/trace/{traceId}",
		Metrics: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "a_metric 1\n") }),
	}
	o.Access.AnyLocalUser = true // the requests have no socket
	s, err := New(o)
	require.NoError(t, err)
	return s
}

// The document has the same paths as the server, with the same methods and the same need for credentials.
func TestOpenAPIRoutes(t *testing.T) {
	c, s := publishedContract(t), singleSidecar(t, Access{DistrustLoopback: true}).server
	var registered []string
	for pattern := range s.handlers() {
		registered = append(registered, strings.TrimSuffix(strings.TrimPrefix(pattern, "GET "), "{$}"))
	}
	require.ElementsMatch(t, registered, slices.Collect(maps.Keys(c.at("/paths"))))

	for _, path := range registered {
		r, _ := localRequest(path)
		r.Method = http.MethodDelete
		w := serveChecked(t, s, r)
		require.Equal(t, http.StatusMethodNotAllowed, w.Code, path)
		methods := strings.Split(strings.ToLower(strings.Replace(w.Header().Get("Allow"), ", HEAD", "", 1)), ", ")
		require.ElementsMatch(t, methods, slices.Collect(maps.Keys(c.at("/paths/"+escapePointer(path)))), path)

		for _, method := range methods {
			r.Method = strings.ToUpper(method)
			_, public := c.at(c.operation(r))["security"]
			require.Equal(t, public, serveChecked(t, s, r).Code != http.StatusForbidden, path)
		}
	}
}

// recordedRequests lists requests to recordedServer by their expected status.
var recordedRequests = map[int][]string{
	http.StatusOK: {
		"/", "/page.js", "/page.css", "/icon.svg", "/licences.txt", "/manual?page=README.md", "/healthz", "/metrics",
		"/v1/openapi.json", "/v1/status?local=true", "/v1/brokers", "/v1/brokers?detail=true", "/v1/risks", "/v1/risks?local=true", "/v1/verify",
		"/v1/groups", "/v1/groups?limit=1&after=AW1haWxlcg&bytes=100000&type=share,consumer&match=.",
		"/v1/summaries", "/v1/summaries?verdict=stale&state=Stable",
		"/v1/groups/archive", "/v1/groups/fulfilment", "/v1/groups/loyalty", "/v1/groups/reports",
		"/v1/groups/payments/rebalances?last=50", "/v1/groups/payments/rebalances?epoch=4&since=2026-01-01T00:00:00Z",
		`/v1/groups/payments {"events":[]}`,
		`/v1/groups/payments/rebalances {"events":[{"kind":"denied","at":"2026-01-01T00:00:00Z","line":"x"}]}`,
		"/v1/groups/loyalty/rebalances", "/v1/groups/reports/rebalances",
		"/v1/rebalances?limit=1000", "/v1/rebalances?limit=1&since=2026-01-01T00:00:00Z",
		"/v1/explanation?group=payments", "/v1/explanation?group=reports",
		"/v1/explanation?group=payments&epoch=4&utcOffset=60",
		"/v1/advice", "/v1/advice?group=payments&since=2026-01-01T00:00:00Z",
		"/v1/offset-events", "/v1/offset-events?group=payments&topic=orders&since=2026-01-01T00:00:00Z",
		`/v1/broker-log {"group":"payments","topics":["orders"],"offsetsPartition":0,"hosts":["10.0.0.1"]}`,
		"/v1/diagnosis", "/v1/diagnosis?broker=2", "/v1/diagnosis?topic=orders", "/v1/incidents?subjects=all",
		"/v1/diagnosis?broker=2&detail=true", "/v1/diagnosis?topic=orders&detail=true",
		"/v1/snapshot?readings&claims&records", "/v1/incidents", "/v1/incidents?group=payments&severity=critical&since=2026-01-01T00:00:00Z",
		"/v1/lag?group=payments", "/v1/report", "/v1/report?group=payments&since=2026-01-01T00:00:00Z", "/v1/summaries?keywords=true",
		"/v1/evidence", "/v1/evidence?group=payments&markdown=true", "/v1/evidence?broker=2&at=2026-01-01T00:00:00Z", "/v1/evidence?topic=orders",
		"/v1/coverage", "/v1/coverage?group=payments",
		"/v1/changes?limit=1000", "/v1/changes?topic=returns&limit=1",
		"/v1/timeline", "/v1/timeline?last=1m&group=mailer&match=.&search=mail&until=2026-11-29T22:49:00Z",
		"/v1/topics", "/v1/topics?match=^o", "/v1/topics/orders", "/v1/subscriptions?first=a&last=z",
		`/v1/whatif [{"kind":"addPartitions","topic":"orders","partitions":12},{"kind":"deleteTopic","topic":"returns"}]`,
		`/v1/whatif [{"kind":"reassign","plan":{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[2]}]}}]`,
		`/v1/whatif?limit=1 [{"kind":"rack","broker":2,"rack":"rack-7"},{"kind":"restartBroker","broker":3}]`,
	},
	http.StatusBadRequest: {
		"/v1/groups?verdict=good", "/v1/summaries?match=(", "/v1/verify?limit=0", "/v1/topics?after=!",
		"/v1/groups/payments/rebalances?epoch=x", "/v1/rebalances?since=x", "/v1/explanation", "/v1/advice?since=x",
		"/v1/changes?after=x", "/v1/timeline?last=x", "/v1/subscriptions?%zz", "/v1/whatif {}",
		"/v1/evidence?at=x", "/v1/diagnosis?broker=x", "/v1/offset-events?after=x", "/v1/incidents?severity=x", "/v1/coverage?%zz", "/v1/lag", "/v1/report?incident=x",
		"/v1/groups/payments []", "/v1/broker-log []",
	},
	http.StatusNotFound: {
		"/v1/evidence?group=none", "/v1/diagnosis?broker=77", "/v1/nothing", "/v1/report?group=none", "/v1/groups/none", "/v1/groups/none/rebalances", "/v1/topics/none", "/v1/ends {}",
		"/v1/explanation?group=payments&id=x", `/v1/whatif [{"kind":"deleteTopic","topic":"none"}]`,
	},
	http.StatusServiceUnavailable:    {"/readyz"}, // files have no high watermark
	http.StatusRequestEntityTooLarge: {"/v1/whatif " + strings.Repeat(" ", maxPlanBytes+1), "/v1/groups/a " + strings.Repeat(" ", maxEvidenceBytes+1)},
}

func TestOpenAPIResponses(t *testing.T) {
	c, s := publishedContract(t), recordedServer(t)
	// TestOpenAPIEvents, TestOpenAPIEnds, TestBackfillSurvivesRollingRestart and TestScenarios cover these routes.
	succeeded := map[string]bool{
		"/paths/~1v1~1events/get": true, "/paths/~1v1~1ends/post": true, "/paths/~1readyz/get": true,
		"/paths/~1v1~1backfill/post": true,
	}
	for status, requests := range recordedRequests {
		for _, text := range requests {
			r, body := localRequest(text)
			require.Equal(t, status, serveChecked(t, s, r).Code, "%.200s", text)
			if status == http.StatusOK {
				require.NoError(t, c.checkRequest(r, body), text)
				succeeded[c.operation(r)] = true
			}
		}
	}
	for path := range c.at("/paths") {
		item := "/paths/" + escapePointer(path)
		for method := range c.at(item) {
			require.Contains(t, succeeded, item+"/"+method, "recordedRequests needs a successful request for every route")
		}
	}
}

func TestOpenAPIServed(t *testing.T) {
	s := singleSidecar(t, Access{TokenFile: writeFile(t, "tokens", "secret\n"), DistrustLoopback: true}).server
	r, _ := localRequest("/v1/openapi.json")
	require.Equal(t, http.StatusUnauthorized, serveChecked(t, s, r).Code)
	r.Header.Set("Authorization", "Bearer secret")
	require.True(t, serveChecked(t, s, r).Body.String() == openAPIDocument, "openapi.json.gz is out of date; run go test ./web/api -rewrite")
}

// The handler that stands in for a Server responds with a different body than the Server's own errors.
func TestOpenAPINotReady(t *testing.T) {
	h := notReady(func() []api.Reason { return []api.Reason{{What: "no configuration", Do: "create it"}} })
	for path := range publishedContract(t).at("/paths") {
		r, _ := localRequest(path)
		serveChecked(t, h, r)
	}
}

// Recordings have no consumer lag, so this test uses a simulated broker.
func TestOpenAPILag(t *testing.T) {
	var w *lagtest.World
	synctest.Test(t, func(t *testing.T) {
		w = lagtest.New(t, nil)
		w.Trouble()
	})
	s, err := New(Options{View: w.View, Now: w.Now, Access: Access{AnyLocalUser: true}, Lag: func() *lag.Tracker { return w.Tracker }})
	require.NoError(t, err)
	paths := []string{"/v1/status", "/v1/groups", "/v1/summaries"}
	for g := range w.View().GroupsFrom("") {
		paths = append(paths, groupPath(g.ID))
	}
	for _, path := range paths {
		r, _ := localRequest(path)
		require.Contains(t, serveChecked(t, s, r).Body.String(), `"lag":{`, path)
	}
}

func TestOpenAPIEnds(t *testing.T) {
	orders := lag.Partition{Topic: "orders"}
	var failed error
	s := newScenario(t).add(1, pipeline.Options{Scope: pipeline.Local}, func(o *Options) {
		o.Ends = func(context.Context, kafka.NodeID, *lag.Question) (*lag.Answer, error) {
			return &lag.Answer{
				Ends:  []lag.End{{Partition: orders, End: 70}},
				Found: []lag.Found{{Partition: orders, Note: lag.OpenTransaction, Bytes: 1, Unfinished: true}},
			}, failed
		}
	}).server
	const request = `/v1/ends {"ends":[{"topic":"orders","partition":0}]}`
	r, body := localRequest(request)
	require.NoError(t, publishedContract(t).checkRequest(r, body))
	require.Equal(t, http.StatusOK, serveChecked(t, s, r).Code)
	failed = errors.New("the broker is down")
	r, _ = localRequest(request)
	require.Equal(t, http.StatusServiceUnavailable, serveChecked(t, s, r).Code)
}

func TestOpenAPIEvents(t *testing.T) {
	s := recordedServer(t)
	server := httptest.NewServer(s)
	defer server.Close()
	response, err := server.Client().Get(server.URL + "/v1/events")
	require.NoError(t, err)
	defer response.Body.Close()
	for change := range s.o.View().Changes(math.MaxInt64) {
		s.o.Events.OnChange(change)
	}
	for rebalance := range s.o.View().AllRebalances() {
		s.o.Events.OnRebalance(rebalance)
	}
	s.o.Events.close()

	events := "/paths/~1v1~1events/get/responses/200/content/" + escapePointer(response.Header.Get("Content-Type")) +
		"/x-events/"
	kind, seen := "", map[string]bool{}
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		switch field, value, _ := strings.Cut(lines.Text(), ": "); field {
		case "event":
			kind, seen[value] = value, true
		case "data":
			require.NoError(t, publishedContract(t).validate(events+kind, []byte(value)))
		}
	}
	require.Equal(t, map[string]bool{"change": true, "rebalance": true}, seen)

	r, _ := localRequest("/v1/events")
	require.Equal(t, http.StatusServiceUnavailable, serveChecked(t, s, r).Code)
}

// A real response fails validation if the document is wrong.
func TestOpenAPIDetectsMistakes(t *testing.T) {
	r, _ := localRequest("/v1/groups/payments")
	w := serveChecked(t, recordedServer(t), r)
	const group, hash = "/components/schemas/Group", "/components/schemas/MetadataHash"
	for want, mistake := range map[string]func(*contract){
		"additional properties 'scheme' not allowed": func(c *contract) { delete(c.at(hash+"/properties"), "scheme") },
		"missing property 'lag'":                     func(c *contract) { c.at(group)["required"] = []any{"lag"} },
		"got number, want string":                    func(c *contract) { c.at(group + "/properties/epoch")["type"] = "string" },
		"at '/type': value must be":                  func(c *contract) { c.at(group + "/properties/type")["enum"] = []any{"share"} },
		"status 200":                                 func(c *contract) { delete(c.at(c.operation(r)+"/responses"), "200") },
	} {
		c, err := newContract(openAPIDocument)
		require.NoError(t, err)
		mistake(c)
		require.ErrorContains(t, c.checkResponse(r, w), want)
	}
}

package surface_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/test/surface"
	"github.com/kraftside/kraftside/web"
	"github.com/kraftside/kraftside/web/api"
)

// routes lists every route, its response type, and sample requests that cover all of its parameters.
var routes = []struct {
	path     string
	answer   any
	requests []string
}{
	{"GET /healthz", struct {
		Healthy bool `json:"healthy"`
	}{}, []string{"/healthz"}},
	{"GET /readyz", struct {
		Ready   bool         `json:"ready"`
		Reasons []api.Reason `json:"reasons"`
	}{}, []string{"/readyz"}},
	{"GET /v1/status", api.Status{}, []string{"/v1/status"}},
	{"GET /v1/groups", api.Groups[api.Group]{}, []string{
		"/v1/groups", "/v1/groups?type=share,classic", "/v1/groups?verdict=stale", "/v1/groups?state=Stable", "/v1/groups?state=Empty", "/v1/groups?match=^p",
		"/v1/groups?limit=2", "/v1/groups?limit=4&after=AW1haWxlcg", "/v1/groups?bytes=1", "/v1/groups?local=true",
	}},
	{"GET /v1/groups/{group}", api.Group{}, []string{"/v1/groups/archive", "/v1/groups/fulfilment", "/v1/groups/loyalty", "/v1/groups/reports"}},
	{"GET /v1/groups/{group}/rebalances", api.Rebalances{}, []string{
		"/v1/groups/payments/rebalances", "/v1/groups/payments/rebalances?last=2", "/v1/groups/payments/rebalances?epoch=4",
		"/v1/groups/payments/rebalances?since=2026-11-29T22:48:57Z", "/v1/groups/loyalty/rebalances", "/v1/groups/reports/rebalances",
	}},
	{"GET /v1/rebalances", api.RebalanceList{}, []string{"/v1/rebalances", "/v1/rebalances?since=2026-11-29T22:48:57Z", "/v1/rebalances?limit=3"}},
	{"GET /v1/offset-events", api.OffsetEventList{}, []string{"/v1/offset-events", "/v1/offset-events?group=payments&topic=orders&since=2026-11-29T22:48:57Z"}},
	{"GET /v1/incidents", api.IncidentList{}, []string{"/v1/incidents", "/v1/incidents?group=payments&severity=critical&since=2026-11-29T22:48:57Z"}},
	{"GET /v1/diagnosis", api.SubjectDiagnosis{}, []string{"/v1/diagnosis", "/v1/diagnosis?broker=2", "/v1/diagnosis?topic=orders"}},
	{"GET /v1/advice", api.Groups[api.GroupAdvice]{}, []string{"/v1/advice", "/v1/advice?group=payments", "/v1/advice?since=2026-11-29T22:48:57Z", "/v1/advice?limit=2"}},
	{"GET /v1/changes", api.ChangeList{}, []string{
		"/v1/changes", "/v1/changes?since=2026-11-29T22:48:57Z", "/v1/changes?topic=returns", "/v1/changes?limit=3",
	}},
	{"GET /v1/timeline", api.Timeline{}, []string{
		"/v1/timeline", "/v1/timeline?last=1m", "/v1/timeline?since=2026-11-29T22:48:57Z&until=2026-11-29T22:49:00Z", "/v1/timeline?group=mailer", "/v1/timeline?match=^p",
	}},
	{"GET /v1/explanation", api.Explanation{}, []string{"/v1/explanation?group=payments", "/v1/explanation?group=payments&epoch=4&utcOffset=60"}},
	{"GET /v1/summaries", api.Groups[api.Summary]{}, []string{"/v1/summaries", "/v1/summaries?verdict=stale"}},
	{"GET /v1/brokers", api.BrokerList{}, []string{"/v1/brokers"}},
	{"GET /v1/verify", api.Groups[api.Group]{}, []string{"/v1/verify"}},
	{"GET /v1/topics", api.TopicList[api.Topic]{}, []string{"/v1/topics", "/v1/topics?limit=2", "/v1/topics?match=^o"}},
	{"GET /v1/topics/{topic}", api.OneTopic{}, []string{"/v1/topics/orders"}},
	{"GET /v1/subscriptions", api.SubscriptionList{}, []string{"/v1/subscriptions?first=orders&last=points"}},
	{"POST /v1/whatif", api.Whatif[api.Prediction]{}, []string{
		`/v1/whatif [{"kind":"addPartitions","topic":"orders","partitions":12},{"kind":"createTopic","topic":"late","partitions":3},{"kind":"deleteTopic","topic":"returns"}]`,
		`/v1/whatif [{"kind":"reassign","plan":{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[2]}]}}]`,
		`/v1/whatif [{"kind":"rack","broker":2,"rack":"rack-7"},{"kind":"restartBroker","broker":3},{"kind":"unregisterBroker","broker":3}]`,
		`/v1/whatif [{"kind":"moveCoordinator","partition":1,"broker":3}]`,
	}},
	{"GET /v1/openapi.json", new(any), []string{"/v1/openapi.json"}}, // only the route is a promise
	{"POST /v1/ends", lag.Answer{}, nil},                             // only served in sidecar mode
	{"POST /v1/backfill", new(any), nil},                             // only for peers
	{"POST /v1/broker-log", api.BrokerLog{}, nil},                    // only for peers
	{"POST /v1/traffic", new(any), nil},                              // only for peers
	{"GET /v1/testimony", new(any), nil},                             // only for peers
	{"GET /v1/alert-records", new(any), nil},                         // only for peers
	{"GET /v1/alert-claims", new(any), nil},                          // only for peers
	{"GET /v1/lag", api.LagHistory{}, []string{"/v1/lag?group=payments"}},
	{"GET /v1/report", api.Report{}, []string{"/v1/report"}},
	{"GET /v1/coverage", api.Coverage{}, []string{"/v1/coverage", "/v1/coverage?group=payments"}},
	{"errors", api.Error{}, []string{
		"/v1/nothing", "/v1/groups/nobody", "/v1/groups/nobody/rebalances", "/v1/topics/nothing", "/v1/groups?verdict=good", "/v1/groups?limit=none",
		"/v1/whatif", "/v1/groups []", `/v1/whatif [{"kind":"upgrade","from":"4.0"}]`, `/v1/whatif [{"kind":"deleteTopic","topic":"nothing"}]`,
	}},
}

// TestSurfaceHTTP checks the routes and their JSON fields by querying a server that replays the recorded cluster.
func TestSurfaceHTTP(t *testing.T) {
	p, err := replay(surface.Recording(t))
	require.NoError(t, err)
	events := web.NewEvents()
	server := serve(t, p, events)
	all := make(surface.Promises)
	for _, route := range routes {
		all.Add(route.path)
		var answers [][]byte
		for _, request := range route.requests {
			answers = append(answers, ask(t, all, server.URL, request))
		}
		all.AddJSON(t, route.path, reflect.TypeOf(route.answer), answers...)
	}
	addEvents(t, all, server.URL, p.View(), events)
	surface.Check(t, "http", all)
}

func serve(t *testing.T, p *pipeline.Pipeline, events *web.Events) *httptest.Server {
	handler, err := web.New(web.Options{
		View: p.View, Version: "1.2.3", ClusterName: "prod", GroupsSource: "dir", Events: events,
		ClusterID:      func() string { return "aaaaaaaaaaaaaaaaaaaaaa" },
		MetadataSource: func() string { return "dir" },
		Store:          func() store.Status { return store.Status{Persisting: true, Bytes: 4096} },
		Now:            func() time.Time { return time.Date(2026, 11, 29, 22, 50, 0, 0, time.UTC) },
	})
	require.NoError(t, err)
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server
}

// ask sends a request, as a POST if it has a body, and adds its status as a promise. If the request has parameters, it
// also adds the number of results.
func ask(t *testing.T, all surface.Promises, url, request string) []byte {
	path, body, isPost := strings.Cut(request, " ")
	method := http.MethodGet
	if isPost {
		method = http.MethodPost
	}
	r, err := http.NewRequestWithContext(t.Context(), method, url+path, strings.NewReader(body))
	require.NoError(t, err)
	w, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer w.Body.Close()
	answer, err := io.ReadAll(w.Body)
	require.NoError(t, err)
	name := "request " + method + " " + request
	all.Add(name, fmt.Sprint("status ", w.StatusCode), w.Header.Get("Content-Type"))
	if !isPost && !strings.Contains(path, "?") {
		return answer
	}
	var fields map[string]any
	require.NoError(t, json.Unmarshal(answer, &fields), "%s: %s", request, answer)
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		if list, is := fields[field].([]any); is {
			all.Add(name, fmt.Sprintf("%d %s", len(list), field))
		}
	}
	return answer
}

// eventTypes maps each event kind to the type of its data.
var eventTypes = map[string]reflect.Type{"change": reflect.TypeFor[api.Change](), "rebalance": reflect.TypeFor[api.Rebalance]()}

// addEvents adds promises for the event stream.
func addEvents(t *testing.T, all surface.Promises, url string, v *pipeline.View, events *web.Events) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second) // in case an event is no longer sent
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/v1/events", nil)
	require.NoError(t, err)
	w, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer w.Body.Close()
	lines := bufio.NewScanner(w.Body)
	require.True(t, lines.Scan(), "the event stream did not confirm the subscription")
	for change := range v.Changes(math.MaxInt64) {
		events.OnChange(change)
		break
	}
	for rebalance := range v.NewestRebalances() {
		events.OnRebalance(rebalance)
		break
	}
	seen := make(map[string]bool)
	for kind := ""; len(seen) < len(eventTypes) && lines.Scan(); {
		switch field, value, _ := strings.Cut(lines.Text(), ": "); field {
		case "event":
			kind = value
		case "data":
			seen[kind] = true
			all.AddJSON(t, "GET /v1/events "+kind, eventTypes[kind], []byte(value))
		}
	}
}

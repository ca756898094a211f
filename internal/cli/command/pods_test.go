//go:build !beside

package command

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/app/demo"
	"github.com/kraftside/kraftside/internal/app/demo/recordedpods"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/test/harness/podfaults"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// recordedShop serves a recording of test/live/node at one of its snapshots.
type recordedShop struct {
	snapshot *recording.Snapshot
	// server is the flag that selects the sidecar. kubeconfig has the contexts viewer and tenant, as in test/live/node.
	server, kubeconfig string
}

func serveShop(t *testing.T, p *demo.Player, s *recording.Snapshot) *recordedShop {
	require.NoError(t, recording.Of(p).PlayTo(t.Context(), s.At))
	handler, err := demoHandler(p, s)
	require.NoError(t, err)
	return serveShopWith(t, s, handler, remembering(recordedpods.Server(s)))
}

// remembering repeats the responses of a handler. Most groups' queries are the same, and filtering a recorded list is slow.
func remembering(h http.Handler) http.Handler {
	var responses sync.Map
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		known, isKnown := responses.Load(r.URL.String())
		if !isKnown {
			recorder := httptest.NewRecorder()
			h.ServeHTTP(recorder, r)
			known, _ = responses.LoadOrStore(r.URL.String(), recorder)
		}
		response := known.(*httptest.ResponseRecorder)
		w.WriteHeader(response.Code)
		_, _ = w.Write(response.Body.Bytes()) // the client is gone
	})
}

// serveShopWith serves a sidecar and an API server.
func serveShopWith(t *testing.T, s *recording.Snapshot, handler, recorded http.Handler) *recordedShop {
	sidecar := httptest.NewServer(handler)
	t.Cleanup(sidecar.Close)
	api := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, http.MethodGet, r.Method)
		assert.NotRegexp(t, `secrets|configmaps|/exec`, r.URL.Path)
		if r.Header.Get("Authorization") != "Bearer viewer" && !strings.Contains(r.URL.Path, "/namespaces/shop/") {
			http.Error(w, `{"message":"forbidden"}`, http.StatusForbidden)
			return
		}
		recorded.ServeHTTP(w, r)
	}))
	t.Cleanup(api.Close)
	shop := &recordedShop{s, "--server " + sidecar.URL, filepath.Join(t.TempDir(), "config")}
	require.NoError(t, os.WriteFile(shop.kubeconfig, fmt.Appendf(nil, `{apiVersion: v1, kind: Config, current-context: viewer,
		clusters: [{name: c, cluster: {server: %q, insecure-skip-tls-verify: true}}, {name: down, cluster: {server: "https://127.0.0.1:1"}}],
		users: [{name: viewer, user: {token: viewer}}, {name: tenant, user: {token: tenant}}],
		contexts: [{name: viewer, context: {cluster: c, user: viewer}}, {name: tenant, context: {cluster: c, user: tenant, namespace: shop}},
		{name: lost, context: {cluster: c, user: tenant}}, {name: down, context: {cluster: down, user: viewer}}]}`, api.URL), 0o600))
	return shop
}

// run omits the path of the kubeconfig from the printed commands.
func (s *recordedShop) run(t *testing.T, line string) string {
	got := runLine(line + " " + s.server + " --kubeconfig " + s.kubeconfig)
	require.Zero(t, got.code, got.stderr)
	return strings.ReplaceAll(got.stdout, " --kubeconfig "+s.kubeconfig, "")
}

func (s *recordedShop) check(t *testing.T, cases []podfaults.Case) (transcript string) {
	var list struct {
		Items []struct{ Metadata struct{ Name string } }
	}
	require.NoError(t, json.Unmarshal(s.snapshot.Lists["pods"], &list))
	var pods []string
	for _, pod := range list.Items {
		pods = append(pods, pod.Metadata.Name)
	}
	age := time.Duration(s.snapshot.At-s.snapshot.FaultAt) * time.Millisecond
	for _, c := range cases {
		line := strings.Join(append([]string{"explain", c.Group, "--pods"}, c.Flags...), " ")
		t.Run(fmt.Sprint(c.Group, "/", age.Truncate(time.Minute)), func(t *testing.T) {
			out := s.run(t, line)
			transcript += fmt.Sprintf("$ kraftside %s   # after %v\n%s\n", line, age.Truncate(time.Second), out)
			if c.Check(t, out, age, pods); c.Group != "twin" && age > 2*podfaults.Settled { // twin is unique in its namespace
				c.Check(t, s.run(t, line+" --context tenant"), age, pods)
			}
		})
	}
	return transcript
}

func readShop(t *testing.T, name string) *demo.Recording {
	archive, err := os.ReadFile("testdata/" + name + ".zip")
	require.NoError(t, err)
	r, err := demo.Read(archive)
	require.NoError(t, err)
	return r
}

// replayShop checks the cases at each snapshot of a recording, and returns the last one.
func replayShop(t *testing.T, name string, cases []podfaults.Case) (shop *recordedShop, transcript string) {
	p, err := demo.New(readShop(t, name), demo.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, p.Close()) })
	for _, snapshot := range recording.Of(p).Snapshots() {
		shop = serveShop(t, p, &snapshot)
		transcript += shop.check(t, cases)
	}
	return shop, transcript
}

func checkTranscript(t *testing.T, name, transcript string) {
	if flag.Lookup("rewrite").Value.String() == "true" {
		require.NoError(t, os.WriteFile("testdata/"+name+".txt", []byte(transcript), 0o644))
	}
	golden, err := os.ReadFile("testdata/" + name + ".txt")
	require.NoError(t, err)
	assert.Equal(t, string(golden), transcript, "run go test -run %s -rewrite, and review the diff", t.Name())
}

// recordedPlatform omits the case whose log was not recorded.
var recordedPlatform = slices.DeleteFunc(slices.Clone(podfaults.Platform), func(c podfaults.Case) bool { return c.IsBusy })

func TestPlatformFaults(t *testing.T) {
	sampling.Skip(t)
	shop, transcript := replayShop(t, "platform", recordedPlatform)
	for _, line := range []string{"explain lost-set --pods -o wide", "explain pod-set --workload sps/pod-set", "explain argo-ref --workload deploy/argo-ref"} {
		transcript += "$ kraftside " + line + "\n" + shop.run(t, line) + "\n"
	}
	checkTranscript(t, "platform", transcript)
}

func TestPodFaults(t *testing.T) {
	sampling.Skip(t)
	shop, transcript := replayShop(t, "pods", podfaults.All)
	for _, line := range []string{"explain exits --pods -o wide", "explain killed --pods --last 2", "report exits --pods", "report bad-config --since 1h --pods --client-log-quotes", "explain oom --pods --at 1m"} {
		transcript += "$ kraftside " + line + "\n" + shop.run(t, line) + "\n"
	}
	checkTranscript(t, "pods", transcript)

	for line, want := range map[string]string{
		"explain twin --pods -n shop":                        "scaled from 1 to 0",
		"explain twin --workload shop/deployments/twin":      "scaled from 1 to 0",
		"explain break-a --workload app=break-a":             "rollout undo deployment/break-a",
		"explain break-a --pods -n shop":                     "perhaps the owner of a pod that stopped",
		"explain break-a --workload deploy/absent":           "--workload selects no workload in context viewer",
		"explain break-a --workload app=bystander":           "daemonset shop/bystander and deployment shop/bystander",
		"explain oom --pods --context lost":                  "you may not view the workloads in namespace default of context lost; choose a namespace with -n",
		"explain oom --pods --context down":                  "cannot query Kubernetes in context down",
		"explain oom --pods --context absent":                "Not used: read the kubeconfig",
		"explain exits --pods --client-log-quotes=false":     "crash loop",
		"explain pair-second --workload deploy/pair -o json": `"link": "flag"`,
	} {
		assert.Contains(t, strings.Join(strings.Fields(shop.run(t, line)), " "), want, line)
	}
	assert.NotContains(t, shop.run(t, "explain exits --pods --client-log-quotes=false -o json"), "currency")
	assert.NotContains(t, shop.run(t, "report exits --pods"), "currency")
	assert.NotContains(t, shop.run(t, "report exits --pods -o json"), "currency")
	assert.Contains(t, shop.run(t, "report exits --pods --client-log-quotes"), "currency")

	t.Run("without a workload, only a line is added", func(t *testing.T) {
		plain := runJSON[answer.Explanation](t, "explain oom "+shop.server).Answer
		got := runJSON[answer.Explanation](t, "explain oom --pods --context down --kubeconfig "+shop.kubeconfig+" "+shop.server).Answer
		assert.NotEmpty(t, got.Pods)
		got.Pods = ""
		assert.Equal(t, plain, got)
	})
	t.Run("ui", func(t *testing.T) {
		local := newLocalRoutes(newUIToken(), []string{strings.Replace(shop.server, " ", "=", 1)}, []string{"--kubeconfig=" + shop.kubeconfig}, nil, time.Now)
		server := httptest.NewServer(local.mount(http.NotFoundHandler()))
		defer server.Close()
		token := string(local.token)
		post := func(path, secret, body string) uiResponse {
			return requestUI(t, "POST", server.URL+localPath+path, secret, body)
		}
		for _, secret := range []string{"", "guess", local.ticket} {
			assert.Equal(t, http.StatusUnauthorized, post("explain?group=oom", secret, "").status)
		}
		assert.Contains(t, post("token", local.ticket, "").body, token)
		assert.Equal(t, http.StatusUnauthorized, post("token", local.ticket, "").status, "the ticket is spent")
		assert.Contains(t, post("explain?group=oom", token, "").body, "OOM-killed")
		assert.Contains(t, post("explain?group=--all", token, "").body, "no group", "a name is never a flag")
		dump := "\"retries\" #1 prio=5\n\tat java.net.Socket.read(Socket.java:1)\n\tat shop.Ledger.store(Ledger.java:40)\n"
		assert.Contains(t, post("explain?group=retries&log", token, dump).body, "Ledger.store")
	})
	t.Run("mcp", func(t *testing.T) {
		got := startMCP(t, "mcp --pods --kubeconfig "+shop.kubeconfig+" "+shop.server)("explain", `{"group":"exits"}`)
		for _, text := range []string{got.Content[0].Text, string(got.StructuredContent)} {
			assert.Contains(t, text, "crash loop")
			assert.NotContains(t, text, "currency")
		}
	})
}

func TestEveryCommandThatReadsLogsCanOmitQuotes(t *testing.T) {
	for _, command := range []string{"explain", "report", "mcp", "ui"} {
		got := runLine(command + " --client-log-quotes=false --help")
		assert.Zero(t, got.code, got.stderr)
	}
}

func TestPodsFlags(t *testing.T) {
	for flags, want := range map[string]string{
		"explain g -n shop":                  "requires --pods",
		"explain g --workload billing":       "such as deploy/billing",
		"explain g --workload deploy/a,b":    "such as deploy/billing",
		"explain g --pods -w":                "cannot be combined",
		"explain --all --pods":               "cannot be combined",
		"explain g --pods --offsets-dir dir": "when reading files",
		"report --pods":                      "specify the group",
	} {
		got := runLine(flags)
		assert.Equal(t, cli.BadUsage, got.code, flags)
		assert.Contains(t, got.stderr, want, flags)
	}
}

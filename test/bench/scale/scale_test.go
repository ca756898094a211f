//go:build unix

package scale

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/telemetry"
	"github.com/kraftside/kraftside/test/bench/process"
	"github.com/kraftside/kraftside/web/api"
)

// assignors maps the kinds of large group to their classic assignors.
var assignors = []struct{ kind, assignor string }{{"consumer", ""}, {"eager", "range"}, {"cooperative", "cooperative-sticky"}}

func BenchmarkGroups(b *testing.B) { compare(b, 10_000, manyGroups) }

func BenchmarkMembers(b *testing.B) {
	for _, a := range assignors {
		b.Run(a.kind, func(b *testing.B) {
			compare(b, 200, func(tb testing.TB, n int) *cluster { return largeGroup(tb, n, a.assignor) })
		})
	}
}

// The synthetic groups have the rebalances and findings that the benchmarks are meant to measure.
func TestClusters(t *testing.T) {
	clusters := map[string]*cluster{"many": manyGroups(t, 500)}
	for _, a := range assignors {
		clusters[a.kind] = largeGroup(t, 20, a.assignor)
	}
	for name, c := range clusters {
		var e api.Explanation
		require.NoError(t, json.Unmarshal(serve(c).get("explanation?group="+largeID), &e))
		require.Nil(t, e.Group.Anomalies, name)
		require.True(t, e.Rebalance.Settled, name)
		require.Len(t, e.Group.Lag.Partitions, c.partitions, name)
		var kinds []string
		for _, f := range e.Group.Diagnosis.Findings {
			kinds = append(kinds, f.Kind)
		}
		if name == "many" { // the only member advances in its other partition
			require.Contains(t, kinds, "fallingBehind")
			require.NotContains(t, kinds, "stuck")
		} else {
			require.Subset(t, kinds, []string{"behind", "stuck"}, name)
		}
	}
}

// sidecar serves a cluster on a loopback port.
type sidecar struct {
	tb      testing.TB
	url     string
	cluster *cluster
}

func serve(c *cluster) *sidecar {
	tracker, cache := func() *lag.Tracker { return c.tracker }, new(health.Cache)
	meter, err := telemetry.NewMeter(telemetry.Options{
		View: c.View, Commits: c.AppendOffsets, Now: c.Now, Lag: tracker, Health: cache, Stats: c.Stats,
		ClusterID: func() string { return "" }, Ready: func() bool { return true },
	})
	require.NoError(c.tb, err)
	handler, err := web.New(web.Options{
		View: c.View, Commits: c.AppendOffsets, Now: c.Now, Lag: tracker, Health: cache, Metrics: meter.Handler(),
	})
	require.NoError(c.tb, err)
	server := httptest.NewServer(handler)
	c.tb.Cleanup(server.Close)
	return &sidecar{c.tb, server.URL, c}
}

func (s *sidecar) get(path string) []byte { return s.send(http.MethodGet, "/v1/"+path, "") }

func (s *sidecar) send(method, path, content string) []byte {
	request, err := http.NewRequest(method, s.url+path, strings.NewReader(content))
	require.NoError(s.tb, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(s.tb, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(s.tb, err)
	require.Equal(s.tb, http.StatusOK, response.StatusCode, "%s: %.300s", path, body)
	return body
}

// request sends a request, follows its pages if it has a limit, and returns the size of the responses.
func (s *sidecar) request(method, path, content string) (bytes int) {
	for after := ""; ; {
		body := s.send(method, path+after, content)
		bytes += len(body)
		var page struct{ Next string }
		if strings.Contains(path, "limit=") {
			require.NoError(s.tb, json.Unmarshal(body, &page))
		}
		if page.Next == "" {
			return bytes
		}
		after = "&after=" + page.Next
	}
}

// command runs kraftside against the sidecar, and returns the size of its output.
func (s *sidecar) command(binary, args string) (bytes int) {
	out, err := exec.Command(binary, append(strings.Fields(args), "--server", s.url)...).CombinedOutput()
	require.NoError(s.tb, err, "%s: %.1000s", args, out)
	return len(out)
}

// cost is the cost of one request or command.
type cost struct {
	cpu              time.Duration
	allocated, bytes int // bytes that the server allocated, and bytes of output
}

func measure(run func() (bytes int)) cost {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	began := process.OwnCPU()
	bytes := run()
	took := process.OwnCPU() - began
	runtime.ReadMemStats(&after)
	return cost{took, int(after.TotalAlloc - before.TotalAlloc), bytes}
}

func liveHeap() float64 {
	runtime.GC()
	runtime.GC() // empties the pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}

// compare builds clusters of size n and 10n, and prints what each request and command costs in both.
func compare(b *testing.B, n int, build func(testing.TB, int) *cluster) {
	binary, err := process.Build(b.Context(), b.TempDir())
	require.NoError(b, err)
	out := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	defer out.Flush()
	pair := func(small, large, unit float64) string {
		return fmt.Sprintf("%.1f\t%.1f\t%.1fx\t", small/unit, large/unit, large/small)
	}
	var sidecars [2]*sidecar
	var heap [2]float64
	var built [2]time.Duration
	for i, size := range []int{n, 10 * n} {
		before, began := liveHeap(), process.OwnCPU()
		sidecars[i] = serve(build(b, size))
		built[i], heap[i] = process.OwnCPU()-began, liveHeap()-before
	}
	fmt.Fprintf(out, "\n%d and %d\tms\t\t\tMB allocated\t\t\tkB of output\n", n, 10*n)
	row := func(name string, run func(*sidecar) int) {
		var costs [2][]cost
		for range 5 {
			for i, s := range sidecars {
				runtime.GC()
				costs[i] = append(costs[i], measure(func() int { return run(s) }))
			}
		}
		for _, list := range costs {
			slices.SortFunc(list, func(a, b cost) int { return int(a.cpu - b.cpu) })
		}
		small, large := costs[0][2], costs[1][2]
		fmt.Fprintln(out, name+"\t"+pair(float64(small.cpu), float64(large.cpu), 1e6)+
			pair(float64(small.allocated), float64(large.allocated), 1e6)+pair(float64(small.bytes), float64(large.bytes), 1e3))
	}
	for _, path := range []string{
		"status", "timeline", "summaries?severity=critical,warning", "summaries?limit=1000", "summaries?verdict=stale", "explanation?group=" + largeID,
		"timeline?group=" + largeID, "coverage?group=" + largeID, "advice?group=" + largeID,
	} {
		row("/v1/"+path, func(s *sidecar) int { return s.request(http.MethodGet, "/v1/"+path, "") })
	}
	for _, args := range []string{"status", "explain " + largeID} {
		row("kraftside "+args, func(s *sidecar) int { return s.command(binary, args) })
	}
	row("one lag round", func(s *sidecar) int { return s.cluster.tracker.Round(b.Context()) })
	row("one sweep for incidents and alerts", func(s *sidecar) int {
		s.cluster.sweep()
		return 1
	})
	fmt.Fprintln(out, "generate and replay the logs\t"+pair(float64(built[0]), float64(built[1]), 1e6))
	fmt.Fprintln(out, "live heap, MB\t"+pair(heap[0], heap[1], 1e6))
	b.ReportMetric(0, "ns/op")
}

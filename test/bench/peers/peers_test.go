//go:build unix

package peers

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/bench/process"
	"github.com/kraftside/kraftside/web/api"
)

// The synthetic groups have the findings, rebalances and incidents that the benchmark is meant to measure.
func TestCluster(t *testing.T) {
	c := newCluster(t, 5, 500)
	var status api.Status
	require.NoError(t, json.Unmarshal(c.get("status"), &status))
	require.Empty(t, status.Missing)
	require.Empty(t, status.NotCurrent)
	require.Equal(t, 1+c.groups/stuckEvery, status.Attention.Count)
	var e api.Explanation
	require.NoError(t, json.Unmarshal(c.get("explanation?group="+groupID(stuckEvery)), &e))
	require.True(t, e.Rebalance.Settled)
	require.Len(t, e.Group.Lag.Partitions, topicPartitions)
	require.Len(t, e.Incidents, 1)
	require.Equal(t, "critical", e.Incidents[0].Severity, e.Words.Sentence)
}

func BenchmarkPeers(b *testing.B) {
	binary, err := process.Build(b.Context(), b.TempDir())
	require.NoError(b, err)
	c := newCluster(b, 100, 50_000)
	c.backfill() // copies the incidents to the followers
	stuck := 0
	for partitionOf(stuck) != 10 { // neither the queried sidecar nor a frozen one has a replica
		stuck += stuckEvery
	}
	command := func(args ...string) func() {
		return func() {
			if out, err := exec.Command(binary, append(args, "--server", c.url)...).CombinedOutput(); err != nil {
				fmt.Printf("  %s: %v: %q\n", args[0], err, out[max(0, len(out)-80):])
			}
		}
	}
	status, explain := command("status"), command("explain", groupID(stuck))

	printHeading("one query")
	c.measure("kraftside status", status)
	c.measure("kraftside explain", explain)
	for _, path := range []string{
		"status", "status?local=true", "explanation?group=" + groupID(stuck), "summaries?limit=1000", "timeline",
	} {
		c.measure("/v1/"+path, func() { c.get(path) })
	}
	frozen := func(n int, name string, run func()) {
		c.sidecars[n].frozen.Store(true)
		defer c.sidecars[n].frozen.Store(false)
		c.measure(name, run) // only the first run has to discover that the peer is frozen
	}
	frozen(80, "status, a peer without groups frozen", status)
	frozen(30, "status, a coordinator frozen", status)
	frozen(40, "explain, another coordinator frozen", explain)

	printHeading("one round on all sidecars")
	c.measure("log end offsets", func() { c.each(func(s *sidecar) { s.tracker.Round(b.Context()) }) })
	c.measure("backfill", c.backfill)
	c.measure("alert claims", func() {
		for _, coordinator := range c.sidecars[:offsetsPartitions] {
			coordinator.server.PeerAlertClaims(b.Context())
		}
	})
	c.measure("choice of the cluster alert's sender", func() { c.each(func(s *sidecar) { s.server.ReportsCluster(b.Context()) }) })
	b.ReportMetric(0, "ns/op")
}

func (c *cluster) get(path string) []byte {
	response, err := http.Get(c.url + "/v1/" + path)
	require.NoError(c.tb, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(c.tb, err)
	require.Equal(c.tb, http.StatusOK, response.StatusCode, "%s: %.300s", path, body)
	return body
}

// backfill runs one round on every sidecar. The rounds overlap, because they mostly pause.
func (c *cluster) backfill() {
	var running sync.WaitGroup
	c.each(func(s *sidecar) {
		running.Go(func() {
			_, err := s.server.BackfillFromPeers(c.tb.Context(), s.Pipeline)
			assert.NoError(c.tb, err)
		})
		time.Sleep(10 * time.Millisecond) // real sidecars do not start simultaneously
	})
	running.Wait()
}

// columns names the figures of one run. "max" is the highest value that one sidecar served, and the others are totals.
var columns = []string{"ms", "CPU ms", "requests", "kB", "header kB", "dials", "max req.", "max kB", "max conns"}

func printHeading(title string) {
	fmt.Printf("\n%-38s", title)
	for _, name := range columns {
		fmt.Printf("%10s", name)
	}
	fmt.Printf("%10s\n", "first ms")
}

// measure prints the median of each column over three runs, and the duration of the first run.
func (c *cluster) measure(name string, run func()) {
	runtime.GC()
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	first, second, third := c.figures(run), c.figures(run), c.figures(run)
	fmt.Printf("%-38s", name)
	for i := range columns {
		fmt.Printf("%10d", slices.Sorted(slices.Values([]int64{first[i], second[i], third[i]}))[1])
	}
	fmt.Printf("%10d\n", first[0])
}

// figures returns the columns of one run.
func (c *cluster) figures(run func()) []int64 {
	c.takeTraffic()
	began, cpu := time.Now(), process.OwnCPU()
	run()
	took := time.Since(began)
	time.Sleep(50 * time.Millisecond) // counts the requests that the response did not wait for
	return append([]int64{took.Milliseconds(), (process.OwnCPU() - cpu).Milliseconds()}, c.takeTraffic()...)
}

// takeTraffic returns the traffic columns, and resets the counters.
func (c *cluster) takeTraffic() []int64 {
	var requests, bytes, metadataBytes, dials, maxRequests, maxBytes, maxOpen int64
	c.each(func(s *sidecar) {
		r, b := s.served.requests.Swap(0), s.served.bytes.Swap(0)
		requests, maxRequests = requests+r, max(maxRequests, r)
		bytes, maxBytes = bytes+b, max(maxBytes, b)
		metadataBytes += s.served.metadataBytes.Swap(0)
		dials, maxOpen = dials+s.served.accepted.Swap(0), max(maxOpen, s.served.open.Load())
	})
	return []int64{requests, bytes / 1000, metadataBytes / 1000, dials, maxRequests, maxBytes / 1000, maxOpen}
}

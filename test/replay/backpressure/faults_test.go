//go:build unix

package backpressure

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/proxy"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// padding is the size of a DescribeProducers response for a partition with 200,000 producer IDs.
const padding = 7_400_000

var faults = map[string]proxy.Fault{
	"late":         {Delay: 1600 * time.Millisecond},
	"hanging":      {Delay: time.Minute},
	"large":        {Padding: padding},
	"disconnected": {Disconnects: true},
	"timed out":    {ErrorCode: kerr.RequestTimedOut.Code},
}

// movedCode returns the error with which a broker responds to a kind of request after a leader or coordinator has moved, or 0.
func movedCode(kind string) int16 {
	api, _, _ := strings.Cut(kind, " ")
	switch {
	case slices.Contains([]string{"Fetch", "ListOffsets", "DescribeProducers", "DescribeQuorum"}, api):
		return kerr.NotLeaderForPartition.Code
	case strings.HasPrefix(api, "List"):
		return 0
	case strings.Contains(api, "Group"), api == "OffsetFetch", api == "DescribeTransactions":
		return kerr.NotCoordinator.Code
	}
	return 0
}

// settled is when a sidecar has read the logs and begun to poll. A fault in a request that is still sent later starts then,
// because a sidecar that never gets that far sends hardly anything.
const settled = 20 * time.Second

// TestFaultsAddNoTraffic injects each fault into each kind of response that a sidecar receives.
func TestFaultsAddNoTraffic(t *testing.T) {
	onlyKind := sampling.Pick("", "DescribeProducers")
	for level, polls := range map[string]bool{"logs": false, "polling": true} {
		tested := make(map[string]bool)
		for _, name := range sampling.Pick([]string{"causes-held-out", "reports"}, []string{"causes-held-out"}) {
			recording, err := simcluster.Open("../scenarios/testdata/" + name + ".zip")
			require.NoError(t, err)
			r := replay{recording, recording.Start().Add(time.Minute), polls}
			prompt := r.run(t, proxy.Fault{})
			require.Positive(t, prompt.byKind["ListOffsets"].requests)
			for _, kind := range slices.Sorted(maps.Keys(prompt.byKind)) {
				if tested[kind] || onlyKind != "" && kind != onlyKind {
					continue
				}
				tested[kind] = true
				t.Run(level+"/"+kind, func(t *testing.T) { testKind(t, r, kind, prompt) })
			}
		}
		require.True(t, tested["DescribeProducers"], "the recordings must have stalled groups")
	}
}

func testKind(t *testing.T, r replay, kind string, prompt traffic) {
	from := r.start
	if prompt.lastOfKind[kind] > 2*settled {
		from = from.Add(settled)
	}
	faults := maps.Clone(faults)
	if code := movedCode(kind); code != 0 {
		faults["moved"] = proxy.Fault{ErrorCode: code}
	}
	for _, name := range slices.Sorted(maps.Keys(faults)) {
		t.Run(name, func(t *testing.T) {
			fault := faults[name]
			fault.Affects = func(req kmsg.Request) bool { return kindOf(req) == kind && !time.Now().Before(from) }
			got := r.run(t, fault)
			require.Positive(t, got.affected.requests, "the fault was never injected")
			t.Logf("%d requests of this kind instead of %d; in all, %.1f%% of the requests and %.1f%% of the bytes",
				got.byKind[kind].requests, prompt.byKind[kind].requests,
				percent(got.total.requests, prompt.total.requests), percent(got.total.bytes, prompt.total.bytes))
			compare(t, got, prompt, fault.Padding)
		})
	}
}

// Any delay shifts the lag rounds against the groups' commits, and so changes which lookups are due. These limits, in percent of the
// traffic with prompt responses, allow for that.
const (
	maxTotal     = 101.5
	maxPerMinute = 108.0
)

// maxLargeResponses is the number of padded responses in a replay at one per 24 s, from each of three brokers to each of two clients.
const maxLargeResponses = 3 * 2 * (1 + minutes*60/24)

// compare checks the traffic with a fault against the traffic without. A response cannot be refused before it is known to be large,
// so padding is limited by itself.
func compare(t *testing.T, got, prompt traffic, padding int) {
	assert.LessOrEqual(t, percent(got.total.requests, prompt.total.requests), maxTotal, "requests")
	assert.LessOrEqual(t, percent(got.total.bytes-padding*got.affected.requests, prompt.total.bytes), maxTotal, "bytes")
	for i := range minutes {
		assert.LessOrEqual(t, percent(got.byMinute[i].requests, prompt.byMinute[i].requests), maxPerMinute, "requests in minute %d", i)
		if padding == 0 {
			assert.LessOrEqual(t, percent(got.byMinute[i].bytes, prompt.byMinute[i].bytes), maxPerMinute, "bytes in minute %d", i)
		}
	}
	if padding > 0 {
		assert.LessOrEqual(t, got.affected.requests, maxLargeResponses, "large responses")
	}
}

func percent(part, whole int) float64 { return 100 * float64(part) / float64(whole) }

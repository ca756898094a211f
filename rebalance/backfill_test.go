package rebalance

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Of two equally complete records that disagree, exactly one replaces the other, so all sidecars end up with the same.
func TestDetailBreaksTies(t *testing.T) {
	record := func(summary string, readSince int64) Detail {
		r := Rebalance{
			StartedAt: 1e7, CompletedAt: 1e7, Settled: true, ReadSince: readSince,
			Causes: []Cause{{Kind: MemberLeft, Summary: summary}},
		}
		return r.Detail(0)
	}
	for _, summaries := range [][2]string{{"left", "left or timed out"}, {"left or timed out", "left"}} {
		a, b := summaries[0], summaries[1]
		require.NotEqual(t, record(a, 0).Improves(record(b, 0)), record(b, 0).Improves(record(a, 0)))
		require.True(t, record(a, 1e6).Improves(record(b, 9e6)), "the sidecar that had been reading for longer wins")
		require.False(t, record(b, 9e6).Improves(record(a, 1e6)))
		require.False(t, record(a, 0).Improves(record(a, 9e6)), "equal causes need no copy")
	}
}

func TestMergeKeepsConfirmedTimeouts(t *testing.T) {
	record := func(confirmed string, confidence Confidence) *Rebalance {
		r := &Rebalance{StartedAt: 1e7, CompletedAt: 1e7, Settled: true, Causes: []Cause{{Kind: MemberLeft, Confidence: confidence}}}
		for _, member := range []string{"a", "b", "c"} {
			r.Pauses = append(r.Pauses, Pause{Member: member, Reason: PauseSilent, RemovedAt: 1e7, MessagesWaited: member == confirmed})
		}
		return r
	}
	p, own, better := Partition{e: new(Explainer)}, &track{rebalances: []*Rebalance{record("a", Likely)}}, record("b", Certain)
	require.True(t, p.merge(own, 0, better, better.Detail(0)))
	merged := own.rebalances[0]
	require.Equal(t, Certain, merged.Causes[0].Confidence)
	for _, pause := range merged.Pauses {
		require.Equal(t, pause.Member == "c", pause.hasDoubtfulTimeout(), pause.Member)
	}
}

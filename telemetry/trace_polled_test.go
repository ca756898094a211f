package telemetry

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

func TestPolledTraceHasNoTimings(t *testing.T) {
	const from, until = 1_700_000_000_000, 1_700_000_002_000
	spans := new(converter).spans(Item{Rebalance: &rebalance.Rebalance{
		ID: rebalance.ID{Offset: kafka.PolledOffset(until)}, Group: "g", Type: groups.Consumer, Epoch: 3, Settled: true,
		StartedAt: until, TargetAt: until, CompletedAt: until, Polled: &rebalance.Polled{From: from},
		Members: []rebalance.Member{{MemberID: "a", Joined: true, ReconciledAt: until}},
	}})
	require.Len(t, spans, 1)
	require.Equal(t, []int64{from, until}, []int64{spans[0].from, spans[0].to})
	text := attributesText("", spans[0].attributes)
	require.Contains(t, text, string(polledFromKey))
	require.NotContains(t, text, string(durationKey))
}

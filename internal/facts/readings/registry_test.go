package readings

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/kafka"
)

func witnessesOf(r *Registry, node kafka.NodeID, now int64) (all []kafka.NodeID) {
	for _, n := range r.Snapshot(now)[node] {
		all = append(all, n.Observer)
	}
	return all
}

func TestLocalWitnessComesFirst(t *testing.T) {
	r := NewRegistry(2)
	r.Update(3, func(*Node) {})
	r.Learn([]Report{{Observer: 1, Nodes: []Node{{ID: 3}}}, {Observer: 3, Nodes: []Node{{ID: 3}}}}, 1000)
	assert.Equal(t, []kafka.NodeID{3, 2, 1}, witnessesOf(r, 3, 1000))
}

func TestRelayedReportsExpire(t *testing.T) {
	const start = 1_000_000
	first, second := NewRegistry(1), NewRegistry(2)
	first.Learn([]Report{{Observer: 3, Nodes: []Node{{ID: 3}}}}, start)
	// Two sidecars that keep relaying a report to each other must not renew it.
	for now := int64(start); now <= start+MaxAge; now += 5000 {
		second.Learn(first.Reports(now), now)
		first.Learn(second.Reports(now), now)
		assert.Equal(t, []kafka.NodeID{3}, witnessesOf(second, 3, now))
	}
	assert.Empty(t, witnessesOf(first, 3, start+MaxAge+1))
	assert.Empty(t, witnessesOf(second, 3, start+MaxAge+1))
}

func TestOlderReportIsIgnored(t *testing.T) {
	r := NewRegistry(1)
	r.Learn([]Report{{Observer: 3, Nodes: []Node{{ID: 3}}}}, 10_000)
	r.Learn([]Report{{Observer: 3, Age: 5000}, {Observer: 1, Nodes: []Node{{ID: 3}}}}, 11_000)
	assert.Equal(t, []kafka.NodeID{3}, witnessesOf(r, 3, 11_000))
}

func TestOnlyARecentStallCounts(t *testing.T) {
	const stalledAt, now = 1_000_000, 1_010_000
	r := NewRegistry(1)
	r.Update(1, func(*Node) {})
	assert.False(t, r.HasStallSince(0, now))

	r.Learn([]Report{{Observer: 2, Nodes: []Node{{ID: 3, StalledAt: stalledAt}}}}, now)
	assert.True(t, r.HasStallSince(stalledAt, now))
	assert.False(t, r.HasStallSince(stalledAt+1, now))
}

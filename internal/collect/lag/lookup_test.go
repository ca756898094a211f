package lag

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCorruptBatchIsCheckedAgain(t *testing.T) {
	const now = 48 * hour
	stalled := func(age int64, batches Batches) *readState {
		r := newReadState(&log{hasBatches: true}, mark{now - age, 100})
		r.state, r.first, r.end = Stalled, 100, 200
		r.stamp = &stamp{span: span{1, 1, 1}, offset: 100, lookedAt: now - lookupRetryInterval, batches: &batches, inspected: true}
		return &r
	}
	require.True(t, stalled(hour, Batches{Corrupt: true}).wantsLookup(now))
	require.False(t, stalled(hour, Batches{Intact: true}).wantsLookup(now))
	require.False(t, stalled(25*hour, Batches{Corrupt: true}).wantsLookup(now), "the group is abandoned")

	old := stalled(hour, Batches{Corrupt: true}).stamp
	failed, healed, next := &stamp{offset: 100}, &stamp{offset: 100, batches: &Batches{Intact: true}}, &stamp{span: old.span, offset: 101}
	for _, s := range []*stamp{failed, healed, next} {
		s.fallBackOn(old)
	}
	require.Equal(t, []bool{true, false, false}, []bool{failed.isCorrupt(), healed.isCorrupt(), next.isCorrupt()})
}

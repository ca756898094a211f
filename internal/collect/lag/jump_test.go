package lag

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBurstIsNoJump(t *testing.T) {
	const now = hour
	for arrivedAgo, isJump := range map[int64]bool{3 * second: false, 30 * second: true} {
		l := &log{ends: timeline{{at: now - 2*minute, end: 100}, {at: now - arrivedAgo, end: 226}}}
		r := newReadState(l, mark{now - second, 101})
		r.state, r.older = Behind, mark{r.movedAt - 100*second, 1}
		require.InDelta(t, 1, r.readRate(now), 0.01)
		r.watchJump(mark{now, 226})
		require.Equal(t, isJump, r.jump != nil, arrivedAgo)
	}
}

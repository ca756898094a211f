package groups

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// No allocation is for a topic or a partition of the member, of which it has 100 and 20.
func TestAllocationsOfAMemberRecord(t *testing.T) {
	const member, assignment = 1, 2
	s, log := NewShard(0, Options{}), moves(t, 10)
	replay := func() {
		for i := range log {
			s.Replay(&log[i])
		}
	}
	require.LessOrEqual(t, testing.AllocsPerRun(10, replay), float64(len(log)*assignment))
	s.Freeze("g")
	require.LessOrEqual(t, testing.AllocsPerRun(10, replay), float64(len(log)*(member+assignment)))
}

// A log that is read again has many rebalances, and nobody looks at the group meanwhile.
func TestUnseenMemberAllocatesNothing(t *testing.T) {
	s, log := NewShard(0, Options{}), bigGroup(t, 10)
	require.Zero(t, testing.AllocsPerRun(10, func() {
		for i := range log {
			s.Replay(&log[i])
		}
	}))
}

func TestTransactionAllocatesNothing(t *testing.T) {
	s, log := NewShard(0, Options{}), commits(t, 2, 2, 5, "")
	producer := int64(0)
	require.Zero(t, testing.AllocsPerRun(100, func() {
		producer++
		for i := range log {
			log[i].ProducerID, log[i].Offset = producer, log[i].Offset+100
			s.Replay(&log[i])
		}
		s.EndTransaction(producer, true)
	}))
}

package groups

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Allocations per member record must not depend on the member's topics (100 here) or partitions (20 here).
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

// Replaying a member that no caller has read must not allocate. This matters for old logs, which contain many
// rebalances that are never observed.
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

// Neither a group whose offsets oscillate nor a manually assigned consumer in an empty group may cost allocations.
func TestIrregularCommitsAllocateNothing(t *testing.T) {
	for _, lines := range [][]string{
		{classicWithMember, commitLine(1, 0, 9), commitLine(2, 0, 1)},
		{classicEmptied, commitLine(3000, 0, 1), commitLine(4000, 0, 9)},
	} {
		s, reader := NewShard(0, Options{}), &lineReader{}
		group, first, second := reader.read(t, lines[0]), reader.read(t, lines[1]), reader.read(t, lines[2])
		s.Replay(&group.Record)
		require.Zero(t, testing.AllocsPerRun(100, func() {
			s.Replay(&first.Record)
			s.Replay(&second.Record)
		}))
		require.Len(t, s.OffsetEvents("g"), 1)
	}
}

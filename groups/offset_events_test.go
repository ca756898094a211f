package groups

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	classicWithMember = `2 g {"protocolType":"consumer","generation":1,"members":[{"memberId":"m"}]}`
	classicEmptied    = `2 g {"protocolType":"consumer","generation":2,"currentStateTimestamp":2000}`
	consumerEmptied   = `3 g {"epoch":3}`
	consumerJoins     = `5 g m {"subscribedTopicNames":["orders"]}`
)

// replayAll replays lines, and checks that the offsets and events of group g survive a restore.
func replayAll(t *testing.T, lines ...string) *replica {
	r, reader := newReplica(Options{}), &lineReader{}
	for _, line := range lines {
		e := reader.read(t, line)
		r.step(&e)
		require.Equal(t, r.OffsetEvents("g"), r.FreezeOffsetEvents()["g"])
	}
	restored := r.restored(t, true)
	require.Equal(t, r.OffsetEvents("g"), restored.OffsetEvents("g"))
	require.True(t, slices.EqualFunc(r.Offsets("g"), restored.Offsets("g"), sameStoredOffset), "%s\n%s", r, restored)
	return r
}

// commitLine returns a commit of group g to topic orders, whose record and commit timestamps are both at.
func commitLine(at int64, partition int, offset int64) string {
	return fmt.Sprintf(`ts=%d 1/4 g orders %d {"offset":%d,"commitTimestamp":%[1]d}`, at, partition, offset)
}

func TestOffsetEvents(t *testing.T) {
	const otherID = `1/4 g orders 0 {"offset":%d,"topicId":"%s"}`
	for name, c := range map[string]struct {
		lines []string
		want  []string
	}{
		"progress":                  {[]string{classicWithMember, commitLine(1, 0, 5), commitLine(2, 0, 5), commitLine(3, 0, 9)}, nil},
		"no offset":                 {[]string{classicWithMember, commitLine(1, 0, 5), commitLine(2, 0, -1), commitLine(3, 0, 9)}, []string{"kind 4, members true: 5 to 9, changes 1, repeats 1, distance 4"}},
		"no offset without members": {[]string{commitLine(1, 0, 5), commitLine(2, 0, -1), commitLine(3, 0, 9)}, nil},
		"no offset, and then an earlier one": {
			[]string{classicWithMember, commitLine(1, 0, 5), commitLine(2, 0, -1), commitLine(3, 0, 2)},
			[]string{"kind 4, members true: 5 to 2, changes 1, repeats 1, distance 0"},
		},
		"progress without members": {[]string{commitLine(1, 0, 5), commitLine(2, 0, 900)}, nil},
		"re-created topic": {
			[]string{fmt.Sprintf(otherID, 9, "AAAAAAAAAAAAAAAAAAAAAg"), fmt.Sprintf(otherID, 1, "AAAAAAAAAAAAAAAAAAAAAw")}, nil,
		},
		"aborted rewind": {[]string{commitLine(1, 0, 9), "pid=7 " + commitLine(2, 0, 1), "abort 7"}, nil},
		"committed rewind": {
			[]string{commitLine(1, 0, 9), "pid=7 " + commitLine(2, 0, 1), "commit 7"},
			[]string{"kind 1, members false: 9 to 1, changes 1, repeats 1, distance 8"},
		},
		"rewind of two partitions": {
			[]string{classicWithMember, commitLine(1, 0, 9), commitLine(1, 1, 7), commitLine(2, 0, 1), commitLine(3, 1, 2)},
			[]string{"kind 1, members true: 9 to 1, changes 2, repeats 1, distance 13"},
		},
		"evicted member commits and rejoins": {
			[]string{classicWithMember, commitLine(1, 0, 5), classicEmptied, commitLine(9000, 0, 11), "ts=9005 " + classicWithMember}, nil,
		},
		"evicted KIP-848 member commits and rejoins": {
			[]string{"ts=2000 " + consumerEmptied, commitLine(1, 0, 5), commitLine(9000, 0, 11), "ts=9018 " + consumerJoins}, nil,
		},
		"KIP-848 member starts after a reset": {
			[]string{"ts=2000 " + consumerEmptied, commitLine(1, 0, 5), commitLine(9000, 0, 11), "ts=12100 " + consumerJoins},
			[]string{"kind 2, members false: 5 to 11, changes 1, repeats 1, distance 6"},
		},
		"member starts after a reset": {
			[]string{classicWithMember, commitLine(1, 0, 5), classicEmptied, commitLine(9000, 0, 11), "ts=11000 " + classicWithMember},
			[]string{"kind 2, members false: 5 to 11, changes 1, repeats 1, distance 6"},
		},
		"two writers": {
			[]string{commitLine(1, 0, 9), commitLine(2, 0, 1), commitLine(3, 0, 10), commitLine(4, 0, 2)},
			[]string{"kind 1, members false: 9 to 1, changes 2, repeats 2, distance 16"},
		},
		"distant rewinds": {
			[]string{commitLine(1, 0, 9), commitLine(2, 0, 5), commitLine(3+offsetEventGap, 0, 4)},
			[]string{
				"kind 1, members false: 9 to 5, changes 1, repeats 1, distance 4",
				"kind 1, members false: 5 to 4, changes 1, repeats 1, distance 1",
			},
		},
		"a reset survives the progress of the next member": {
			[]string{
				classicWithMember, commitLine(1500, 0, 5), classicEmptied, commitLine(3000, 0, 50), commitLine(3500, 0, 50),
				classicWithMember, commitLine(4000, 0, 60),
			},
			[]string{"kind 2, members false: 5 to 50, changes 1, repeats 1, distance 45"},
		},
		"advancing commits in an empty group are not a jump": {
			[]string{classicWithMember, commitLine(1500, 0, 5), classicEmptied, commitLine(3000, 0, 50), commitLine(4000, 0, 60)},
			nil,
		},
		"a retraction keeps earlier events": {
			[]string{
				classicWithMember, commitLine(1400, 0, 9), commitLine(1500, 0, 5), classicEmptied, commitLine(3000, 0, 50),
				commitLine(4000, 0, 60), commitLine(5000, 0, 70),
			},
			[]string{"kind 1, members true: 9 to 5, changes 1, repeats 1, distance 4"},
		},
		"expiry outlives the group": {
			[]string{classicWithMember, commitLine(1500, 0, 5), classicEmptied, "1 g orders 0 null", "2 g null"},
			[]string{"kind 3, members false: 5 to -1, changes 1, repeats 1, distance 0"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, e := range replayAll(t, c.lines...).OffsetEvents("g") {
				got = append(got, fmt.Sprintf("kind %d, members %t: %d to %d, changes %d, repeats %d, distance %d",
					e.Kind, e.HadMembers, e.From, e.To, e.Changes, e.Repeats, e.Distance))
			}
			require.Equal(t, c.want, got)
		})
	}
}

func TestOnlyConfirmedRewindsCountAsReread(t *testing.T) {
	rewound := []string{classicWithMember, commitLine(1, 0, 64), commitLine(1, 1, 20), commitLine(2, 0, 34), commitLine(2, 1, 8)}
	var everyMessage []string
	for i := range int64(25) {
		everyMessage = append(everyMessage, commitLine(500*(i+1), 0, 35+i))
	}
	for name, c := range map[string]struct {
		next   []string
		reread int64
		undone bool
	}{
		"no commit yet":       {nil, 0, false},
		"the same offsets":    {[]string{commitLine(3, 0, 34), commitLine(3, 1, 8)}, 0, false},
		"both consumed again": {[]string{commitLine(5000, 0, 40), commitLine(5000, 1, 9), commitLine(5001, 1, 10)}, 42, false},
		"queued commits":      {[]string{commitLine(20, 0, 44), commitLine(20, 1, 12), commitLine(900, 0, 54)}, 0, false},
		"queued commits, and the next regular one": {
			[]string{commitLine(20, 0, 44), commitLine(20, 1, 12), commitLine(900, 0, 54), commitLine(5000, 0, 74), commitLine(5000, 1, 24)}, 0, true,
		},
		"a replay that commits every message": {everyMessage, 30, false},
		"one late commit":                     {[]string{commitLine(5000, 0, 64), commitLine(5000, 1, 9)}, 12, false},
		"both were late commits":              {[]string{commitLine(3, 0, 64), commitLine(3, 1, 25)}, 0, true},
	} {
		e := replayAll(t, slices.Concat(rewound, c.next)...).OffsetEvents("g")[0]
		require.Equal(t, []any{int64(42), c.reread, c.undone}, []any{e.Distance, e.Reread(), e.Undone()}, name)
		require.Equal(t, int64(1), e.FromSince, name)
	}
}

func TestRestoringRewoundOffsetsSkipsNothing(t *testing.T) {
	const emptiedAgain = `2 g {"protocolType":"consumer","generation":4,"currentStateTimestamp":60000}`
	rewound := []string{
		classicWithMember, commitLine(1, 0, 900), commitLine(1, 1, 800), classicEmptied, commitLine(3000, 0, 0), commitLine(3000, 1, 0),
	}
	replayed := []string{"ts=20000 " + classicWithMember, commitLine(30000, 0, 100), commitLine(30000, 1, 50), emptiedAgain}
	for name, c := range map[string]struct {
		next            []string
		reread, skipped int64
	}{
		"before a member starts": {[]string{commitLine(9000, 0, 900), commitLine(9000, 1, 800)}, 0, 0},
		"during the replay":      {append(slices.Clip(replayed), commitLine(70000, 1, 800), commitLine(70000, 0, 900)), 150, 0},
		"one partition goes further": {
			append(slices.Clip(replayed), commitLine(70000, 0, 900), commitLine(70000, 1, 850)), 900, 800,
		},
	} {
		events, skipped := replayAll(t, slices.Concat(rewound, c.next)...).OffsetEvents("g"), int64(0)
		for _, e := range events[1:] {
			require.Equal(t, OffsetsAdvancedWhileEmpty, e.Kind, name)
			skipped += e.Distance
		}
		require.Equal(t, []int64{c.reread, c.skipped}, []int64{events[0].Reread(), skipped}, name)
	}
}

func TestFrozenOffsetEventsDoNotChange(t *testing.T) {
	r := replayAll(t, commitLine(1, 0, 9), commitLine(2, 0, 5))
	frozen, next := r.FreezeOffsetEvents(), new(lineReader).read(t, commitLine(3, 0, 1))
	r.step(&next)
	require.Equal(t, int64(4), frozen["g"][0].Distance)
	require.Equal(t, int64(8), r.FreezeOffsetEvents()["g"][0].Distance)
}

func TestUnchangedSinceIgnoresRepeatedCommits(t *testing.T) {
	r := replayAll(t, commitLine(1, 0, 4), commitLine(2, 0, 5), commitLine(3, 0, 5), "pid=7 "+commitLine(4, 0, 5), "commit 7")
	require.Equal(t, int64(2), r.Offsets("g")[0].UnchangedSince)
	require.Equal(t, int64(4), r.Offsets("g")[0].CommitTimestamp)
}

func TestOffsetEventsAreBounded(t *testing.T) {
	var lines []string
	for i := range int64(10) {
		lines = append(lines, commitLine(i*2*offsetEventGap, 0, 100-i))
	}
	for i := range 1000 {
		lines = append(lines, fmt.Sprintf(`1/4 g%d orders 0 {"offset":1}`, i), fmt.Sprintf("1 g%d orders 0 null", i),
			fmt.Sprintf("2 g%d null", i))
	}
	r := replayAll(t, lines...)
	require.Len(t, r.OffsetEvents("g"), maxOffsetEvents, "an existing group keeps its latest events")
	require.Equal(t, int64(91), r.OffsetEvents("g")[maxOffsetEvents-1].To)
	require.LessOrEqual(t, len(r.offsetEvents), maxRemovedGroups+evictEvery+1)
	require.Empty(t, r.OffsetEvents("g0"))
	require.NotEmpty(t, r.OffsetEvents("g999"))
	require.Len(t, r.restored(t, false).offsetEvents, len(r.offsetEvents))
}

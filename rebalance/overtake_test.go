package rebalance

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/topichash"
)

// TestClocksHoursApart covers a coordinator whose clock is an hour ahead. The metadata log contains everything that the
// coordinator saw, but will not reach the epoch bump's timestamp for an hour.
func TestClocksHoursApart(t *testing.T) {
	s := newScenario()
	s.now = 1_000
	s.metadata(t, false, `TopicRecord {"name":"orders","topicId":"$1"}
PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`)
	const ahead = 3_600_000
	s.now = ahead + 2_000
	s.groups(t, `5 g m1 {"subscribedTopicNames":["orders"]}
3 g {"epoch":2,"metadataHash":"$hash orders"}`)
	s.now = 5_000
	s.metadata(t, false, `PartitionRecord {"topicId":"$1","partitionId":1,"replicas":[1],"isr":[1],"leader":1}`)
	s.now = ahead + 5_100
	s.groups(t, `3 g {"epoch":3,"metadataHash":777}`) // a future image might explain this hash
	s.now = 9_000
	s.metadata(t, false, `NoOpRecord {}`)

	settled := func() bool { return s.e.Group("g")[0].Settled }
	start := time.UnixMilli(9_000)
	s.e.Overtake(start)
	require.False(t, settled())
	s.e.Overtake(start.Add(maxMetadataWait - 1))
	require.False(t, settled(), "a coordinator's clock may be slightly ahead")
	s.e.Overtake(start.Add(maxMetadataWait))
	require.True(t, settled())
	require.Equal(t, Unknown, s.e.Group("g")[0].Causes[0].Kind)
	require.Equal(t, topichash.Drift, s.e.Group("g")[0].Hash.Verdict)
}

// The time since a member's last activity is measured by the coordinator's clock alone, however skewed that clock is.
func TestInactivityWithSkewedClock(t *testing.T) {
	s := newScenario()
	s.now = 1_000
	s.metadata(t, false, `TopicRecord {"name":"orders","topicId":"$1"}`)
	const ahead = 3_600_000
	s.now = ahead + 2_000
	s.groups(t, `5 g m1 {}
3 g {"epoch":2}`)
	s.now = ahead + 12_000
	s.groups(t, `5 g m1 null
3 g {"epoch":3}`)
	s.now = 13_000
	s.metadata(t, false, `NoOpRecord {}`)
	s.e.Overtake(time.UnixMilli(13_000))
	s.e.Overtake(time.UnixMilli(13_000).Add(maxMetadataWait))
	last := s.e.Group("g")[0]
	require.True(t, last.Settled)
	require.Contains(t, last.Causes[0].Reason, "it was alive 10 s earlier")
}

// A classic group's cause is searched between its two generations, so that period must be converted to the controllers'
// clock too. A change after the second generation is not a cause.
func TestClassicGroupWithSkewedClock(t *testing.T) {
	const ahead = 3_600_000
	s := newScenario()
	overtake := func(at int64) {
		s.now = at
		s.metadata(t, false, `NoOpRecord {}`)
		s.e.Overtake(time.UnixMilli(at))
	}
	s.now = 1_000
	s.metadata(t, false, `TopicRecord {"name":"orders","topicId":"$1"}`)
	s.addPartition(t, 0, 1_000)
	s.classicGeneration(t, 1, ahead+10_000)
	overtake(10_500)
	s.addPartition(t, 1, 20_000)
	s.classicGeneration(t, 2, ahead+30_000)
	overtake(30_500)
	s.addPartition(t, 2, 50_000)
	overtake(30_500 + maxMetadataWait.Milliseconds())

	last := s.e.Group("g")[0]
	require.True(t, last.Settled)
	require.Equal(t, "topic orders grew from 1 to 2 partitions", last.Causes[0].Summary)
}

// The metadata log ends in the middle of a change from 1 to 3 partitions, so the count that the group saw is unknown.
func TestClassicGroupBeyondMetadataLog(t *testing.T) {
	s := newScenario()
	s.now = 1_000
	s.metadata(t, false, `TopicRecord {"name":"orders","topicId":"$1"}`)
	s.addPartition(t, 0, 1_000)
	s.classicGeneration(t, 1, 10_000)
	s.addPartition(t, 1, 20_000)
	s.classicGeneration(t, 2, 30_000)
	s.e.Finish()

	last := s.e.Group("g")[0]
	require.Len(t, last.Causes, 1)
	require.Equal(t, Unknown, last.Causes[0].Kind)
}

func (s *scenario) classicGeneration(t *testing.T, n int, at int64) {
	s.now = at
	s.groups(t, fmt.Sprintf(`2 g {"protocolType":"consumer","generation":%d,"protocol":"range","leader":"c",`+
		`"currentStateTimestamp":%d,"members":[{"memberId":"c","subscription":"$sub orders"}]}`, n, at))
}

func (s *scenario) addPartition(t *testing.T, partition int, at int64) {
	s.now = at
	s.metadata(t, false, fmt.Sprintf(`PartitionRecord {"topicId":"$1","partitionId":%d,"replicas":[1],"isr":[1],"leader":1}`, partition))
}

func TestSetBackKeepsIntervals(t *testing.T) {
	b := bump{time: 1000, seenClock: 100,
		Subscribed: 910, OtherRelease: 920, Departures: []departed{{Alive: 930, Committed: 930}},
		Silent: []departed{{Alive: 940}}, Classic: &classicStep{Since: 950, Time: 1000}, Polled: &polledStep{Notice: 5}}
	b.setBack(160)
	require.EqualValues(t, 100, b.time)
	require.Equal(t, facts{
		Subscribed: 10, OtherRelease: 20, Departures: []departed{{Alive: 30, Committed: 30}},
		Silent: []departed{{Alive: 40}}, Classic: &classicStep{Since: 50, Time: 100}, Polled: &polledStep{Notice: 905},
	}, b.facts)
}

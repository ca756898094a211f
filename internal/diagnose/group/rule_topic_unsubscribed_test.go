package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/stretchr/testify/require"
	"slices"
	"testing"
)

// drop makes member c, which joined with member a, give up topic returns the given time ago.
func (d *diagnosis) drop(ago, consumedFor int64, left bool) {
	d.rebalances = []*rebalance.Rebalance{
		{StartedAt: now - ago, CompletedAt: now - ago, Members: []rebalance.Member{
			{MemberID: "c", ClientID: "returns-1", Left: left, Before: []groups.TopicPartitions{{Topic: "returns", Partitions: []int32{0}}}},
		}},
		{StartedAt: now - ago - consumedFor, Members: []rebalance.Member{{MemberID: "a", Joined: true}, {MemberID: "c", Joined: true}}},
	}
	d.offsets = append(d.offsets, groups.CommittedOffset{Topic: "returns", Offset: 7, CommitTimestamp: now - ago, ProducerID: -1})
	d.lag.Partitions = append(d.lag.Partitions, lag.PartitionLag{
		Topic: "returns", Committed: 7, Note: lag.Unsubscribed, LossIn: lag.None,
	})
	d.stall(2, 314, ago)
	d.baseline.Topics = append(d.baseline.Topics, baseline.Topic{Name: "returns", Rhythm: runningFor(consumedFor, 5*second).Rhythm("orders")})
}

// redeploy replaces all members the given time ago.
func (d *diagnosis) redeploy(ago int64) {
	joined := []rebalance.Member{{MemberID: "a", Joined: true}, {MemberID: "b", Joined: true}}
	d.rebalances = slices.Insert(d.rebalances, 1, &rebalance.Rebalance{StartedAt: now - ago, Members: joined})
}

func TestTopicUnsubscribed(t *testing.T) {
	critical, warning := []string{"critical topicUnsubscribed"}, []string{"warning topicUnsubscribed"}
	testRule(t, "topicUnsubscribed", cases{
		"listener died":                {func(d *diagnosis) { d.drop(3*minute, 10*minute, true) }, critical},
		"listener is restarting":       {func(d *diagnosis) { d.drop(30*second, hour, true) }, []string{"info topicUnsubscribed"}},
		"listener died two days ago":   {func(d *diagnosis) { d.drop(48*hour, hour, true) }, warning},
		"listener died long ago":       {func(d *diagnosis) { d.drop(9*24*hour, hour, true) }, nil},
		"dropped in a deployment":      {func(d *diagnosis) { d.drop(hour, hour, true); d.redeploy(hour + 10*minute) }, warning},
		"dropped in a past deployment": {func(d *diagnosis) { d.drop(25*hour, hour, true); d.redeploy(25*hour + minute) }, nil},
		"member changed subscription":  {func(d *diagnosis) { d.drop(hour, hour, false) }, warning},
		"topic was consumed briefly":   {func(d *diagnosis) { d.drop(hour, minute, true) }, nil},
		"rebalance is no longer known": {func(d *diagnosis) { d.drop(hour, hour, true); d.rebalances = d.rebalances[1:] }, warning},
	})
}

func TestLostTopicCountsTowardLag(t *testing.T) {
	d := healthy(newCluster(t))
	d.drop(3*minute, hour, true)
	d.run()
	require.EqualValues(t, 314, d.lag.Messages)
	require.Equal(t, lag.Stalled, d.lag.State)
}

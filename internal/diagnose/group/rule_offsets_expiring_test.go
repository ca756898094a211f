package group

import (
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/stretchr/testify/require"
	"testing"
)

func TestOffsetsExpiring(t *testing.T) {
	testRule(t, "offsetsExpiring", cases{
		"expiry first": {func(d *diagnosis) {
			d.empty(defaultOffsetsRetention - hour)
			d.lag.Partitions[0].LossIn = 2 * hour
		}, []string{"warning offsetsExpiring"}},
		"longer retention": {func(d *diagnosis) {
			d.empty(defaultOffsetsRetention - hour)
			d.offsetsRetention = 2 * defaultOffsetsRetention
		}, nil},
	},
		describeOffsetsExpiring("g", expiryFacts{InMs: 3_600_000, RetentionMs: 86_400_000, Basis: sinceEmpty}),
		describeOffsetsExpiring("g", expiryFacts{Partitions: samplePartitions, RetentionMs: 604_800_000, Assumed: true, Gradual: true}),
		describeOffsetsExpiring("g", expiryFacts{Partitions: samplePartitions, InMs: 3_600_000, RetentionMs: 86_400_000, HasMembers: true}),
		describeOffsetsExpiring("g", expiryFacts{InMs: 3_600_000, RetentionMs: 86_400_000, Basis: setByClient, Simple: true}),
	)
}

const (
	day  = 24 * hour
	week = 7 * day
)

// become changes the group's type, with its last epoch bump the given time ago.
func (d *diagnosis) become(kind groups.Type, ago int64) {
	d.Type, d.Classic, d.Hash = kind, nil, &groups.StoredHash{Timestamp: now - ago}
}

// committedAgo sets the age of the last commit to each partition of orders.
func (d *diagnosis) committedAgo(ages ...int64) {
	for i, age := range ages {
		d.offsets[i].CommitTimestamp = now - age
	}
}

// commitRetired adds an offset of the given age for a topic that the group does not subscribe to.
func (d *diagnosis) commitRetired(age int64) {
	d.offsets = append(d.offsets, groups.CommittedOffset{Topic: "retired", CommitTimestamp: now - age, ProducerID: -1})
}

// TestExpiryRules checks the finding against OffsetMetadataManager.cleanupExpiredOffsets.
func TestExpiryRules(t *testing.T) {
	const (
		all  = "warning: The committed offsets of g will expire in 1 h"
		idle = "warning: The committed offsets of g in orders-1 will expire "
		old  = "info: The committed offsets of g in retired-0 will expire in 1 h"
	)
	emptied := func(kind groups.Type, ago int64, ages ...int64) func(*diagnosis) {
		return func(d *diagnosis) {
			d.empty(ago)
			d.committedAgo(ages...)
			if kind != groups.Classic {
				d.become(kind, ago)
			}
		}
	}
	simple := func(d *diagnosis) { d.Members, d.SubscribedTopics, d.Classic = nil, nil, nil }
	aged := func(ages ...int64) func(*diagnosis) { return func(d *diagnosis) { d.committedAgo(ages...) } }
	retired := func(d *diagnosis) { d.commitRetired(week - hour) }
	assumed := func(d *diagnosis) { d.offsetsRetention = 0 }
	ownRetention := func(d *diagnosis) { d.offsets[1].ExpireTimestamp = now + hour }
	type changes = []func(*diagnosis)

	c := newCluster(t)
	for name, one := range map[string]struct {
		changes changes
		want    string
	}{
		"classic counts from becoming empty": {changes{emptied(groups.Classic, minute, 9*day, 9*day)}, ""},
		"classic ignores later commits":      {changes{emptied(groups.Classic, week-hour, 0, 0)}, all},
		"classic without a state timestamp": {
			changes{emptied(groups.Classic, 0, 0, week-hour), func(d *diagnosis) { d.Classic.StateTimestamp = -1 }},
			idle + "in 1 h",
		},
		"consumer counts from each commit": {changes{emptied(groups.Consumer, minute, 0, week-hour)}, idle + "in 1 h"},
		"consumer with an overdue offset":  {changes{emptied(groups.Consumer, minute, 0, 9*day)}, idle + "at any moment"},
		"consumer with recent commits":     {changes{emptied(groups.Consumer, minute, 0, 5*day)}, ""},
		"consumer with different ages": {
			changes{emptied(groups.Consumer, day, week-2*hour, week-hour)},
			"warning: The committed offsets of g will start to expire in 1 h",
		},
		"an empty streams group keeps its topology but no subscription": {
			changes{emptied(groups.Streams, minute, 0, 9*day), func(d *diagnosis) { d.SubscribedTopics = []string{"orders"} }},
			idle + "at any moment",
		},
		"share":                 {changes{emptied(groups.Share, minute, week, week)}, ""},
		"simple and abandoned":  {changes{simple, aged(week-hour, week-hour)}, all},
		"simple and in use":     {changes{simple, aged(0, week-hour)}, "info: The committed offsets of g in orders-1 will expire in 1 h"},
		"subscribed topic":      {changes{aged(week, week)}, ""},
		"unsubscribed, classic": {changes{retired}, old},
		"unsubscribed, rebalancing": {
			changes{retired, func(d *diagnosis) { d.Rebalancing = new(pipeline.Rebalancing) }}, "",
		},
		"unsubscribed, other protocol type": {changes{retired, func(d *diagnosis) { d.Classic.ProtocolType = "connect" }}, ""},
		"unreadable subscription":           {changes{retired, func(d *diagnosis) { d.Members[0].SubscribedTopics = nil }}, ""},
		"open transaction": {
			changes{emptied(groups.Consumer, minute, 0, 9*day), func(d *diagnosis) {
				d.offsets = append(d.offsets, groups.CommittedOffset{Topic: "orders", Partition: 1, ProducerID: 7})
			}},
			"",
		},
		"explicit expiry comes first": {changes{emptied(groups.Classic, minute, day, day), ownRetention}, idle + "in 1 h"},
		"explicit expiry comes later": {
			changes{emptied(groups.Classic, week-hour, week, week), func(d *diagnosis) { d.offsets[0].ExpireTimestamp = now + week }},
			idle + "in 1 h",
		},
		"explicit expiry is renewed":     {changes{simple, ownRetention}, ""},
		"explicit expiry of a member":    {changes{aged(day, day), ownRetention}, ""},
		"explicit expiry is not a guess": {changes{emptied(groups.Classic, minute, day, day), ownRetention, assumed}, idle + "in 1 h"},
		"assumed retention": {
			changes{emptied(groups.Consumer, day, 0, week-hour), assumed},
			"warning: The committed offsets of g in orders-1 will probably expire in 1 h",
		},
		"a surviving offset disproves the assumed retention": {changes{emptied(groups.Consumer, day, 9*day, week-hour), assumed}, ""},
		"the coordinator's clock is behind": {
			changes{emptied(groups.Classic, week+hour), func(d *diagnosis) { d.clockBehind = 2 * hour }}, all,
		},
	} {
		d := healthy(c)
		d.offsetsRetention = week
		for _, change := range one.changes {
			change(d)
		}
		d.setAsidePending()
		d.Rule = engine.Kind("offsetsExpiring").Rule()
		d.checkOffsetsExpiring()
		got := ""
		for _, f := range d.Findings {
			got += fmt.Sprint(f.Severity, ": ", f.Text.Summary)
		}
		require.Equal(t, one.want, got, name)
	}
}

func TestExpiryHidesOnlyItsOwnRetentionRisk(t *testing.T) {
	d := healthy(newCluster(t))
	d.empty(minute)
	d.become(groups.Consumer, minute)
	d.committedAgo(0, week-hour)
	d.lag.Partitions[0].LossIn, d.lag.Partitions[1].LossIn = 2*hour, 2*hour
	d.run()
	require.Len(t, d.Findings, 2)
	require.Equal(t, engine.Kind("retentionRisk"), d.Findings[0].Kind)
	require.Equal(t, map[string][]int32{"orders": {0}}, d.Findings[0].Partitions)
}

// A KIP-848 group has an old offset in a subscribed topic, and another in a topic that it no longer consumes.
func TestExpiryFromRecords(t *testing.T) {
	c := newCluster(t)
	commit := func(topic string, partition int, age int64) string {
		return fmt.Sprintf(`1 {"group":"g","topic":%q,"partition":%d} {"offset":1,"commitTimestamp":%d}`,
			topic, partition, c.Now().UnixMilli()-age)
	}
	expiring := func() string {
		v := c.View()
		for g := range v.GroupsFrom("") {
			for _, f := range newChecker(v, c.Now(), c.AppendOffsets, nil).Check(g).Findings {
				if f.Kind == "offsetsExpiring" {
					return fmt.Sprint(f.Severity, " ", f.Partitions)
				}
			}
		}
		return ""
	}
	const member = `{"groupId":"g","memberId":"m"}`
	c.Groups(0, `5 `+member+` {"subscribedTopicNames":["orders"]}`, `3 {"groupId":"g"} {"epoch":2}`,
		commit("orders", 0, 0), commit("orders", 1, 9*day), commit("thin", 0, week-hour))
	require.Equal(t, "info map[thin:[0]]", expiring())
	c.Groups(0, `8 `+member+` null`, `7 `+member+` null`, `5 `+member+` null`, `3 {"groupId":"g"} {"epoch":3}`)
	require.Equal(t, "warning map[orders:[1] thin:[0]]", expiring())
}

package findings

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/webtest"
)

const now = 100 * 24 * hour

// newCluster returns a cluster in which topic orders has two healthy partitions, offline has no leader, and thin is below
// min.insync.replicas.
func newCluster(t testing.TB) *webtest.Cluster {
	c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	c.Metadata(
		`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
		`TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
		`PartitionRecord {"topicId":"$1","partitionId":1,"replicas":[1],"isr":[1],"leader":1}`,
		`TopicRecord {"name":"offline","topicId":"$2"}`,
		`PartitionRecord {"topicId":"$2","partitionId":0,"replicas":[2],"isr":[2],"leader":-1}`,
		`TopicRecord {"name":"thin","topicId":"$3"}`,
		`PartitionRecord {"topicId":"$3","partitionId":0,"replicas":[1,2],"isr":[1],"leader":1}`,
		`ConfigRecord {"resourceType":2,"resourceName":"thin","name":"min.insync.replicas","value":"2"}`,
	)
	return c
}

// healthy returns a classic group whose members a and b each own one partition of orders, and keep up.
func healthy(c *webtest.Cluster) *diagnosis {
	g := &groups.Group{
		ID: "g", Type: groups.Classic, State: groups.Stable, Epoch: 1, AssignmentEpoch: 1, Assignor: "range",
		SubscribedTopics: []string{"orders"}, Classic: &groups.ClassicGroup{ProtocolType: "consumer"},
	}
	d := &diagnosis{
		Group: &pipeline.Group{Group: g, Coordinator: 1}, now: now, topics: c.View().Image.Topics(),
		availability: newAvailability(brokerconfig.Configs{Log: c.View().Image.Configs()}),
		rebalances:   []*rebalance.Rebalance{{Epoch: 1, StartedAt: now - 2*hour, CompletedAt: now - 2*hour}},
		knowsCommits: true, tracksLag: true, lag: &lag.Group{At: now, Lag: lag.Lag{State: lag.KeepsUp}},
	}
	for i, id := range []string{"a", "b"} {
		g.Members = append(g.Members, &groups.Member{
			ID: id, ClientID: id, SubscribedTopics: []string{"orders"}, Assigned: orders(int32(i)), Classic: &groups.ClassicMember{},
		})
		d.offsets = append(d.offsets, groups.CommittedOffset{
			Topic: "orders", Partition: int32(i), Offset: 50, CommitTimestamp: now, UnchangedSince: now, ProducerID: -1,
		})
		d.lag.Partitions = append(d.lag.Partitions, lag.PartitionLag{
			Partition: lag.Partition{Topic: "orders", Number: int32(i)}, Committed: 50, CommittedAt: now,
			Lag: lag.Lag{State: lag.KeepsUp, LossIn: lag.None, ReadRate: 10, WriteRate: 10},
		})
	}
	return d
}

func orders(numbers ...int32) []groups.TopicPartitions {
	return []groups.TopicPartitions{{Topic: "orders", Partitions: numbers}}
}

// subscribe makes the group subscribe to another topic, whose partition 0 is assigned to member a.
func (d *diagnosis) subscribe(topic string) {
	d.SubscribedTopics = slices.Sorted(slices.Values([]string{"orders", topic}))
	for _, m := range d.Members {
		m.SubscribedTopics = d.SubscribedTopics
	}
	d.Members[0].Assigned = append(d.Members[0].Assigned, groups.TopicPartitions{Topic: topic, Partitions: []int32{0}})
}

// stall makes messages wait in a partition for the given time without a commit.
func (d *diagnosis) stall(partition int, messages, lasted int64) *lag.PartitionLag {
	p := &d.lag.Partitions[partition]
	p.State, p.Messages, p.CommittedAt, p.ReadRate = lag.Stalled, messages, now-lasted, 0
	p.Age.Least, p.Age.Likely = lasted, lasted
	d.offsets[partition].UnchangedSince = now - lasted
	return p
}

func (d *diagnosis) fallBehind(partition int, writeRate float64, age int64) {
	p := &d.lag.Partitions[partition]
	p.State, p.WriteRate, p.AgeAtCommit = lag.FallingBehind, writeRate, age
}

// starve assigns both partitions to member a, which has spent ten minutes on partition 1 while partition 0 waited.
func (d *diagnosis) starve(state lag.State, readRate float64) {
	d.Members = d.Members[:1]
	d.Members[0].Assigned = orders(0, 1)
	d.stall(0, 900, 10*minute)
	d.lag.Partitions[1].State, d.lag.Partitions[1].ReadRate = state, readRate
}

// awaitValidation turns the group into a streams group with a repartition topic, whose topology is not validated yet.
func (d *diagnosis) awaitValidation(waited int64) {
	internal := []groups.InternalTopic{{Name: "repartition"}}
	topology := &groups.Topology{Subtopologies: []groups.Subtopology{{RepartitionSources: internal}}}
	d.Type, d.Classic, d.State = groups.Streams, nil, groups.NotReady
	d.Streams, d.rebalances[0].StartedAt = &groups.StreamsGroup{ValidatedTopologyEpoch: -1, Topology: topology}, now-waited
}

// empty removes all members, the given time ago.
func (d *diagnosis) empty(ago int64) {
	d.Members, d.SubscribedTopics, d.Classic.StateTimestamp = nil, nil, now-ago
}

// depart adds one rebalance per client, 20 s apart and ending 10 s ago, in which the client leaves partition 0.
func (d *diagnosis) depart(clients ...string) {
	for i, client := range clients {
		at := now - 10*second - int64(len(clients)-1-i)*20*second
		d.rebalances = append([]*rebalance.Rebalance{{
			StartedAt: at, CompletedAt: at, Members: []rebalance.Member{{ClientID: client, Left: true, Before: orders(0)}},
		}}, d.rebalances...)
	}
}

// churn adds rebalances of a group with the given number of members, one per second until now.
func (d *diagnosis) churn(rebalances, members int) {
	d.rebalances = nil
	for i := range int64(rebalances) {
		at := now - i*second
		d.rebalances = append(d.rebalances, &rebalance.Rebalance{StartedAt: at, CompletedAt: at, Members: make([]rebalance.Member, members)})
	}
}

func (d *diagnosis) event(kind groups.OffsetEventKind, ago, repeats int64, hadMembers bool) {
	d.events = append(d.events, groups.OffsetEvent{
		Kind: kind, First: now - ago, Last: now - ago, HadMembers: hadMembers, Topic: "orders", From: 20, To: 10,
		Changes: repeats, Repeats: repeats, Distance: 10,
	})
}

// uncommit replaces the committed offset of the last partition that has one with an empty log.
func (d *diagnosis) uncommit(partition int32) *lag.Uncommitted {
	d.offsets, d.lag.Partitions = d.offsets[:len(d.offsets)-1], d.lag.Partitions[:len(d.offsets)-1]
	d.uncommitted = append(d.uncommitted, lag.Uncommitted{Partition: lag.Partition{Topic: "orders", Number: partition}, At: now})
	return &d.uncommitted[len(d.uncommitted)-1]
}

func (d *diagnosis) withoutLag() { d.lag, d.tracksLag = nil, false }

// cases changes a healthy group in one way each. want lists the expected findings as "severity kind".
var cases = map[string]struct {
	change func(*diagnosis)
	want   []string
}{
	"healthy":        {func(*diagnosis) {}, nil},
	"no coordinator": {func(d *diagnosis) { d.Coordinator = kafka.NoNode; d.stall(0, 9, hour) }, []string{"critical coordinatorUnavailable"}},
	"no leader":      {func(d *diagnosis) { d.subscribe("offline") }, []string{"critical partitionsOffline"}},
	"below min ISR":  {func(d *diagnosis) { d.subscribe("thin") }, []string{"warning underMinIsr"}},
	"open transaction explains the stall": {
		func(d *diagnosis) { d.stall(0, 9, hour).Note = lag.OpenTransaction }, []string{"critical openTransaction"},
	},
	"open transaction without a stall": {func(d *diagnosis) { d.lag.Partitions[0].Note = lag.OpenTransaction }, nil},

	"one topic is missing": {func(d *diagnosis) { d.subscribe("typo") }, []string{"warning topicMissing"}},
	"invalid topology": {func(d *diagnosis) {
		d.Type, d.Classic, d.State, d.Streams = groups.Streams, nil, groups.NotReady, &groups.StreamsGroup{ValidatedTopologyEpoch: -1}
	}, []string{"critical topologyInvalid"}},
	"internal topics are being created": {func(d *diagnosis) { d.awaitValidation(5 * second) }, nil},
	"internal topic does not exist yet": {func(d *diagnosis) {
		d.awaitValidation(5 * second)
		d.SubscribedTopics = []string{"orders", "repartition"}
	}, nil},
	"source topic of a new application is missing": {func(d *diagnosis) {
		d.awaitValidation(5 * second)
		d.SubscribedTopics = []string{"orders", "repartition", "typo"}
	}, []string{"warning topicMissing"}},
	"internal topic is never created": {func(d *diagnosis) {
		d.awaitValidation(2 * minute)
		d.SubscribedTopics = []string{"orders", "repartition"}
	}, []string{"critical topologyInvalid"}},
	"share partitions are being initialized": {func(d *diagnosis) {
		d.Type, d.Classic, d.Members[1].Assigned, d.rebalances[0].StartedAt = groups.Share, nil, nil, now-second
	}, nil},
	"internal topics never match": {func(d *diagnosis) { d.awaitValidation(2 * minute) }, []string{"critical topologyInvalid"}},
	"unassigned partition explains the stall": {
		func(d *diagnosis) { d.Members[1].Assigned = nil; d.stall(1, 9, hour) }, []string{"warning partitionsUnassigned"},
	},
	"partition in a cooperative handover": {func(d *diagnosis) {
		d.Members[1].Assigned, d.Members[1].Classic.Owned, d.rebalances[0].Unfinished = nil, orders(1), true
	}, nil},
	"assigned to a non-subscriber": {
		func(d *diagnosis) { d.Members[1].SubscribedTopics = []string{"thin"} }, []string{"critical assignedToNonSubscriber"},
	},
	"different subscriptions": {
		func(d *diagnosis) { d.Members[1].SubscribedRegex = "x.*" }, []string{"info subscriptionsDiffer"},
	},
	"deleted topic is still assigned": {func(d *diagnosis) {
		d.Hash = &groups.StoredHash{Timestamp: now - hour}
		d.Members[0].Assigned = append(d.Members[0].Assigned, groups.TopicPartitions{TopicID: webtest.TopicID(7), Partitions: []int32{0}})
	}, []string{"warning assignedTopicDeleted"}},
	"topic re-created under a classic group": {func(d *diagnosis) {
		d.event(groups.OffsetsRemoved, minute, 1, true)
		d.offsets, d.lag, d.events[0].Epoch = nil, nil, 1
	}, []string{"warning assignedTopicDeleted"}},
	"one member has everything": {
		func(d *diagnosis) { d.Members[0].Assigned, d.Members[1].Assigned = orders(0, 1), nil }, []string{"info unevenAssignment"},
	},
	"more members than partitions": {func(d *diagnosis) {
		d.Members = append(d.Members, &groups.Member{ID: "c", SubscribedTopics: []string{"orders"}})
	}, []string{"info idleMembers"}},

	"classic rebalance explains the stall": {func(d *diagnosis) {
		d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - minute}
		d.stall(0, 9, hour)
	}, []string{"critical rebalanceWaiting"}},
	"ordinary classic rebalance": {func(d *diagnosis) {
		d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - 3*second}
	}, []string{"info rebalanceWaiting"}},
	"slow revocation": {func(d *diagnosis) {
		d.rebalances[0].CompletedAt, d.Members[0].State = 0, groups.MemberUnrevokedPartitions
	}, []string{"warning rebalanceWaiting"}},
	"takeovers":     {func(d *diagnosis) { d.Takeovers = []groups.Takeovers{{Count: 3, Last: now}} }, []string{"warning instanceIdConflict"}},
	"old takeovers": {func(d *diagnosis) { d.Takeovers = []groups.Takeovers{{Count: 9, Last: now - hour}} }, nil},
	"storm":         {func(d *diagnosis) { d.churn(12, 2) }, []string{"warning rebalanceStorm"}},
	"deployment":    {func(d *diagnosis) { d.churn(40, 20) }, nil},
	"poison pill moves between members": {
		func(d *diagnosis) { d.stall(0, 9, minute); d.depart("a", "b", "c") }, []string{"critical crashLoop"},
	},
	"member keeps timing out": {func(d *diagnosis) {
		d.depart("a", "a", "a")
		for _, r := range d.rebalances[:2] {
			r.Pauses = []rebalance.Pause{{Reason: rebalance.PauseSilent, Timeout: 10 * second}}
		}
	}, []string{"warning memberTimeouts"}},
	"timeouts precede the rewind that they cause": {func(d *diagnosis) {
		d.depart("a", "a", "a")
		for _, r := range d.rebalances[:2] {
			r.Pauses = []rebalance.Pause{{Reason: rebalance.PauseSilent, Timeout: 10 * second}}
		}
		d.event(groups.OffsetsRewound, minute, 1, true)
	}, []string{"warning memberTimeouts", "warning offsetsRewound"}},
	"crash loop before the first commit": {func(d *diagnosis) {
		d.offsets, d.lag = nil, nil
		d.uncommitted = []lag.Uncommitted{{Partition: lag.Partition{Topic: "orders"}, Messages: 9}}
		d.depart("a", "a", "a")
	}, []string{"warning crashLoop"}},
	"crash loop on a new message before the first commit": {func(d *diagnosis) {
		d.offsets, d.lag = nil, nil
		d.uncommitted = []lag.Uncommitted{{Partition: lag.Partition{Topic: "orders"}, Messages: 9, DeliveredAt: now - minute}}
		d.depart("a", "a", "a")
	}, []string{"critical crashLoop"}},
	"restarts with an idle partition": {func(d *diagnosis) { d.offsets[0].UnchangedSince = now - minute; d.depart("a", "a", "a") }, nil},
	"crash loop without lag": {
		func(d *diagnosis) { d.stall(0, 9, minute); d.withoutLag(); d.depart("a", "a", "a") }, []string{"warning crashLoop"},
	},
	"deployment without lag":          {func(d *diagnosis) { d.stall(0, 9, minute); d.withoutLag(); d.depart("a", "b", "c") }, nil},
	"long idle partition without lag": {func(d *diagnosis) { d.stall(0, 9, hour); d.withoutLag(); d.depart("a", "a", "a") }, nil},

	"never committed":               {func(d *diagnosis) { d.offsets, d.lag = nil, nil }, []string{"info neverCommitted"}},
	"just started":                  {func(d *diagnosis) { d.offsets, d.lag, d.rebalances[0].CompletedAt = nil, nil, now-second }, nil},
	"empty topic":                   {func(d *diagnosis) { d.uncommit(0); d.uncommit(1); d.offsets, d.lag = nil, nil }, []string{"info neverCommitted"}},
	"one empty partition":           {func(d *diagnosis) { d.uncommit(1) }, nil},
	"old messages without a commit": {func(d *diagnosis) { d.uncommit(1).Messages = 9 }, []string{"info neverCommitted"}},
	"new messages without a commit": {func(d *diagnosis) {
		u := d.uncommit(1)
		u.Messages, u.DeliveredAt = 9, now-2*minute
	}, []string{"warning neverCommitted"}},
	"owner left before its first commit": {func(d *diagnosis) {
		d.uncommitted = []lag.Uncommitted{{Committed: true, DeliveredAt: now - 2*minute, Reset: lag.Reset{Count: 1, At: now - minute}}}
	}, []string{"warning offsetResetApplied"}},
	"members started together": {func(d *diagnosis) {
		d.uncommitted = []lag.Uncommitted{{Committed: true, Reset: lag.Reset{Count: 3, At: now - minute}}}
	}, []string{"info offsetResetApplied"}},
	"first start, followed by a restart": {func(d *diagnosis) {
		d.uncommitted = []lag.Uncommitted{{At: now, Committed: true, Reset: lag.Reset{Count: 1, At: now - minute, First: true}}}
		d.depart("a")
	}, nil},
	"dropped share records": {func(d *diagnosis) {
		d.Type, d.lag.Partitions[0].Dropped = groups.Share, &lag.Dropped{Records: 1, Deliveries: 5}
	}, []string{"warning recordsDropped"}},
	"Flink job":       {func(d *diagnosis) { d.empty(0); d.Classic = nil }, []string{"info commitsWithoutMembers"}},
	"one short":       {func(d *diagnosis) { d.stall(0, 1, hour); d.stall(1, 1, hour) }, []string{"warning commitsOneShort"}},
	"last message":    {func(d *diagnosis) { d.stall(0, 1, hour) }, []string{"critical stuck"}},
	"rare commits":    {func(d *diagnosis) { d.stall(0, 9, minute) }, []string{"info stuck"}},
	"stuck":           {func(d *diagnosis) { d.stall(0, 9, 2*minute) }, []string{"warning stuck"}},
	"stopped":         {func(d *diagnosis) { d.empty(hour); d.stall(0, 9, hour) }, []string{"warning noConsumers"}},
	"stopped, no lag": {func(d *diagnosis) { d.empty(hour) }, nil},
	"burst":           {func(d *diagnosis) { d.fallBehind(0, 15, 20*second) }, []string{"info fallingBehind"}},
	"falling behind":  {func(d *diagnosis) { d.fallBehind(0, 99, hour); d.fallBehind(1, 20, hour) }, []string{"warning fallingBehind"}},
	"hot partition":   {func(d *diagnosis) { d.fallBehind(0, 99, hour) }, []string{"warning hotPartition"}},
	"unknown siblings": {
		func(d *diagnosis) { d.fallBehind(0, 99, hour); d.lag.Partitions[1].State = lag.Unknown }, []string{"warning fallingBehind"},
	},
	"constant backlog": {func(d *diagnosis) { d.fallBehind(0, 10, hour); d.lag.Partitions[0].State = lag.Behind }, []string{"warning behind"}},
	"catching up":      {func(d *diagnosis) { d.fallBehind(0, 5, hour); d.lag.Partitions[0].State = lag.CatchingUp }, []string{"info behind"}},

	"slow member drains one partition":          {func(d *diagnosis) { d.starve(lag.FallingBehind, 5) }, []string{"warning fallingBehind"}},
	"member gains in only one partition":        {func(d *diagnosis) { d.starve(lag.CatchingUp, 15) }, []string{"warning fallingBehind"}},
	"member gains overall":                      {func(d *diagnosis) { d.starve(lag.CatchingUp, 50) }, []string{"info behind"}},
	"member has time for the stalled partition": {func(d *diagnosis) { d.starve(lag.KeepsUp, 10) }, []string{"critical stuck"}},
	"another member is slow": {
		func(d *diagnosis) { d.stall(0, 9, hour); d.fallBehind(1, 15, hour) }, []string{"critical stuck", "warning fallingBehind"},
	},
	"stopped before an aborted transaction": {func(d *diagnosis) { d.empty(hour); d.stall(0, 4, hour).Note = lag.MayBeAborted }, nil},
	"job between commits": {
		func(d *diagnosis) { d.empty(0); d.Classic = nil; d.stall(0, 9, 2*minute) }, []string{"info noConsumers", "info commitsWithoutMembers"},
	},
	"deleted messages are not waiting": {func(d *diagnosis) {
		d.empty(hour)
		p := d.stall(0, 9, hour)
		p.Lost, p.Age = 9, lag.Age{}
	}, []string{"critical messagesLost"}},

	"rewind": {func(d *diagnosis) { d.event(groups.OffsetsRewound, minute, 1, true) }, []string{"warning offsetsRewound"}},
	"retried commit": {
		func(d *diagnosis) { d.event(groups.OffsetsRewound, minute, 1, true); d.lag.ReadRate = 1 }, []string{"info offsetsRewound"},
	},
	"retried commit after a reset": {func(d *diagnosis) {
		d.event(groups.OffsetsRewound, 9*minute, 1, false)
		d.event(groups.OffsetsRewound, minute, 1, true)
		d.lag.ReadRate = 1
	}, []string{"warning offsetsRewound"}},
	"reset after a retried commit": {func(d *diagnosis) {
		d.event(groups.OffsetsRewound, 9*minute, 1, true)
		d.event(groups.OffsetsRewound, minute, 1, false)
		d.lag.ReadRate = 1
	}, []string{"warning offsetsRewound"}},
	"small rewind after a rebalance": {func(d *diagnosis) {
		d.churn(1, 2)
		d.event(groups.OffsetsRewound, 0, 1, true)
		d.lag.ReadRate = 1
	}, []string{"info offsetsRewound"}},
	"large rewind after a rebalance": {func(d *diagnosis) {
		d.churn(1, 2)
		d.event(groups.OffsetsRewound, 0, 1, true)
		d.lag.ReadRate = 0.5
	}, []string{"warning offsetsRewound"}},
	"starved before the first commit": {func(d *diagnosis) {
		d.Members, d.Members[0].Assigned = d.Members[:1], orders(0, 1)
		u := d.uncommit(1)
		u.Messages, u.DeliveredAt = 9, now-2*minute
		d.fallBehind(0, 15, hour)
	}, []string{"warning fallingBehind", "info neverCommitted"}},
	"old rewind":  {func(d *diagnosis) { d.event(groups.OffsetsRewound, 90*minute, 1, true) }, nil},
	"two writers": {func(d *diagnosis) { d.event(groups.OffsetsRewound, minute, 3, true) }, []string{"warning offsetsOscillate"}},
	"forward reset": {
		func(d *diagnosis) { d.event(groups.OffsetsAdvancedWhileEmpty, minute, 1, false) }, []string{"warning offsetsSkipped"},
	},
	"commit of an evicted member that is about to rejoin": {func(d *diagnosis) {
		d.Members = nil
		d.event(groups.OffsetsAdvancedWhileEmpty, 39, 1, false)
	}, nil},
	"forward reset of a group that stays empty": {func(d *diagnosis) {
		d.Members = nil
		d.event(groups.OffsetsAdvancedWhileEmpty, 10*second, 1, false)
	}, []string{"warning offsetsSkipped"}},
	"forward reset at the end of copied log files": {func(d *diagnosis) {
		d.Members, d.offline = nil, true
		d.event(groups.OffsetsAdvancedWhileEmpty, 0, 1, false)
	}, []string{"warning offsetsSkipped"}},
	"rewind by one message on a quiet topic": {func(d *diagnosis) {
		d.event(groups.OffsetsRewound, 4*minute, 1, true)
		d.events[0].To, d.events[0].Distance, d.lag.ReadRate, d.lag.WriteRate = 19, 1, 0, 0
	}, []string{"info offsetsRewound"}},
	"restart long after expiry": {func(d *diagnosis) {
		d.event(groups.OffsetsRemoved, 48*hour, 1, false)
		d.rebalances[0].StartedAt = now - minute
	}, []string{"warning offsetsRemoved"}},
	"offsets removed with their topic": {func(d *diagnosis) { d.event(groups.OffsetsRemoved, minute, 1, true) }, nil},
	"lost":                             {func(d *diagnosis) { d.lag.Partitions[0].Lost = 5 }, []string{"critical messagesLost"}},
	"abandoned": {func(d *diagnosis) {
		d.empty(24 * hour)
		d.stall(0, 9, 24*hour).Lost, d.lag.Dormant = 5, true
	}, []string{"info messagesLost", "info noConsumers"}},
	"ahead":        {func(d *diagnosis) { d.lag.Partitions[0].Ahead = 5 }, []string{"warning aheadOfLog"}},
	"loss is near": {func(d *diagnosis) { d.lag.Partitions[0].LossIn = hour }, []string{"warning retentionRisk"}},
	"loss is far":  {func(d *diagnosis) { d.lag.Partitions[0].LossIn = 553 * hour }, nil},
	"expiry first": {func(d *diagnosis) {
		d.empty(defaultOffsetsRetention - hour)
		d.lag.Partitions[0].LossIn = 2 * hour
	}, []string{"warning offsetsExpiring"}},
	"many resets of a share group are not a storm": {func(d *diagnosis) {
		d.churn(20, 0)
		for _, r := range d.rebalances {
			r.Settled, r.Causes = true, []rebalance.Cause{{Kind: rebalance.ShareOffsetsReset}}
		}
	}, nil},
	"longer retention": {func(d *diagnosis) {
		d.empty(defaultOffsetsRetention - hour)
		d.offsetsRetention = 2 * defaultOffsetsRetention
	}, nil},
}

func TestFindings(t *testing.T) {
	c := newCluster(t)
	untested := make(map[Kind]bool)
	for _, kind := range kinds {
		untested[kind] = true
	}
	for name, one := range cases {
		d := healthy(c)
		one.change(d)
		d.checkCoordinator()
		d.run()
		var got []string
		for _, f := range d.Findings {
			got = append(got, fmt.Sprint(f.Severity, " ", f.Kind))
			delete(untested, f.Kind)
			require.Equal(t, f.Kind == offsetResetApplied && f.Severity == Info, f.Background, name)
		}
		require.Equal(t, one.want, got, name)
	}
	require.Empty(t, untested)
}

func TestUncheckedConditionsAreNamed(t *testing.T) {
	c := newCluster(t)
	for want, change := range map[string]func(*diagnosis){
		"[]": func(*diagnosis) {},
		"[consumer lag (log end offsets are not available)]":                         (*diagnosis).withoutLag,
		"[consumer lag (the group has no committed offsets)]":                        func(d *diagnosis) { d.offsets, d.lag = nil, nil },
		"[the topology (the coordinator may still be creating its internal topics)]": func(d *diagnosis) { d.awaitValidation(0) },

		"[consumer lag (denied)]":                        func(d *diagnosis) { d.lag.Unknown, d.lag.Problem = 1, "denied" },
		"[consumer lag in thin 0 (no committed offset)]": func(d *diagnosis) { d.subscribe("thin") },
	} {
		d := healthy(c)
		change(d)
		d.run()
		require.Equal(t, want, fmt.Sprint(d.Unchecked))
	}
}

func TestEmptyGroupWithoutOffsetsIsNotHealthy(t *testing.T) {
	d := healthy(newCluster(t))
	d.uncommit(0).Messages = 9
	d.offsets, d.lag = nil, nil
	d.empty(minute)
	d.run()
	require.NotEmpty(t, d.Unchecked)
}

func TestOnlyAnEarlierTransactionIsNamed(t *testing.T) {
	c := newCluster(t)
	for age, isNamed := range map[int64]bool{5 * minute: true, minute: false} {
		d := healthy(c)
		p := d.stall(0, 9, 5*minute)
		p.Note, p.Transaction = lag.OpenTransaction, &lag.Transaction{ID: "billing-1", StartedAt: now - age}
		d.run()
		require.Equal(t, isNamed, strings.Contains(d.Findings[0].Summary, "billing-1, open for"), d.Findings[0].Summary)
	}
}

// TestPage checks that docs/findings.md documents exactly the existing kinds.
func TestPage(t *testing.T) {
	page, err := os.ReadFile("../docs/findings.md")
	require.NoError(t, err)
	documented := []Kind{}
	for _, m := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\|").FindAllSubmatch(page, -1) {
		documented = append(documented, Kind(m[1]))
	}
	require.ElementsMatch(t, append(slices.Clone(kinds), Kind(Critical), Kind(Warning), Kind(Info)), documented)
}

// BenchmarkCheck measures one pass over 10,000 healthy groups, as a scrape or a status request makes.
func BenchmarkCheck(b *testing.B) {
	c := newCluster(b)
	var records []string
	for i := range 10_000 {
		key := fmt.Sprintf(`{"groupId":"g%d","memberId":"m"}`, i)
		records = append(records, `5 `+key+` {"subscribedTopicNames":["orders"]}`,
			`8 `+key+` {"assignedPartitions":[{"topicId":"$1","partitions":[0,1]}]}`,
			fmt.Sprintf(`1 {"group":"g%d","topic":"orders","partition":0} {"offset":1}`, i),
			fmt.Sprintf(`1 {"group":"g%d","topic":"orders","partition":1} {"offset":1}`, i))
	}
	c.Groups(0, records...)
	tracker := lag.New(lag.Options{
		Pipeline: c.Pipeline, Now: c.Now,
		Source: func(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
			a := new(lag.Answer)
			for _, p := range q.Ends {
				a.Ends = append(a.Ends, lag.End{Partition: p, End: 1})
			}
			return a, nil
		},
	})
	tracker.Round(b.Context())
	tracker.Round(b.Context())
	v := c.View()
	b.ReportAllocs()
	for b.Loop() {
		checker := NewChecker(v, c.Now(), c.AppendOffsets, tracker)
		for g := range v.GroupsFrom("") {
			if r := checker.Check(g); len(r.Findings)+len(r.Unchecked) > 0 {
				b.Fatal(r)
			}
		}
	}
}

package group

import (
	"slices"
	"testing"
	"time"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/test/harness/webtest"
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
		Shared: engine.NewShared(c.View(), time.UnixMilli(0), nil), Subject: subject.OfGroup(g.ID),
		Group: &pipeline.Group{Group: g, Coordinator: 1}, baseline: established(), surroundings: newSurroundings(c.View(), nil),
		rebalances:   []*rebalance.Rebalance{{Epoch: 1, StartedAt: now - 2*hour, CompletedAt: now - 2*hour}},
		knowsCommits: true, tracksLag: true, lag: &lag.Group{At: now, State: lag.KeepsUp},
	}
	d.Now, d.SkipsCauses, d.OutdatedMetadata = now, true, false
	d.Configs = brokerconfig.Configs{Log: d.Image.Configs()}
	d.Availability = engine.NewAvailability(d.Configs)
	d.surroundings.connectors = nil // the cases share the cluster
	for i, id := range []string{"a", "b"} {
		g.Members = append(g.Members, &groups.Member{
			ID: id, ClientID: id, SubscribedTopics: []string{"orders"}, Assigned: orders(int32(i)), Classic: &groups.ClassicMember{},
		})
		d.offsets = append(d.offsets, groups.CommittedOffset{
			Topic: "orders", Partition: int32(i), Offset: 50, CommitTimestamp: now, UnchangedSince: now, ProducerID: -1,
		})
		d.lag.Partitions = append(d.lag.Partitions, lag.PartitionLag{
			Topic: "orders", Number: int32(i), Committed: 50, End: 1_000_000, CommittedAt: now,
			State: lag.KeepsUp, LossIn: lag.None, ReadRate: 10, WriteRate: 10,
		})
	}
	return d
}

// established returns the baseline of a group that has run for a month, and commits every 5 s.
func established() *baseline.Profile {
	p := runningFor(10*minute, 5*second)
	p.FirstSeen, p.Activity.RunStart, p.Activity.MembersSince = now-30*24*hour, now-30*24*hour, now-30*24*hour
	return p
}

// runningFor returns the baseline of a group whose two members have committed to orders at an interval for the given time.
func runningFor(lasted, interval int64) *baseline.Profile {
	p := new(baseline.Profile)
	p.SetMembers(now-lasted, 2, 0)
	for at := now - lasted + interval; at <= now; at += interval {
		p.Commit(baseline.Commit{Topic: "orders", Previous: at - interval, At: at, KeptUp: true}, 0)
	}
	return p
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
	p.Age = lag.Age{Least: lasted, Likely: lasted, Most: lasted}
	d.offsets[partition].UnchangedSince = now - lasted
	return p
}

func (d *diagnosis) fallBehind(partition int, writeRate float64, age int64) {
	p := &d.lag.Partitions[partition]
	p.State, p.Messages, p.WriteRate, p.AgeAtCommit = lag.FallingBehind, 500, writeRate, age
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
	d.baseline.SetMembers(now-ago, 0, 0)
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

// event adds changes of orders-0 that are 5 s apart, and ended the given time ago.
func (d *diagnosis) event(kind groups.OffsetEventKind, ago, repeats int64, hadMembers bool) {
	d.events = append(d.events, groups.OffsetEvent{
		Kind: kind, First: now - ago - (repeats-1)*5*second, Last: now - ago, HadMembers: hadMembers, Topic: "orders", From: 20, To: 10,
		Changes: repeats, Repeats: repeats, Distance: 10,
	})
}

// commitAfterEviction rewinds orders-0 while the group is empty, after a member has exceeded its poll interval.
func (d *diagnosis) commitAfterEviction(distance int64) {
	d.depart("a")
	d.rebalances[0].Pauses = []rebalance.Pause{{Reason: rebalance.PauseSlow, Timeout: 20 * second}}
	d.event(groups.OffsetsRewound, second, 1, false)
	d.events[0].Distance = distance
}

// uncommit replaces the committed offset of the last partition that has one with an empty log.
func (d *diagnosis) uncommit(partition int32) *lag.Uncommitted {
	d.offsets, d.lag.Partitions = d.offsets[:len(d.offsets)-1], d.lag.Partitions[:len(d.offsets)-1]
	d.uncommitted = append(d.uncommitted, lag.Uncommitted{Topic: "orders", Number: partition, At: now})
	return &d.uncommitted[len(d.uncommitted)-1]
}

// runEvery turns the group into a job that has run ten times at the given period, for 10 s each, and last began ago.
func (d *diagnosis) runEvery(period, ago int64) {
	d.baseline = new(baseline.Profile)
	for at := now - ago - 9*period; at <= now-ago; at += period {
		d.baseline.SetMembers(at, 1, 0)
		d.baseline.Commit(baseline.Commit{Topic: "orders", Previous: at - period, At: at + 5*second, KeptUp: true}, 0)
		d.baseline.SetMembers(at+10*second, 0, 0)
	}
	d.empty(ago - 10*second)
}

// lagFor makes the baseline see a constant time lag for the given time, until now.
func (d *diagnosis) lagFor(lasted, lag int64) {
	for at := now - lasted; at <= now; at += 10 * second {
		d.baseline.SetTimeLag(at, lag)
	}
}

func (d *diagnosis) withoutLag() { d.lag, d.tracksLag = nil, false }

// These are arguments for samples of wording.
var (
	samplePartitions = map[string][]int32{"orders": {0, 1}}
	sampleRates      = combinedRates{Consumed: 50, Produced: 100, Age: measure.Exact(122_000)}
	sampleMembers    = []wording.GroupMember{
		{ID: "m1", ClientID: "payments-2", Host: "/10.0.0.2"}, {ID: "m2", InstanceID: "pod-0"}, {ID: "m3"},
	}
	samplePositions = []wording.Position{
		{Topic: "orders", Offset: 25}, {Topic: "orders", Partition: 1, Offset: 7}, {Topic: "returns", Offset: 3},
	}
)

// changeOrders makes a change of orders-0 the cluster's only change.
func (d *diagnosis) changeOrders(kind delta.ChangeKind, ago int64) {
	d.Changes = func() []engine.Change {
		return []engine.Change{{Change: &delta.Change{Kind: kind, Topic: "orders", Partitions: 1}, At: now - ago}}
	}
}

// newChecker returns a checker that knows nothing about other subjects.
func newChecker(v *pipeline.View, now time.Time, commits CommitsFunc, tracker *lag.Tracker) *Checker {
	return NewChecker(new(engine.NewShared(v, now, tracker)), commits, nil)
}

package grouppoll

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// eachProtocol runs test for classic groups on new and old brokers, and for consumer groups with and without group types
// in ListGroups. set changes group g to the given epoch and members.
func eachProtocol(t *testing.T, test func(c *cluster, set func(epoch int32, all members) *fakeGroup)) {
	untyped := kversion.Stable()
	untyped.SetMaxKeyVersion(kmsg.ListGroups.Int16(), 4)
	untyped.SetMaxKeyVersion(kmsg.DescribeGroups.Int16(), 5)
	for _, tc := range []struct {
		name     string
		versions *kversion.Versions
		classic  bool
	}{
		{"classic", nil, true}, {"classic on 2.8", kversion.V2_8_0(), true}, {"classic on 1.0", kversion.V1_0_0(), true},
		{"consumer", nil, false}, {"consumer without types", untyped, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCluster(t, tc.versions)
			test(c, func(epoch int32, all members) *fakeGroup {
				if tc.classic {
					return c.classic("g", epoch-1, all)
				}
				return c.consumer("g", epoch, all)
			})
		})
	}
}

func TestCauses(t *testing.T) {
	eachProtocol(t, func(c *cluster, set func(int32, members) *fakeGroup) {
		set(5, members{"a": {0, 1}}).coordinator = 1
		c.settle()
		require.Empty(c, c.causes("g"), "the first poll has nothing to compare with")
		g := c.group("g")
		require.Equal(c, []any{"Stable", kafka.NodeID(1), int32(-1)}, []any{g.State, *g.Coordinator, g.OffsetsPartition})
		require.Nil(c, g.MetadataHash.Stored)

		set(6, members{"a": {0}, "b": {1}})
		c.settle()
		set(7, members{"a": {0, 1}})
		c.settle()
		c.addPartition(ordersID, 2)
		c.poll()
		set(8, members{"a": {0, 1, 2}})
		c.settle()
		c.addPartition(ordersID, 3)
		set(10, members{"a": {0, 1}, "c": {2, 3}})
		c.settle()
		set(13, members{"a": {0, 1}, "c": {2, 3}})
		c.settle()
		require.Equal(c, []string{
			"member b (client b, host 10.0.0.1) joined", "b (10.0.0.1) left or timed out", "topic orders grew from 2 to 3 partitions",
			"member c (client c, host 10.0.0.1) joined; topic orders grew from 3 to 4 partitions", "the cause is unknown",
		}, c.causes("g"))
		all := c.rebalances("g")
		require.Equal(c, []int32{1, 2, 3}, []int32{all[2].PolledEpochs, all[3].PolledEpochs, all[4].PolledEpochs})
		require.Equal(c, 1, all[0].Moved)
		require.Nil(c, c.group("g").Anomalies)

		encoded, err := json.Marshal([]any{c.group("g"), convert.OffsetsPartitions(c.pipeline.View(), c.now())})
		require.NoError(c, err)
		require.NotRegexp(c, `:\d{15}`, string(encoded), "a polled offset is shown")
	})
}

func TestRestartInventsNothing(t *testing.T) {
	eachProtocol(t, func(c *cluster, set func(int32, members) *fakeGroup) {
		set(5, members{"a": {0, 1}}).offsets = map[int32]int64{0: 10}
		c.settle()
		set(6, members{"a": {0}, "b": {1}})
		c.settle()
		before := c.rebalances("g")
		c.restart()
		c.settle()
		require.Equal(c, before, c.rebalances("g"))
		require.Equal(c, map[int32]int64{0: 10}, c.offsets("g"))

		lastPoll := c.clock.Load()
		set(7, members{"b": {0, 1}})
		c.restart()
		c.settle()
		require.Equal(c, "a (10.0.0.1) left or timed out", c.causes("g")[1])
		require.LessOrEqual(c, int64(c.rebalances("g")[1].Polled.From), lastPoll, "the range must cover the downtime")
	})
}

func TestNewGroups(t *testing.T) {
	eachProtocol(t, func(c *cluster, set func(int32, members) *fakeGroup) {
		c.poll()
		require.Empty(c, c.pipeline.View().Freshness(c.now()), "a cluster without groups is known")
		c.addTopic(kafka.OffsetsTopic, kafka.TopicID{15: 9}, 3)
		set(2, members{"a": {0, 1}})
		c.consumer("old", 40, members{"x": {0, 1}})
		c.settle()
		require.Equal(c, []string{"member a (client a, host 10.0.0.1) joined"}, c.causes("g"))
		require.Empty(c, c.causes("old"), "the group has only become visible")
		require.Equal(c, groups.PartitionFor("g", 3), c.group("g").OffsetsPartition)
	})
}

func TestOnlyConfirmedAbsenceDeletes(t *testing.T) {
	eachProtocol(t, func(c *cluster, set func(int32, members) *fakeGroup) {
		g := set(5, members{"a": {0, 1}})
		g.coordinator, g.offsets = 1, map[int32]int64{0: 10, 1: 20}
		c.settle()
		for name, fail := range map[string]func(){
			"loading":        func() { c.listCodes[1] = kerr.CoordinatorLoadInProgress.Code },
			"broker is down": func() { g.coordinator = 2 },
			"unlisted":       func() { g.unlisted = true },
			"topic denied":   func() { g.topicDenied = true },
			"group denied": func() {
				g.unlisted, g.describeCode, g.fetchCode = true, kerr.GroupAuthorizationFailed.Code, kerr.GroupAuthorizationFailed.Code
			},
		} {
			fail()
			for range 30 {
				c.poll()
			}
			require.NotNil(c, c.group("g"), name)
			require.Equal(c, map[int32]int64{0: 10, 1: 20}, c.offsets("g"), name)
			polled := c.group("g").Polled
			if name != "unlisted" {
				flagged := convert.GroupNotCurrent(c.pipeline.View(), "g", c.now()) != nil || polled.OffsetsProblem != ""
				require.True(c, flagged, name)
			}
			*g = fakeGroup{coordinator: 1, classic: g.classic, consumer: g.consumer, offsets: g.offsets}
			clear(c.listCodes)
			c.settle()
			require.Empty(c, c.causes("g"), name)
			require.Empty(c, c.pipeline.View().Freshness(c.now()), name)
			require.Len(c, c.group("g").Members, 1, name)
		}

		delete(g.offsets, 1)
		c.poll()
		require.Equal(c, map[int32]int64{0: 10}, c.offsets("g"))
		delete(c.groups, "g")
		c.poll()
		require.NotNil(c, c.group("g"))
		c.poll()
		require.Nil(c, c.group("g"))
		require.Empty(c, c.offsets("g"))
	})
}

func TestClassicGroupCaughtRebalancing(t *testing.T) {
	c := newCluster(t, nil)
	c.classic("g", -1, members{"a": {0, 1}})
	c.rebalancing("first", "x")
	c.poll()
	stableAt := c.clock.Load()
	c.rebalancing("g", "a", "b")
	c.settle()
	g := c.group("g")
	require.Equal(t, []any{"PreparingRebalance", 1, "b"}, []any{g.State, len(g.Members), g.Classic.Rebalancing.Joining[0].MemberID})
	require.Empty(t, c.causes("g"))
	require.NotEmpty(t, c.group("first").Polled.MembersProblem)

	c.classic("g", -1, members{"a": {0, 1}})
	c.classic("first", -1, members{"x": {0, 1}})
	c.settle()
	require.Equal(t, []string{"the cause is unknown"}, c.causes("g"))
	r := c.rebalances("g")[0]
	require.Equal(t, []any{api.Time(stableAt), int32(-1), int32(0)}, []any{r.Polled.From, r.Epoch, r.PolledEpochs})
	require.Empty(t, c.causes("first"), "its earlier members are unknown")
}

func TestCooperativeStepsAreOneEpisode(t *testing.T) {
	c := newCluster(t, nil)
	c.classic("g", 3, members{"a": {0, 1}})
	c.poll()
	all := c.classic("g", 4, members{"a": {0}, "b": nil}).classic.Members
	revoking := kmsg.ConsumerMemberMetadata{
		Version: 2, Topics: []string{"orders"}, Generation: 4,
		OwnedPartitions: []kmsg.ConsumerMemberMetadataOwnedPartition{{Topic: "orders", Partitions: []int32{0, 1}}},
	}
	all[slices.IndexFunc(all, func(m kmsg.DescribeGroupsResponseGroupMember) bool { return m.MemberID == "a" })].
		ProtocolMetadata = revoking.AppendTo(nil)
	c.poll()
	c.classic("g", 5, members{"a": {0}, "b": {1}})
	c.settle()
	require.Len(t, c.causes("g"), 2)
	episodes := convert.GroupEpisodes(c.pipeline.View(), "g")
	require.Len(t, episodes, 1)
	e := episodes[0]
	require.Equal(t, []any{"b (10.0.0.1) joined", 1, (*int64)(nil)}, []any{*e.Why, e.Moved, e.DurationMs})
}

func TestTopicChangeThatTheAssignmentLacksIsNoCause(t *testing.T) {
	c := newCluster(t, nil)
	c.classic("g", 3, members{"a": {0, 1}})
	c.poll()
	c.addPartition(ordersID, 2)
	c.classic("g", 4, members{"a": {0, 1}})
	c.settle()
	c.classic("g", 5, members{"a": {0, 1, 2}})
	c.settle()
	require.Equal(t, []string{"the cause is unknown", "topic orders grew from 2 to 3 partitions"}, c.causes("g"))
}

func TestRackChange(t *testing.T) {
	c := newCluster(t, nil)
	set := func(epoch int32) {
		c.consumer("consumer", epoch, members{"a": {0, 1}})
		c.classic("classic", epoch, members{"a": {0, 1}})
		c.settle()
	}
	set(5)
	c.pending = []string{`RegisterBrokerRecord {"brokerId":0,"fenced":false,"rack":"rack-9"}`}
	c.settle()
	c.clock.Add(time.Hour.Milliseconds())
	set(6)
	set(7)
	causes := c.causes("consumer")
	require.Contains(t, causes[0], "rack-9")
	require.Equal(t, "the cause is unknown", causes[1], "the change has been attributed already")
	require.Equal(t, "the cause is unknown", c.causes("classic")[0], "its members have no rack")
}

func TestStaticMemberIsReplacedWithoutRebalance(t *testing.T) {
	c := newCluster(t, nil)
	for _, id := range []string{"a", "b"} {
		c.classic("g", -1, members{id: {0, 1}}).classic.Members[0].InstanceID = new("instance")
		c.settle()
	}
	require.Empty(t, c.causes("g"))
	require.Equal(t, "b", c.group("g").Members[0].MemberID)
}

func TestConsumerGroupCaughtReconciling(t *testing.T) {
	c := newCluster(t, nil)
	c.consumer("g", 5, members{"a": {0, 1}})
	c.poll()
	all := c.consumer("g", 6, members{"a": {0}, "b": {1}}).consumer.Members
	all[0].MemberEpoch, all[0].Assignment, all[1].Assignment = 5, ordersAssignment(0, 1), ordersAssignment()
	c.settle()
	require.Equal(t, "Reconciling", c.group("g").State)
	r := c.rebalances("g")[0]
	require.Nil(t, r.CompletedAt)
	require.Equal(t, "a", r.Members[1].WaitedFor[0].MemberID)

	c.consumer("g", 6, members{"a": {0}, "b": {1}})
	c.settle()
	require.Len(t, c.causes("g"), 1)
	require.NotNil(t, c.rebalances("g")[0].CompletedAt)
}

func TestGroupIsConvertedOrRecreated(t *testing.T) {
	c := newCluster(t, nil)
	c.classic("g", 3, members{"a": {0, 1}}).offsets = map[int32]int64{0: 10}
	c.poll()
	c.consumer("g", 6, members{"a": {0}, "b": {1}})
	c.settle()
	c.consumer("g", 2, members{"c": {0, 1}})
	c.settle()
	c.classic("g", -1, members{"d": {0, 1}})
	c.settle()
	causes := c.causes("g")
	require.Len(t, causes, 3)
	require.Contains(t, causes[0], "converted")
	require.Equal(t, "member c (client c, host 10.0.0.1) joined", causes[1])
	require.Equal(t, map[int32]int64{0: 10}, c.offsets("g"))
}

func TestShareAndStreamsGroups(t *testing.T) {
	c := newCluster(t, nil)
	share := &kmsg.ShareGroupDescribeResponseGroup{GroupID: "share", GroupEpoch: 3, AssignmentEpoch: 3}
	streams := &kmsg.StreamsGroupDescribeResponseGroup{
		Group: "streams", State: "Stable", Epoch: 3, AssignmentEpoch: 3,
		Topology: &kmsg.StreamsGroupDescribeResponseGroupTopology{
			Subtopologies: []kmsg.StreamsGroupDescribeResponseGroupTopologySubtopology{{SubtopologyID: "0", SourceTopics: []string{"orders"}}},
		},
	}
	c.groups["share"], c.groups["streams"] = &fakeGroup{share: share}, &fakeGroup{streams: streams}
	c.poll()
	tasks := kmsg.StreamsAssignment{ActiveTasks: []kmsg.TaskIDs{{SubtopologyID: "0", Partitions: []int32{0, 1}}}}
	share.GroupEpoch, share.AssignmentEpoch, streams.Epoch, streams.AssignmentEpoch = 4, 4, 4, 4
	share.Members = []kmsg.ShareGroupDescribeResponseGroupMember{{MemberID: "a", MemberEpoch: 4, SubscribedTopicNames: []string{"orders"}}}
	streams.Members = []kmsg.StreamsGroupDescribeResponseGroupMember{{MemberID: "a", MemberEpoch: 4, Assignment: tasks, TargetAssignment: tasks}}
	c.settle()
	for _, id := range []string{"share", "streams"} {
		g := c.group(id)
		require.Equal(t, []any{id, "Stable", []string{"orders"}}, []any{g.Type, g.State, g.SubscribedTopics})
		require.Equal(t, []string{"member a joined"}, c.causes(id))
		require.NotNil(t, c.rebalances(id)[0].CompletedAt)
	}
}

// A member that joins and leaves between two polls takes two epochs, and an offset reset takes one.
func TestShareOffsetsReset(t *testing.T) {
	for epoch, isReset := range map[int32]bool{4: true, 5: false} {
		c := newCluster(t, nil)
		share := &kmsg.ShareGroupDescribeResponseGroup{GroupID: "share", GroupEpoch: 3, AssignmentEpoch: 3}
		c.groups["share"] = &fakeGroup{share: share}
		c.poll()
		share.GroupEpoch = epoch
		c.settle()
		require.Equal(t, isReset, c.rebalances("share")[0].Causes[0].Kind == "shareOffsetsReset")
	}
}

func (c *cluster) diagnose(id string, tracker *lag.Tracker) diagnose.Report {
	c.pipeline.Tick(c.now())
	v := c.pipeline.View()
	g, _ := v.Group(id)
	report := diagnose.NewChecker(v, c.now(), c.pipeline.AppendOffsets, tracker).Check(g)
	for _, f := range report.Findings {
		require.Equal(c, rebalance.Likely, f.Confidence, f.Text.Summary)
	}
	return report
}

func TestRefusedDescriptionCostsOnlyTheMembers(t *testing.T) {
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.ShareGroupDescribe.Int16(), -1)
	c := newCluster(t, versions)
	c.groups["share"] = &fakeGroup{share: new(kmsg.ShareGroupDescribeResponseGroup)}
	g := c.consumer("g", 2, members{"a": {0, 1}})
	g.describeCode, g.offsets = kerr.TopicAuthorizationFailed.Code, map[int32]int64{0: 10}
	c.classic("other", -1, members{"a": {0, 1}})
	c.settle()
	require.Empty(t, c.pipeline.View().Freshness(c.now()))
	require.Equal(t, []string{"Unknown", "Unknown", "Stable"}, []string{c.group("share").State, c.group("g").State, c.group("other").State})
	require.Contains(t, c.group("g").Polled.MembersProblem, "TOPIC_AUTHORIZATION_FAILED")
	require.Equal(t, map[int32]int64{0: 10}, c.offsets("g"))
	report := c.diagnose("g", nil)
	require.Empty(t, report.Findings)
	require.NotEmpty(t, report.Unchecked)

	g.describeCode = 0
	c.restart()
	c.settle()
	require.Equal(t, "Stable", c.group("g").State)
	require.Empty(t, c.causes("g"), "the member did not join when the ACL was added")
}

func TestOffsetEvents(t *testing.T) {
	eachProtocol(t, func(c *cluster, set func(int32, members) *fakeGroup) {
		events := func() []api.OffsetEvent {
			c.pipeline.Tick(c.now())
			return convert.OffsetEvents(c.pipeline.View(), func(string, *groups.OffsetEvent) bool { return true })
		}
		g := set(5, members{"a": {0, 1}})
		for i, all := range []members{{"a": {0, 1}}, nil, {"b": {0, 1}}, nil} {
			set(5+int32(i), all).offsets = map[int32]int64{0: 100 + int64(i)}
			c.poll()
		}
		require.Empty(c, events(), "members commit after joining and before leaving")

		from := c.clock.Load()
		g.offsets[0] = 3
		c.settle()
		c.restart()
		c.settle()
		require.Len(c, events(), 1)
		e := events()[0]
		require.Equal(c, []any{"rewound", "likely", int64(100)}, []any{e.Kind, e.Confidence, *e.Messages})
		require.Equal(c, &api.Polled{From: api.Time(from), Until: api.Time(from + interval.Milliseconds())}, e.Polled)
		require.NotContains(c, e.Detail, "record")
		require.Equal(c, diagnose.Kind("offsetsRewound"), c.diagnose("g", nil).Findings[0].Kind)
	})
}

func TestStuckOffset(t *testing.T) {
	eachProtocol(t, func(c *cluster, set func(int32, members) *fakeGroup) {
		g := set(5, members{"a": {0, 1}})
		end := int64(100)
		tracker := lag.New(lag.Options{
			Pipeline: c.pipeline, Now: c.now,
			Source: func(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
				a := new(lag.Answer)
				for _, p := range q.Ends {
					a.Ends = append(a.Ends, lag.End{Partition: p, End: end})
				}
				return a, nil
			},
		})
		for i := range 60 {
			end += 10
			g.offsets = map[int32]int64{0: 50, 1: end}
			c.poll()
			c.pipeline.Tick(c.now())
			if tracker.Round(c.Context()); i == 3 {
				require.NotEqual(c, lag.Stalled, tracker.Group("g").State, "the offset may have just been committed")
			}
		}
		f := c.diagnose("g", tracker).Findings[0]
		require.Equal(c, []any{diagnose.Kind("stuck"), map[string][]int32{"orders": {0}}}, []any{f.Kind, f.Partitions})
	})
}

func TestWhatifWithHiddenOffsetsTopic(t *testing.T) {
	eachProtocol(t, func(c *cluster, set func(int32, members) *fakeGroup) {
		set(5, members{"a": {0, 1}})
		c.settle()
		v := c.pipeline.View()
		plan, err := whatif.NewPlan(v.Image, []whatif.Change{{Kind: whatif.AddPartitions, Topic: "orders", Partitions: 4}})
		require.NoError(c, err)
		g, _ := v.Group("g")
		p, concerned := plan.Predict(whatif.Group{Group: g.Group, Partition: g.Partition, Answer: g.Answer})
		require.True(c, concerned)
		require.Positive(c, p.Max)
		require.Nil(c, p.Before)
	})
}

// readLog reads a __consumer_offsets with the given number of partitions, in which classic group g has a generation at
// each of the given times.
func (c *cluster) readLog(count int32, times ...int64) {
	sink, all := c.pipeline.GroupsSink(), offsetslog.Assignment{Known: true}
	for number := range count {
		all.Partitions = append(all.Partitions, number)
		sink.Resume(number)
		require.NoError(c, sink.Start(offsetslog.Start{Partition: number, TopicID: kafka.TopicID{15: 9}, Reason: offsetslog.Recreated}))
		for i := 0; i < len(times) && number == groups.PartitionFor("g", count); i++ {
			r := new(records)
			r.add(&record.GroupMetadataKey{Group: "g"}, &record.GroupMetadataValue{
				ProtocolType: "consumer", Generation: int32(i + 1), Members: []record.MemberMetadata{{MemberID: fmt.Sprint(i)}},
			})
			r.list[0].Offset, r.list[0].Timestamp = kafka.Offset(i), times[i]
			encoded, err := recordbatch.Append(nil, recordbatch.Header{BaseOffset: kafka.Offset(i), ProducerID: -1}, r.list)
			require.NoError(c, err)
			b, _, err := recordbatch.Split(encoded)
			require.NoError(c, err)
			require.NoError(c, sink.Append(offsetslog.NewBatch(number, &b, new(recordbatch.Decoder))))
		}
		require.NoError(c, sink.Progress(offsetslog.Progress{Partition: number}))
	}
	require.NoError(c, sink.Assigned(all))
	c.clock.Add(10_000)
	c.pipeline.Tick(c.now())
}

func TestHistorySurvivesChangesOfSource(t *testing.T) {
	c := newCluster(t, nil)
	history := func() (epochs []int32) {
		for _, r := range c.rebalances("g") {
			epochs = append(epochs, r.Epoch)
		}
		return epochs
	}
	c.poll()
	first := c.clock.Load()
	c.readLog(2, first)
	require.Equal(t, []int32{1}, history())

	c.restart()
	for _, id := range []string{"a", "b", "c"} {
		c.classic("g", -1, members{id: {0, 1}})
		c.settle()
	}
	require.Equal(t, []int32{1, -1, -1}, history())
	require.GreaterOrEqual(t, groups.PartitionFor("g", defaultPartitions), int32(2), "the partition must change")
	second := int64(c.rebalances("g")[1].Polled.Until) - 1

	c.restart()
	c.readLog(2, first, second)
	require.Equal(t, []int32{1, 2, -1}, history(), "the log replaces what it repeats")
	require.Nil(t, c.group("g").Polled)
	require.Len(t, c.pipeline.View().Partitions, 2)

	c.restart()
	require.Equal(t, []int32{1, 2, -1}, history())
	c.settle()
	require.Equal(t, []int32{1, 2, -1}, history())
	require.Empty(t, c.pipeline.View().Freshness(c.now()))
}

func TestStoredLogWithoutGroupsToPoll(t *testing.T) {
	c := newCluster(t, nil)
	c.poll()
	c.readLog(2, c.clock.Load())
	for range 2 {
		c.restart()
		c.settle()
		require.Nil(t, c.group("g"))
		require.Len(t, c.rebalances("g"), 1)
		require.Empty(t, c.pipeline.View().Freshness(c.now()))
	}
}

func TestRequestsAreBatchedAndBounded(t *testing.T) {
	c := newCluster(t, nil)
	const count = 10_000
	for i := range int32(count) {
		id := fmt.Sprint("g", i)
		g := c.consumer(id, 5, members{"a": {0, 1}})
		if i%4 < 2 {
			g = c.classic(id, 4, members{"a": {0, 1}})
		}
		g.coordinator, g.offsets = i%2, map[int32]int64{0: 1, 1: 2}
	}
	c.poll()
	require.Equal(t, count, c.pipeline.View().NumGroups())
	clear(c.requests)
	stats := c.pipeline.Stats().GroupRecords
	c.poll()
	require.Equal(t, stats, c.pipeline.Stats().GroupRecords, "an unchanged cluster produces no records")
	require.Equal(t, groupsPerRequest, c.largest)
	require.Equal(t, map[kmsg.Key]int{
		kmsg.Metadata: 1, kmsg.ListGroups: 2, kmsg.DescribeGroups: 40, kmsg.ConsumerGroupDescribe: 40, kmsg.OffsetFetch: 40,
	}, c.requests)
}

func TestRunRejectsAnotherCluster(t *testing.T) {
	c := newCluster(t, nil)
	c.classic("g", -1, members{"a": {0}})
	c.source.config.ClusterID = "other"
	c.poll()
	v := c.pipeline.View()
	require.Equal(t, offsetslog.WrongCluster, v.Assignment.Problem.Kind)
	require.Equal(t, pipeline.Unknown, v.Freshness(c.now()).Offsets())

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, c.source.Run(ctx, c.pipeline.GroupsSink()), context.Canceled)
}

func TestTimeSpentWaitingCountsTowardAnOutage(t *testing.T) {
	for latency, want := range map[time.Duration]pipeline.Currency{0: pipeline.Current, 10 * time.Second: pipeline.Outdated} {
		c := newCluster(t, nil)
		c.classic("g", -1, members{"a": {0}}).coordinator = 1
		c.settle()
		c.listCodes[1] = kerr.CoordinatorLoadInProgress.Code
		c.latency.Store(latency.Milliseconds())
		c.poll()
		c.pipeline.Tick(c.now())
		require.Equal(t, want, c.pipeline.View().Freshness(c.now()).Offsets(), latency)
	}
}

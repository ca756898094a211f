package grouppoll

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
)

// pollUnreadable makes the source poll only the groups whose records in the log are unreadable.
func (c *cluster) pollUnreadable() {
	c.source.config.Selection, c.source.sink = c.pipeline, c.pipeline.UnreadableSink()
}

// appendToLog appends one record to the only partition of __consumer_offsets.
func (c *cluster) appendToLog(r recordbatch.Record) {
	sink := c.pipeline.GroupsSink()
	r.Offset, r.Timestamp = sink.Resume(0).Offset, c.clock.Load()
	encoded, err := recordbatch.Append(nil, recordbatch.Header{BaseOffset: r.Offset, ProducerID: -1}, []recordbatch.Record{r})
	require.NoError(c, err)
	b, _, err := recordbatch.Split(encoded)
	require.NoError(c, err)
	require.NoError(c, sink.Append(offsetslog.NewBatch(0, &b, new(recordbatch.Decoder))))
	require.NoError(c, sink.Progress(offsetslog.Progress{}))
}

func generationRecord(group, member string, generation int32) recordbatch.Record {
	r := new(records)
	r.add(&record.GroupMetadataKey{Group: group}, &record.GroupMetadataValue{
		ProtocolType: "consumer", Generation: generation, Members: []record.MemberMetadata{{MemberID: member}},
	})
	return r.list[0]
}

func commitRecord(partition int32, offset, at int64) recordbatch.Record {
	r := new(records)
	r.add(&record.OffsetCommitKey{Group: "g", Topic: "orders", Partition: partition},
		&record.OffsetCommitValue{Offset: offset, LeaderEpoch: -1, CommitTimestamp: at})
	return r.list[0]
}

func withNewerVersion(r recordbatch.Record) recordbatch.Record {
	r.Value[1] = 99
	return r
}

// newerRecords are the kinds of unreadable records of group g.
var newerRecords = map[string]func() recordbatch.Record{
	"members": func() recordbatch.Record { return withNewerVersion(generationRecord("g", "a", 2)) },
	"commit":  func() recordbatch.Record { return withNewerVersion(commitRecord(0, 7, 1)) },
	"type": func() recordbatch.Record {
		r := generationRecord("g", "a", 2)
		r.Key[1] = 120
		return r
	},
}

// newLogCluster returns a cluster that reads one partition of __consumer_offsets, in which group g has one member.
func newLogCluster(t *testing.T) *cluster {
	c := newCluster(t, nil)
	c.addTopic(kafka.OffsetsTopic, kafka.TopicID{15: 9}, 1)
	c.pollUnreadable()
	c.poll()
	c.readLog(1, c.clock.Load())
	return c
}

func (c *cluster) restartReadingLog() {
	c.restart()
	c.pollUnreadable()
	sink := c.pipeline.GroupsSink()
	require.NoError(c, sink.Assigned(offsetslog.Assignment{Known: true, Partitions: []int32{0}}))
	at := sink.Resume(0)
	require.Positive(c, at.Offset, "the log is not read again")
	require.NoError(c, sink.Start(offsetslog.Start{TopicID: at.TopicID, Offset: at.Offset, Reason: offsetslog.Resumed}))
	require.NoError(c, sink.Progress(offsetslog.Progress{}))
	c.pipeline.Tick(c.now())
}

func (c *cluster) state(id string) string {
	g := c.group(id)
	return fmt.Sprint(len(g.Members), " members, polled: ", g.Polled != nil, ", offsets: ", c.offsets(id))
}

func TestOnlyAnUnreadableGroupIsPolled(t *testing.T) {
	for name, newer := range newerRecords {
		t.Run(name, func(t *testing.T) {
			c := newLogCluster(t)
			c.appendToLog(generationRecord("other", "x", 1))
			c.appendToLog(commitRecord(0, 7, c.clock.Load()))
			c.classic("g", 1, members{"a": {0}, "b": {1}}).offsets = map[int32]int64{0: 7}
			c.classic("other", 1, members{"y": {0}})
			c.poll()
			require.Zero(t, c.requests[kmsg.ListGroups])
			committed := c.pipeline.Offsets("g")

			c.appendToLog(newer())
			require.Contains(t, fmt.Sprint(c.diagnose("g", nil).Unchecked), "a record from a newer Kafka version")
			c.poll()
			require.Equal(t, "2 members, polled: true, offsets: map[0:7]", c.state("g"))
			require.Equal(t, "1 members, polled: false, offsets: map[]", c.state("other"))
			require.Contains(t, fmt.Sprint(c.diagnose("g", nil).Unchecked), "the group's stability")

			known := c.rebalances("g")
			c.restartReadingLog()
			c.poll()
			require.Equal(t, "2 members, polled: true, offsets: map[0:7]", c.state("g"))
			require.Equal(t, committed, c.pipeline.Offsets("g"), "neither polling nor a restart changes the time of the commit")
			require.Len(t, c.rebalances("g"), len(known))

			c.classic("g", 2, members{"a": {0, 1}}).offsets = map[int32]int64{0: 9}
			c.poll()
			polledOffset := map[string]int{"members": 7, "commit": 9, "type": 9}[name] // the log still has the commits of "members"
			require.Equal(t, fmt.Sprintf("1 members, polled: true, offsets: map[0:%d]", polledOffset), c.state("g"))

			c.listCodes[0] = kerr.CoordinatorLoadInProgress.Code
			c.poll()
			require.NotNil(t, c.group("g").Polled, "a brief failure changes nothing")
			for range 16 {
				c.poll()
			}
			require.Nil(t, c.group("g").Polled)
			delete(c.listCodes, 0)

			c.appendToLog(commitRecord(0, 9, c.clock.Load()))
			c.appendToLog(recordbatch.Record{Key: newerRecords["type"]().Key})
			c.appendToLog(generationRecord("g", "c", 5))
			require.Equal(t, "1 members, polled: false, offsets: map[0:9]", c.state("g"), "the log has superseded the record")
			require.Empty(t, c.pipeline.UnreadableGroups())
			c.settle()
			require.Len(t, c.rebalances("g"), len(known)+1)
			last := c.pipeline.View().Rebalances("g")[0]
			require.Equal(t, int32(5), last.Epoch)
			require.False(t, last.Explained(), "the skipped generations may have changed the members: %+v", last)
			c.restartReadingLog()
			require.Empty(t, c.pipeline.UnreadableGroups())
		})
	}
}

// logCluster is a cluster in which group g has committed regularly, and whose lag is tracked.
type logCluster struct {
	*cluster
	tracker *lag.Tracker
	end     int64
}

func newRunningCluster(t *testing.T) *logCluster {
	c := &logCluster{cluster: newLogCluster(t), end: 100}
	c.track()
	c.run(100, true)
	c.classic("g", 1, members{"a": {0, 1}}).offsets = c.offsets("g")
	return c
}

func (c *logCluster) track() {
	c.tracker = lag.New(lag.Options{
		Pipeline: c.pipeline, Now: c.now,
		Source: func(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
			a := new(lag.Answer)
			for _, p := range q.Ends {
				a.Ends = append(a.Ends, lag.End{Partition: p, End: c.end})
			}
			return a, nil
		},
	})
}

// run lets producers write for a number of polls.
func (c *logCluster) run(polls int, commits bool) {
	for range polls {
		for partition := int32(0); commits && partition < 2; partition++ {
			c.appendToLog(commitRecord(partition, c.end, c.clock.Load()))
		}
		c.end += 10
		c.poll()
		c.pipeline.Tick(c.now())
		c.tracker.Round(c.Context())
		diagnose.NewChecker(c.pipeline.View(), c.now(), c.pipeline.AppendOffsets, c.tracker).UpdateIncidents(nil)
	}
}

// stallPolls covers the 5 min after which a stall is critical in a group without an established habit.
const stallPolls = 160

func (c *logCluster) problems() (all string) {
	for _, f := range c.diagnose("g", c.tracker).Findings {
		if f.Severity != diagnose.Info {
			all += fmt.Sprint(f.Kind, " ", f.Severity, " ", f.Members)
		}
	}
	return all
}

func TestStallOfAnUnreadableGroupIsCritical(t *testing.T) {
	const withOwner, withoutOwner, unknown = "stuck critical [a]", "stuck critical []", ""
	for name, test := range map[string]struct {
		obstacle              func(*logCluster)
		members, commit, kind string // the problems for each of newerRecords
	}{
		"polls work": {func(*logCluster) {}, withOwner, withOwner, withOwner},
		"no ACL on the group": {func(c *logCluster) {
			g := c.groups["g"]
			g.unlisted, g.describeCode, g.fetchCode = true, kerr.GroupAuthorizationFailed.Code, kerr.GroupAuthorizationFailed.Code
		}, withoutOwner, unknown, withoutOwner},
		"no ACL on the topic": {func(c *logCluster) { c.groups["g"].topicDenied = true }, withOwner, unknown, withOwner},
		"polls begin to fail": {func(c *logCluster) {
			c.run(1, false)
			c.listCodes[0] = kerr.CoordinatorLoadInProgress.Code
		}, withoutOwner, unknown, withoutOwner},
	} {
		for record, want := range map[string]string{"members": test.members, "commit": test.commit, "type": test.kind} {
			t.Run(name+"/"+record, func(t *testing.T) {
				c := newRunningCluster(t)
				c.appendToLog(newerRecords[record]())
				test.obstacle(c)
				c.run(stallPolls, false)
				require.Equal(t, want, c.problems())
			})
		}
	}
}

func TestUnreadableGroupThatRebalancesAtItsFirstPoll(t *testing.T) {
	for record, newer := range newerRecords {
		c := newRunningCluster(t)
		c.rebalancing("g", "a")
		c.appendToLog(newer())
		c.run(stallPolls, false)
		require.Contains(t, c.problems(), "critical", record)
	}
}

func TestStallOfAnUnreadableGroupSurvivesARestart(t *testing.T) {
	c := newRunningCluster(t)
	c.appendToLog(newerRecords["commit"]())
	c.groups["g"].offsets = map[int32]int64{0: c.end, 1: c.end} // the log does not show this commit
	c.run(stallPolls, false)
	require.Equal(t, "stuck critical [a]", c.problems())
	c.restartReadingLog()
	c.track()
	c.run(5, false)
	require.Equal(t, "stuck critical [a]", c.problems())
}

func TestUnreadableGroupThatWasEmpty(t *testing.T) {
	c := newRunningCluster(t)
	empty := new(records)
	empty.add(&record.GroupMetadataKey{Group: "g"}, &record.GroupMetadataValue{ProtocolType: "consumer", Generation: 2})
	c.appendToLog(empty.list[0])
	c.listCodes[0] = kerr.CoordinatorLoadInProgress.Code
	c.appendToLog(newerRecords["members"]())
	c.run(100, true)
	require.Empty(t, c.problems())

	v := c.pipeline.View()
	plan, err := whatif.NewPlan(v.Image, []whatif.Change{{Kind: whatif.AddPartitions, Topic: "orders", Partitions: 4}})
	require.NoError(t, err)
	g, _ := v.Group("g")
	p, _ := plan.Predict(whatif.Group{Group: g.Group, Partition: g.Partition, Answer: g.Answer})
	require.Equal(t, whatif.IfHeartbeatFallsInside, p.Bump, "the members are not known")

	c.run(stallPolls, false)
	require.Equal(t, "stuck critical []", c.problems())
}

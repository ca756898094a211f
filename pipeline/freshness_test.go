package pipeline_test

import (
	"errors"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/kraftside/kraftside/topichash"
)

// threePartitions returns a test cluster as seen by the sidecar of broker 1, which leads partitions 0 and 1 and follows
// partition 2.
func threePartitions(t *testing.T) *webtest.Cluster {
	c := webtest.New(t, pipeline.Options{NodeID: 1, Scope: pipeline.Local})
	c.Metadata(
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1}`,
		`PartitionRecord {"topicId":"$9","partitionId":1,"replicas":[1,2],"isr":[1,2],"leader":1}`,
		`PartitionRecord {"topicId":"$9","partitionId":2,"replicas":[1,2],"isr":[1,2],"leader":2,"leaderEpoch":0}`,
	)
	for partition, group := range []string{"c", "a", "b"} {
		c.Groups(int32(partition), `3 {"groupId":"`+group+`"} {"epoch":1}`)
	}
	require.Empty(t, c.View().Freshness(c.Now()))
	return c
}

func TestFreshnessIsPerPartition(t *testing.T) {
	c := threePartitions(t)
	corrupt := func(partition int32) pipeline.Freshness {
		c.GroupsProgress(offsetslog.Progress{
			Partition: partition, Problem: &offsetslog.Problem{Kind: offsetslog.Corrupt, Err: errors.New("bad CRC"), Since: c.Now()},
		})
		return c.View().Freshness(c.Now())
	}
	f := corrupt(2)
	require.Len(t, f, 1, "a partition that is only followed affects readiness")
	require.Equal(t, pipeline.Current, f.Offsets())

	f = corrupt(1)
	require.Len(t, f, 1, "each cause is reported once")
	require.Equal(t, pipeline.Current, f.Metadata())
	require.Equal(t, pipeline.Outdated, f.OfPartition(1).Offsets())
	require.Equal(t, pipeline.Current, f.OfPartition(0).Offsets())
}

// A broker that resumes after a freeze claims to lead its old partitions, and reports no new records.
func TestReadingFromAFormerLeaderIsOutdated(t *testing.T) {
	c := threePartitions(t)
	readFrom := func(leader kafka.NodeID, epoch kafka.Epoch) pipeline.Currency {
		c.GroupsProgress(offsetslog.Progress{Partition: 2, Leader: leader, LeaderEpoch: epoch, Since: c.Now()})
		return c.View().Freshness(c.Now()).OfPartition(2).Offsets()
	}
	c.Metadata(`PartitionChangeRecord {"topicId":"$9","partitionId":2,"leader":1}`)
	require.Equal(t, pipeline.Current, readFrom(2, 0), "the source has time to follow an election")
	c.Wait(6 * time.Second)
	require.Equal(t, pipeline.Outdated, readFrom(2, 0))
	require.Equal(t, pipeline.Current, readFrom(1, 1))
	require.Equal(t, pipeline.Current, readFrom(2, 2), "the source may learn of an election before the image does")
}

// A broker can rejoin the ISR and become the leader while its checkpoint file still predates the outage.
func TestReplicaOnDiskIsOutdatedUntilItsNextCheckpoint(t *testing.T) {
	for name, test := range map[string]struct {
		onDisk bool
		outage string
		want   pipeline.Currency
	}{
		"the local replica rejoins": {true, `"isr":[2],"leader":2`, pipeline.Outdated},
		"another replica rejoins":   {true, `"isr":[1]`, pipeline.Current},
		"only the leader changes":   {true, `"leader":2`, pipeline.Current},
		"the partition is fetched":  {false, `"isr":[2],"leader":2`, pipeline.Current},
	} {
		t.Run(name, func(t *testing.T) {
			c := threePartitions(t)
			change := func(fields string) {
				c.Metadata(`PartitionChangeRecord {"topicId":"$9","partitionId":1,` + fields + `}`)
			}
			currency := func(partition int32) pipeline.Currency {
				c.GroupsProgress(offsetslog.Progress{Partition: partition, OnDisk: test.onDisk, Replica: 1})
				return c.View().Freshness(c.Now()).OfPartition(partition).Offsets()
			}
			require.Equal(t, pipeline.Current, currency(1), "the replicas of a new partition have missed nothing")
			change(test.outage)
			c.Wait(25 * time.Second)
			change(`"isr":[2,1]`)
			joined := c.Now()
			change(`"leader":1`)
			require.Equal(t, test.want, currency(1))
			require.Equal(t, pipeline.Current, currency(0))
			c.Wait(6*time.Second - c.Now().Sub(joined))
			require.Equal(t, test.want, currency(1))
			c.Wait(2 * time.Second)
			require.Equal(t, pipeline.Current, currency(1))
		})
	}
}

func TestFilesAreNeverOutdated(t *testing.T) {
	c := threePartitions(t)
	c.MetadataProgress(metadatalog.Progress{HighWatermark: 5000, Offline: true})
	require.Equal(t, pipeline.Current, c.View().Freshness(c.Now().Add(time.Hour)).Metadata())
}

func TestNoLeaderBeforeTheQuorumResponds(t *testing.T) {
	leader, _ := webtest.New(t, pipeline.Options{}).View().Leader()
	require.Equal(t, kafka.NoNode, leader)
}

func TestKnownHidesAPartialImage(t *testing.T) {
	c := threePartitions(t)
	require.Same(t, c.View(), c.View().Known())

	c.MetadataProgress(metadatalog.Progress{HighWatermark: 5000, Replaying: true})
	known := c.View().Known()
	require.Equal(t, pipeline.Unknown, known.Freshness(c.Now()).Metadata())
	_, found := known.Image.Topics().ByName("__consumer_offsets")
	require.False(t, found)
	g, _ := known.Group("a")
	require.Equal(t, topichash.Answer{Verdict: topichash.Unknown, Reason: pipeline.NoMetadata}, g.Answer)
	require.False(t, known.Answers(g))

	g, _ = c.View().Group("a")
	require.True(t, c.View().Answers(g), "the original view is unchanged")
}

// The initial replay continues across a source restart. A source restarts when the sidecar learns the cluster ID, which
// usually happens in the middle of that replay.
func TestReplayOutlastsASourceRestart(t *testing.T) {
	c := threePartitions(t)
	c.MetadataProgress(metadatalog.Progress{HighWatermark: 5000, Replaying: true})
	c.MetadataProgress(metadatalog.Progress{HighWatermark: kafka.UnknownOffset})
	c.MetadataProgress(metadatalog.Progress{HighWatermark: 5000})
	require.False(t, c.View().MetadataKnown())
	c.MetadataProgress(metadatalog.Progress{HighWatermark: 4, Delivered: metadatalog.Position{Offset: 4}})
	require.True(t, c.View().MetadataKnown())
}

func TestAViewIsOutdatedAfterASuspension(t *testing.T) {
	c := threePartitions(t)
	began := c.Now().Add(-time.Minute)
	f := c.View().AfterSuspension(began).Freshness(c.Now())
	require.Equal(t, pipeline.Outdated, f.OfPartition(0).Metadata())
	require.Equal(t, began, f[0].Since)
	require.Empty(t, c.View().Freshness(c.Now()), "the original view")
}

func TestDelayedPartitionIsOutdatedAfterTheLimit(t *testing.T) {
	c := threePartitions(t)
	c.GroupsProgress(offsetslog.Progress{Partition: 1, Leader: 1, DelayedSince: c.Now()})
	require.Equal(t, pipeline.Current, c.View().Freshness(c.Now().Add(9*time.Minute)).Offsets())
	late := c.View().Freshness(c.Now().Add(11 * time.Minute))
	require.Equal(t, []pipeline.Currency{pipeline.Current, pipeline.Outdated},
		[]pipeline.Currency{late.OfPartition(0).Offsets(), late.OfPartition(1).Offsets()})
}

// Consumer lag is computed as of ReadAt, so a later time would add the sidecar's own backlog to the lag of its groups.
func TestDelayedFetchDoesNotHideABacklog(t *testing.T) {
	c := threePartitions(t)
	behind := offsetslog.Progress{Partition: 1, Leader: 1, Next: 10, End: 1000}
	c.GroupsProgress(behind)
	fellBehind := c.Now()
	behind.DelayedSince = fellBehind.Add(time.Minute)
	c.GroupsProgress(behind)
	p, _ := c.View().Partition(1)
	require.WithinDuration(t, fellBehind, p.ReadAt(), time.Second)
}

func TestPartitionThatCannotStartIsNotLoading(t *testing.T) {
	c := threePartitions(t)
	sink := c.Pipeline.GroupsSink()
	require.NoError(t, sink.Assigned(offsetslog.Assignment{Known: true, Partitions: []int32{0, 1, 2, 3}}))
	require.NoError(t, sink.Progress(offsetslog.Progress{
		Partition: 3, Loading: true, Problem: &offsetslog.Problem{Kind: offsetslog.NoLeader, Err: errors.New("no leader"), Since: c.Now()},
	}))
	f := c.View().Freshness(c.Now())
	require.Len(t, f, 1)
	require.Contains(t, f[0].What, "no leader")
}

func TestBacklogIsOutdated(t *testing.T) {
	type step struct {
		after     time.Duration
		next, end kafka.Offset
		fails     bool
		want      pipeline.Currency
	}
	const current, outdated = pipeline.Current, pipeline.Outdated
	for name, steps := range map[string][]step{
		"after an outage": {
			{0, 1, 1, true, current}, {40 * time.Second, 200, 300, false, outdated}, {time.Second, 300, 300, false, current},
		},
		"after an election":          {{0, 1, 1, true, current}, {time.Second, 2, 3, false, current}},
		"with a second outage":       {{0, 1, 1, true, current}, {time.Minute, 2, 9, false, outdated}, {0, 2, 9, true, outdated}},
		"after an idle hour":         {{time.Hour, 2, 3, false, current}},
		"slower than the partition":  {{0, 2, 100, false, current}, {6 * time.Second, 50, 200, false, outdated}},
		"still old at the first end": {{0, 2, 100, false, current}, {time.Minute, 100, 200, false, outdated}},
		"always one fetch behind": {
			{0, 2, 3, false, current}, {3 * time.Second, 3, 4, false, current}, {3 * time.Second, 4, 5, false, current},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := threePartitions(t)
			for i, s := range steps {
				c.Wait(s.after)
				progress := offsetslog.Progress{Partition: 1, Leader: 1, Next: s.next, End: s.end}
				if s.fails {
					progress.Problem = &offsetslog.Problem{Kind: offsetslog.Unreachable, Err: io.EOF, Since: c.Now()}
				}
				require.NoError(t, c.GroupsSink().Progress(progress))
				f := c.View().Freshness(c.Now())
				require.Equal(t, s.want, f.OfPartition(1).Offsets(), "step %d", i)
				require.Equal(t, current, f.OfPartition(0).Offsets())
			}
		})
	}
}

func TestRecordsWrittenDuringLoadAreABacklog(t *testing.T) {
	for took, want := range map[time.Duration]pipeline.Currency{time.Second: pipeline.Current, time.Minute: pipeline.Outdated} {
		c := threePartitions(t)
		progress := offsetslog.Progress{Partition: 1, Leader: 1, Next: 1, End: 100, Loading: true, LoadEnd: 100, Since: c.Now()}
		require.NoError(t, c.GroupsSink().Progress(progress))
		c.Wait(took)
		progress.Next, progress.End, progress.Loading = 100, 200, false
		require.NoError(t, c.GroupsSink().Progress(progress))
		require.Equal(t, want, c.View().Freshness(c.Now()).OfPartition(1).Offsets(), "the load took %s", took)

		progress.Next = 200
		require.NoError(t, c.GroupsSink().Progress(progress))
		require.Equal(t, pipeline.Current, c.View().Freshness(c.Now()).OfPartition(1).Offsets())
	}
}

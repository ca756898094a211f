//go:build unix

package peers

import (
	"context"
	"fmt"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/groups/record/recordtest"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

const (
	offsetsPartitions = 50
	topicPartitions   = 4
	groupsPerTopic    = 50
	// One group in stuckEvery stops committing.
	stuckEvery = 33
	// writeRate is the number of messages that each partition receives per second.
	writeRate = 100
)

func groupID(n int) string        { return fmt.Sprintf("group-%05d", n) }
func partitionOf(n int) int       { return int(groups.PartitionFor(groupID(n), offsetsPartitions)) }
func topicName(n int) string      { return fmt.Sprintf("topic-%04d", n) }
func topicID(n int) kafka.TopicID { return kafka.NewUUID(1, uint64(n)) }

// replicas returns three consecutive brokers, leader first, as Kafka places the partitions of a new topic.
func (c *cluster) replicas(first int) [3]*sidecar {
	n := len(c.sidecars)
	return [3]*sidecar{c.sidecars[first%n], c.sidecars[(first+1)%n], c.sidecars[(first+2)%n]}
}

func (c *cluster) writeMetadata() {
	var lines []string
	for _, s := range c.sidecars {
		lines = append(lines, fmt.Sprintf(
			`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"fenced":false,"endPoints":[{"name":"A","host":"127.0.0.1","port":9092}]}`,
			s.broker))
	}
	topic := func(name string, id kafka.TopicID, partitions, firstLeader int) {
		lines = append(lines, fmt.Sprintf(`TopicRecord {"name":%q,"topicId":%q}`, name, id))
		for p := range partitions {
			r := c.replicas(firstLeader + p)
			lines = append(lines, fmt.Sprintf(
				`PartitionRecord {"topicId":%q,"partitionId":%d,"replicas":[%d,%d,%d],"isr":[%[3]d,%d,%d],"leader":%[3]d,"leaderEpoch":0}`,
				id, p, r[0].broker, r[1].broker, r[2].broker))
		}
	}
	topic(kafka.OffsetsTopic, webtest.TopicID(9), offsetsPartitions, 0)
	for n := range c.groups / groupsPerTopic {
		topic(topicName(n), topicID(n), topicPartitions, n*topicPartitions)
	}
	c.each(func(s *sidecar) {
		s.Metadata(lines...)
		for _, p := range s.View().Assignment.Partitions {
			require.NoError(c.tb, s.GroupsSink().Start(offsetslog.Start{Partition: p, TopicID: webtest.TopicID(9), Reason: offsetslog.Fresh}))
			require.NoError(c.tb, s.GroupsSink().Progress(offsetslog.Progress{Partition: p}))
		}
	})
}

// writeGroups appends the records of every group to __consumer_offsets. Parsing them from text, as webtest does, would
// take minutes.
func (c *cluster) writeGroups(recordsOf func(group int, add func(record.Key, record.Value))) {
	var records [offsetsPartitions][]recordbatch.Record
	at := c.now().UnixMilli()
	for n := range c.groups {
		p := partitionOf(n)
		recordsOf(n, func(k record.Key, v record.Value) {
			records[p] = append(records[p], recordbatch.Record{
				Offset: c.next[p], Timestamp: at, Key: recordtest.Key(c.tb, k), Value: recordtest.Value(c.tb, v, v.Type().HighestVersion()),
			})
			c.next[p]++
		})
	}
	for p, list := range records {
		raw, err := recordbatch.Append(nil, recordbatch.Header{
			BaseOffset: list[0].Offset, BaseTimestamp: at, MaxTimestamp: at, LastOffsetDelta: int32(len(list) - 1),
			ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1,
		}, list)
		require.NoError(c.tb, err)
		batch, _, err := recordbatch.Split(raw)
		require.NoError(c.tb, err)
		for _, s := range c.replicas(p) {
			sink := s.GroupsSink()
			require.NoError(c.tb, sink.Append(offsetslog.NewBatch(int32(p), &batch, new(recordbatch.Decoder))))
			require.NoError(c.tb, sink.Progress(offsetslog.Progress{Partition: int32(p), Next: c.next[p], End: c.next[p]}))
		}
	}
}

// join adds the first generation of a classic group with two members.
func (c *cluster) join(group int, add func(record.Key, record.Value)) {
	v := &record.GroupMetadataValue{
		ProtocolType: "consumer", Generation: 1, Protocol: new("range"), CurrentStateTimestamp: c.now().UnixMilli(),
	}
	topic := topicName(group / groupsPerTopic)
	for m, assigned := range [][]string{{topic, "0", "1"}, {topic, "2", "3"}} {
		v.Members = append(v.Members, record.MemberMetadata{
			MemberID: fmt.Sprintf("consumer-1-%08d-0000-4000-8000-%012d", group, m), ClientID: "consumer-1",
			ClientHost: fmt.Sprintf("/10.%d.%d.%d", m, group/256, group%256), RebalanceTimeout: 300_000, SessionTimeout: 45_000,
			Subscription: recordtest.Subscription(c.tb, topic), Assignment: recordtest.Assignment(c.tb, assigned...),
		})
	}
	v.Leader = &v.Members[0].MemberID
	add(&record.GroupMetadataKey{Group: groupID(group)}, v)
}

// commit adds a group's offset commits, one second behind the log end.
func (c *cluster) commit(group int, add func(record.Key, record.Value)) {
	if group%stuckEvery == 0 && c.now().Sub(c.began) > 15*time.Minute {
		return
	}
	topic := group / groupsPerTopic
	for p := range int32(topicPartitions) {
		add(&record.OffsetCommitKey{Group: groupID(group), Topic: topicName(topic), Partition: p}, &record.OffsetCommitValue{
			Offset: c.end() - writeRate, LeaderEpoch: -1, CommitTimestamp: c.now().UnixMilli(), ExpireTimestamp: -1, TopicID: topicID(topic),
		})
	}
}

// ends is a lag.Source for logs that have grown at writeRate since the cluster was created.
func (c *cluster) ends(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
	a := new(lag.Answer)
	for _, p := range q.Ends {
		a.Ends = append(a.Ends, lag.End{Partition: p, End: c.end()})
	}
	for _, l := range q.Lookups {
		at := c.began.UnixMilli() + 1000*l.Offset/writeRate
		a.Found = append(a.Found, lag.Found{Partition: l.Partition, Offset: l.Offset, Earliest: at, Latest: at})
	}
	return a, nil
}

func (c *cluster) end() int64 { return writeRate * int64(c.now().Sub(c.began).Seconds()) }

package groups

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/groups/record/recordtest"
	"github.com/kraftside/kraftside/kafka"
)

// bigGroup returns the records of a consumer group rebalance with n members, each of which subscribes to 100 topics and
// is assigned 20 partitions.
func bigGroup(tb testing.TB, n int) (out []Record) {
	topics := make([]string, 100)
	for i := range topics {
		topics[i] = "topic-" + string(rune('a'+i/26)) + string(rune('a'+i%26))
	}
	add := func(key record.Key, value record.Value) {
		out = append(out, Record{
			Offset: kafka.Offset(len(out)), ProducerID: noProducer, Key: recordtest.Key(tb, key), Value: recordtest.Value(tb, value, 0),
		})
	}
	for i := range n {
		id := "member-" + string(rune('a'+i/676%26)) + string(rune('a'+i/26%26)) + string(rune('a'+i%26))
		partitions := make([]int32, 20)
		for p := range partitions {
			partitions[p] = int32(20*i + p)
		}
		add(&record.ConsumerGroupMemberMetadataKey{GroupID: "g", MemberID: id}, &record.ConsumerGroupMemberMetadataValue{
			ClientID: "client", ClientHost: "/10.0.0.1", SubscribedTopicNames: topics,
		})
		add(&record.ConsumerGroupTargetAssignmentMemberKey{GroupID: "g", MemberID: id}, &record.ConsumerGroupTargetAssignmentMemberValue{
			TopicPartitions: []record.TopicPartitions{{TopicID: recordtest.TopicID(1), Partitions: partitions}},
		})
		add(&record.ConsumerGroupCurrentMemberAssignmentKey{GroupID: "g", MemberID: id}, &record.ConsumerGroupCurrentMemberAssignmentValue{
			MemberEpoch: 1, AssignedPartitions: []record.CurrentTopicPartitions{{TopicID: recordtest.TopicID(1), Partitions: partitions}},
		})
	}
	return out
}

// moves returns two rebalances of bigGroup, in which each member loses a partition and then gets it back.
func moves(tb testing.TB, n int) (out []Record) {
	var decoder record.Decoder
	whole := bigGroup(tb, n)
	for _, r := range whole {
		key, err := decoder.Key(r.Key)
		require.NoError(tb, err)
		value, _, err := decoder.Value(key.Type(), r.Value)
		require.NoError(tb, err)
		switch v := value.(type) {
		case *record.ConsumerGroupTargetAssignmentMemberValue:
			v.TopicPartitions[0].Partitions = v.TopicPartitions[0].Partitions[1:]
		case *record.ConsumerGroupCurrentMemberAssignmentValue:
			v.MemberEpoch, v.AssignedPartitions[0].Partitions = 2, v.AssignedPartitions[0].Partitions[1:]
		}
		r.Value = recordtest.Value(tb, value, 0)
		out = append(out, r)
	}
	return append(out, whole...)
}

func BenchmarkReplayConsumerGroup(b *testing.B) {
	replayForever(b, NewShard(0, Options{}), bigGroup(b, 1000))
}

// BenchmarkReplayMoves replays partition moves in a group that was frozen first, as happens when rebalances are
// explained.
func BenchmarkReplayMoves(b *testing.B) {
	s, log := NewShard(0, Options{}), moves(b, 1000)
	s.Replay(&log[0])
	s.Freeze("g")
	replayForever(b, s, log)
}

func replayForever(b *testing.B, s *Shard, log []Record) {
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		s.Replay(&log[i%len(log)])
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds()/1e6, "Mrecords/s")
}

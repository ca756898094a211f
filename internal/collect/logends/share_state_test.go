package logends

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/protocol/sharerecord"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// shareLog is a broker whose __share_group_state has one partition, with the state of group g in orders 0.
type shareLog struct {
	t       *testing.T
	topics  *image.TopicsImage
	state   shareState
	batches [][]byte
	unread  int64 // further records that no response includes
	others  int32 // further partitions of orders that the group consumes
	code    int16
	fetches int
	delay   time.Duration // of each response
}

func newShareLog(t *testing.T) *shareLog {
	c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	c.Metadata(
		`TopicRecord {"name":"orders","topicId":"$1"}`,
		`TopicRecord {"name":"__share_group_state","topicId":"$2"}`,
		`PartitionRecord {"topicId":"$2","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
	)
	return &shareLog{t: t, topics: c.View().Image.Topics()}
}

// write appends a record: a snapshot of the given state epoch, or an update if the epoch is negative.
func (l *shareLog) write(epoch int32, states ...sharerecord.StateBatch) {
	var key sharerecord.Key = &sharerecord.ShareUpdateKey{GroupID: "g", TopicID: webtest.TopicID(1)}
	var value sharerecord.Value = &sharerecord.ShareUpdateValue{StateBatches: states}
	if epoch >= 0 {
		key = &sharerecord.ShareSnapshotKey{GroupID: "g", TopicID: webtest.TopicID(1)}
		value = &sharerecord.ShareSnapshotValue{StateEpoch: epoch, StateBatches: states}
	}
	l.append(key, value)
}

// append appends a record, which is a tombstone if value is nil.
func (l *shareLog) append(key sharerecord.Key, value sharerecord.Value) {
	r := recordbatch.Record{Offset: kafka.Offset(len(l.batches)), Timestamp: time.Now().UnixMilli()}
	var err error
	r.Key, err = sharerecord.AppendKey(nil, key)
	require.NoError(l.t, err)
	if value != nil {
		r.Value, err = sharerecord.AppendValue(nil, value, 0)
		require.NoError(l.t, err)
	}
	header := recordbatch.Header{BaseOffset: r.Offset, BaseTimestamp: r.Timestamp, MaxTimestamp: r.Timestamp, ProducerID: -1}
	batch, err := recordbatch.Append(nil, header, []recordbatch.Record{r})
	require.NoError(l.t, err)
	l.batches = append(l.batches, batch)
}

func (l *shareLog) respond(req kmsg.Request) (kmsg.Response, error) {
	time.Sleep(l.delay)
	fetch, isFetch := req.(*kmsg.FetchRequest)
	if !isFetch {
		start := kmsg.ListOffsetsResponseTopic{Topic: kafka.ShareStateTopic, Partitions: make([]kmsg.ListOffsetsResponseTopicPartition, 1)}
		return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{start}}, nil
	}
	l.fetches++
	p := kmsg.FetchResponseTopicPartition{ErrorCode: l.code, HighWatermark: int64(len(l.batches)) + l.unread}
	for _, batch := range l.batches[min(len(l.batches), int(fetch.Topics[0].Partitions[0].FetchOffset)):] {
		p.RecordBatches = append(p.RecordBatches, batch...)
	}
	return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{p}}}}, nil
}

// dropped polls once, and returns the number of dropped records, or -1 if it is unknown.
func (l *shareLog) dropped() int64 {
	list := []lag.ShareOffset{{Topic: "orders"}}
	for number := range l.others {
		list = append(list, lag.ShareOffset{Topic: "orders", Number: number + 1})
	}
	broker := func(kafka.NodeID) kmsg.Requestor { return respond(l.respond) }
	if l.state.poll(context.Background(), l.topics, broker, map[string]shareOffsets{"g": {list: list}}); list[0].Dropped == nil {
		return -1
	}
	return list[0].Dropped.Records
}

func archivedAfter(deliveries int16, first, last int64) sharerecord.StateBatch {
	return sharerecord.StateBatch{FirstOffset: first, LastOffset: last, DeliveryState: archived, DeliveryCount: deliveries}
}

func TestDroppedRecordsAreCountedOnce(t *testing.T) {
	l := newShareLog(t)
	require.EqualValues(t, -1, l.dropped(), "no record of the group has been read")
	l.write(1)
	l.write(-1, archivedAfter(1, 0, 0), sharerecord.StateBatch{FirstOffset: 1, LastOffset: 1, DeliveryState: 2, DeliveryCount: 4})
	require.EqualValues(t, 0, l.dropped(), "one record was rejected, and one was accepted")
	l.write(-1, archivedAfter(5, 7, 8))
	l.write(1, archivedAfter(5, 7, 9))
	require.EqualValues(t, 3, l.dropped())
	l.write(2)
	l.write(-1, archivedAfter(5, 7, 7))
	require.EqualValues(t, 4, l.dropped(), "the offsets were reset")
}

func TestUnreadShareStateIsUnknown(t *testing.T) {
	l := newShareLog(t)
	l.write(1)
	l.unread = 1
	require.EqualValues(t, -1, l.dropped(), "the log has not been read to its end")
	l.unread = 2 * maxShareBacklog
	require.EqualValues(t, -1, l.dropped(), "part of the log was skipped")

	l = newShareLog(t)
	l.code = kerr.TopicAuthorizationFailed.Code
	require.EqualValues(t, -1, l.dropped())
	require.EqualValues(t, -1, l.dropped())
	require.Equal(t, 1, l.fetches, "a denied request is not repeated")
}

// Deleting a group writes a tombstone, and the next group with that ID starts from a low epoch again.
func TestDropsOfARecreatedGroupAreCounted(t *testing.T) {
	l := newShareLog(t)
	l.write(9, archivedAfter(5, 1000, 1000))
	l.append(&sharerecord.ShareSnapshotKey{GroupID: "g", TopicID: webtest.TopicID(1)}, nil)
	l.write(2)
	l.write(-1, archivedAfter(5, 7, 7))
	require.EqualValues(t, 2, l.dropped())
	l.others = 1
	require.EqualValues(t, 2, l.dropped(), "the log is read again for the new partition")
}

// The share coordinator keeps rewriting the state of an idle partition, and prunes the original records.
func TestRewrittenSnapshotDoesNotDateADrop(t *testing.T) {
	for age, want := range map[time.Duration]int64{10 * time.Minute: 1, 72 * time.Hour: -1} {
		l := newShareLog(t)
		l.append(&sharerecord.ShareSnapshotKey{GroupID: "g", TopicID: webtest.TopicID(1)}, &sharerecord.ShareSnapshotValue{
			CreateTimestamp: time.Now().Add(-age).UnixMilli(), WriteTimestamp: time.Now().UnixMilli(),
			StateBatches: []sharerecord.StateBatch{archivedAfter(5, 7, 7)},
		})
		require.Equal(t, want, l.dropped(), age)
	}
}

func TestSkippedShareStateStaysUnknown(t *testing.T) {
	l := newShareLog(t)
	l.write(1)
	require.EqualValues(t, 0, l.dropped())
	l.code = kerr.OffsetOutOfRange.Code
	require.EqualValues(t, -1, l.dropped())
	l.code, l.others = 0, 1
	require.EqualValues(t, -1, l.dropped(), "reading the log again does not bring back pruned records")
}

func TestHangingLeaderDoesNotDelayThePoll(t *testing.T) {
	l := newShareLog(t)
	l.write(1, archivedAfter(5, 7, 9))
	synctest.Test(t, func(t *testing.T) {
		l.state.patience, l.delay = time.Second, 4*time.Second
		began := time.Now()
		require.EqualValues(t, -1, l.dropped())
		require.Equal(t, time.Second, time.Since(began))

		time.Sleep(10 * time.Second)
		require.NotEqualValues(t, -1, l.dropped(), "the late response counts")
		l.state.requests.Finish()
	})
}

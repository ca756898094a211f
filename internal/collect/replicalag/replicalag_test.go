package replicalag

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// fakeBroker has the same offsets in all partitions.
type fakeBroker struct {
	start, end int64
	refuses    bool
	requests   atomic.Int32
}

func (b *fakeBroker) Request(_ context.Context, r kmsg.Request) (kmsg.Response, error) {
	b.requests.Add(1)
	req, resp := r.(*kmsg.ListOffsetsRequest), new(kmsg.ListOffsetsResponse)
	for _, t := range req.Topics {
		topic := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
		for _, asked := range t.Partitions {
			p := kmsg.ListOffsetsResponseTopicPartition{Partition: asked.Partition, Offset: b.end}
			const earliest, debuggingReplicaID = -2, -2
			isStart := asked.Timestamp == earliest
			if isStart {
				p.Offset = b.start
			}
			if b.refuses || !isStart && req.ReplicaID != debuggingReplicaID {
				p.ErrorCode = kerr.NotLeaderForPartition.Code
			}
			topic.Partitions = append(topic.Partitions, p)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp, nil
}

func TestMeter(t *testing.T) {
	c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	c.Metadata(`RegisterBrokerRecord {"brokerId":1,"fenced":false}`, `RegisterBrokerRecord {"brokerId":2,"fenced":false}`,
		`TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1}`,
		`PartitionRecord {"topicId":"$1","partitionId":1,"replicas":[1],"isr":[1],"leader":1}`)
	leader, follower := &fakeBroker{start: 400, end: 1000}, new(fakeBroker)
	var meter Meter
	var now int64
	read := func() *readings.Replicas {
		now += 15_000
		brokers := map[kafka.NodeID]kmsg.Requestor{1: leader, 2: follower}
		return meter.Read(t.Context(), Cluster{
			Health: health.Of(c.View().Image, nil), Measures: func(kafka.NodeID) bool { return true },
			Broker: func(id kafka.NodeID) logends.Reader { return logends.NewBroker(id, brokers[id]) },
		}, now)[2]
	}
	require.Nil(t, read())
	require.Zero(t, leader.requests.Load()+follower.requests.Load(), "a healthy cluster gets no requests")

	c.Metadata(`PartitionChangeRecord {"topicId":"$1","partitionId":1,"replicas":[1,2],"addingReplicas":[2]}`)
	require.Equal(t, &readings.ReplicaLag{Lag: 600}, read().Adding, "deleted messages are no lag")

	follower.end = 400
	var last *readings.Replicas
	for range 40 {
		follower.end += 10
		leader.end += 5
		last = read()
	}
	require.Equal(t, &readings.ReplicaLag{Lag: 400, Span: readings.TrendSpan, Copied: 200, Written: 100, Needs: 4 * readings.TrendSpan}, last.Adding)

	c.Metadata(`PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[1]}`)
	require.Equal(t, &readings.ReplicaLag{Lag: 400}, read().Lagging)

	follower.refuses = true
	for range 7 {
		require.Nil(t, read())
	}
	follower.refuses = false
	require.Equal(t, &readings.ReplicaLag{Lag: 400}, read().Adding, "a long gap ends the trend")
}

func TestFinishedReplicaCountsAsProgress(t *testing.T) {
	a, b := partition{Topic: "orders", Number: 0}, partition{Topic: "orders", Number: 1}
	var tr trend
	tr.add(map[partition]position{a: {0, 50}, b: {0, 70}}, &selection{leaders: map[partition]kafka.NodeID{a: 1, b: 1}}, 1000)
	lag := tr.add(map[partition]position{b: {0, 70}}, &selection{leaders: map[partition]kafka.NodeID{b: 1}}, 2000)
	require.Equal(t, &readings.ReplicaLag{Lag: 70, Span: 1000, Copied: 50}, lag)
}

func TestForecastFollowsTheSlowestReplica(t *testing.T) {
	small, large := partition{Topic: "clicks"}, partition{Topic: "images"}
	selected := &selection{leaders: map[partition]kafka.NodeID{small: 1, large: 1}}
	var tr trend
	tr.add(map[partition]position{small: {0, 10_000}, large: {0, 400}}, selected, 0)
	lag := tr.add(map[partition]position{small: {9000, 10_000}, large: {100, 400}}, selected, 60_000)
	require.EqualValues(t, 180_000, lag.Needs)
}

package topicprobe

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/kraftside/kraftside/web/api"
)

// broker has 100 bytes in each partition, and receives 10 messages per second in each partition of t00.
type broker struct {
	logends.Reader
	requests, partitions int
	err                  error
	delay                time.Duration
}

func (b *broker) Sizes(_ context.Context, partitions []lag.Partition) (map[lag.Partition]int64, error) {
	b.requests++
	b.partitions += len(partitions)
	<-time.After(b.delay)
	sizes := make(map[lag.Partition]int64)
	for i := 0; i < len(partitions) && b.err == nil; i++ {
		sizes[partitions[i]] = 100
	}
	return sizes, b.err
}

func (b *broker) Ends(_ context.Context, partitions []lag.Partition) (map[lag.Partition]logends.Offset, error) {
	b.requests++
	ends := make(map[lag.Partition]logends.Offset)
	for _, p := range partitions {
		switch p.Topic {
		case "t00":
			ends[p] = logends.Offset{Offset: time.Now().UnixMilli() / 100, At: time.Now()}
		case "t02":
			ends[p] = logends.Offset{Err: kerr.TopicAuthorizationFailed}
		default:
			ends[p] = logends.Offset{Offset: 7, At: time.Now()}
		}
	}
	return ends, b.err
}

// cluster has the topics t00 to t19, of whose partitions brokers 1 and 2 each lead one.
type cluster struct {
	view    *pipeline.View
	topics  []image.Topic
	brokers [3]broker
}

func newCluster(t *testing.T, o pipeline.Options) *cluster {
	c := webtest.New(t, o)
	c.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`, `RegisterBrokerRecord {"brokerId":2,"brokerEpoch":1,"fenced":false}`)
	for i := range 20 {
		c.Metadata(fmt.Sprintf(`TopicRecord {"name":"t%02d","topicId":"$%d"}`, i, 10+i),
			fmt.Sprintf(`PartitionRecord {"topicId":"$%d","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1}`, 10+i),
			fmt.Sprintf(`PartitionRecord {"topicId":"$%d","partitionId":1,"replicas":[1,2],"isr":[1,2],"leader":2}`, 10+i))
	}
	return &cluster{view: c.View(), topics: c.View().Image.Topics().Sorted()}
}

func (c *cluster) reader(id kafka.NodeID) logends.Reader { return &c.brokers[id] }

var standalone = pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode}

func TestSizesAreCachedAndLimited(t *testing.T) {
	c := newCluster(t, standalone)
	synctest.Test(t, func(t *testing.T) {
		s := Sizer{NewReader: c.reader}
		sizeOf := func(i int) *api.TopicSize {
			return convert.TopicSize(s.Sizes(t.Context(), c.view, c.topics[i:i+1]), c.topics[i])
		}
		for range 100 {
			require.Equal(t, &api.TopicSize{Bytes: new(int64(200))}, sizeOf(0))
		}
		require.Equal(t, 1, c.brokers[1].requests)

		for i := range c.topics {
			require.Equal(t, i < maxSizeRequests, sizeOf(i).Bytes != nil, i)
		}
		require.Equal(t, maxSizeRequests, c.brokers[1].requests)
		require.Equal(t, errTooManySizes.Error(), sizeOf(19).Problem)

		<-time.After(window + time.Second)
		c.brokers[2].err = errors.New("denied")
		require.Equal(t, &api.TopicSize{Bytes: new(int64(100)), IsBound: true, Problem: "denied"}, sizeOf(19))
		require.True(t, sizeOf(18).IsBound)
		require.Equal(t, maxSizeRequests+1, c.brokers[2].requests, "a broker that has failed is left alone")
	})
}

func TestPartitionsPerBrokerAreLimited(t *testing.T) {
	b := new(broker)
	l := leader{reader: b, turn: make(chan struct{}, 1)}
	replicas := []replica{{Topic: "a"}, {Topic: "b"}}
	for range 2 {
		want := []size{
			{Partition: replicas[0].Partition, bytes: 100},
			{Partition: replicas[1].Partition, bytes: -1, problem: errTooManySizes.Error()},
		}
		require.Equal(t, want, l.measure(t.Context(), replicas, 1))
	}
	require.Equal(t, 1, b.partitions)
}

func TestSlowBrokerDoesNotDelaySizes(t *testing.T) {
	c := newCluster(t, pipeline.Options{Scope: pipeline.Local, NodeID: 2})
	synctest.Test(t, func(t *testing.T) {
		c.brokers[2].delay = 3 * time.Second
		s := Sizer{NewReader: c.reader}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.Empty(t, s.Sizes(ctx, c.view, c.topics))
		require.Equal(t, api.LeaderSize{Bytes: 100, Partitions: 1}, s.Sizes(t.Context(), c.view, c.topics)["t00"])
		require.Equal(t, 1, c.brokers[2].requests, "the second caller uses the first one's request")
		require.Zero(t, c.brokers[1].requests, "a sidecar reads only its own broker")
	})
}

func TestSampledRates(t *testing.T) {
	c := newCluster(t, standalone)
	synctest.Test(t, func(t *testing.T) {
		s := Sampler{NewReader: c.reader}
		for range 3 {
			got := s.Traffic(t.Context(), c.view, c.topics[:3])
			require.InDelta(t, 20, *got[0].MessagesPerSecond, 0.01)
			require.Equal(t, "within 3 s", traffic.DescribeLastWrite(got[0]))
			require.Zero(t, *got[1].MessagesPerSecond)
			require.Equal(t, "none in 3 s", traffic.DescribeLastWrite(got[1]))
			require.Equal(t, &api.TopicTraffic{Problem: string(traffic.Denied)}, got[2])
		}
		require.Equal(t, 2, c.brokers[1].requests)

		for i := 3; i < len(c.topics); i++ {
			s.Traffic(t.Context(), c.view, c.topics[i:i+1])
		}
		require.Equal(t, 2*maxSamples, c.brokers[1].requests)
		require.Equal(t, tooManySamples, s.Traffic(t.Context(), c.view, c.topics[19:])[0].Problem)
	})
}

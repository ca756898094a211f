package topicprobe

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/internal/collect/batchheaders"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/kraftside/kraftside/web/api"
)

// evenLogs is a broker whose partitions each have 10,000 batches of 10 messages, except that partition 0 is empty. The producer
// changes every 100 batches.
type evenLogs struct {
	batchheaders.Source
	batchBytes int
	delay      time.Duration
	err        error
	reads      int
}

func (l *evenLogs) Starts(context.Context, []lag.Partition) (map[lag.Partition]logends.Offset, error) {
	return nil, nil
}

func (l *evenLogs) Ends(ctx context.Context, partitions []lag.Partition) (map[lag.Partition]logends.Offset, error) {
	ends := make(map[lag.Partition]logends.Offset)
	for _, p := range partitions {
		ends[p] = logends.Offset{Offset: 100_000 * int64(min(p.Number, 1))}
	}
	return ends, pause.For(ctx, l.delay)
}

func (l *evenLogs) Headers(_ context.Context, _ lag.Partition, from int64, take func(*recordbatch.Header) bool) error {
	l.reads++
	for n := from / 10; n < 10_000 && l.err == nil; n++ {
		if !take(&recordbatch.Header{Size: l.batchBytes, Count: 10, LastOffsetDelta: 9, ProducerID: n / 100}) {
			break
		}
	}
	return l.err
}

// sampling returns a function that samples one of six topics, whose 50 partitions two brokers lead.
func sampling(t *testing.T, logs *evenLogs) func(topic int) *api.BatchSample {
	c := webtest.New(t, pipeline.Options{Scope: pipeline.All})
	for topic := 1; topic <= 6; topic++ {
		c.Metadata(fmt.Sprintf(`TopicRecord {"name":"t%d","topicId":"$%[1]d"}`, topic))
		for number := range 50 {
			c.Metadata(fmt.Sprintf(`PartitionRecord {"topicId":"$%d","partitionId":%d,"replicas":[%d],"isr":[%[3]d],"leader":%[3]d,"directories":["$101"]}`,
				topic, number, 1+number%2))
		}
	}
	s := BatchSampler{Source: func(kafka.NodeID) batchheaders.Source { return logs }}
	return func(topic int) *api.BatchSample {
		described, _ := c.View().Image.Topics().ByName(fmt.Sprint("t", topic))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		return s.Sample(ctx, c.View(), described)
	}
}

func TestSampleHasTheNewestBatches(t *testing.T) {
	require.Equal(t,
		&api.BatchSample{Partitions: 4, Batches: 800, Messages: 8000, Bytes: 80_000, Compression: map[string]int{"none": 800}, ProducerIDs: []int64{98, 99}},
		sampling(t, &evenLogs{batchBytes: 100})(1))
	large := sampling(t, &evenLogs{batchBytes: 1 << 20})(1)
	require.Equal(t, 4*minBatches, large.Batches)
	require.Equal(t, []int64{99}, large.ProducerIDs)
}

func TestRepeatedSamplesCannotLoadABroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logs := &evenLogs{batchBytes: 100}
		sample := sampling(t, logs)
		for n := range 600 {
			sample(1 + n%6)
		}
		require.Equal(t, 40, logs.reads)
		require.Equal(t, errTooManyTopics.Error(), sample(6).Problem)
		time.Sleep(window)
		require.Equal(t, 800, sample(6).Batches)
	})
}

func TestDeniedSampleIsNotRepeatedOnOtherPartitions(t *testing.T) {
	logs := &evenLogs{err: kerr.TopicAuthorizationFailed}
	require.Equal(t, errReadDenied.Error(), sampling(t, logs)(1).Problem)
	require.Equal(t, 1, logs.reads)
}

func TestSlowSampleServesTheNextCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sample := sampling(t, &evenLogs{batchBytes: 100, delay: 900 * time.Millisecond})
		require.Equal(t, &api.BatchSample{Problem: errTooSlow.Error()}, sample(1))
		require.Equal(t, 800, sample(1).Batches)
	})
}

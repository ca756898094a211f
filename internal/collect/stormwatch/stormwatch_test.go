package stormwatch

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/batchheaders"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// fixture is broker 1, whose topics have one partition each. It serves them from a directory and by Fetch.
type fixture struct {
	logends.Reader
	*webtest.Cluster
	t                 *testing.T
	watcher           *Watcher
	dir               string
	batches           map[string][][]byte // by topic and offset
	readings, fetches int
}

func newFixture(t *testing.T, topics int, source func(*fixture) batchheaders.Source) *fixture {
	f := &fixture{Cluster: webtest.New(t, pipeline.Options{Scope: pipeline.All}), t: t, dir: t.TempDir(), batches: make(map[string][][]byte)}
	f.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`)
	for n := range topics {
		f.Metadata(fmt.Sprintf(`TopicRecord {"name":"t%d","topicId":"$%d"}`, n, n+1),
			fmt.Sprintf(`PartitionRecord {"topicId":"$%d","partitionId":0,"replicas":[1],"isr":[1],"leader":1,"directories":["$101"]}`, n+1))
	}
	f.watcher = &Watcher{View: f.View, Readings: readings.NewRegistry(1), Source: func(kafka.NodeID) batchheaders.Source { return source(f) }}
	return f
}

func (f *fixture) Ends(_ context.Context, partitions []lag.Partition) (map[lag.Partition]logends.Offset, error) {
	f.readings++
	ends := make(map[lag.Partition]logends.Offset)
	for _, p := range partitions {
		ends[p] = logends.Offset{Offset: int64(len(f.batches[p.Topic]))}
	}
	return ends, nil
}

func (f *fixture) Request(_ context.Context, req kmsg.Request) (kmsg.Response, error) {
	f.fetches++
	topic := req.(logends.FetchByName).Topics[0]
	var records []byte
	for _, batch := range f.batches[topic.Topic][topic.Partitions[0].FetchOffset:] {
		records = append(records, batch...)
	}
	partitions := []kmsg.FetchResponseTopicPartition{{RecordBatches: records[:len(records)-1]}} // a broker truncates the last batch
	return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: partitions}}}, nil
}

// write appends n batches, with the producer ID and the sequence number that producer returns.
func (f *fixture) write(topic string, n int, producer func(i int) (int64, int32)) {
	for i := range n {
		h := recordbatch.Header{BaseOffset: kafka.Offset(len(f.batches[topic])), BaseTimestamp: int64(i), MaxTimestamp: int64(i)}
		h.ProducerID, h.BaseSequence = producer(i)
		batch, err := recordbatch.Append(nil, h, []recordbatch.Record{{Offset: h.BaseOffset, Timestamp: int64(i), Value: []byte("value")}})
		require.NoError(f.t, err)
		f.batches[topic] = append(f.batches[topic], batch)
	}
	var segment []byte
	for _, batch := range f.batches[topic] {
		segment = append(segment, batch...)
	}
	dir := filepath.Join(f.dir, topic+"-0")
	require.NoError(f.t, os.MkdirAll(dir, 0o700))
	require.NoError(f.t, os.WriteFile(filepath.Join(dir, "00000000000000000000.log"), segment, 0o600))
}

func shortLived(i int) (int64, int32) { return 50_000 + int64(i), 0 }
func longLived(i int) (int64, int32)  { return 50_000, int32(i) }

func (f *fixture) beginStorm() {
	for n := range 100 {
		f.Wait(time.Second)
		f.Metadata(fmt.Sprintf(`ProducerIdsRecord {"brokerId":1,"brokerEpoch":1,"nextProducerId":%d}`, 1000*(n+1)))
	}
}

func (f *fixture) step() []readings.NewProducers {
	f.Wait(interval)
	now := f.Now().UnixMilli()
	f.watcher.step(f.t.Context(), now)
	for _, n := range f.watcher.Readings.Snapshot(now)[1] {
		return n.NewProducers
	}
	return nil
}

func fetcher(f *fixture) batchheaders.Source { return batchheaders.Fetcher{Reader: f, Broker: f} }
func disk(f *fixture) batchheaders.Source {
	return batchheaders.Disk{Reader: f, Dirs: []string{filepath.Join(f.dir, "other"), f.dir}}
}

func TestNamesTheTopicOnlyDuringAStorm(t *testing.T) {
	for _, source := range []func(*fixture) batchheaders.Source{disk, fetcher} {
		f := newFixture(t, 4, source)
		f.write("t0", 50, shortLived) // these are old, and may be cold
		require.Empty(t, f.step())
		require.Zero(t, f.readings)

		f.beginStorm()
		f.step()
		f.write("t0", 20, longLived)
		f.write("t1", 300, shortLived)
		f.write("t2", 100, func(int) (int64, int32) { return -1, -1 })
		f.write("t3", 100, func(i int) (int64, int32) { return int64(i), 0 }) // these IDs predate the storm
		require.Equal(t, []readings.NewProducers{{Topic: "t1", Batches: 200, Count: 200, Span: 199}}, f.step())

		f.Wait(10 * time.Minute)
		require.Empty(t, f.step())
		require.Equal(t, 2, f.readings)
	}
}

func TestTopicsTakeTurns(t *testing.T) {
	f := newFixture(t, 10, fetcher)
	f.beginStorm()
	var found []readings.NewProducers
	for _, wantFetches := range []int{4, 8, 10, 10} {
		f.step()
		for n := 1; n < 10; n++ {
			f.write(fmt.Sprint("t", n), 30, longLived)
		}
		f.write("t0", 20, shortLived)
		found = f.step()
		require.Equal(t, wantFetches, f.fetches)
	}
	require.Len(t, found, 1)
}

package batchwatch

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// watermark reports one offset for every partition.
type watermark struct {
	logends.Reader
	logends.Offset
}

func (w *watermark) Ends(_ context.Context, partitions []lag.Partition) (map[lag.Partition]logends.Offset, error) {
	ends := make(map[lag.Partition]logends.Offset)
	for _, p := range partitions {
		ends[p] = w.Offset
	}
	return ends, nil
}

func TestRatesAreExtrapolatedFromASample(t *testing.T) {
	c := webtest.New(t, pipeline.Options{Scope: pipeline.Local, NodeID: 1})
	c.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`, `TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`)
	const batches, age = 300, time.Minute
	var segment []byte
	for i := range batches { // every second batch has a new producer
		at := time.Now().Add(-age).UnixMilli()
		h := recordbatch.Header{BaseOffset: kafka.Offset(i), BaseTimestamp: at, MaxTimestamp: at, ProducerID: int64(i / 2), BaseSequence: int32(i % 2)}
		batch, err := recordbatch.Append(nil, h, []recordbatch.Record{{Offset: h.BaseOffset, Timestamp: at, Value: make([]byte, 100)}})
		require.NoError(t, err)
		segment = append(segment, batch...)
	}
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "orders-0"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "orders-0", "00000000000000000000.log"), segment, 0o600))

	ends := &watermark{At: time.Now().Add(-interval)}
	w := Watcher{Node: 1, Dirs: []string{t.TempDir(), dir}, Reader: ends, View: c.View, Readings: readings.NewRegistry(1)}
	w.read(t.Context())
	require.Empty(t, w.Readings.Signals(subject.OfBroker(1), time.Now().UnixMilli()))
	ends.Offset = logends.Offset{Offset: batches, At: ends.At.Add(interval)}
	w.read(t.Context())

	want := map[signals.Kind]float64{
		signals.WrittenBytes: float64(len(segment)) / interval.Seconds(), signals.WrittenBatches: 20, signals.NewProducers: 10,
		signals.BatchSize: float64(len(segment) / batches), signals.BatchAge: age.Seconds(),
	}
	for _, id := range []subject.ID{subject.OfBroker(1), subject.OfTopic("orders")} {
		all := w.Readings.Signals(id, time.Now().UnixMilli())
		require.Len(t, all, len(want))
		for _, s := range all {
			assert.InEpsilon(t, want[s.Kind], s.Level.Value, 0.1, "%s of %s", s.Kind, id)
		}
	}
}

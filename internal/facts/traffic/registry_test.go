package traffic_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// watched has the topic orders, with two partitions on broker 1.
type watched struct {
	*webtest.Cluster
	*traffic.Registry
	ends [2]int64
}

func newWatched(tb testing.TB) *watched {
	w := &watched{Cluster: webtest.New(tb, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode}), Registry: traffic.NewRegistry()}
	w.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`, `TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
		`PartitionRecord {"topicId":"$1","partitionId":1,"replicas":[1],"isr":[1],"leader":1}`)
	return w
}

// run writes each partition at a rate per second, and reads it every 15 s.
func (w *watched) run(d time.Duration, rate int64) {
	for range d / (15 * time.Second) {
		w.Wait(15 * time.Second)
		w.ends[0] += 15 * rate
		w.ends[1] += 15 * rate
		w.read(&traffic.Watermarks{Topics: []traffic.TopicWatermarks{{ID: webtest.TopicID(1), Ends: []int64{0, w.ends[0], 1, w.ends[1]}}}})
	}
}

func (w *watched) read(marks *traffic.Watermarks) {
	topics, now := w.View().Image.Topics(), w.Now().UnixMilli()
	w.Add(topics, 1, marks, now)
	w.EndRound(traffic.Round{
		Topics: topics, Now: now, Interval: 15_000,
		IsBlocked: func(image.Topic) bool { return false }, MaxSilence: func(string) int64 { return 0 },
	})
}

func (w *watched) rows(all bool) map[string][]byte {
	rows := make(map[string][]byte)
	w.Save(all, w.Now().UnixMilli(), func(key string, row []byte) { rows[key] = row })
	return rows
}

func (w *watched) restart(t *testing.T, rows map[string][]byte) {
	w.Registry = traffic.NewRegistry()
	for key, row := range rows {
		require.True(t, w.Restore(key, row))
	}
}

func TestSilenceOutlastsACrash(t *testing.T) {
	w := newWatched(t)
	w.run(time.Hour, 10)
	w.rows(true)
	w.run(time.Minute, 0)
	before := w.Of("orders")
	w.restart(t, w.rows(false))
	restored := w.Of("orders")
	assert.Equal(t, traffic.NotRead, restored.Problem(w.Now().UnixMilli()))

	w.Wait(10 * time.Minute)
	w.run(15*time.Second, 0)
	after := w.Of("orders")
	assert.Empty(t, after.Problem(w.Now().UnixMilli()))
	assert.True(t, after.IsUnusual)
	assert.Equal(t, []int64{before.SilentSince, before.CutUntil}, []int64{after.SilentSince, after.CutUntil})
}

func TestWritesDuringARestartAreNeitherDatedNorASurge(t *testing.T) {
	w := newWatched(t)
	w.run(time.Hour, 10)
	w.restart(t, w.rows(true))
	w.Wait(time.Hour)
	w.ends[0] += 1e6
	w.run(10*time.Minute, 0)
	s := w.Of("orders")
	assert.Zero(t, s.CutUntil, "no change can be shown to have stopped them")
	assert.NotEqual(t, baseline.Surged, s.Shift.Kind)
	assert.LessOrEqual(t, s.Silence(), (10 * time.Minute).Milliseconds())
}

func TestTruncationIsNoSilence(t *testing.T) {
	w := newWatched(t)
	w.run(time.Hour, 10)
	w.ends = [2]int64{100, 100}
	w.run(10*time.Minute, 10)
	assert.Empty(t, w.Notable())
}

func TestDeletedTopicIsForgotten(t *testing.T) {
	w := newWatched(t)
	w.run(time.Hour, 10)
	w.Metadata(`RemoveTopicRecord {"topicId":"$1"}`)
	w.run(20*time.Minute, 0)
	assert.Empty(t, w.Notable())
	assert.Equal(t, map[string][]byte{"traffic/orders": nil}, w.rows(true))
}

// Rows and watermarks come from a disk or a peer, so no value may cause a panic later.
func FuzzUntrustedInput(f *testing.F) {
	w := newWatched(f)
	w.run(time.Hour, 10)
	f.Add(w.rows(true)["traffic/orders"])
	f.Add(rowvalue.Encode(traffic.Watermarks{Age: 1 << 60, Topics: []traffic.TopicWatermarks{{ID: webtest.TopicID(1), Ends: []int64{0, 5, 1, 5, -1, 3, 9}}}}))
	f.Fuzz(func(t *testing.T, data []byte) {
		w.Registry = traffic.NewRegistry()
		w.Restore("traffic/orders", data)
		var marks traffic.Watermarks
		if rowvalue.Decode(data, &marks) == nil {
			w.read(&marks)
		}
		w.run(10*time.Minute, 1)
		s := w.Of("orders")
		require.Equal(t, "orders", s.Topic)
	})
}

func TestRestartDoesNotMakeAllPartitionsIdle(t *testing.T) {
	w := newWatched(t)
	writeFirst := func(d time.Duration) {
		for range d / (15 * time.Second) {
			w.ends[0] += 300
			w.run(15*time.Second, 0)
		}
	}
	w.run(time.Hour, 10)
	writeFirst(10 * time.Minute)
	require.Equal(t, []int32{1}, w.Of("orders").Idle)

	w.restart(t, w.rows(true))
	writeFirst(15 * time.Second)
	first := w.Of("orders")
	assert.Equal(t, traffic.NotRead, first.Problem(w.Now().UnixMilli()))
	writeFirst(15 * time.Second)
	second := w.Of("orders")
	assert.Empty(t, second.Problem(w.Now().UnixMilli()))
	assert.Equal(t, []int32{1}, second.Idle)
}

package trafficwatch

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// world has brokers whose partitions all receive one message per second until stoppedAt.
type world struct {
	tb       testing.TB
	began    time.Time
	metadata []string
	// readsDisk is as in Config. A broker then stands for its disk.
	readsDisk bool

	mu        sync.Mutex
	stoppedAt time.Time
	denied    string
	requests  map[kafka.NodeID]int
	denials   int
	largest   int // the most partitions in one request
	peerBytes int
	watchers  map[kafka.NodeID]*Watcher
}

func newWorld(tb testing.TB, brokers, topics, partitions int) *world {
	w := &world{tb: tb, began: time.Now(), requests: make(map[kafka.NodeID]int), watchers: make(map[kafka.NodeID]*Watcher)}
	for id := 1; id <= brokers; id++ {
		w.metadata = append(w.metadata, fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"fenced":false}`, id))
	}
	for n := range topics {
		id := kafka.TopicID{0: 1, 13: byte(n >> 16), 14: byte(n >> 8), 15: byte(n)}
		w.metadata = append(w.metadata, fmt.Sprintf(`TopicRecord {"name":"application.events.topic-%d","topicId":%q}`, n, id))
		for number := range partitions {
			w.metadata = append(w.metadata, fmt.Sprintf(`PartitionRecord {"topicId":%q,"partitionId":%d,"replicas":[%d],"isr":[%[3]d],"leader":%[3]d}`,
				id, number, 1+(n+number)%brokers))
		}
	}
	return w
}

const firstTopic = "application.events.topic-0"

type broker struct {
	*world
	id kafka.NodeID
}

func (b broker) Request(_ context.Context, request kmsg.Request) (kmsg.Response, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.requests[b.id]++
	until := time.Now()
	if !b.stoppedAt.IsZero() {
		until = b.stoppedAt
	}
	response, size := kmsg.NewPtrListOffsetsResponse(), 0
	for _, topic := range request.(*kmsg.ListOffsetsRequest).Topics {
		answer := kmsg.ListOffsetsResponseTopic{Topic: topic.Topic}
		for _, p := range topic.Partitions {
			if p.Timestamp != -1 {
				return nil, errors.New("only the latest offset needs no segment")
			}
			end := kmsg.ListOffsetsResponseTopicPartition{Partition: p.Partition, Offset: 1e9 + int64(until.Sub(b.began).Seconds())}
			if topic.Topic == b.denied {
				end.ErrorCode = kerr.TopicAuthorizationFailed.Code
				b.denials++
			}
			answer.Partitions, size = append(answer.Partitions, end), size+1
		}
		response.Topics = append(response.Topics, answer)
	}
	b.largest = max(b.largest, size)
	return response, nil
}

// add creates the sidecar of a broker, or a standalone process for kafka.NoNode.
func (w *world) add(id kafka.NodeID) (*Watcher, *webtest.Cluster) {
	o := pipeline.Options{Scope: pipeline.Local, NodeID: id}
	if id == kafka.NoNode {
		o.Scope = pipeline.All
	}
	c := webtest.New(w.tb, o)
	for rest := w.metadata; len(rest) > 0; rest = rest[min(len(rest), 5500):] {
		c.Metadata(rest[:min(len(rest), 5500)]...)
	}
	watcher := New(Config{
		View: c.View, Registry: traffic.NewRegistry(), Rules: func() *grouprules.List { return nil }, AskPeer: w.askPeer, ReadsDisk: w.readsDisk,
		NewReader: func(id kafka.NodeID) logends.Reader { return logends.NewBroker(id, broker{w, id}) },
	})
	w.change(func() { w.watchers[id] = watcher })
	return watcher, c
}

func (w *world) askPeer(ctx context.Context, id kafka.NodeID, request []byte) (response []byte, err error) {
	var peer *Watcher
	if w.change(func() { peer = w.watchers[id] }); peer == nil {
		return nil, errors.New("connection refused")
	}
	response, err = peer.Serve(ctx, request)
	w.change(func() { w.peerBytes += len(response) })
	return response, err
}

func (w *world) change(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) requestsTo(id kafka.NodeID) (n int) {
	w.change(func() { n = w.requests[id] })
	return n
}

func (w *world) start(id kafka.NodeID) (*Watcher, *webtest.Cluster) {
	watcher, c := w.add(id)
	go new(schedule.Scheduler).Run(w.tb.Context(), watcher.Measurement())
	return watcher, c
}

func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func problemOf(w *Watcher) traffic.Problem {
	status := w.Registry.Of(firstTopic)
	return status.Problem(time.Now().UnixMilli())
}

func TestSidecarsShareOneReadingPerBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const brokers = 9
		w := newWorld(t, brokers, 2, brokers)
		for id := range kafka.NodeID(brokers) {
			w.start(id + 1)
			pass(1700 * time.Millisecond)
		}
		w.change(func() { clear(w.requests) }) // a broker is queried directly until its sidecar has started
		pass(10 * time.Minute)
		for id, watcher := range w.watchers {
			assert.InDelta(t, brokers, watcher.Registry.Of(firstTopic).Rate, 0.5, "sidecar %d", id)
			assert.LessOrEqual(t, w.requestsTo(id), int(10*time.Minute/(minInterval/3))+1, "broker %d", id)
		}
		w.change(func() { w.stoppedAt = time.Now() })
		pass(3*time.Minute + 2*minInterval)
		for id, watcher := range w.watchers {
			assert.Len(t, watcher.Registry.Notable(), 2, "sidecar %d", id)
			assert.True(t, watcher.Registry.Of(firstTopic).IsUnusual, "sidecar %d", id)
		}
	})
}

func TestSidecarOfAllGroupsSharesItsBrokersReading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, 1, 1)
		watcher, c := w.add(1)
		v := *c.View()
		v.Scope = pipeline.All
		watcher.View = func() *pipeline.View { return &v }
		for range 10 {
			_, err := w.askPeer(t.Context(), 1, rowvalue.Encode(request{}))
			require.NoError(t, err)
		}
		assert.Equal(t, 1, w.requestsTo(1))
	})
}

func TestUnreadablePartitionIsNoSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, 1, 2)
		w.readsDisk = true
		first, _ := w.start(1)
		second, _ := w.add(2)
		pass(10 * time.Minute)
		require.Empty(t, problemOf(first))
		w.change(func() { delete(w.watchers, 2) })
		requests := w.requestsTo(2)
		pass(10 * time.Minute)
		assert.Equal(t, traffic.NotRead, problemOf(first))
		assert.Equal(t, requests, w.requestsTo(2), "no other sidecar queries its broker")

		w.change(func() { w.watchers[2] = second })
		pass(10 * time.Minute)
		assert.Empty(t, problemOf(first))
		assert.Empty(t, first.Registry.Notable(), "the messages of the gap are no surge")
	})
}

func TestBrokerStandsInForItsMissingSidecar(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, 1, 2)
		first, _ := w.start(1)
		pass(10 * time.Minute)
		require.Empty(t, problemOf(first))
		w.change(func() { w.stoppedAt = time.Now() })
		pass(10 * time.Minute)
		assert.True(t, first.Registry.Of(firstTopic).IsUnusual)
	})
}

func TestFollowersStandInForAMissingSidecar(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 4, 1, 1)
		w.readsDisk = true
		for number, replicas := range []string{"[4,2,3]", "[4,1]", "[4,3]"} {
			w.metadata = append(w.metadata, fmt.Sprintf(`PartitionRecord {"topicId":%q,"partitionId":%d,"replicas":%s,"isr":%[3]s,"leader":4}`,
				kafka.TopicID{0: 1}, 1+number, replicas))
		}
		first, _ := w.start(1)
		w.add(2)
		w.add(3)
		pass(10 * time.Minute)
		require.Empty(t, problemOf(first))
		assert.InDelta(t, 4, first.Registry.Of(firstTopic).Rate, 0.1)
		assert.Empty(t, first.Registry.Notable())

		w.change(func() { w.stoppedAt = time.Now() })
		pass(10 * time.Minute)
		assert.True(t, first.Registry.Of(firstTopic).IsUnusual)
		assert.Zero(t, w.requestsTo(4))
	})
}

func TestNewSidecarCopiesTheBaselines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, 2500, 1)
		first, _ := w.start(1)
		w.add(2)
		pass(6 * time.Minute)
		w.change(func() { w.stoppedAt = time.Now() })
		pass(4 * time.Minute)
		second, _ := w.start(2)
		pass(5 * time.Second)
		assert.Len(t, second.Registry.Notable(), 2500)
		assert.Empty(t, problemOf(second))
		assert.Equal(t, first.Registry.Of(firstTopic).SilentSince, second.Registry.Of(firstTopic).SilentSince)
	})
}

func TestDeniedTopicIsRequestedRarely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, 2, 1)
		w.denied = firstTopic
		watcher, _ := w.start(kafka.NoNode)
		pass(90 * time.Minute)
		assert.Equal(t, traffic.Denied, problemOf(watcher))
		assert.Equal(t, 2, w.denials)
		assert.InDelta(t, 1, watcher.Registry.Of("application.events.topic-1").Rate, 0.1)
	})
}

func TestPartitionBelowMinISRIsNoSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 3, 1, 1)
		watcher, c := w.start(kafka.NoNode)
		topic, _ := c.View().Image.Topics().ByName(firstTopic)
		setISR := func(isr string) {
			c.Metadata(fmt.Sprintf(`PartitionChangeRecord {"topicId":%q,"partitionId":0,"replicas":[1,2,3],"isr":%s}`, topic.ID(), isr))
		}
		c.Metadata(fmt.Sprintf(`ConfigRecord {"resourceType":2,"resourceName":%q,"name":"min.insync.replicas","value":"2"}`, firstTopic))
		setISR("[1,2]")
		pass(10 * time.Minute)
		require.Empty(t, problemOf(watcher))
		w.change(func() { w.stoppedAt = time.Now() })
		pass(30 * time.Second) // a frozen follower holds the high watermark before it leaves the ISR
		require.Empty(t, watcher.Registry.Notable())
		setISR("[1]")
		pass(10 * time.Minute)
		assert.Equal(t, traffic.Blocked, problemOf(watcher))
		assert.Empty(t, watcher.Registry.Notable())
	})
}

// hungVolume is a reader that ignores its context.
type hungVolume struct {
	logends.Reader
	released chan struct{}
	reads    *atomic.Int32
}

func (h hungVolume) Ends(context.Context, []lag.Partition) (map[lag.Partition]logends.Offset, error) {
	h.reads.Add(1)
	<-h.released
	return nil, nil
}

func TestHungVolumeHoldsOneGoroutine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, volume := newWorld(t, 2, 2, 1), hungVolume{released: make(chan struct{}), reads: new(atomic.Int32)}
		defer close(volume.released)
		watcher, _ := w.add(1)
		watcher.NewReader = func(kafka.NodeID) logends.Reader { return volume }
		go new(schedule.Scheduler).Run(t.Context(), watcher.Measurement())
		w.start(2)
		pass(10 * time.Minute)
		assert.EqualValues(t, 1, volume.reads.Load())
		assert.Equal(t, traffic.NotRead, problemOf(watcher))
		assert.InDelta(t, 1, watcher.Registry.Of("application.events.topic-1").Rate, 0.1)
	})
}

func TestRequestsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, 1, 12_000)
		w.start(kafka.NoNode)
		pass(time.Minute)
		assert.Equal(t, chunkPartitions, w.largest)
		assert.Equal(t, 4*3, w.requestsTo(1))
	})
}

// BenchmarkMillionPartitions measures one round of a process that watches 100,000 topics with 10 partitions each on 10 brokers, all
// of which are written. A round includes the fake brokers' work and, for the sidecar, its nine peers' work.
func BenchmarkMillionPartitions(b *testing.B) {
	for name, id := range map[string]kafka.NodeID{"standalone": kafka.NoNode, "sidecar": 1} {
		b.Run(name, func(b *testing.B) {
			w := newWorld(b, 10, 100_000, 10)
			watcher, c := w.add(id)
			w.metadata = nil
			for peer := kafka.NodeID(2); id != kafka.NoNode && peer <= 10; peer++ {
				v, config := *c.View(), watcher.Config
				v.NodeID, config.View = peer, func() *pipeline.View { return &v }
				w.watchers[peer] = New(config)
			}
			round := func() {
				w.began = w.began.Add(-time.Minute)
				for _, l := range watcher.leaders {
					l.forget()
				}
				watcher.round(b.Context(), c.View())
			}
			round() // the peers keep this reading
			watcher.Registry = traffic.NewRegistry()
			watcher.leaders = make(map[kafka.NodeID]*leader)
			before := heap()
			round()
			round()
			clear(w.requests)
			w.peerBytes = 0
			for b.Loop() {
				round()
			}
			stored := 0
			watcher.Registry.Save(true, 0, func(key string, row []byte) { stored += len(key) + len(row) })
			b.ReportMetric(float64(heap()-before)/(1<<20), "heap-MiB")
			b.ReportMetric(float64(stored)/(1<<20), "stored-MiB")
			b.ReportMetric(float64(w.requestsTo(1))/float64(b.N), "requests/broker")
			b.ReportMetric(float64(w.peerBytes)/float64(b.N)/(1<<20), "peer-MiB/op")
			b.ReportMetric(intervalFor(c.View()).Seconds(), "interval-s")
			runtime.KeepAlive(watcher)
		})
	}
}

func heap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

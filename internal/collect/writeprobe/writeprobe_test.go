package writeprobe

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/batchheaders"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// world is the sidecar of broker 1, which leads all partitions. Each of them gets a message per millisecond.
type world struct {
	*webtest.Cluster
	*Prober
	t     *testing.T
	began time.Time

	mu sync.Mutex
	// followerLag is how far broker 2 and the high watermarks are behind.
	followerLag time.Duration
	errorCode   int16
	// responseTime applies to broker 1, in seconds. From 10 on, its requests time out.
	responseTime atomic.Int64
	// hasExited makes broker 1 refuse connections.
	hasExited atomic.Bool
	// epochEnd is where the first epoch ends on the new leader.
	epochEnd             int64
	requests, partitions int
}

func run(t *testing.T, partitions int, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{Cluster: webtest.New(t, pipeline.Options{Scope: pipeline.Local, NodeID: 1}), t: t, began: time.Now().Add(-time.Minute)}
		records := []string{`TopicRecord {"name":"orders","topicId":"$1"}`}
		for id := 1; id <= 3; id++ {
			records = append(records, fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"fenced":false}`, id))
		}
		for n := range partitions {
			records = append(records, fmt.Sprintf(`PartitionRecord {"topicId":"$1","partitionId":%d,"replicas":[1,2,3],"isr":[1,2,3],"leader":1,"leaderEpoch":0}`, n))
		}
		w.Metadata(records...)
		broker := func(id kafka.NodeID) kmsg.Requestor { return fakeBroker{w, id} }
		w.Prober = &Prober{Broker: broker, View: w.Cluster.View, Readings: readings.NewRegistry(1)}
		defer w.Measurement().Stop()
		test(w)
	})
}

func (w *world) pass(d time.Duration) {
	for range d / interval {
		w.round(w.t.Context())
		time.Sleep(interval)
		synctest.Wait()
	}
}

func (w *world) end() int64 { return time.Since(w.began).Milliseconds() }

func (w *world) signal(kind signals.Kind) *signals.Status {
	return w.Readings.Signals(subject.OfBroker(1), time.Now().UnixMilli()).Of(kind)
}

func (w *world) discarded() *readings.Discarded {
	return w.Readings.Snapshot(time.Now().UnixMilli())[1][0].Discarded
}

type fakeBroker struct {
	*world
	id kafka.NodeID
}

func (b fakeBroker) Request(_ context.Context, req kmsg.Request) (kmsg.Response, error) {
	if wait := time.Duration(b.responseTime.Load()) * time.Second; b.id == 1 && wait > 0 {
		if time.Sleep(wait); wait >= requestTimeout {
			return nil, os.ErrDeadlineExceeded
		}
	}
	if b.id == 1 && b.hasExited.Load() {
		return nil, syscall.ECONNREFUSED
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.requests++
	switch q := req.(type) {
	case *kmsg.ListOffsetsRequest:
		topic, offset := kmsg.ListOffsetsResponseTopic{Topic: "orders"}, b.end()
		if q.ReplicaID == -1 || b.id == 2 {
			offset -= b.followerLag.Milliseconds()
		}
		for _, p := range q.Topics[0].Partitions {
			b.partitions++
			topic.Partitions = append(topic.Partitions, kmsg.ListOffsetsResponseTopicPartition{Partition: p.Partition, Offset: offset, ErrorCode: b.errorCode})
		}
		return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{topic}}, nil
	case *kmsg.OffsetForLeaderEpochRequest:
		partitions := []kmsg.OffsetForLeaderEpochResponseTopicPartition{{EndOffset: b.epochEnd}}
		return &kmsg.OffsetForLeaderEpochResponse{Topics: []kmsg.OffsetForLeaderEpochResponseTopic{{Topic: "orders", Partitions: partitions}}}, nil
	}
	return req.ResponseKind(), nil
}

func TestReplicationDelay(t *testing.T) {
	for _, delay := range []time.Duration{30 * time.Millisecond, 800 * time.Millisecond, 3 * time.Second, 25 * time.Second} {
		run(t, 3, func(w *world) {
			w.followerLag = delay
			w.pass(2 * time.Minute)
			s := w.signal(signals.ReplicationDelay)
			assert.InEpsilon(t, delay.Seconds(), s.Level.Value, 0.25)
			require.Equal(t, delay > slow, s.AbnormalSince != 0)
			if delay > slow {
				assert.Equal(t, &signals.Followers{Awaited: []kafka.NodeID{2}, Prompt: []kafka.NodeID{3}}, s.Followers)
			}
		})
	}
}

func TestABrokerThatStaysUnfencedWhileRequestsTimeOutIsSlow(t *testing.T) {
	for _, healthyFor := range []time.Duration{0, 10 * time.Minute} {
		run(t, 1, func(w *world) {
			w.pass(healthyFor)
			w.responseTime.Store(10)
			began := time.Now()
			for s := w.signal(signals.ResponseTime); s == nil || s.AbnormalSince == 0; s = w.signal(signals.ResponseTime) {
				require.Less(t, time.Since(began), 3*time.Minute)
				w.pass(interval)
			}
			t.Log("reported after", time.Since(began))
			for range 60 {
				w.pass(interval)
				require.NotZero(t, w.signal(signals.ResponseTime).AbnormalSince)
			}
			assert.EqualValues(t, 10, w.signal(signals.ResponseTime).Level.Value)
			w.responseTime.Store(0)
			w.pass(3 * time.Minute)
			assert.Zero(t, w.signal(signals.ResponseTime).AbnormalSince)
		})
	}
}

func TestTimeoutsOfABrokerThatMayBeFrozenAreNoResponseTime(t *testing.T) {
	run(t, 1, func(w *world) {
		w.pass(interval)
		w.responseTime.Store(10)
		w.MetadataProgress(metadatalog.Progress{SilentSince: time.Now()})
		w.pass(5 * time.Minute)
		assert.Nil(t, w.signal(signals.ResponseTime))
	})
}

func TestATimeoutContinuesASlowResponse(t *testing.T) {
	run(t, 1, func(w *world) {
		w.ProbeLocally = func(context.Context) bool { return true }
		w.responseTime.Store(10)
		w.pass(hangsAfter - interval)
		assert.Nil(t, w.signal(signals.ResponseTime))
		for range 9 {
			time.Sleep(interval)
			values := []signals.Value{{Kind: signals.ResponseTime, Value: 3}}
			w.Readings.Publish(1, signals.Reading{Origin: signals.Protocol, At: time.Now().UnixMilli(), Values: values})
		}
		w.pass(5 * time.Minute)
		assert.NotZero(t, w.signal(signals.ResponseTime).AbnormalSince)
		assert.EqualValues(t, 10, w.signal(signals.ResponseTime).Level.Value)
		assert.Zero(t, w.signal(signals.LocalResponseTime).Peak)
	})
}

func TestAStoppedHighWatermarkBelowMinISRIsNoDelay(t *testing.T) {
	run(t, 1, func(w *world) {
		w.Metadata(`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"min.insync.replicas","value":"2"}`,
			`PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[1]}`)
		w.followerLag = time.Minute
		w.pass(time.Minute)
		assert.Nil(t, w.signal(signals.ReplicationDelay))
	})
}

func TestRequestsAreBounded(t *testing.T) {
	for delay, perRound := range map[time.Duration]int{0: 2, time.Minute: 1 + len(checks) + 1} {
		run(t, 3000, func(w *world) {
			w.followerLag = delay
			w.pass(5 * time.Minute)
			assert.LessOrEqual(t, w.requests, 60*perRound)
			assert.LessOrEqual(t, w.partitions, w.requests*(maxActive+maxSought))
		})
	}
}

func TestDenialsAreNotRepeated(t *testing.T) {
	run(t, 3000, func(w *world) {
		w.errorCode = kerr.TopicAuthorizationFailed.Code
		w.pass(30 * time.Minute)
		assert.Equal(t, firstSought, w.partitions)
		assert.NotNil(t, w.signal(signals.ResponseTime))
	})
}

// tail is a failed broker's log, in which the messages from the requested offset on are one batch.
type tail struct {
	batchheaders.Source
	end, producerID int64
}

func (d tail) Headers(_ context.Context, _ lag.Partition, from int64, visit func(*recordbatch.Header) bool) error {
	if from < d.end {
		visit(&recordbatch.Header{BaseOffset: kafka.Offset(from), LastOffsetDelta: int32(d.end - from - 1), ProducerID: d.producerID})
	}
	return nil
}

func (tail) Ends(_ context.Context, partitions []lag.Partition) (map[lag.Partition]logends.Offset, error) {
	return map[lag.Partition]logends.Offset{partitions[0]: {Offset: 95_000}}, nil
}

func TestABrokerThatTruncatesBeforeTheElectionIsSeen(t *testing.T) {
	run(t, 1, func(w *world) {
		w.followerLag, w.epochEnd, w.Disk = 20*time.Second, 100_000, tail{end: 117_000, producerID: -1}
		w.pass(time.Minute)
		w.hasExited.Store(true)
		w.pass(interval)
		w.Disk = tail{end: 100_000}
		w.Metadata(`BrokerRegistrationChangeRecord {"brokerId":1,"brokerEpoch":1,"fenced":1}`,
			`PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[2,3],"leader":2}`,
			`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":9,"fenced":true}`)
		w.hasExited.Store(false)
		w.pass(time.Minute)
		require.NotNil(t, w.discarded())
		assert.EqualValues(t, 17_000, w.discarded().Messages)
	})
}

func TestDiscardedMessages(t *testing.T) {
	const elect = `PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[2,3],"leader":2}`
	const shrink = `PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[1]}`
	crash := []string{`BrokerRegistrationChangeRecord {"brokerId":1,"brokerEpoch":1,"fenced":1}`, elect}
	// The last probe has found the log end offset 115,000. The high watermark has then reached 98,500.
	for name, test := range map[string]struct {
		records             []string
		disk                batchheaders.Source
		epochEnd            int64
		messages, committed int64
	}{
		"a crash":                 {crash, nil, 100_000, 15_000, 0},
		"with the files":          {crash, tail{end: 117_000, producerID: -1}, 100_000, 17_000, 0},
		"an idempotent producer":  {crash, tail{end: 117_000, producerID: 7}, 100_000, 0, 0},
		"an unclean election":     {slices.Insert(slices.Clone(crash), 0, shrink), tail{end: 122_000, producerID: 7}, 104_000, 18_000, 0},
		"a new member of the ISR": {[]string{shrink, elect}, tail{end: 122_000, producerID: -1}, 104_000, 0, 0},
		"all was replicated":      {crash, nil, 116_000, 0, 0},
		"below the watermark":     {crash, nil, 98_000, 17_000, 500},
		"a routine election":      {[]string{elect}, nil, 100_000, 0, 0},
	} {
		run(t, 1, func(w *world) {
			w.followerLag, w.epochEnd, w.Disk = 20*time.Second, test.epochEnd, test.disk
			w.pass(time.Minute)
			if test.records[0] == shrink {
				w.Metadata(shrink)
				w.pass(interval)
			}
			w.Metadata(test.records...)
			w.pass(time.Minute)
			if test.messages == 0 {
				assert.Nil(t, w.discarded(), name)
				return
			}
			require.NotNil(t, w.discarded(), name)
			assert.Equal(t, [2]int64{test.messages, test.committed}, [2]int64{w.discarded().Messages, w.discarded().Committed}, name)
			w.pass(30 * time.Minute)
			assert.Nil(t, w.discarded(), name)
		})
	}
}

func TestASidecarWhoseMetadataStopsWithItsBroker(t *testing.T) {
	run(t, 1, func(w *world) {
		w.followerLag, w.epochEnd, w.Disk = 20*time.Second, 100_000, tail{end: 117_000, producerID: -1}
		w.pass(time.Minute)
		w.responseTime.Store(10)
		w.MetadataProgress(metadatalog.Progress{SilentSince: time.Now()})
		w.pass(time.Minute)
		require.NotNil(t, w.discarded())
		assert.EqualValues(t, 17_000, w.discarded().Messages)

		w.MetadataProgress(metadatalog.Progress{})
		w.Metadata(`BrokerRegistrationChangeRecord {"brokerId":1,"brokerEpoch":1,"fenced":1}`,
			`PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[2,3],"leader":2}`)
		w.pass(time.Minute)
		assert.EqualValues(t, 17_000, w.discarded().Messages, "the loss is counted once")
	})
}

func TestOwnStallsAreNotBlamedOnTheBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		running := watchStalls(func(time.Duration) {})
		time.Sleep(3 * time.Second)
		took, isReliable := running.deduct(3 * time.Second)
		assert.True(t, isReliable && took == 3*time.Second)

		paused := watchStalls(func(time.Duration) {})
		paused.timer.Stop()
		time.Sleep(3 * time.Second)
		_, isReliable = paused.deduct(3 * time.Second)
		assert.False(t, isReliable)
	})
}

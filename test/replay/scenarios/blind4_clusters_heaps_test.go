//go:build unix

package scenarios

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// This file fills the brokers' heaps with the state of short-lived producers. Each fault has its own cluster, because that state
// survives a restart.

const fleetHistoryBatch, fleetUsageBatch = "blind-4-heaps-1", "blind-4-heaps-2"

// These are the timetables of the two batches. Both faults begin at fleetFirstFault, and neither is repaired.
const (
	fleetHistoryAsked minute = 10.6
	fleetHistoryEnds  minute = 11.7
	fleetUsageAsked   minute = 12.6
	fleetUsageEnds    minute = 13.7
)

const (
	fleetHeap = "38m"
	// fleetHeapCores is each broker's CPU quota, which confines the garbage collector.
	fleetHeapCores = 0.16
	// fleetHistoryRate and fleetUsageRate are in new producers per second.
	fleetHistoryRate, fleetUsageRate = 80, 25
	// Each imitated producer writes to the 10 partitions that one broker leads. Brokers keep its state for each partition, so
	// their heaps fill after a tenth of the requests.
	fleetHeapPartitions = 30
	fleetMaxProducers   = 10_000
	fleetOutOfMemory    = "OutOfMemoryError"
	fleetOperatorDelay  = 30 * time.Second
	// fleetOperatorLead is how long before the question the operator stops waiting for an error, if the brokers only thrash.
	fleetOperatorLead minute = 2.2
)

// fleetSmallHeapCluster has brokers with a small heap, Kafka's default garbage collector, and the given JVM options.
func fleetSmallHeapCluster(options ...string) cluster {
	return fleetCluster(1, 3, func(_ *testCluster, config *realkafka.Config) {
		config.ServerOptions = func(id int32) []string {
			if int(id) > config.Brokers {
				return nil
			}
			return append([]string{"-Xms" + fleetHeap, "-Xmx" + fleetHeap, "-XX:-UseSerialGC", "-XX:+UseG1GC"}, options...)
		}
	})
}

func fleetHeapScenarios() []scenario {
	history := &fleetPlan{batch: fleetHistoryBatch, rehearsalEnds: 5.6}
	usage := &fleetPlan{batch: fleetUsageBatch, rehearsalEnds: 5.6}
	return slices.Concat(history.healthy("menu-changes", "route-plans"), usage.healthy("seat-maps", "room-bookings"), []scenario{
		history.scenario("request-history", java, func(s *reproduction) { history.exhaustHeaps(s, fleetHistoryRate, fleetHistoryAsked, true) }),
		usage.scenario("usage-reports", java, func(s *reproduction) { usage.exhaustHeaps(s, fleetUsageRate, fleetUsageAsked, false) }),
	})
}

// exhaustHeaps redeploys an application so that it creates a producer for each message. If operatorRestarts is set, all
// brokers are restarted shortly after the first one runs out of memory.
func (p *fleetPlan) exhaustHeaps(s *reproduction, rate int, asked minute, operatorRestarts bool) {
	s.placeReplicas(s.group, fleetReplicas(fleetHeapPartitions, 3))
	stop := s.fleetJava(s.group+".producer", "Publisher", fmt.Sprint(math.MaxInt32))
	s.fleetConsume(fleetBatchedFetches()...)
	s.at(fleetTime(1, 0))
	s.fleetLimitCPU(fleetHeapCores)
	p.during(s, fleetTime(fleetFirstFault, 0.5), func() {
		restartAll := make(chan struct{})
		s.fleetSupervise(20*time.Second, restartAll)
		stop()
		s.fleetJava(s.group+".producer", "Publisher", "1")
		producers := s.fleetChurnProducers(rate)
		s.every(fleetReportInterval, func(context.Context) {
			s.fleetNote("%d short-lived producers have written", producers.Load())
			s.fleetNoteWrites(&p.latencies)
		})
		due := fleetTime(asked, 5)
		if operatorRestarts {
			s.fleetAwaitBrokerLog(fleetOutOfMemory, due-fleetOperatorLead)
			time.AfterFunc(fleetOperatorDelay, func() { close(restartAll) })
		}
		s.fleetAwaitBrokerLog(fleetOutOfMemory, due)
		s.at(due)
		s.fleetQuestion(asked)
		failed := s.fleetServersLogging(fleetOutOfMemory, s.BrokerIDs())
		s.fleetNote("brokers %v have run out of memory, after %d producers", failed, producers.Load())
		assert.NotEmpty(s.t, failed, "brokers that ran out of memory")
	})
}

// fleetChurnProducers imitates up to rate short-lived producers per second, until the scenario ends or fleetMaxProducers have
// written. It returns their count. Real producers would need too much CPU time.
func (s *reproduction) fleetChurnProducers(rate int) *atomic.Int64 {
	const workers, retryDelay = 30, time.Second // a broker processes one request per connection at a time
	count := new(atomic.Int64)
	ticks := time.Tick(time.Second / time.Duration(rate))
	ctx := s.t.Context()
	var running sync.WaitGroup
	for worker := range int32(workers) {
		client := s.newClient(kgo.ClientID(s.group), kgo.RequestRetries(0))
		w := fleetWriter{client: client, topic: s.group, partition: worker % fleetHeapPartitions}
		running.Go(func() {
			for ctx.Err() == nil && count.Load() < fleetMaxProducers {
				<-ticks
				if w.writeAsNewProducer(ctx) == nil {
					count.Add(1)
				} else {
					w.partitions = nil
					time.Sleep(retryDelay)
				}
			}
		})
	}
	s.t.Cleanup(running.Wait)
	return count
}

// fleetWriter sends the requests of short-lived idempotent producers to one partition's leader, over connections that stay open.
type fleetWriter struct {
	client            *kgo.Client
	topic             string
	topicID           [16]byte
	partition, broker int32
	// partitions are some of those that the broker leads, or nil if they must be looked up.
	partitions []int32
}

func (w *fleetWriter) findPartitions(ctx context.Context) error {
	topics, err := kadm.NewClient(w.client).ListTopics(ctx, w.topic)
	if err != nil {
		return err
	}
	w.topicID = topics[w.topic].ID
	own, ok := topics[w.topic].Partitions[w.partition]
	if !ok || own.Leader < 0 {
		return errors.New("the partition has no leader")
	}
	w.broker = own.Leader
	topics.EachPartition(func(p kadm.PartitionDetail) {
		if p.Leader == w.broker && len(w.partitions) < fleetHeapPartitions/3 {
			w.partitions = append(w.partitions, p.Partition)
		}
	})
	return nil
}

// writeAsNewProducer requests a producer ID, and writes one batch with it to each partition.
func (w *fleetWriter) writeAsNewProducer(ctx context.Context) error {
	if w.partitions == nil {
		if err := w.findPartitions(ctx); err != nil {
			return err
		}
	}
	leader := w.client.Broker(int(w.broker))
	id, err := kmsg.NewPtrInitProducerIDRequest().RequestWith(ctx, leader)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(id.ErrorCode); err != nil {
		return err
	}
	topic := kmsg.ProduceRequestTopic{Topic: w.topic, TopicID: w.topicID}
	batch := fleetFirstBatch(id.ProducerID, id.ProducerEpoch)
	for _, p := range w.partitions {
		topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{Partition: p, Records: batch})
	}
	request := kmsg.NewPtrProduceRequest()
	request.Acks = -1
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(ctx, leader)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

// fleetFirstBatch encodes an idempotent producer's first batch, which has one record.
func fleetFirstBatch(producerID int64, epoch int16) []byte {
	const lengthAt, lengthEnds, crcAt, crcEnds = 8, 12, 17, 21 // positions in the batch header
	record := kmsg.Record{Value: []byte(`{"id":1}`)}
	record.Length = int32(len(record.AppendTo(nil)) - 1) // the length excludes its own byte
	now := time.Now().UnixMilli()
	batch := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, FirstTimestamp: now, MaxTimestamp: now,
		ProducerID: producerID, ProducerEpoch: epoch, NumRecords: 1, Records: record.AppendTo(nil),
	}
	encoded := batch.AppendTo(nil)
	binary.BigEndian.PutUint32(encoded[lengthAt:], uint32(len(encoded)-lengthEnds))
	binary.BigEndian.PutUint32(encoded[crcAt:], crc32.Checksum(encoded[crcEnds:], crc32.MakeTable(crc32.Castagnoli)))
	return encoded
}

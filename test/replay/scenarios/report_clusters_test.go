//go:build unix

package scenarios

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// reportCluster has five brokers with Kafka's default timeouts, for scenarios that use asReport.
func reportCluster(offsetsPartitions int32, prepare func(*reproduction)) cluster {
	return cluster{
		brokers: 5, secured: true, startInterval: 2 * time.Second, prepare: prepare,
		properties: map[string]string{
			"broker.session.timeout.ms": "9000", "broker.heartbeat.interval.ms": "2000", "replica.lag.time.max.ms": "30000",
			"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
			"group.initial.rebalance.delay.ms": "3000", "offsets.topic.num.partitions": fmt.Sprint(offsetsPartitions),
			"auto.leader.rebalance.enable": "false", // the scenarios elect leaders at known times
		},
	}
}

// Each of these brokers of the blind-1 batch has one fault. The witness never fails.
const (
	rolledBroker   = 2 // it restarts after a controlled shutdown
	downBroker     = 3 // it stops permanently
	wipedBroker    = 4 // it returns with an empty disk
	freezingBroker = 5 // it freezes, is killed and restarts, twice
)

// blind1OffsetsPartitions gives each group in blind1Coordinators its own __consumer_offsets partition.
const blind1OffsetsPartitions = 24

// blind1Coordinators holds the initial coordinators other than the witness, by group ID.
var blind1Coordinators = map[string]int32{"loan-events": downBroker, "quote-cache": rolledBroker}

func prepareBlind1(s *reproduction) {
	s.prepareReports("integration-workers", blind1OffsetsPartitions, blind1Coordinators)
}

// Each of these brokers of the blind-2 batch coordinates one group. The witness never fails.
const (
	drainedBroker   = 2 // its __consumer_offsets partition is reassigned, and it fails some fetches
	unloadedBroker  = 3 // it restarts, and does not load its __consumer_offsets partition
	expiringBroker  = 4 // it has a short offsets.retention.minutes
	staleLoadBroker = 5 // it restarts, and loads only the older commits
)

// blind2OffsetsPartitions gives each group that those brokers coordinate its own __consumer_offsets partition.
const blind2OffsetsPartitions = 33

func prepareBlind2(s *reproduction) {
	s.installQuix()
	s.installParallelConsumer()
	s.edits = map[string]string{"offsets.retention.minutes": "1", "offsets.retention.check.interval.ms": "5000"}
	s.must(s.StopBroker(expiringBroker))
	s.must(s.Restart(expiringBroker))
	s.edits = nil
	s.prepareReports("pipeline-workers", blind2OffsetsPartitions, map[string]int32{
		"profile-updater": drainedBroker, "coupon-issuer": unloadedBroker,
		"fleet-events": expiringBroker, "change-mailer": staleLoadBroker,
	})
}

// prepareReports builds the programs, and places the shared topics where broker faults cannot affect other scenarios.
// coordinatorOf holds the initial coordinators other than the witness, by group ID.
func (s *reproduction) prepareReports(workerGroup string, offsetsPartitions int32, coordinatorOf map[string]int32) {
	s.installFlink()
	s.installSpring()
	_, err := realkafka.Librdkafka(s.t.Context())
	s.must(err)
	for _, program := range []string{"ConnectWorker", "GroupMember", "StreamsMember"} {
		_, err = jvm.Program(s.t.Context(), s.Version(), program)
		s.must(err)
	}
	for _, name := range []string{sarama, kafkaJS, aiokafka} {
		s.library(name, name).kill()
	}
	coordinators := slices.Repeat([]int32{witness}, int(offsetsPartitions))
	for group, broker := range coordinatorOf {
		coordinators[groups.PartitionFor(group, offsetsPartitions)] = broker
	}
	s.place(kafka.OffsetsTopic, coordinators, "cleanup.policy", "compact")
	s.place("__transaction_state", []int32{witness, witness}, "cleanup.policy", "compact")
	for _, topic := range []string{orders, payments} {
		s.produceEvery(3*time.Second, s.place(topic, []int32{witness, witness}), 1, 1)
	}
	s.together("connect", func() { // connectCluster then returns this worker instead of starting two
		workers := &reproduction{testCluster: s.testCluster, t: s.t, group: workerGroup}
		for _, topic := range []string{"config", "offset", "status"} {
			workers.input(topic, 1, "cleanup.policy", "compact")
		}
		s.connect = workers.defaultWorker("worker-1", "offset.flush.interval.ms", "60000").do("start")
		workers.settle(1)
	})
}

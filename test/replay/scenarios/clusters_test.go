//go:build unix

package scenarios

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

const (
	// witness is the ID of the broker that holds the partitions with a single replica. Only a rolling restart stops it.
	witness = 1
	// expendable is the ID of the broker that a scenario may stop, if no other scenario of its batch depends on it.
	expendable = 2
)

// cluster describes the Kafka cluster that a batch needs.
type cluster struct {
	brokers    int
	properties map[string]string
	// prepare, if not nil, creates the topics and traffic that the scenarios share.
	prepare func(*reproduction)
	// preload, if not nil, is like prepare, but runs before the recording starts.
	preload func(*reproduction)
	// setUp lists further changes to the cluster's configuration.
	setUp []func(*testCluster, *realkafka.Config)
	// hasReadings is set if the recording also has what a sidecar can read about a broker's listeners, disks and replicas.
	hasReadings bool
	// startInterval staggers the scenarios. Starting them all together overloads a small machine, and clients then time out.
	startInterval time.Duration
	// concurrency limits the number of running scenarios. Zero means no limit, which a rolling restart requires.
	concurrency int
	// rollingRestart delays every question until the faults have lasted long enough for a page, and then restarts each broker.
	rollingRestart bool
	// timetable is set if the scenarios, a rolling restart and the restarts of kraftside follow timetable_test.go.
	timetable bool
	// secured adds an authorizer, a SASL listener and the listeners of a network.
	secured bool
	// tiered enables tiered storage.
	tiered bool
}

// shortTimeouts has two brokers with the short sessions and heartbeats of realkafka.
var shortTimeouts = cluster{brokers: 2, startInterval: 4 * time.Second, concurrency: 12}

// defaultTimeouts has two brokers with Kafka's default session timeout and heartbeat interval for consumer groups.
var defaultTimeouts = cluster{brokers: 2, startInterval: time.Second, properties: map[string]string{
	"group.consumer.heartbeat.interval.ms": "5000", "group.consumer.session.timeout.ms": "45000",
}}

// singleReplica is like defaultTimeouts, but keeps __consumer_offsets on the witness, and enforces retention promptly.
// Scenarios create their topics with input.
var singleReplica = cluster{
	brokers: 2, startInterval: time.Second,
	properties: map[string]string{
		"broker.session.timeout.ms": "9000", "log.retention.check.interval.ms": "5000",
		"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
	},
	prepare: func(s *reproduction) {
		s.place(kafka.OffsetsTopic, []int32{witness, witness, witness, witness}, "cleanup.policy", "compact")
	},
}

// offsetsPartitions is Kafka's default for offsets.topic.num.partitions, with which the outage of one coordinator affects
// few groups.
const offsetsPartitions = 50

// production has three brokers with Kafka's default timeouts, because a client that times out on a busy machine is not
// healthy. It has the shared topics, and ends with a rolling restart.
var production = cluster{
	brokers: 3, startInterval: 600 * time.Millisecond, rollingRestart: true, prepare: (*reproduction).produceSharedTopics,
	properties: map[string]string{
		"broker.session.timeout.ms": "9000", "replica.lag.time.max.ms": "30000", "default.replication.factor": "3",
		"min.insync.replicas": "2", "transaction.max.timeout.ms": fmt.Sprint(hangingTimeout.Milliseconds()),
		"group.consumer.max.session.timeout.ms": fmt.Sprint(hangingTimeout.Milliseconds()),
		"group.consumer.session.timeout.ms":     "45000", "group.consumer.heartbeat.interval.ms": "5000",
		"group.share.session.timeout.ms": "45000", "group.share.heartbeat.interval.ms": "5000",
		"group.streams.session.timeout.ms": "45000", "group.streams.heartbeat.interval.ms": "5000",
		// Coordinators must move only during the restart. After a move, kafka-go may rejoin under a new member ID, and
		// its group then really waits 30 s for the old member.
		"auto.leader.rebalance.enable": "false",
		"offsets.topic.num.partitions": fmt.Sprint(offsetsPartitions),
		// An empty group's offsets are more than half expired when the question is asked, and are never removed.
		"offsets.retention.minutes": "11", "offsets.retention.check.interval.ms": "3600000",
	},
}

// longRunning has three brokers with Kafka's default timeouts, and follows the timetable. It enforces retention promptly.
var longRunning = cluster{
	brokers: 3, timetable: true, prepare: (*reproduction).prepareApplications,
	properties: map[string]string{
		"broker.session.timeout.ms": "9000", "broker.heartbeat.interval.ms": "2000", "replica.lag.time.max.ms": "30000",
		"default.replication.factor": "3", "min.insync.replicas": "2", "offsets.topic.num.partitions": fmt.Sprint(offsetsPartitions),
		"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
		"group.streams.session.timeout.ms": "45000", "group.streams.heartbeat.interval.ms": "5000",
		"group.initial.rebalance.delay.ms": "3000", "log.retention.check.interval.ms": "5000",
	},
}

// frameworksCluster has one broker with Kafka's default timeouts.
var frameworksCluster = cluster{
	brokers: 1, prepare: (*reproduction).prepareApplications,
	properties: map[string]string{
		"broker.session.timeout.ms": "18000", "group.initial.rebalance.delay.ms": "3000",
		"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
		"group.streams.session.timeout.ms": "45000", "group.streams.heartbeat.interval.ms": "5000",
	},
}

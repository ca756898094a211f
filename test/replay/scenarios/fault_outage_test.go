//go:build unix

package scenarios

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/replay/score"
)

// outageCluster has three brokers with Kafka's default timeouts. Broker 1 coordinates no group, so that its sidecar, which has
// the lowest ID, is needed only for the notifications about the brokers.
var outageCluster = cluster{
	brokers: 3,
	properties: map[string]string{
		"broker.session.timeout.ms": "9000", "broker.heartbeat.interval.ms": "2000", "replica.lag.time.max.ms": "30000",
		"default.replication.factor": "3", "min.insync.replicas": "2", "auto.leader.rebalance.enable": "false",
	},
	prepare: func(s *reproduction) {
		s.placeReplicas(kafka.OffsetsTopic, [][]int32{{2, 3, 1}, {3, 2, 1}, {2, 3, 1}, {3, 2, 1}}, "cleanup.policy", "compact")
	},
}

// These are the timetables of the outages and blackout batches.
const (
	broker2Restarts minute = 0.5
	broker1Fails    minute = 1.8
	broker1Returns  minute = 4.6
	broker3Fails    minute = 6.6
	broker3Returns  minute = 9.8
	outagesEnd      minute = 14.6

	allBrokersFail   minute = 1
	allBrokersReturn minute = 4
	blackoutEnds     minute = 7
)

// outageDeadline is the time from the failure of a broker to its notification: notify.for, the broker's session timeout and a margin.
const outageDeadline = 150 * time.Second

// brokerOutages returns brokers that stop. The group of each scenario is a victim or a bystander, and must not be paged.
func brokerOutages() []scenario {
	blocks := func(fault string, subject score.Subject, causes []string, symptoms ...string) score.Truth {
		truth := halts(fault, causes, symptoms...)
		truth.Subject, truth.PageWithin = subject, outageDeadline
		return truth
	}
	crashed := []string{"brokerDown", "cause/brokerFailed", "cause/brokerExited"}
	return []scenario{
		{
			name: "broker-restart", batch: "outages", client: "franz-go",
			truth: score.Truth{
				Fault: "a broker restarts within a minute", Subject: score.Broker(2), Causes: []string{"brokerDown", "cause/brokerShutdown"},
			},
			play: func(s *reproduction) {
				topic := s.consumeFrom([]int32{2, 3, 1}, []int32{3, 1, 2})
				s.at(broker2Restarts)
				s.begin()
				s.must(s.StopBroker(2))
				s.run.Asked = time.Now()
				s.restartBrokersAt(broker2Restarts, topic, 2)
			},
		},
		{
			name: "broker-redundant", batch: "outages", client: "franz-go",
			truth: score.Truth{
				Fault: "a broker is killed, and every partition has two other replicas", Subject: score.Broker(1),
				Causes: crashed, Symptoms: []string{"underReplicated"}, Warns: true, PageWithin: outageDeadline,
			},
			play: func(s *reproduction) {
				topic := s.consumeFrom([]int32{1, 2, 3}, []int32{2, 3, 1})
				s.killBrokersAt(broker1Fails, 1)
				s.askAt(broker1Returns - 0.6)
				s.restartBrokersAt(broker1Returns, topic, 1)
			},
		},
		{
			name: "broker-only-replica", batch: "outages", client: "franz-go",
			truth: blocks("the broker with the only replica of a topic is killed, and then the sidecar that sent the page",
				score.Broker(3), crashed, "offlinePartitions", "topicReplicasMissing", "partitionsOffline",
				"stuck"), // the member takes a few seconds to resume
			play: func(s *reproduction) {
				topic := s.consumeFrom([]int32{3}, []int32{3})
				s.killBrokersAt(broker3Fails, 3)
				s.stopSidecar(1, broker3Returns-0.4, outagesEnd-1)
				s.askAt(broker3Returns - 1)
				s.restartBrokersAt(broker3Returns, topic, 3)
			},
		},
		{
			name: "broker-min-isr", batch: "outages", client: "franz-go",
			truth: blocks("a broker is killed, and a topic falls below min.insync.replicas", score.Broker(3),
				crashed, "underMinIsrPartitions", "topicReplicasMissing", "underMinIsr"),
			play: func(s *reproduction) {
				s.at(broker1Fails - 0.2) // the restart of broker 2 would block the topic too
				topic := s.consumeFrom([]int32{2, 3}, []int32{3, 2})
				s.killBrokersAt(broker3Fails, 3)
				s.askAt(broker3Returns - 1)
				s.restartBrokersAt(broker3Returns, topic, 3)
			},
		},
		{
			name: "all-brokers", batch: "blackout", client: "franz-go",
			// For 0.3 s after the first leader returns, it is the only in-sync replica, which a poll may see.
			truth: blocks("all brokers are killed, and the controller keeps running", score.WholeCluster,
				[]string{"brokersDown", "clusterUnreachable"}, "brokerDown", "partitionsOffline", "coordinatorUnavailable", "coordinatorCannotWrite", "stuck"),
			play: func(s *reproduction) {
				topic := s.consumeFrom([]int32{1, 2, 3}, []int32{2, 3, 1}, []int32{3, 1, 2})
				s.killBrokersAt(allBrokersFail, 1, 2, 3)
				s.askAt(allBrokersReturn - 0.6)
				s.restartBrokersAt(allBrokersReturn, topic, 1, 2, 3)
			},
		},
	}
}

// faultsAroundOutage returns groups whose own fault overlaps the outage of broker 3, and which keep their own page.
func faultsAroundOutage() []scenario {
	hangs := func(fault string, symptoms ...string) score.Truth {
		return outage(fault, 5*time.Second, []string{"stuck"}, append(symptoms, "cause/application")...)
	}
	hangsAfterward := hangs("the handler does not resume when the only replica of its topic returns", "partitionsOffline", "cause/brokerRestart")
	hangsAfterward.Interval = 200 * time.Second // its last commit precedes the outage
	return []scenario{
		{
			name: "hung-before-outage", batch: "outages", client: "franz-go",
			truth: hangs("the handler hangs a minute before a broker is killed"),
			play: func(s *reproduction) {
				topic, isHung := s.consumeUnlessHung([]int32{3, 2, 1}, []int32{2, 3, 1})
				s.at(broker3Fails - 1)
				s.begin()
				isHung.Store(true)
				s.askAt(broker3Returns - 1)
				s.repairAt(broker3Returns+2, func() { isHung.Store(false) }, topic)
			},
		},
		{
			name: "hung-after-outage", batch: "outages", client: "franz-go",
			truth: hangsAfterward,
			play: func(s *reproduction) {
				_, isHung := s.consumeUnlessHung([]int32{3}, []int32{3})
				s.killBrokersAt(broker3Fails, 3)
				isHung.Store(true)
				s.startBrokersAt(broker3Returns, 3)
				s.begin() // until now, the broker deserved the page
				s.askAt(outagesEnd - 0.6)
			},
		},
	}
}

// consumeFrom creates a topic with the given replicas for each partition, and starts a producer and a member. The producer
// keeps retrying during an outage.
func (s *reproduction) consumeFrom(replicas ...[]int32) (topic string) {
	topic, _ = s.consumeUnlessHung(replicas...)
	return topic
}

// consumeUnlessHung is like consumeFrom, and the member's handler blocks while isHung is set.
func (s *reproduction) consumeUnlessHung(replicas ...[]int32) (topic string, isHung *atomic.Bool) {
	topic, isHung = s.placeReplicas(s.group, replicas), new(atomic.Bool)
	s.produceThroughOutages(topic, len(replicas))
	handle := func(ctx context.Context, _ *kgo.Client, _ *kgo.Record) {
		for isHung.Load() && ctx.Err() == nil {
			time.Sleep(pollInterval)
		}
	}
	member := groupmember.ForTest(s.t, handle,
		kgo.SeedBrokers(s.Bootstrap()...), kgo.ConsumerGroup(s.group), kgo.ClientID(s.group), kgo.ConsumeTopics(topic))
	s.t.Cleanup(member.Kill) // a blocked handler would delay Close
	s.awaitCommits(len(replicas))
	return topic, isHung
}

// produceThroughOutages writes an empty message to each partition every second.
func (s *reproduction) produceThroughOutages(topic string, partitions int) {
	producer := s.newClient()
	s.every(time.Second, func(ctx context.Context) {
		for p := range partitions {
			producer.TryProduce(ctx, &kgo.Record{Topic: topic, Partition: int32(p)}, nil)
		}
	})
}

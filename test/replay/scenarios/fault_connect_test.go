//go:build unix

package scenarios

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/test/replay/score"
)

// connectFaults returns Kafka Connect workers and connectors, with and without a fault.
func connectFaults() []scenario {
	const client, maxDelay = "Kafka Connect, two workers", "scheduled.rebalance.max.delay.ms"
	paused := score.Truth{Symptoms: []string{"connectorPaused"}}
	withFile := func(setting string, delay minute) func(*reproduction) {
		return func(s *reproduction) {
			file := filepath.Join(s.t.TempDir(), "fault")
			s.newSink(setting, file)
			s.failAt(delay)
			s.must(os.WriteFile(file, nil, 0o600))
		}
	}
	operate := func(action string) func(*reproduction) {
		return func(s *reproduction) {
			k := s.newSink()
			s.at(frameworksFail - 0.5)
			k.call("PUT", action)
		}
	}
	return []scenario{
		{name: "workers", batch: "frameworks", client: client, play: playedElsewhere},
		{name: "connect-on-hold", batch: "frameworks", client: client, truth: paused, play: operate("pause")},
		{name: "connect-halted", batch: "frameworks", client: client, truth: paused, play: operate("stop")},
		{
			name: "connect-malformed", batch: "frameworks", client: client,
			truth: outage("both tasks fail on a malformed message", connectFlush, []string{"connectTaskFailed"}, withChurn("noConsumers")...),
			play: func(s *reproduction) {
				k := s.newSink(jsonValues...)
				s.failAt(0)
				s.poison(k.topic)
			},
		},
		{
			name: "connect-one-task", batch: "frameworks", client: client, play: withFile("fail.file", 0.2),
			truth: score.Truth{Fault: "one of two tasks fails, and the other takes over", Causes: []string{"connectTaskFailed"}, Symptoms: churn},
		},
		{
			name: "connect-retrying", batch: "frameworks", client: client, play: withFile("retry.file", 0.4),
			truth: outage("the tasks retry a write to a database that is down", connectFlush, because("sinkBlocked"), "stuck"),
		},
		{
			name: "connect-reconfigured", batch: "frameworks", client: client,
			truth: score.Truth{
				Fault: "an operator rewrites the connector's config every 20 s", Causes: because("connectorReconfigured"),
				Symptoms: withChurn("rebalanceStorm"),
			},
			play: func(s *reproduction) {
				k := s.newSink()
				for s.failAt(0.6); time.Now().Before(s.timeOf(frameworksAsked - 0.3)); time.Sleep(20 * time.Second) {
					k.configure("revision", fmt.Sprint(time.Now().Unix()))
				}
			},
		},
		{
			name: "workers-mismatched", batch: "frameworks", client: client,
			truth: score.Truth{
				Fault: "a worker joins with another config.storage.topic", Causes: []string{"connectConfigMismatch"}, Ongoing: true,
				Symptoms: withChurn("rebalanceStorm", "rebalance/classicRebalance", "rebalance/connectorsChanged"),
			},
			play: func(s *reproduction) {
				s.at(4.4)
				first := s.defaultWorker("old").do("start")
				s.settle(1)
				first.do("connector", "tick", "2").awaitTasks("tick", 2)
				s.at(frameworksAsked - 1.7)
				s.begin()
				s.defaultWorker("new", "config.storage.topic", "other-config").do("start")
			},
		},
		{
			name: "lost-worker", batch: "reports", client: "Kafka Connect, distributed",
			asked:  "a worker died, and its tasks are not reassigned although other workers are running",
			source: "apache/kafka#8805, apache/kafka#14647",
			truth: score.Truth{
				Fault:  "a worker is killed, and its tasks wait for scheduled.rebalance.max.delay.ms",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"worker-2"}, Ongoing: true, Pages: true,
				Symptoms: []string{left, followUp},
			},
			play: func(s *reproduction) {
				one := s.worker("worker-1", maxDelay, "120000").do("start")
				s.settle(1)
				two := s.worker("worker-2", maxDelay, "120000").do("start")
				s.settle(2)
				one.do("connector", "tick", "4")
				one.awaitTasks("tick", 4)
				s.settle(2)
				s.begin()
				two.kill()
				s.settle(1)
			},
		},
		{
			name: "connector-created", batch: "reports", client: "Kafka Connect, distributed",
			asked:  "why do all connectors rebalance when I create one?",
			source: "apache/kafka#6958",
			truth: score.Truth{
				Fault:    "a connector is created",
				Causes:   []string{"rebalance/connectorsChanged"},
				Symptoms: []string{followUp},
			},
			play: func(s *reproduction) {
				w := s.worker("creator", maxDelay, "20000").do("start")
				s.settle(1)
				w.do("connector", "tick", "2").awaitTasks("tick", 2)
				time.Sleep(6 * time.Second)
				s.begin()
				w.do("connector", "tock", "3").awaitTasks("tock", 3)
				s.settle(1)
			},
		},
		{
			name: "worker-joins", batch: "reports", client: "Kafka Connect, distributed",
			asked:  "two rebalances for one new worker",
			source: "apache/kafka#9319",
			truth: score.Truth{
				Fault:  "a worker joins",
				Causes: []string{joined}, Clients: []string{"joins-2"},
				Symptoms: []string{followUp},
			},
			play: func(s *reproduction) {
				w := s.worker("joins-1", maxDelay, "20000").do("start")
				s.settle(1)
				w.do("connector", "tick", "4").awaitTasks("tick", 4)
				time.Sleep(6 * time.Second)
				s.begin()
				s.worker("joins-2", maxDelay, "20000").do("start")
				s.settle(2)
				time.Sleep(6 * time.Second)
			},
		},
		{
			name: "connect-procedures", batch: "blind-1", client: "Kafka Connect",
			asked:  "Why does the sink stop consuming while it is RUNNING?",
			source: "strimzi/strimzi-kafka-operator#3717",
			truth: score.Truth{
				Fault:   "after a burst, each batch takes longer than max.poll.interval.ms",
				Ongoing: true, Pages: true, Interval: time.Minute,
				Causes:   because("slowProcessing"),
				Symptoms: withTurnover("stuck", "noConsumers", "cause/sinkBlocked", pollTimeout),
			},
			play: asReport(java, func(r report) {
				k := r.startSink(r.safeTraffic(1).topic, "work.ms", "700")
				r.breakAt(7.2)
				r.send(k.topic, 1500)
				r.settle(0)
				r.expectBehind(k.topic, 0)
			}),
		},
		{
			name: "connect-search", batch: "blind-1", client: "Kafka Connect",
			asked:  "Why does the sink never commit offsets?",
			source: "confluentinc/kafka-connect-elasticsearch#103",
			truth: score.Truth{
				Fault:   "every flush fails, and the task rewinds",
				Ongoing: true, Pages: true, PageWithin: score.UnknownHabitDeadline, Interval: time.Minute, LeavesNoTrace: true,
				Causes: because("sinkBlocked"), Symptoms: []string{"neverCommitted", joined},
			},
			play: asReport(java, func(r report) {
				r.at(5.4)
				r.begin()
				r.expectBehind(r.startSink(r.safeTraffic(2).topic, "commit.mode", "fail").topic, 0, 1)
				r.expectMembers(1)
			}),
		},
		{
			name: "connect-audit", batch: "blind-1", client: "Kafka Connect",
			asked:  "Data arrives. Why does the lag grow?",
			source: "splunk/kafka-connect-splunk#196",
			truth: score.Truth{
				Fault:    "after a reconfiguration, the task writes messages but commits no offsets",
				Interval: time.Minute, LeavesNoTrace: true,
				Causes: because("connectorReconfigured"), Symptoms: withTurnover("stuck", "cause/application"),
			},
			play: asReport(java, func(r report) {
				k := r.startSink(r.safeTraffic(2).topic)
				r.breakAt(7.7)
				k.configure("tasks.max", "1", "commit.mode", "none")
				r.expectBehind(k.topic, 0, 1)
				r.expectMembers(1)
			}),
		},
		{
			name: "connect-warehouse", batch: "blind-1", client: "Kafka Connect",
			asked:  "Why does the lag never reach zero?",
			source: "StarRocks/starrocks-connector-for-kafka#37",
			truth: score.Truth{
				Fault: "the task commits the last processed offset", Interval: time.Minute,
				Causes: []string{"commitsOneShort"}, Symptoms: []string{joined},
			},
			play: asReport(java, func(r report) {
				t := r.safeTraffic(2)
				r.begin()
				r.startSink(t.topic, "commit.mode", "same")
				r.at(6.5)
				t.change(func() { t.counts = nil })
				r.at(reportAsked)
				assert.Equal(r.t, []int64{1, 1}, r.lags(t.topic))
			}),
		},
		{
			name: "connect-tables", batch: "blind-2", client: "Kafka Connect, without the Iceberg sink's commit protocol",
			asked:  "Why does every table commit wait for its timeout?",
			source: "apache/iceberg#17811",
			truth: score.Truth{
				Fault:   "a task receives no records, and therefore delays the connector's commits",
				Clients: []string{"connector-consumer-tables-1"}, Interval: time.Minute, LeavesNoTrace: true,
				Symptoms: []string{joined},
			},
			play: asReport(java, func(r report) {
				topic := r.writeTo(r.input("in", 2), 1).topic
				r.begin()
				(&sink{reproduction: r.reproduction, name: "tables", topic: topic}).configure()
				r.expectBehind(topic)
				r.expectMembers(2)
			}),
		},
	}
}

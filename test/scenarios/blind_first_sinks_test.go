//go:build unix

package scenarios

import (
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/test/score"
)

// firstRoundSinks returns the reports of the blind-1 batch about Kafka Connect.
func firstRoundSinks() []scenario {
	return []scenario{{
		name: "connect-procedures", client: "Kafka Connect",
		asked:  "Why does the sink stop consuming while it is RUNNING?",
		source: "strimzi/strimzi-kafka-operator#3717",
		truth: score.Truth{
			Fault:   "after a burst, each batch takes longer than max.poll.interval.ms",
			Ongoing: true, Pages: true, Interval: time.Minute,
		},
		play: inFirstRound(java, func(r firstRound) {
			k := r.startSink(r.safeTraffic(1).topic, "work.ms", "700")
			r.breakAt(7.2)
			r.send(k.topic, 1500)
			r.settle(0)
			r.expectBehind(k.topic, 0)
		}),
	}, {
		name: "connect-search", client: "Kafka Connect",
		asked:  "Why does the sink never commit offsets?",
		source: "confluentinc/kafka-connect-elasticsearch#103",
		truth: score.Truth{
			Fault:   "every flush fails, and the task rewinds",
			Ongoing: true, Pages: true, PageWithin: score.UnknownHabitDeadline, Interval: time.Minute, LeavesNoTrace: true,
		},
		play: inFirstRound(java, func(r firstRound) {
			r.at(5.4)
			r.begin()
			r.expectBehind(r.startSink(r.safeTraffic(2).topic, "commit.mode", "fail").topic, 0, 1)
			r.expectMembers(1)
		}),
	}, {
		name: "connect-audit", client: "Kafka Connect",
		asked:  "Data arrives. Why does the lag grow?",
		source: "splunk/kafka-connect-splunk#196",
		truth: score.Truth{
			Fault:    "after a reconfiguration, the task writes messages but commits no offsets",
			Interval: time.Minute, LeavesNoTrace: true,
		},
		play: inFirstRound(java, func(r firstRound) {
			k := r.startSink(r.safeTraffic(2).topic)
			r.breakAt(7.7)
			k.configure("tasks.max", "1", "commit.mode", "none")
			r.expectBehind(k.topic, 0, 1)
			r.expectMembers(1)
		}),
	}, {
		name: "connect-warehouse", client: "Kafka Connect",
		asked:  "Why does the lag never reach zero?",
		source: "StarRocks/starrocks-connector-for-kafka#37",
		truth:  score.Truth{Fault: "the task commits the last processed offset", Interval: time.Minute},
		play: inFirstRound(java, func(r firstRound) {
			t := r.safeTraffic(2)
			r.begin()
			r.startSink(t.topic, "commit.mode", "same")
			r.at(6.5)
			t.change(func() { t.counts = nil })
			r.at(firstRoundAsked)
			assert.Equal(r.t, []int64{1, 1}, r.lags(t.topic))
		}),
	}}
}

// startSink starts a sink connector with one task. The scenario's group must be connect-NAME.
func (r firstRound) startSink(topic string, settings ...string) *sink {
	k := &sink{reproduction: r.reproduction, name: r.group[len("connect-"):], topic: topic}
	k.configure(append(settings, "tasks.max", "1")...)
	r.connectCluster().awaitTasks(k.name, 1)
	return k
}

//go:build unix

package scenarios

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/score"
)

// deaths returns groups that break an established habit and are repaired, and a group that never had a habit.
func deaths() []scenario {
	return []scenario{
		{
			name: "stuck-from-start", client: "franz-go",
			truth: score.Truth{
				Fault:  "the handler of a new group hangs in its first minute",
				Causes: []string{"stuck"}, Ongoing: true, Pages: true, PageWithin: score.UnknownHabitDeadline,
				Symptoms: []string{joined, "offsetResetApplied", "noConsumers", left, timedOut, sessionTimeout, restart},
			},
			play: func(s *reproduction) {
				m, hang := s.consumeUntilHung()
				s.awaitCommits(2)
				s.begin()
				hang()
				s.askAt(35)
				s.repairAt(35.5, func() {
					m.Close()
					s.consume(kgo.ConsumeTopics(orders))
				}, orders)
			},
		},
		{
			name: "service-stopped", client: "Java consumer",
			truth: score.Truth{
				Fault:  "a service that always ran is stopped cleanly",
				Causes: []string{"noConsumers"}, Ongoing: true, Pages: true, PageWithin: score.HabitDeadline(5 * time.Second),
				Symptoms: []string{left, empty},
			},
			play: func(s *reproduction) {
				start := func(version string) *member {
					return s.defaultConsumer(version).set(newProtocol()...).do("start", orders)
				}
				s.at(3.3)
				m := start("v1")
				s.at(deathsBegin + 0.2)
				s.begin()
				m.do("stop").kill()
				s.askAt(deathsAsked)
				s.repairAt(deathsRepaired+0.2, func() { start("v2") }, orders)
			},
		},
		{
			name: "service-killed", client: "librdkafka",
			truth: score.Truth{
				Fault:  "a service that always ran is killed with SIGKILL",
				Causes: []string{"noConsumers"}, Ongoing: true, Pages: true, PageWithin: score.HabitDeadline(5 * time.Second),
				Symptoms: []string{"stuck", left, timedOut, sessionTimeout, empty},
			},
			play: func(s *reproduction) {
				m := s.defaultLibrdkafka("v1", "classic").do("start", orders)
				s.at(deathsBegin + 0.3)
				s.begin()
				m.kill()
				s.askAt(deathsAsked)
				s.repairAt(deathsRepaired+0.1, func() { s.defaultLibrdkafka("v2", "classic").do("start", orders) }, orders)
			},
		},
		{
			name: "flink-crashed", client: "Flink",
			truth: score.Truth{
				Fault:  "a job without members that committed every 10 s crashes",
				Causes: []string{"noConsumers", "stuck"}, Ongoing: true, Pages: true,
				Interval: 10 * time.Second, PageWithin: score.HabitDeadline(10 * time.Second),
				Symptoms: []string{"commitsWithoutMembers", empty},
			},
			play: func(s *reproduction) {
				start := func() *member { return s.flink().do("start", orders, "10000") }
				s.at(3.7)
				m := start()
				s.at(deathsBegin + 0.4)
				s.begin()
				m.kill()
				s.askAt(deathsAsked)
				s.repairAt(deathsRepaired+1, func() { start() }, orders)
			},
		},
		{
			name: "listener-died", client: "Spring Kafka",
			truth: score.Truth{
				Fault:  "one of two listeners in a group stops, and its topic has no subscriber",
				Causes: []string{"topicUnsubscribed"}, Ongoing: true, Pages: true, PageWithin: score.HabitDeadline(2 * time.Second),
				Symptoms: []string{left, "subscriptionsDiffer", "noConsumers"}, // the repair restarts the whole process
			},
			play: func(s *reproduction) {
				s.at(4.7)
				m := s.spring().do("start", "one-group")
				s.at(deathsBegin + 0.5)
				s.beginIn(payments, 0, 1)
				m.do("stop-listener", payments)
				s.askAt(deathsAsked)
				s.repairAt(deathsRepaired+0.5, func() {
					m.do("stop").kill()
					s.spring().do("start", "one-group")
				}, payments)
			},
		},
		{
			name: "job-missed", client: "franz-go",
			truth: score.Truth{
				Fault:  "a job that runs every 4 minutes misses two runs",
				Causes: []string{"noConsumers"}, Ongoing: true, Pages: true,
				Interval: 4 * time.Minute, PageWithin: score.ScheduleDeadline(4 * time.Minute),
				Symptoms: []string{joined, left, restart, empty},
			},
			play: func(s *reproduction) {
				for m := minute(0.5); m <= 20.5; m += 4 {
					s.at(m)
					s.runJob()
				}
				s.at(24.5)
				s.begin()
				s.askAt(deathsAsked)
				s.repairAt(32.5, s.runJob, orders)
				for m := minute(36.5); m < timetableEnds; m += 4 {
					s.at(m)
					s.runJob()
				}
			},
		},
		{
			name: "stuck-then-killed", client: "franz-go",
			truth: score.Truth{
				Fault:  "the handler hangs, and the member is killed 5 minutes later",
				Causes: []string{"stuck", "noConsumers"}, Ongoing: true, Pages: true, PageWithin: score.HabitDeadline(5 * time.Second),
				Symptoms: []string{left, timedOut, sessionTimeout, empty},
			},
			play: func(s *reproduction) {
				m, hang := s.consumeUntilHung()
				s.at(deathsBegin)
				s.begin()
				hang()
				s.at(deathsBegin + 5)
				m.Kill()
				s.askAt(deathsAsked)
				s.repairAt(deathsRepaired, func() { s.consume(kgo.ConsumeTopics(orders)) }, orders)
			},
		},
		{
			name: "rare-committer-hung", client: "Java consumer",
			truth: score.Truth{
				Fault:  "the handler of a member that commits every minute hangs, and its poll interval expires",
				Causes: []string{"stuck", "noConsumers", pollTimeout}, Ongoing: true, Pages: true,
				Interval: time.Minute, PageWithin: score.HabitDeadline(time.Minute),
				Symptoms: []string{"memberTimeouts", left, timedOut, empty},
			},
			play: func(s *reproduction) {
				start := func(version string) *member {
					return s.defaultConsumer(version).set("auto.commit.interval.ms", "60000").do("start", orders)
				}
				s.at(0.3)
				m := start("v1")
				s.at(deathsBegin + 0.1)
				s.begin()
				m.do("busy", fmt.Sprint(hangingTimeout.Milliseconds()))
				s.askAt(deathsAsked)
				s.repairAt(deathsRepaired+0.3, func() {
					m.kill()
					start("v2")
				}, orders)
			},
		},
		{
			name: "topic-dropped", client: "librdkafka",
			truth: score.Truth{
				Fault:  "a rolling deployment of all members drops one of two topics",
				Causes: []string{"topicUnsubscribed"}, Ongoing: true,
				Symptoms: []string{joined, left, restart, "subscriptionsDiffer", "rebalance/subscriptionChanged"},
			},
			play: func(s *reproduction) {
				var pods [2]*member
				deploy := func(version string, topics ...string) {
					for i, old := range pods {
						if old != nil {
							old.do("stop").kill()
						}
						pods[i] = s.defaultLibrdkafka(fmt.Sprint(version, "-", i), "classic").do(append([]string{"start"}, topics...)...)
						time.Sleep(15 * time.Second)
					}
				}
				deploy("v1", orders, payments)
				s.at(deathsBegin + 0.6)
				s.beginIn(payments, 0, 1)
				deploy("v2", orders)
				s.askAt(deathsAsked)
				s.repairAt(deathsRepaired, func() { deploy("v3", orders, payments) }, payments)
			},
		},
		{
			name: "overtaken", client: kafkaJS,
			truth: score.Truth{
				Fault:  "retention overtakes a member, which commits -1 and continues at the log end",
				Causes: []string{"offsetOutOfRange", "messagesLost"}, Pages: true,
				Symptoms: []string{"offsetsSkipped", "offsetResetApplied", "retentionRisk", "stuck", "fallingBehind", "behind"},
			},
			play: overtake,
		},
	}
}

// overtake shortens a topic's retention while a KafkaJS member needs 75 s for one batch, so that its next fetch is out of
// range.
func overtake(s *reproduction) {
	topic := s.createTopic(s.group, 1, 3, nil)
	configure := func(op kadm.IncrementalOp) {
		await.Until(s.t, "the topic is configured", func() error {
			altered, err := s.Admin().AlterTopicConfigs(s.t.Context(), []kadm.AlterConfig{
				{Op: op, Name: "retention.ms", Value: new("20000")}, {Op: op, Name: "segment.ms", Value: new("10000")},
			}, topic)
			for _, a := range altered {
				err = errors.Join(err, a.Err)
			}
			return err
		})
	}
	s.produceEvery(3*time.Second, topic, 1)
	s.library(kafkaJS, s.group).do("work", "500").do("start", topic)
	s.at(deathsBegin + 1)
	s.beginIn(topic, 0)
	configure(kadm.SetConfig)
	s.send(topic, 150)
	time.Sleep(90 * time.Second)
	configure(kadm.DeleteConfig)
	s.askAt(deathsAsked)
}

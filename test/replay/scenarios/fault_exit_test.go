//go:build unix

package scenarios

import (
	"time"

	"github.com/kraftside/kraftside/test/replay/score"
)

// exitFaults returns members that are stopped or killed, and jobs that no longer run.
func exitFaults() []scenario {
	killed := func(join func(s *reproduction, client string) *member) func(*reproduction) {
		return func(s *reproduction) {
			topic := s.topic("orders", 4)
			join(s, s.group+"-a").do("start", topic)
			b := join(s, s.group+"-b").do("start", topic)
			s.settle(2)
			s.begin()
			b.kill()
			s.settle(1)
		}
	}
	return append([]scenario{
		{
			name: "killed-java", batch: "reports", client: "Java consumer, new protocol",
			play:  killed(func(s *reproduction, c string) *member { return s.java(c, newProtocol()...) }),
			asked: "which application left?", source: "SOHU-Co/kafka-node#1429",
			truth: score.Truth{
				Fault:  "a member is killed",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"killed-java-b"},
				Symptoms: []string{left},
			},
		},
		{
			name: "killed-java-classic", batch: "reports", client: "Java consumer, classic protocol",
			play:  killed(func(s *reproduction, c string) *member { return s.java(c) }),
			asked: "removing member on heartbeat expiration", source: "confluentinc/librdkafka#2722",
			truth: score.Truth{
				Fault:  "a member is killed",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"killed-java-classic-b"},
				Symptoms: []string{left},
			},
		},
		{
			name: "killed-librdkafka", batch: "reports", client: "librdkafka, classic protocol",
			play:  killed(func(s *reproduction, c string) *member { return s.librdkafka(c) }),
			asked: "one of three consumers was killed", source: "confluentinc/librdkafka#1019",
			truth: score.Truth{
				Fault:  "a member is killed",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"killed-librdkafka-b"},
				Symptoms: []string{left, "neverCommitted"},
			},
		},
		{
			name: "killed-franz-go", batch: "reports", client: "franz-go, classic protocol",
			play:  killed(func(s *reproduction, c string) *member { return s.franzGo(c) }),
			asked: "one of two consumers was killed", source: "confluentinc/librdkafka#1019",
			truth: score.Truth{
				Fault:  "a member is killed",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"killed-franz-go-b"},
				Symptoms: []string{left, "neverCommitted"},
			},
		},
		{
			name: "crash-loop", batch: "reports", client: "Java consumer, new protocol",
			asked:  "the group rebalances every few seconds, for hours",
			source: "codemia.io, consumer group keeps moving to PreparingRebalance",
			truth: score.Truth{
				Fault:  "a member starts and exits four times",
				Causes: []string{"crashLoop", restart}, Clients: []string{"crashing"},
				Symptoms: []string{joined, left, "rebalanceStorm"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("steady", newProtocol()...).do("start", topic)
				s.settle(1)
				s.begin()
				crashing := s.java("crashing", newProtocol()...)
				for range 4 {
					crashing.do("start", topic)
					s.settle(2)
					crashing.do("stop")
					s.settle(1)
				}
			},
		},
		{
			name: "nobody-left", batch: "reports", client: "Java consumer, new protocol",
			asked:  "the consumer group is stuck even though there are no consumers",
			source: "codemia.io, consumer group stuck in rebalancing though there are no consumers",
			truth: score.Truth{
				Fault:  "the last member leaves",
				Causes: []string{left, empty, "noConsumers"}, Clients: []string{"last"},
			},
			play: func(s *reproduction) {
				m := s.java("last", newProtocol()...).do("start", s.topic("orders", 2))
				s.settle(1)
				s.begin()
				m.do("stop")
				s.settle(0)
			},
		},
		{
			name: "stopped", batch: "findings", client: "librdkafka",
			truth: score.Truth{
				Fault:  "the only member is stopped",
				Causes: []string{"noConsumers", left}, Ongoing: true, Pages: true, Disguise: score.RanBriefly,
				Symptoms: []string{empty, "offsetsExpiring"},
			},
			play: func(s *reproduction) {
				m := s.consumeUntilCommitted(steady)
				s.begin()
				m.do("stop")
			},
		},
		{
			name: "abandoned", batch: "findings", client: "librdkafka",
			truth: score.Truth{
				Fault:    "the last member leaves, and the offsets are about to expire",
				Causes:   []string{"offsetsExpiring"},
				Symptoms: []string{left, empty},
			},
			play: func(s *reproduction) {
				m := s.consumeUntilCommitted(idle)
				s.begin()
				m.do("stop")
			},
		},
		{
			name: "slow-start", batch: "trial", client: kafkaJS, source: "tulios/kafkajs#701",
			asked: "why does my restarted consumer take more than 20 s to join?",
			truth: score.Truth{
				Fault:  "a member is killed, and its successor waits for the session to expire",
				Causes: []string{sessionTimeout, timedOut}, Clients: []string{"app"},
				Symptoms: []string{restart, joined, left, "rebalanceWaiting", "stuck"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(time.Second, topic, 1)
				start := func() *member { return s.library(kafkaJS, "app", offsetReset, "earliest").do("start", topic) }
				m := start()
				s.awaitCommits(1)
				time.Sleep(noticeEvent)
				s.begin()
				m.kill()
				time.Sleep(3 * time.Second)
				start()
				time.Sleep(30*time.Second + noticeEvent)
			},
		},
		{
			name: "service-stopped", batch: "baselines", client: "Java consumer",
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
			name: "service-killed", batch: "baselines", client: "librdkafka",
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
			name: "listener-died", batch: "baselines", client: "Spring Kafka",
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
			name: "job-missed", batch: "baselines", client: "franz-go",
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
	}, matrix(
		fault{
			name: "dead-pod", batch: "causes-held-out", clients: mainClients("classic", "consumer", "classic"),
			truth: halts("one of two members is killed, and its session timeout is 10 min", because("memberStopped"), "stuck"),
			play: func(c *cell) {
				members := c.startTeam(2, c.newTraffic(spread).topic, c.withLongSession()...)
				c.injectFault()
				members[0].kill()
			},
		},
	)...)
}

//go:build unix

package scenarios

import (
	"cmp"
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/replay/score"
)

// hangFaults returns members that are alive, but have stopped consuming some or all of their partitions.
func hangFaults() []scenario {
	return append([]scenario{
		{
			name: "hung-handler", batch: "findings", client: "Java consumer",
			truth: score.Truth{
				Fault:  "the handler hangs",
				Causes: []string{"stuck"}, Clients: []string{"hung-handler"}, Ongoing: true, Pages: true,
				PageWithin: score.UnknownHabitDeadline, // it hangs within a minute of its first commit,
				Symptoms:   because("application"),
			},
			play: func(s *reproduction) {
				forever := fmt.Sprint(hangingTimeout.Milliseconds())
				m := s.defaultJava("consumer", "max.poll.interval.ms", forever).do("start", steady)
				s.awaitCommits(2)
				s.begin()
				m.do("busy", forever)
			},
		},
		{
			name: "stuck-from-start", batch: "baselines", client: "franz-go",
			truth: score.Truth{
				Fault:  "the handler of a new group hangs in its first minute",
				Causes: []string{"stuck"}, Ongoing: true, Pages: true, PageWithin: score.UnknownHabitDeadline,
				Symptoms: []string{joined, "offsetResetApplied", "noConsumers", left, timedOut, sessionTimeout, restart, "cause/application"},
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
			name: "stuck-then-killed", batch: "baselines", client: "franz-go",
			truth: score.Truth{
				Fault:  "the handler hangs, and the member is killed 5 minutes later",
				Causes: []string{"stuck", "noConsumers"}, Ongoing: true, Pages: true, PageWithin: score.HabitDeadline(5 * time.Second),
				Symptoms: []string{left, timedOut, sessionTimeout, empty, "cause/application"},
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
			name: "rare-committer-hung", batch: "baselines", client: "Java consumer",
			truth: score.Truth{
				Fault:  "the handler of a member that commits every minute hangs, and its poll interval expires",
				Causes: []string{"stuck", "noConsumers", pollTimeout}, Ongoing: true, Pages: true,
				Interval: time.Minute, PageWithin: score.HabitDeadline(time.Minute),
				Symptoms: []string{"memberTimeouts", left, timedOut, empty, "cause/application", "cause/slowProcessing"},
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
			name: "deadlocked", batch: "trial", client: kafkaPython, source: "dpkp/kafka-python#1554",
			asked: "my consumer process is still running, so why has consumption stopped?",
			truth: score.Truth{
				Fault:  "the only member hangs, and sends no heartbeats",
				Causes: []string{sessionTimeout, timedOut}, Clients: []string{"app"}, Ongoing: true, Pages: true,
				Symptoms: []string{"noConsumers", "stuck", left, empty},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(time.Second, topic, 1)
				m := s.library(kafkaPython, "app", offsetReset, "earliest").do("start", topic)
				s.awaitCommits(1)
				time.Sleep(10 * time.Second)
				s.begin()
				s.must(m.Signal(syscall.SIGSTOP))
				time.Sleep(noticeStall)
			},
		},
		{
			name: "ingest-monitors", batch: "blind-1", client: "librdkafka, as in Sentry",
			asked:  "Why did check-in ingestion stop?",
			source: "getsentry/self-hosted#4301",
			truth: score.Truth{
				Fault: "the handler blocks permanently", Ongoing: true, Pages: true,
				Causes:   because("slowProcessing"),
				Symptoms: withTurnover("stuck", "noConsumers", "cause/application", pollTimeout),
			},
			play: asReport(librdkafka, func(r report) {
				r.hangAt(7)
			}),
		},
		{
			name: "location-traffic", batch: "blind-1", client: "Java consumer, as in Quarkus",
			asked:  "Why did consumption stop without an exception?",
			source: "smallrye/smallrye-reactive-messaging#1811",
			truth: score.Truth{
				Fault:   "the member pauses its partitions, and never resumes them",
				Ongoing: true, Pages: true, LeavesNoTrace: true,
				Causes: because("application"), Symptoms: []string{"stuck"},
			},
			play: asReport(java, func(r report) {
				r.commits = true
				topic := r.safeTraffic(3).topic
				members := r.startTeam(1, topic)
				r.breakAt(7.3)
				members.do("pause", topic)
				r.expectBehind(topic, 0, 1, 2)
				r.expectMembers(1)
			}),
		},
		{
			name: "log-shipper", batch: "blind-1", client: "librdkafka, as in Vector",
			asked:  "Why does Vector stop consuming after a connectivity problem?",
			source: "vectordotdev/vector#22006",
			truth: score.Truth{
				Fault:   "a member times out, rejoins, and no longer consumes",
				Ongoing: true, Pages: true, Clients: []string{"log-shipper-2"},
				Causes: because("memberStopped"), Symptoms: withTurnover("stuck", sessionTimeout),
			},
			play: asReport(librdkafka, func(r report) {
				r.commits = true
				topic := r.safeTraffic(4).topic
				second := r.startTeam(2, topic, "session.timeout.ms", "10000")[1]
				r.breakAt(6.4)
				r.affects(2, 3)
				second.do("commit", "3600000").pause(20 * time.Second) // it must not commit between rejoining and pausing
				r.settle(2)
				second.do("pause", topic)
				r.expectBehind(topic, 2, 3)
			}),
		},
		{
			name: "host-metrics", batch: "blind-1", client: "sarama, as in Telegraf",
			asked:  "Why is one partition no longer consumed?",
			source: "influxdata/telegraf#3553",
			truth: score.Truth{
				Fault: "the member abandons a partition whose offset is out of range", Ongoing: true, Pages: true,
				Causes: because("offsetNotReset"), Symptoms: []string{"stuck", "messagesLost", "cause/recordsDeleted"},
			},
			play: asReport(sarama, func(r report) {
				topic := r.safeTraffic(3).topic
				members := r.startTeam(1, topic)
				r.breakAt(6.9)
				r.affects(1)
				abandoned := r.nextOffset(topic, 1)
				members.do("at", "1", fmt.Sprint(abandoned), "3600000")
				r.send(topic, 0, 20)
				time.Sleep(2 * time.Second) // until the member has fetched the preceding messages
				deleted, err := r.Admin().DeleteRecords(r.t.Context(), kadm.Offsets{topic: {1: {Topic: topic, Partition: 1, At: abandoned + 15}}})
				r.must(cmp.Or(err, deleted.Error()))
				r.run.Lost = new(int64(15))
				r.expectBehind(topic, 1)
			}),
		},
		{
			name: "tick-store", batch: "blind-2", client: "librdkafka, with an explicit pause instead of the fixed bug",
			asked:  "Why does a consumer receive nothing after a rebalance?",
			source: "confluentinc/librdkafka#2933",
			truth: score.Truth{
				Fault:   "a member does not restart its fetchers after a rebalance",
				Clients: []string{"tick-store-1"}, Ongoing: true, Pages: true,
				Causes: because("memberStopped"), Symptoms: []string{"stuck", joined},
			},
			play: asReport(librdkafka, func(r report) {
				r.commits = true
				topic := r.safeTraffic(4).topic
				first, second := r.startTeam(1, topic)[0], r.newMember()
				r.breakAt(7)
				r.affects(0, 1)
				r.join(second, topic)
				first.do("pause", topic)
				r.settle(2)
				first.do("pause", topic) // in case the new assignment resumed the partitions
				r.expectBehind(topic, 0, 1)
				r.expectMembers(2)
			}),
		},
		{
			name: "poi-pipeline", batch: "blind-2", client: "Quix Streams, with an explicit pause instead of the fixed bug",
			asked:  "Why is one partition no longer consumed after broker timeouts?",
			source: "quixio/quix-streams#1124",
			truth: score.Truth{
				Fault: "the member times out, rejoins, and leaves one partition paused", Ongoing: true, Pages: true,
				Symptoms: withTurnover("stuck", sessionTimeout),
			},
			play: asReport(librdkafka, func(r report) {
				m := r.startQuix(3)
				r.breakAt(6.5)
				r.affects(1)
				m.do("pause", "0", "1", "2")
				time.Sleep(8 * time.Second) // the application would exit if it had uncommitted messages when its session expires
				m.pause(55 * time.Second)
				r.settle(1)
				m.do("pause", "1").do("resume", "0", "2")
				r.expectBehind(r.group, 1)
				r.expectMembers(1)
			}),
		},
	}, matrix(
		fault{
			name: "hung-member", batch: "causes-client", clients: mainClients("classic", "consumer", "classic"),
			truth: halts("the handler of one of two members hangs", because("memberStopped"), "stuck", "cause/application"),
			play: func(c *cell) {
				members := c.startTeam(2, c.newTraffic(spread).topic)
				c.injectFault()
				members[:1].hang()
			},
		},
		fault{
			name: "all-hung", batch: "causes-client", clients: mainClients("consumer", "classic", "classic"),
			truth: halts("the handlers of both members hang", because("application"), "stuck"),
			play: func(c *cell) {
				members := c.startTeam(2, c.newTraffic(spread).topic)
				c.injectFault()
				members.hang()
			},
		},
		fault{
			name: "hung-host", batch: "causes-held-out", clients: mainClients("classic", "consumer", "classic"),
			truth: halts("both members on one host hang, and a member on another host continues", because("hostStopped"),
				"stuck", "cause/memberStopped", "cause/application"),
			play: func(c *cell) {
				topic := c.newTraffic([]int32{witness, cutOff, witness, cutOff, witness, cutOff}).topic
				c.startTeam(1, topic)
				c.seeds = c.network.remote.seeds()
				remote := c.startTeam(2, topic)
				c.injectFault()
				remote.hang()
			},
		},
		fault{
			name: "topic-paused", batch: "causes-held-out", clients: mainClients("classic", "consumer", "consumer"),
			truth: halts("the application pauses one of its two topics", because("topicStopped"), "stuck", "cause/application"),
			play: func(c *cell) {
				first := c.newTraffic([]int32{witness, cutOff}).topic
				second := c.writeTo(c.place(first+"-2", []int32{witness, cutOff}), 2).topic
				m := c.join(c.newMember(), first, second)
				c.injectFault()
				c.beginIn(second, 0, 1)
				m.do("pause", second)
			},
		},
	)...)
}

// consumeUntilHung starts a franz-go member on the orders topic. After hang is called, its handler blocks permanently.
func (s *reproduction) consumeUntilHung() (m *groupmember.Member, hang func()) {
	hung, hang := context.WithCancel(context.Background())
	return groupmember.ForTest(s.t, func(ctx context.Context, _ *kgo.Client, _ *kgo.Record) {
		if hung.Err() != nil {
			<-ctx.Done()
		}
	}, kgo.SeedBrokers(s.Bootstrap()...), kgo.ConsumerGroup(s.group), kgo.ConsumeTopics(orders)), hang
}

// hangAt runs a member whose handler blocks at the given time, and checks that the member has left the group.
func (r report) hangAt(m minute, settings ...string) {
	r.commits = true
	topic := r.safeTraffic(1).topic
	members := r.startTeam(1, topic, settings...)
	r.breakAt(m)
	members.hang()
	r.expectBehind(topic, 0)
	r.expectMembers(0)
}

//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/test/replay/score"
)

// rebalanceFaults returns rebalances that a member delays, or that keep repeating.
func rebalanceFaults() []scenario {
	const limit = "max.poll.interval.ms"
	forever := fmt.Sprint(hangingTimeout.Milliseconds())
	eager := kgo.Balancers(kgo.RangeBalancer())
	return []scenario{
		{
			name: "waits-for-poll", batch: "reports", client: "Java consumer, classic protocol",
			asked:  "the group hangs in PreparingRebalance; the new pod gets nothing, and the old one does nothing",
			source: "confluentinc/confluent-kafka-python#208",
			truth: score.Truth{
				Fault:  "a busy member does not rejoin during a rebalance",
				Causes: []string{"rebalanceWaiting"}, Clients: []string{"busy"}, Ongoing: true, Pages: true,
				Symptoms: []string{preparing, joined, "stuck"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				busy := s.java("busy", limit, "120000").do("start", topic)
				joining := s.java("new", limit, "120000")
				s.settle(1)
				s.begin()
				busy.do("busy", "110000")
				time.Sleep(time.Second)
				s.send(topic, 1, 1, 1, 1)
				joining.do("start", topic)
				s.awaitRebalancing()
				time.Sleep(12 * time.Second)
			},
		},
		{
			name: "removed-while-joining", batch: "reports", client: "Java consumer, classic protocol, static members",
			asked:  "after a new pod came, one consumer has all partitions and the others are idle",
			source: "confluentinc/parallel-consumer#646",
			truth: score.Truth{
				Fault:  "two static members exceed max.poll.interval.ms during a rebalance",
				Causes: []string{pollTimeout, timedOut}, Clients: []string{"one", "two"},
				Symptoms: []string{left, joined, sessionTimeout, "rebalanceWaiting"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				pod := func(client, instance string) *member {
					return s.java(client, limit, "8000", "group.instance.id", instance, "session.timeout.ms", "25000")
				}
				one, two, three := pod("one", "pod-1").do("start", topic), pod("two", "pod-2").do("start", topic), pod("three", "pod-3")
				s.settle(2)
				s.begin()
				one.do("busy", "180000")
				two.do("busy", "180000")
				three.do("start", topic)
				s.settle(1)
			},
		},
		{
			name: "holds-partitions", batch: "reports", client: "Java consumer, new protocol",
			asked:  "the new member waits for its partitions",
			source: "apache/kafka#19723",
			truth: score.Truth{
				Fault:  "a member takes 8 s to revoke its partitions",
				Causes: []string{"rebalanceWaiting"}, Clients: []string{"holds-a"},
				Symptoms: []string{joined},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("holds-a", newProtocol()...).do("start", topic).do("revoking", "8000")
				s.settle(1)
				s.begin()
				s.java("holds-b", newProtocol()...).do("start", topic)
				s.settle(2)
			},
		},
		{
			name: "holds-too-long", batch: "reports", client: "Java consumer, new protocol",
			asked:  "a member is fenced although it heartbeats",
			source: "apache/kafka#19723 (KAFKA-19233)",
			truth: score.Truth{
				Fault:  "a member does not revoke its partitions within max.poll.interval.ms",
				Causes: []string{pollTimeout, timedOut}, Clients: []string{"long-a"},
				Symptoms: []string{joined, left, restart, "rebalanceWaiting"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				a := s.java("long-a", newProtocol(limit, "5000")...).do("start", topic).do("revoking", "9000")
				s.settle(1)
				epoch := s.epoch()
				s.begin()
				s.java("long-b", newProtocol(limit, "5000")...).do("start", topic)
				s.reach(epoch + 1)
				time.Sleep(time.Second) // by now the member has been told to revoke its partitions
				a.do("revoking", "0")   // applies to the next revocation
				s.reach(epoch + 3)
				s.settle(2)
			},
		},
		{
			name: "slow-to-revoke", batch: "reports", client: "Java consumer, classic protocol",
			asked:  "each deployment stops all consumers for as long as the slowest needs",
			source: "fixwikihub.com/articles/kafka-consumer-group-rebalancing-causing-processing-pause",
			truth: score.Truth{
				Fault:  "a member takes 8 s to revoke its partitions",
				Causes: []string{"rebalanceWaiting"}, Clients: []string{"revoke-a"},
				Symptoms: []string{joined},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("revoke-a").do("start", topic).do("revoking", "8000")
				s.settle(1)
				s.begin()
				s.java("revoke-b").do("start", topic)
				s.settle(2)
			},
		},
		{
			name: "never-rejoins", batch: "findings", client: "Java consumer",
			truth: score.Truth{
				Fault:  "a hung member does not rejoin during a rebalance",
				Causes: []string{"rebalanceWaiting"}, Clients: []string{"never-rejoins"}, Ongoing: true, Pages: true,
				Symptoms: []string{preparing, joined, "stuck", "cause/application"},
			},
			play: func(s *reproduction) {
				m := s.defaultJava("classic", "max.poll.interval.ms", forever).do("start", steady)
				s.awaitCommits(2)
				s.begin()
				m.do("busy", forever)
				time.Sleep(time.Second)
				s.defaultLibrdkafka("b", "classic").do("start", steady)
			},
		},
		{
			name: "never-revokes", batch: "findings", client: "Java consumer",
			truth: score.Truth{
				Fault:  "a member hangs while it revokes a partition",
				Causes: []string{"rebalanceWaiting"}, Clients: []string{"never-revokes"}, Ongoing: true, Pages: true,
				Symptoms: []string{"state/Reconciling", joined, "stuck", "cause/application", "cause/memberStopped"},
			},
			play: func(s *reproduction) {
				m := s.defaultJava("consumer", "max.poll.interval.ms", forever).do("start", steady)
				s.awaitCommits(2)
				s.begin()
				m.do("revoking", forever)
				s.defaultLibrdkafka("b", "consumer").do("start", steady)
			},
		},
		{
			name: "flapping", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:  "a member joins and leaves every 20 s",
				Causes: []string{restart, "rebalanceStorm"}, Ongoing: true,
				Symptoms: []string{joined, left, preparing, "rebalanceWaiting", "offsetsRewound"},
			},
			play: func(s *reproduction) {
				s.consume(kgo.ConsumeTopics(steady), eager)
				s.awaitCommits(2)
				s.begin()
				s.every(20*time.Second, func(ctx context.Context) {
					// A new coordinator restores a member whose departure has not completed a rebalance, and waits for its
					// session to expire. That wait must end within recoveryTime.
					defer s.consume(kgo.ConsumeTopics(steady), eager, kgo.SessionTimeout(10*time.Second)).Close()
					_ = pause.For(ctx, 12*time.Second) // it is closed even if the test has ended
				})
			},
		},
		{
			name: "rebalance-blocked", batch: "trial", client: "franz-go", source: "grafana/mimir#8244",
			asked: "why does a new member get no partitions, and consumption stop?",
			truth: score.Truth{
				Fault:  "a member never allows a rebalance",
				Causes: []string{"rebalanceWaiting", pollTimeout}, Clients: []string{"app-1"},
				Symptoms: []string{joined, timedOut, left, followUp, preparing, sessionTimeout, "stuck"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 4)
				s.produceEvery(time.Second, topic, 1, 1, 1, 1)
				s.franzGo("app-1").do("defaults").do("block-rebalances").do("start", topic)
				s.awaitCommits(4)
				time.Sleep(15 * time.Second)
				s.begin()
				s.franzGo("app-2").do("defaults").do("start", topic)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "graph-generator", batch: "blind-2", client: "Java consumer, as in FASTEN",
			asked:  "Why are the consumers idle for up to an hour?",
			source: "fasten-project/fasten#183",
			truth: score.Truth{
				Fault:   "a member restarts, and the rebalance waits for another member's long job",
				Clients: []string{"graph-generator-1"}, Ongoing: true, Pages: true,
				Causes: []string{"rebalanceWaiting"}, Symptoms: []string{"stuck", "cause/memberStopped", preparing},
			},
			play: asReport(java, func(r report) {
				r.commits = true
				topic, settings := r.safeTraffic(3).topic, []string{"max.poll.interval.ms", "3600000", "max.poll.records", "1"}
				members := r.startTeam(3, topic, settings...).do("work", "1500")
				r.breakAt(6.9)
				members[0].do("busy", "3000000")
				time.Sleep(20 * time.Second)
				members[2].kill()
				r.startTeam(1, topic, append(settings, "client.id", r.clientID(3))...)
				r.expectBehind(topic, 0, 1, 2)
				r.awaitRebalancing()
			}),
		},
		{
			name: "notice-relay", batch: "blind-1", client: "franz-go, imitating Kaffe on Kafka 2.3.0",
			asked:  "Why does the group rebalance endlessly on Kafka 2.3.0?",
			source: "spreedly/kaffe#92",
			truth: score.Truth{
				Fault: "the rebalance timeout is almost zero, so each join evicts the other members", Ongoing: true,
				Causes:   because("shortRebalanceTimeout"),
				Symptoms: withTurnover("rebalanceStorm", "memberTimeouts", pollTimeout),
			},
			play: asReport(franzGo, func(r report) {
				r.at(7)
				topic := r.safeTraffic(3).topic
				r.begin()
				var evictions atomic.Int64
				countEviction := func(_ context.Context, _ *kgo.Client, assigned map[string][]int32) {
					if isAlone := len(assigned[topic]) == 3; isAlone {
						evictions.Add(1)
					}
				}
				members := r.startStaggered(topic, func(ctx context.Context, client *kgo.Client, m *kgo.Record) {
					_ = client.CommitRecords(ctx, m) // the commits of an evicted member fail
				}, kgo.DisableAutoCommit(), kgo.RebalanceTimeout(100*time.Millisecond), kgo.OnPartitionsAssigned(countEviction))
				// On a busy machine, all members sometimes make the same generation. The group is then stable until its next rebalance.
				keepLooping := func(until minute) {
					for time.Until(r.timeOf(until)) > 0 {
						before := evictions.Load()
						if time.Sleep(10 * time.Second); evictions.Load() == before {
							members[2].ForceRebalance()
						}
					}
				}
				keepLooping(reportAsked - 1.2)
				before := evictions.Load()
				keepLooping(reportAsked - 0.2)
				assert.Greater(r.t, evictions.Load(), before+4, "more evictions than forced rebalances alone can cause")
			}),
		},
		{
			name: "asked-for", batch: "reports", client: "Java consumer, classic protocol",
			asked:  "nothing changed, and still there was a rebalance",
			source: "eclipse-hono/hono#3559",
			truth: score.Truth{
				Fault:  "the application calls enforceRebalance",
				Causes: []string{"rebalance/classicRebalance"},
			},
			play: func(s *reproduction) {
				m := s.java("asks", "metadata.max.age.ms", "300000").do("start", s.topic("orders", 4))
				s.settle(1)
				s.begin()
				m.do("rebalance", "test")
				time.Sleep(3 * time.Second)
				s.settle(1)
			},
		},
	}
}

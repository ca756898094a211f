//go:build unix

package scenarios

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/test/replay/score"
)

// deploymentFaults returns members that join, restart or change their protocol.
func deploymentFaults() []scenario {
	const assignor = "partition.assignment.strategy"
	return append([]scenario{
		{
			name: "deployment", batch: "reports", client: "Java consumer, classic protocol",
			asked:  "services are deployed, and the consumers rebalance for minutes",
			source: "reduction of rebalances by static membership, cosmiclearn.com/kafka/static-membership.php",
			truth: score.Truth{
				Fault:  "a rolling restart of the members",
				Causes: []string{restart}, Clients: []string{"pod-0", "pod-1", "pod-2"},
				Symptoms: []string{joined, left},
			},
			play: func(s *reproduction) {
				topic, pods := s.topic("orders", 6), []*member{}
				for i := range 3 {
					pods = append(pods, s.java(fmt.Sprintf("pod-%d", i)).do("start", topic))
				}
				s.settle(3)
				s.begin()
				for _, p := range pods {
					p.do("stop")
					s.settle(2)
					p.do("start", topic)
					s.settle(3)
				}
			},
		},
		{
			name: "deployment-franz-go", batch: "reports", client: "franz-go, classic protocol",
			asked:  "each release of our Go service rebalances the group many times",
			source: "segmentio/kafka-go#199",
			truth: score.Truth{
				Fault:  "a rolling restart of the members",
				Causes: []string{restart}, Clients: []string{"go-0", "go-1", "go-2"},
				Symptoms: []string{joined, left, followUp, "neverCommitted"},
			},
			play: func(s *reproduction) {
				topic, pods := s.topic("orders", 6), []*member{}
				for i := range 3 {
					pods = append(pods, s.franzGo(fmt.Sprintf("go-%d", i)).do("start", topic))
				}
				s.settle(3)
				s.begin()
				for _, p := range pods {
					p.do("stop")
					s.settle(2)
					p.do("start", topic)
					s.settle(3)
				}
			},
		},
		{
			name: "cooperative", batch: "reports", client: "Java consumer, classic protocol, cooperative-sticky",
			asked:  "two rebalances for one new member",
			source: "apache/kafka#12869",
			truth: score.Truth{
				Fault:  "a member joins",
				Causes: []string{joined}, Clients: []string{"coop-b"},
				Symptoms: []string{followUp},
			},
			play: func(s *reproduction) {
				topic, sticky := s.topic("orders", 4), "org.apache.kafka.clients.consumer.CooperativeStickyAssignor"
				s.java("coop-a", assignor, sticky).do("start", topic)
				s.settle(1)
				s.begin()
				s.java("coop-b", assignor, sticky).do("start", topic)
				s.settle(2)
			},
		},
		{
			name: "to-the-new-protocol", batch: "reports", client: "Java consumer, both protocols",
			asked:  "what happens while we switch group.protocol?",
			source: "line/decaton#240",
			truth: score.Truth{
				Fault:    "the members are restarted with group.protocol=consumer",
				Causes:   []string{"rebalance/groupConverted", restart},
				Symptoms: []string{joined, left},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				a, b := s.java("proto-a").do("start", topic), s.java("proto-b").do("start", topic)
				s.settle(2)
				s.begin()
				for i, old := range []*member{a, b} {
					old.do("stop")
					s.settle(1)
					s.java(fmt.Sprintf("proto-%d", i), newProtocol("client.id", fmt.Sprintf("proto-%c", 'a'+i))...).do("start", topic)
					s.settle(2)
				}
			},
		},
		{
			name: "join-duplicates", batch: "trial", client: kafkaGo, source: "segmentio/kafka-go#1259",
			asked: "why are some messages processed twice when I start another consumer?",
			truth: score.Truth{
				Fault:  "a member joins while another has uncommitted messages",
				Causes: []string{joined}, Clients: []string{"app-2"},
				Symptoms: []string{"offsetsRewound"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				start := func(client string) {
					s.library(kafkaGo, client, "auto.commit.interval.ms", "1000").do("work", "40").do("start", topic)
				}
				start("app-1")
				// The sidecar must see the group own an empty topic, or it cannot rule out a skipped backlog.
				s.settle(1)
				time.Sleep(10 * time.Second)
				s.produceEvery(time.Second, topic, 10, 10)
				time.Sleep(time.Minute)
				s.begin()
				start("app-2")
				time.Sleep(noticeEvent)
			},
		},
		{
			name: "topic-dropped", batch: "baselines", client: "librdkafka",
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
	}, matrix(
		fault{
			name: "refused-pods", batch: "causes-client",
			truth: withoutTrace(slows("a rollout replaces a member with a pod whose assignor is refused", because("joinRefused"),
				withChurn("cause/membersLost")...)),
			clients: []client{{java, "consumer"}, {librdkafka, "classic"}, {franzGo, "classic"}},
			play: func(c *cell) {
				topic := c.newTraffic(spread).topic
				old := c.startTeam(2, topic).do("work", "1300")
				c.injectFault()
				old[:1].do("stop")
				c.persist(c.startTeam(1, topic, map[string][]string{
					java:       {"group.remote.assignor", "missing"},
					librdkafka: {"partition.assignment.strategy", "cooperative-sticky"},
					franzGo:    {"partition.assignment.strategy", "range"},
				}[c.lib]...))
			},
		},
	)...)
}

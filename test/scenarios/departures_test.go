//go:build unix

package scenarios

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/test/score"
)

// gone returns the problem reports about members that leave the group, and in some cases rejoin.
func gone() []scenario {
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
	return []scenario{
		{
			name: "killed-java", client: "Java consumer, new protocol", play: killed(func(s *reproduction, c string) *member { return s.java(c, newProtocol()...) }),
			asked: "which application left?", source: "SOHU-Co/kafka-node#1429",
			truth: score.Truth{
				Fault:  "a member is killed",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"killed-java-b"},
				Symptoms: []string{left},
			},
		},
		{
			name: "killed-java-classic", client: "Java consumer, classic protocol", play: killed(func(s *reproduction, c string) *member { return s.java(c) }),
			asked: "removing member on heartbeat expiration", source: "confluentinc/librdkafka#2722",
			truth: score.Truth{
				Fault:  "a member is killed",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"killed-java-classic-b"},
				Symptoms: []string{left},
			},
		},
		{
			name: "killed-librdkafka", client: "librdkafka, classic protocol", play: killed(func(s *reproduction, c string) *member { return s.librdkafka(c) }),
			asked: "one of three consumers was killed", source: "confluentinc/librdkafka#1019",
			truth: score.Truth{
				Fault:  "a member is killed",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"killed-librdkafka-b"},
				Symptoms: []string{left, "neverCommitted"},
			},
		},
		{
			name: "killed-franz-go", client: "franz-go, classic protocol", play: killed(func(s *reproduction, c string) *member { return s.franzGo(c) }),
			asked: "one of two consumers was killed", source: "confluentinc/librdkafka#1019",
			truth: score.Truth{
				Fault:  "a member is killed",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"killed-franz-go-b"},
				Symptoms: []string{left, "neverCommitted"},
			},
		},
		{
			name: "deployment", client: "Java consumer, classic protocol",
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
			name: "deployment-franz-go", client: "franz-go, classic protocol",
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
			name: "crash-loop", client: "Java consumer, new protocol",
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
			name: "nobody-left", client: "Java consumer, new protocol",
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
	}
}

// static returns the problem reports about static membership (group.instance.id).
func static() []scenario {
	const instance = "group.instance.id"
	return []scenario{
		{
			name: "one-name-twice", client: "Java consumer, classic protocol",
			asked:  "Static consumer fenced by other consumer with same group.instance.id",
			source: "confluentinc/librdkafka#3437",
			truth: score.Truth{
				Fault:  "two processes have the same group.instance.id",
				Causes: []string{"instanceIdConflict"}, Clients: []string{"old", "other"},
				Symptoms: []string{restart, joined, left, "rebalance/classicRebalance"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				old, other := s.java("old", instance, "pod-0").do("start", topic), s.java("other", instance, "pod-0")
				s.settle(1)
				s.begin()
				for range 4 { // the fenced process exits and is restarted
					other.do("start", topic)
					time.Sleep(2 * time.Second)
					old.do("start", topic)
					time.Sleep(2 * time.Second)
				}
			},
		},
		{
			name: "static-too-late", client: "Java consumer, new protocol",
			asked:  "we have group.instance.id, and a restart rebalances nevertheless",
			source: "apache/kafka#7048",
			truth: score.Truth{
				Fault:  "a static member restarts more slowly than its session timeout",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"late"},
				Symptoms: []string{restart, joined, left},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				m := s.java("late", newProtocol(instance, "late-0")...).do("start", topic)
				s.java("there", newProtocol(instance, "late-1")...).do("start", topic)
				s.settle(2)
				s.begin()
				m.do("stop")
				s.settle(1)
				m.do("start", topic)
				s.settle(2)
			},
		},
		{
			name: "static-too-late-classic", client: "Java consumer, classic protocol",
			asked:  "a static member restarts, and its partitions move",
			source: "jukemart.com/blog/kstreams-static-membership",
			truth: score.Truth{
				Fault:  "a static member restarts more slowly than its session timeout",
				Causes: []string{timedOut, sessionTimeout}, Clients: []string{"slow-pod"},
				Symptoms: []string{restart, joined, left},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				m := s.java("slow-pod", instance, "slow-0").do("start", topic)
				s.java("there-pod", instance, "slow-1").do("start", topic)
				s.settle(2)
				s.begin()
				m.do("stop")
				s.settle(1)
				m.do("start", topic)
				s.settle(2)
			},
		},
		{
			name: "static-in-time", client: "Java consumer, new protocol",
			asked:  "was that restart seen at all?",
			source: "lukastymo.com/posts/028-stateful-kafka-stream-processors",
			truth: score.Truth{
				Symptoms: []string{joined, restart},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				m := s.java("quick", newProtocol(instance, "quick-0")...).do("start", topic)
				s.settle(1)
				s.java("other-quick", newProtocol(instance, "quick-1")...).do("start", topic)
				s.settle(2)
				m.do("stop")
				m.do("start", topic)
				s.settle(2)
			},
		},
	}
}

//go:build unix

package scenarios

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/test/replay/score"
)

// staticMemberFaults returns problems with static membership (group.instance.id).
func staticMemberFaults() []scenario {
	eager := kgo.Balancers(kgo.RangeBalancer())
	const instance = "group.instance.id"
	return append([]scenario{
		{
			name: "one-name-twice", batch: "reports", client: "Java consumer, classic protocol",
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
			name: "static-too-late", batch: "reports", client: "Java consumer, new protocol",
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
			name: "static-too-late-classic", batch: "reports", client: "Java consumer, classic protocol",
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
			name: "static-in-time", batch: "reports", client: "Java consumer, new protocol",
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
		// Two processes fence each other, and each is restarted.
		{
			name: "same-instance", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:  "two processes have the same group.instance.id",
				Causes: []string{"instanceIdConflict"}, Ongoing: true,
				Symptoms: []string{restart, joined, left, "rebalance/classicRebalance", "rebalanceStorm"},
			},
			play: func(s *reproduction) {
				opts := []kgo.Opt{kgo.ConsumeTopics(idle), kgo.InstanceID("pod-0"), eager}
				running := s.consume(opts...)
				s.awaitCommits(2)
				s.begin()
				s.every(10*time.Second, func(ctx context.Context) {
					fenced := running
					running = s.consume(opts...)
					_ = pause.For(ctx, 5*time.Second) // it is closed even if the test has ended
					fenced.Close()
				})
			},
		},
	}, matrix(
		fault{
			name: "new-instance-ids", batch: "causes-client", clients: mainClients("classic", "consumer", "consumer"),
			truth: halts("a rollout replaces a static member with a member that has another instance ID", because("staleInstance"),
				withChurn("stuck", "cause/memberStopped")...),
			play: func(c *cell) {
				topic, session := c.newTraffic(spread).topic, c.withLongSession()
				start := func(id string) team {
					return c.startTeam(1, topic, slices.Concat(session, []string{"group.instance.id", id})...)
				}
				start("pod-7d9f-a")
				old := start("pod-7d9f-b")
				c.injectFault()
				old.do("stop")
				start("pod-58c4-c")
			},
		},
	)...)
}

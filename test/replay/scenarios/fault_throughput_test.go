//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/replay/score"
)

// throughputFaults returns groups that consume more slowly than messages arrive.
func throughputFaults() []scenario {
	return append([]scenario{
		{
			name: "backfill", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:    "the group works through a large backlog",
				Causes:   []string{"behind"},
				Symptoms: []string{joined, "offsetResetApplied"},
			},
			play: func(s *reproduction) {
				topic := s.createTopic(s.group, 1, 3, nil)
				s.must(produce(s.t.Context(), s.newClient(), topic, 2000))
				s.begin()
				s.franzGo(s.group).do("defaults").do("journal", os.DevNull, "1000").do("start", topic)
			},
		},
		{
			name: "lagging-java", batch: "findings", client: "Java consumer",
			truth: score.Truth{
				Fault:  "producers write 2 messages per second, and the member processes 0.5",
				Causes: []string{"fallingBehind"}, Ongoing: true,
				Symptoms: []string{"behind", joined, "offsetResetApplied"},
			},
			play: func(s *reproduction) {
				s.begin()
				s.defaultJava("classic", "max.poll.records", "5").do("journal", os.DevNull, "2000").do("start", steady)
			},
		},
		{
			name: "lagging-librdkafka", batch: "findings", client: "librdkafka",
			truth: score.Truth{
				Fault:  "producers write 2 messages per second, and the member processes 0.5",
				Causes: []string{"fallingBehind"}, Ongoing: true,
				// In the recording, the member also loses its session while it starts, and commits old offsets afterward.
				Symptoms: []string{
					"behind", joined, "offsetResetApplied", left, restart, sessionTimeout, "offsetsRewound", "neverCommitted",
				},
			},
			play: func(s *reproduction) {
				s.begin()
				s.defaultLibrdkafka("a", "classic").do("journal", os.DevNull, "2000").do("start", steady)
			},
		},
		{
			name: "lagging-franz-go", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:  "producers write 2 messages per second, and the member processes 0.5",
				Causes: []string{"fallingBehind"}, Ongoing: true,
				Symptoms: []string{"behind", joined, "offsetResetApplied"},
			},
			play: func(s *reproduction) {
				s.begin()
				s.franzGo(s.group).do("defaults").do("journal", os.DevNull, "2000").do("start", steady)
			},
		},
		{
			name: "outpaced", batch: "trial", client: "librdkafka", source: "confluentinc/confluent-kafka-go#169",
			asked: "why does the lag of my group always grow?",
			truth: score.Truth{
				Fault:  "producers write 24 messages per second, and the members process 10",
				Causes: []string{"fallingBehind"}, Ongoing: true,
				Symptoms: []string{"behind", joined, "offsetResetApplied"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 8)
				s.produceEvery(time.Second, topic, 3, 3, 3, 3, 3, 3, 3, 3)
				s.begin()
				for _, client := range []string{"1", "2"} {
					s.defaultLibrdkafka(client, "classic").do("journal", os.DevNull, "200").do("start", topic)
				}
				time.Sleep(20*time.Second + noticeStall)
			},
		},
		{
			name: "hot-partition", batch: "findings", client: "librdkafka",
			truth: score.Truth{
				Fault:  "one partition receives more messages than its owner can process",
				Causes: []string{"hotPartition"}, Ongoing: true,
				Symptoms: []string{"fallingBehind", "behind", joined, "cause/hotPartition"},
			},
			play: func(s *reproduction) {
				topic := s.createTopic(s.group, 2, 3, nil)
				for _, client := range []string{"a", "b"} {
					s.defaultLibrdkafka(client, "classic").do("journal", os.DevNull, "1000").do("start", topic)
				}
				s.settle(2)
				s.beginIn(topic, 0)
				s.produceEvery(3*time.Second, topic, 12, 1)
			},
		},
		{
			name: "uneven-lag", batch: "trial", client: "Java consumer", source: "banzaicloud/koperator#887",
			asked: "why does lag accumulate in only one partition?",
			truth: score.Truth{
				Fault:  "one partition receives more messages than its owner can process",
				Causes: []string{"hotPartition"}, Ongoing: true,
				Symptoms: []string{"fallingBehind", "behind", joined, "cause/hotPartition"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				s.produceEvery(time.Second, topic, 10, 1)
				s.beginIn(topic, 0)
				for _, client := range []string{"uneven-lag-1", "uneven-lag-2"} {
					s.start("GroupMember", client).set(offsetReset, "earliest", "max.poll.records", "20").
						do("journal", os.DevNull, "200").do("start", topic)
				}
				time.Sleep(20*time.Second + noticeStall)
			},
		},
		{
			name: "catalog-sync", batch: "blind-1", client: "kafka-go",
			asked:  "Why does the lag grow with flat traffic and no rebalances?",
			source: "samarthjindal.com/blog/kafka-consumer-lag-incident",
			truth: score.Truth{
				Fault: "the handler becomes 30 times slower", Ongoing: true, Pages: true,
				Causes: because("processingSlowed"), Symptoms: []string{"fallingBehind", "behind", "commitsEveryMessage"},
			},
			play: asReport(kafkaGo, func(r report) {
				topic := r.safeTraffic(4).topic
				members := r.startTeam(2, topic).do("work", "200")
				r.breakAt(6.75)
				members.do("work", "6000")
				r.expectBehind(topic, 0, 1, 2, 3)
			}),
		},
		{
			name: "collectd-bridge", batch: "blind-1", client: "sarama, as in Telegraf",
			asked:  "Why does the lag grow while the host is idle?",
			source: "influxdata/telegraf#6354",
			truth: score.Truth{
				Fault:   "the member reads one batch per flush interval, which is half of the traffic",
				Ongoing: true, Interval: 10 * time.Second, LeavesNoTrace: true,
				Symptoms: []string{"fallingBehind", "behind", joined},
			},
			play: asReport(sarama, func(r report) {
				r.at(5.6)
				t, m := r.safeTraffic(1), r.newMember("auto.offset.reset", "earliest")
				t.change(func() { t.counts = []int{6} })
				for offset := 10; offset < 1000; offset += 10 {
					m.do("at", "0", fmt.Sprint(offset), "10000")
				}
				r.begin()
				r.join(m, t.topic)
				r.expectBehind(t.topic, 0)
			}),
		},
		{
			name: "booking-saga", batch: "blind-1", client: "librdkafka, as in MassTransit",
			asked:  "Why do partitions lag after we added an instance? Is rebalancing broken?",
			source: "MassTransit/MassTransit#4159",
			truth: score.Truth{
				Fault: "the handler is slower than the producer, also with a second instance", Ongoing: true,
				Symptoms: []string{"fallingBehind", "behind", joined},
			},
			play: asReport(librdkafka, func(r report) {
				r.at(5.2)
				t := r.safeTraffic(2)
				t.change(func() { t.counts = []int{3, 3} })
				r.begin()
				r.startTeam(1, t.topic).do("work", "2000")
				r.at(9.5)
				r.startTeam(1, t.topic).do("work", "2000")
				r.expectBehind(t.topic, 0, 1)
				r.expectMembers(2)
			}),
		},
		{
			name: "series-writer", batch: "blind-2", client: "franz-go, imitating librdkafka 0.11",
			asked:  "The fetch queue is empty. Why do some partitions lag?",
			source: "confluentinc/librdkafka#1623",
			truth: score.Truth{
				Fault: "the client backs off after each fetch from two partitions", Ongoing: true, LeavesNoTrace: true,
				Causes: because("slowFetching"), Symptoms: []string{"fallingBehind", "behind"},
			},
			play: asReport(franzGo, func(r report) {
				t := r.newTraffic([]int32{witness, witness, witness, witness}, "compression.type", "snappy")
				t.change(func() { t.counts = []int{3, 3, 3, 3} })
				var backsOff atomic.Bool
				r.imitate(t.topic, func(_ context.Context, client *kgo.Client, m *kgo.Record) {
					if backsOff.Load() && m.Partition < 2 {
						partition := map[string][]int32{m.Topic: {m.Partition}}
						client.PauseFetchPartitions(partition)
						time.AfterFunc(1500*time.Millisecond, func() { client.ResumeFetchPartitions(partition) })
					}
				}, kgo.FetchMaxWait(500*time.Millisecond))
				r.breakAt(6.8)
				r.affects(0, 1)
				backsOff.Store(true)
				r.expectBehind(t.topic, 0, 1)
			}),
		},
	}, matrix(
		fault{
			name: "traffic-spike", batch: "causes-client", clients: mainClients("classic", "consumer", "classic"),
			truth: slows("the traffic grows fivefold", because("trafficGrew")),
			play: func(c *cell) {
				t := c.newTraffic(spread)
				c.startTeam(1, t.topic).do("work", "400")
				c.injectFault()
				t.change(func() { t.counts = []int{5, 5, 5, 5} })
			},
		},
		fault{
			name: "hot-key", batch: "causes-held-out", clients: mainClients("consumer", "classic", "consumer"),
			truth: slows("the traffic of one partition grows fifteenfold", append(because("hotPartition"), "hotPartition"),
				"cause/trafficGrew"),
			play: func(c *cell) {
				t := c.newTraffic(spread)
				c.startTeam(2, t.topic).do("work", "500")
				c.injectFault()
				t.change(func() { t.counts[0] = 15 })
			},
		},
		fault{
			name: "slow-handler", batch: "causes-held-out", clients: mainClients("consumer", "classic", "consumer"),
			truth: slows("the handler becomes twenty times slower", because("processingSlowed")),
			play: func(c *cell) {
				members := c.startTeam(1, c.newTraffic(spread).topic).do("work", "100")
				c.injectFault()
				members.do("work", "2000")
			},
		},
		fault{
			name: "group-full", batch: "causes-held-out", clients: mainClients("consumer", "classic", "classic"),
			truth: slows("the traffic triples, and the group's size limit refuses a new member",
				because("trafficGrew", "groupFull")),
			play: func(c *cell) {
				t := c.newTraffic([]int32{witness, cutOff, witness, cutOff, witness, cutOff})
				c.startTeam(3, t.topic).do("work", "1000")
				c.injectFault()
				t.change(func() { t.counts = []int{3, 3, 3, 3, 3, 3} })
				c.at(c.begins + 1)
				c.startTeam(1, t.topic)
			},
		},
		fault{
			name: "scaled-down", batch: "causes-held-out", clients: mainClients("consumer", "classic", "consumer"),
			truth: slows("one of two busy members is stopped", because("membersLost"), churn...),
			play: func(c *cell) {
				members := c.startTeam(2, c.newTraffic(spread).topic).do("work", "1300")
				c.injectFault()
				members[:1].do("stop")
			},
		},
	)...)
}

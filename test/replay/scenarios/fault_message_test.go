//go:build unix

package scenarios

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/replay/score"
)

// messageFaults returns messages that a consumer cannot read or process: poison pills, missing codecs and oversized batches.
func messageFaults() []scenario {
	return append([]scenario{
		{
			name: "order-status", batch: "blind-1", client: "librdkafka",
			asked:  "Why is one partition not moving?",
			source: "tusharagrawal.in/blog/kafka-consumer-lag-2-million-debugging-war-story",
			truth: score.Truth{
				Fault: "the handler retries a malformed message forever", Ongoing: true, Pages: true,
				Causes: because("badRecord"), Symptoms: []string{"stuck"},
			},
			play: asReport(librdkafka, func(r report) {
				r.commits = true
				topic := r.safeTraffic(4).topic
				members := r.startTeam(2, topic)
				r.breakAt(7.15)
				r.affects(2)
				r.retry(members, 2, r.nextOffset(topic, 2))
				r.expectBehind(topic, 2)
			}),
		},
		{
			name: "price-feed", batch: "blind-1", client: "franz-go, imitating librdkafka 1.4",
			asked:  "Why can the consumer not read this topic?",
			source: "confluentinc/confluent-kafka-dotnet#1253",
			truth: score.Truth{
				Fault: "compression.type becomes zstd, which the client cannot read", Ongoing: true, Pages: true,
				Causes: because("unsupportedCodec"), Symptoms: []string{"stuck"},
			},
			play: asReport(franzGo, func(r report) {
				topic := r.safeTraffic(2).topic
				r.imitate(topic, nil, kgo.WithDecompressor(noCodecs{}))
				r.breakAt(7.1)
				r.configure(configOfTopic, topic, "compression.type", "zstd")
				r.expectBehind(topic, 0, 1)
			}),
		},
		{
			name: "span-grouper", batch: "blind-1", client: "Java consumer, imitating Kafka Streams 3.8",
			asked:  "Why does the application consume nothing, even after a restart?",
			source: "apache/kafka#17899",
			truth: score.Truth{
				Fault: "a malformed message stops consumption, also after a restart", Ongoing: true, Pages: true,
				Causes: because("badRecord"), Symptoms: withTurnover("stuck", "noConsumers", "cause/application"),
			},
			play: asReport(java, func(r report) {
				r.commits = true
				topic := r.safeTraffic(1).topic
				m := r.startTeam(1, topic, "client.id", r.group+"-StreamThread-1-consumer")[0]
				r.breakAt(6.7)
				m.do("pause", topic)
				time.Sleep(pollInterval) // the member pauses after its current poll
				r.poison(topic)
				r.at(11.5)
				r.join(m.do("stop").do("idle"), topic)
				r.expectBehind(topic, 0)
				r.expectMembers(1)
			}),
		},
		{
			name: "otlp-receiver", batch: "blind-2", client: "sarama, as in the OpenTelemetry Collector",
			asked:  "Why does the consumer keep restarting and fall behind?",
			source: "open-telemetry/opentelemetry-collector-contrib#39909",
			truth: score.Truth{
				Fault:   "every second message is discarded with an error that ends the group session",
				Clients: []string{"otlp-receiver-1"}, Ongoing: true, Pages: true, Disguise: score.CommitsAnyway,
				Causes:   because("membersRejoin"),
				Symptoms: []string{"rebalanceStorm", "behind", "fallingBehind", "rebalance/classicRebalance"},
			},
			play: asReport(sarama, func(r report) {
				t := r.safeTraffic(1)
				t.change(func() { t.counts = []int{18} })
				m := r.startTeam(1, t.topic)[0]
				r.breakAt(7.4)
				first := r.nextOffset(t.topic, 0)
				for offset := first; offset < first+3000; offset += 2 {
					m.do("at", "0", fmt.Sprint(offset), "discard")
				}
				r.expectBehind(t.topic, 0)
				assert.Greater(r.t, r.committed(), first+50)
			}),
		},
		{
			name: "poison-pill", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:  "every member crashes on the same message",
				Causes: []string{"crashLoop", "stuck"}, Ongoing: true, Pages: true,
				Symptoms: []string{
					"rebalanceStorm", "rebalanceWaiting", "noConsumers", timedOut, left, sessionTimeout, joined, restart,
					preparing, empty, "cause/application",
				},
			},
			play: crashRepeatedly,
		},
		{
			name: "failing-recoverer", batch: "trial", client: "Java consumer, as Spring Kafka uses it", source: "spring-projects/spring-kafka#4272",
			asked: "why does one partition not advance, although the consumer is running?",
			truth: score.Truth{
				Fault:  "a poison pill is retried forever",
				Causes: []string{"stuck"}, Clients: []string{"failing-recoverer"}, Ongoing: true, Pages: true,
				Symptoms: because("badRecord"),
			},
			play: func(s *reproduction) {
				topic := s.input("in", 3)
				s.produceEvery(time.Second, topic, 1, 1, 1)
				s.defaultJava("classic", autoCommit, "false").
					do("commit").do("journal", os.DevNull, "100").do("retry", "1", "20").do("start", topic)
				s.awaitEnd(topic, 1, 20)
				s.beginIn(topic, 1)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "bad-message", batch: "trial", client: "librdkafka", source: "getsentry/snuba#5509",
			asked: "why does my consumer keep crashing and make no progress?",
			truth: score.Truth{
				Fault:  "a poison pill crashes the consumer after every restart",
				Causes: []string{"crashLoop", "stuck"}, Clients: []string{"bad-message-1"}, Ongoing: true, Pages: true,
				Symptoms: []string{"noConsumers", left, joined, restart, empty, "cause/application"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(time.Second, topic, 1)
				m := s.defaultLibrdkafka("1", "classic", autoCommit, "false").do("commit", "0").do("fail", "0", "20").do("start", topic)
				s.awaitEnd(topic, 0, 20)
				s.beginIn(topic, 0)
				for _, backoff := range []time.Duration{10, 20, 40} { // as in Kubernetes
					time.Sleep(backoff*time.Second + 5*time.Second)
					m.do("stop").do("start", topic)
				}
				time.Sleep(45 * time.Second)
			},
		},
		{
			name: "database-down", batch: "trial", client: kafkaJS, source: "dydxprotocol/v4-chain#3367",
			asked: "the process is alive and passes its health checks, so why does it consume nothing?",
			truth: score.Truth{
				Fault:  "the handler throws on one message, and the consumer restarts itself",
				Causes: []string{"crashLoop", "stuck"}, Clients: []string{"app"}, Ongoing: true, Pages: true,
				Symptoms: []string{"noConsumers", left, joined, restart, empty, "rebalanceStorm", "cause/application"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(time.Second, topic, 1)
				s.library(kafkaJS, "app", offsetReset, "earliest").do("at", "0", "20", "fail").do("start", topic)
				s.awaitEnd(topic, 0, 20)
				s.beginIn(topic, 0)
				time.Sleep(noticeStall)
			},
		},
	}, matrix(
		fault{
			name: "poison-retry", batch: "causes-client", clients: mainClients("consumer", "classic", "consumer"),
			truth: halts("the handler retries one message forever", poisoned, "stuck"),
			play: func(c *cell) {
				c.commits = true
				topic := c.newTraffic(spread).topic
				members := c.startTeam(1, topic)
				c.injectFault()
				c.beginIn(topic, 1)
				c.retry(members, 1, c.nextOffset(topic, 1))
			},
		},
		fault{
			name: "poison-crash", batch: "causes-client", clients: mainClients("classic", "consumer", "classic"),
			truth: halts("one message crashes the process, which is restarted every 55 s", poisoned,
				withChurn("stuck", "noConsumers", "crashLoop", "fallingBehind", "behind", "memberTimeouts", "cause/application")...),
			play: func(c *cell) {
				c.commits = true
				topic := c.newTraffic(spread).topic
				m := c.startTeam(1, topic)[0]
				c.injectFault()
				offset := c.nextOffset(topic, 1)
				c.crashAt(m, 1, offset)
				for range 4 {
					time.Sleep(55 * time.Second) // longer than the session timeout
					c.join(c.crashAt(c.newMember(), 1, offset), topic)
				}
			},
		},
		fault{
			name: "poison-shared", batch: "causes-held-out", clients: mainClients("classic", "consumer", "consumer"),
			truth: halts("three groups retry the same message forever", poisoned, "stuck"),
			play: func(c *cell) {
				const topic, offset = "poison-shared", 85
				c.commits = true
				c.together(topic, func() { c.writeTo(c.place(topic, spread), len(spread)) })
				c.retry(c.startTeam(1, topic), 1, offset)
				c.awaitEnd(topic, 1, offset)
				c.beginIn(topic, 1)
			},
		},
		fault{
			name: "missing-codec", batch: "causes-client", clients: withoutCodecs,
			truth: halts("the producer switches to a codec that the client lacks", because("unsupportedCodec"),
				withChurn("stuck", "noConsumers")...),
			play: func(c *cell) {
				t := c.newTraffic(spread)
				c.startTeam(1, t.topic)
				compressing := c.newClient(kgo.ProducerBatchCompression(kgo.Lz4Compression()))
				c.injectFault()
				t.change(func() { t.client = compressing })
			},
		},
		fault{
			name: "topic-codec", batch: "causes-client", clients: withoutCodecs,
			truth: halts("the topic's compression.type is set to a codec that the client lacks", because("unsupportedCodec"),
				withChurn("stuck", "noConsumers", "cause/settingChanged")...),
			play: func(c *cell) {
				topic := c.newTraffic(spread).topic
				c.startTeam(1, topic)
				c.injectFault()
				c.configure(configOfTopic, topic, "compression.type", "lz4")
			},
		},
		fault{
			name: "oversized-batch", batch: "causes-client", clients: []client{{librdkafka, "consumer"}, {franzGo, "classic"}, {sarama, "classic"}},
			truth: halts("one message is larger than the client accepts", because("oversizedBatch"),
				withChurn("stuck", "cause/badRecord")...),
			play: func(c *cell) {
				topic := c.newTraffic(spread, "max.message.bytes", "5000000").topic
				settings := []string{"receive.message.max.bytes", "1100000"}
				if c.lib == librdkafka {
					settings = append(settings, "fetch.max.bytes", "1000000")
				}
				c.startTeam(1, topic, settings...)
				c.injectFault()
				large := &kgo.Record{Topic: topic, Partition: 1, Value: bytes.Repeat([]byte{'v'}, 2<<20)}
				c.must(c.newClient(kgo.ProducerBatchMaxBytes(4<<20)).ProduceSync(c.t.Context(), large).FirstErr())
			},
		},
		fault{
			name: "decoy-acl", batch: "causes-client", clients: mainClients("consumer", "classic", "classic"),
			truth: asDecoy(halts("a poison pill just after another user has lost READ on the topic", poisoned, "stuck")),
			play: func(c *cell) {
				c.commits = true
				topic := c.newTraffic(spread).topic
				c.authenticate(topic)
				c.createACLs(mayRead("analytics").Topics(topic))
				members := c.startTeam(1, topic)
				c.injectFault()
				c.deleteACLs(mayRead("analytics").Topics(topic))
				c.retry(members, 1, c.nextOffset(topic, 1))
			},
		},
		fault{
			name: "decoy-spike", batch: "causes-client", clients: mainClients("classic", "consumer", "consumer"),
			truth: asDecoy(halts("a poison pill just after the traffic has tripled", poisoned, "stuck")),
			play: func(c *cell) {
				c.commits = true
				t := c.newTraffic(spread)
				members := c.startTeam(1, t.topic)
				c.injectFault()
				t.change(func() { t.counts = []int{3, 3, 3, 3} })
				time.Sleep(5 * time.Second)
				c.retry(members, 1, c.nextOffset(t.topic, 1)+3)
			},
		},
		fault{
			name: "decoy-restart", batch: "causes-cluster", clients: mainClients("consumer", "classic", "classic"),
			truth: asDecoy(halts("a poison pill just after its partition's leader has restarted", poisoned, "stuck", "partitionsOffline")),
			play: func(c *cell) {
				c.commits = true
				topic := c.newTraffic([]int32{witness, restarted, restarted, witness}).topic
				members := c.startTeam(1, topic)
				c.restartBroker()
				time.Sleep(15 * time.Second) // until the broker leads its partitions again
				c.retry(members, 1, c.nextOffset(topic, 1))
			},
		},
	)...)
}

// poisoned is the truth's Causes for a message on which the handler always fails.
var poisoned = because("badRecord")

// withoutCodecs lists libraries that cannot decompress LZ4 unless another package is installed.
var withoutCodecs = classicClients(kafkaJS, kafkaPython, aiokafka)

// noCodecs fails on every compressed batch. Current brokers no longer reject an old client's fetches from a zstd topic.
type noCodecs struct{}

func (noCodecs) Decompress(batch []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if codec == kgo.CodecNone {
		return batch, nil
	}
	time.Sleep(500 * time.Millisecond) // the client fetches again without a backoff
	return nil, fmt.Errorf("unsupported compression type %d", codec)
}

// crashRepeatedly commits once, and then keeps starting a member that crashes before it has processed a message.
func crashRepeatedly(s *reproduction) {
	s.consumeAndStop(steady)
	s.begin()
	s.every(20*time.Second, func(ctx context.Context) {
		m := s.franzGo(s.group).do("journal", os.DevNull, "3600000").do("start", steady)
		select {
		case <-time.After(8 * time.Second):
		case <-ctx.Done():
		}
		m.kill()
	})
}

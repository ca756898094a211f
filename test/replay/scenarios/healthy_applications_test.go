//go:build unix

package scenarios

import (
	"crypto/rand"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// healthyApplications returns healthy applications with default settings. Each long-running application is deployed once.
func healthyApplications() []scenario {
	memberless := score.Truth{Symptoms: []string{"commitsWithoutMembers", empty}}
	all := []scenario{
		{name: "object-store-sink", client: "Java consumer", play: func(s *reproduction) {
			s.deployAt(28.5, func(version string) *member {
				return s.defaultConsumer(version).set("auto.commit.interval.ms", "480000").do("start", orders)
			})
		}},
		{name: "scale-to-zero", client: "franz-go", play: scaleToZero},
		{name: "batch-job", client: "franz-go", play: func(s *reproduction) {
			for m := minute(1); m < healthyAsked; m += 5 {
				s.at(m)
				s.runJob()
			}
		}},
		{name: "connect-workers", client: "Kafka Connect, distributed", play: runConnectors},
		{name: "connect-archive", client: "Kafka Connect, sink", play: playedElsewhere},
		{name: "connect-paused", client: "Kafka Connect, paused sink", play: playedElsewhere},
		{name: "spring", client: "Spring Kafka", play: func(s *reproduction) {
			s.at(1.5)
			s.deployAt(10, func(string) *member { return s.spring().do("start", "several-groups,retries") })
		}},
		{name: "spring-billing", client: "Spring Kafka", play: playedElsewhere},
		{name: "spring-ledger", client: "Spring Kafka", play: playedElsewhere},
		{name: "spring-payments", client: "Spring Kafka", play: playedElsewhere},
		{name: "spring-payments-retry-60000", client: "Spring Kafka, retry tier", play: playedElsewhere},
		{name: "spring-payments-retry-360000", client: "Spring Kafka, retry tier", play: playedElsewhere},
		{name: "streams-default", client: "Kafka Streams", play: runStreams("classic", 2, 11.5)},
		{name: "streams-new-protocol", client: "Kafka Streams, KIP-1071", play: runStreams("streams", 5.2, 25)},
		{name: "flink", client: "Flink", truth: memberless, play: func(s *reproduction) {
			s.at(2.5)
			s.deployAt(33, func(string) *member { return s.flink().do("start", orders, "120000") }, s.t.TempDir())
		}},
		{name: "quix", client: "Quix Streams", play: func(s *reproduction) {
			state := s.t.TempDir()
			s.at(3)
			start := func(string) *member { return s.quix().do("start", orders, state) }
			m := s.deployAt(12.5, start)
			// Quix Streams exits if a commit fails while a coordinator loads. A supervisor would restart it, as this loop does.
			for time.Now().Before(s.timeOf(deathsBegin)) {
				if time.Sleep(5 * time.Second); m.HasExited() {
					m = start("")
				}
			}
		}},
		{name: "console-consumer", client: "kafka-console-consumer.sh", play: runConsoleConsumer},
		{name: "late-starter", client: "Java consumer", play: func(s *reproduction) {
			s.at(34)
			s.deployAt(41, func(version string) *member { return s.defaultConsumer(version).do("start", payments) })
		}},
	}
	replacements := []minute{0.5, 7, 19, 26, 40, timetableEnds}
	for i, until := range replacements[1:] {
		all = append(all, scenario{name: fmt.Sprint("broadcast-", i+1), client: "librdkafka", play: func(s *reproduction) {
			s.setGroup(randomUUID())
			s.at(replacements[i])
			m := s.defaultLibrdkafka("pod", "classic", "auto.offset.reset", "latest").do("start", payments)
			if until < timetableEnds {
				s.at(until + 0.1)
				m.do("stop").kill()
			}
		}})
	}
	for i := range all {
		all[i].batch = "baselines"
	}
	return all
}

// deployAt starts an application now, and replaces its process at the given time with the one that it returns. stopArgs
// follow the stop command.
func (s *reproduction) deployAt(m minute, start func(version string) *member, stopArgs ...string) *member {
	old := start("v1")
	s.at(m)
	old.do(append([]string{"stop"}, stopArgs...)...).kill()
	return start("v2")
}

func randomUUID() string {
	var b [16]byte
	rand.Read(b[:])
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// runStreams returns the play function of a stateful Kafka Streams application.
func runStreams(protocol string, starts, deploys minute) func(*reproduction) {
	return func(s *reproduction) {
		out, state := s.createTopic(s.group+"-out", 1, 3, nil), s.t.TempDir()
		s.at(starts)
		s.deployAt(deploys, func(version string) *member {
			return s.start("StreamsMember", s.group+"-"+version, state).
				set("group.protocol", protocol, "commit.interval.ms", "30000", "metadata.max.age.ms", "300000").
				do("start", string(realkafka.Count), out, orders)
		})
	}
}

// runConnectors runs a Kafka Connect worker with two sink connectors, one of which is paused later, and three idle
// source connectors.
func runConnectors(s *reproduction) {
	start := func(version string) *member {
		return s.worker(s.group+"-"+version, "session.timeout.ms", "10000", "heartbeat.interval.ms", "3000").do("start")
	}
	s.at(0.7)
	w := start("v1")
	s.settle(1)
	for _, name := range []string{"archive", "paused"} {
		w.do("sink", name, orders).awaitTasks(name, 1)
	}
	for i := range 3 {
		s.at(4 + minute(i)/2)
		w.do("connector", fmt.Sprint("source-", i), "1")
	}
	s.at(8.5)
	w.do("stop").kill()
	w = start("v2")
	s.at(20)
	w.do("rest", "PUT", "/connectors/paused/pause")
}

// runConsoleConsumer runs Kafka's console consumer for about two minutes. The tool chooses its own group ID.
func runConsoleConsumer(s *reproduction) {
	s.at(5.5)
	tools := s.start("Tools", s.group)
	var running sync.WaitGroup
	var err error
	running.Go(func() {
		_, err = tools.Ask("consumer.ConsoleConsumer", "--bootstrap-server", strings.Join(s.Bootstrap(), ","),
			"--topic", orders, "--max-messages", "120")
	})
	await.True(s.t, "the console consumer has a group", func() bool {
		time.Sleep(time.Second)
		groups, _ := s.Admin().ListGroups(s.t.Context()) // a failure lists nothing
		for id := range groups {
			if strings.HasPrefix(id, "console-consumer-") {
				s.setGroup(id)
				return true
			}
		}
		return false
	})
	running.Wait()
	s.must(err)
	tools.kill()
}

// scaleToZero imitates an autoscaler, which starts a consumer 10 to 30 s after a burst of messages, and stops it after 30
// idle seconds.
func scaleToZero(s *reproduction) {
	topic := s.createTopic(s.group, 2, 3, nil)
	producer := s.newClient()
	for i, m := range []minute{0.5, 2.5, 7.5, 9, 12.5, 21.2, 23, 27.5, 34, 36, 38.3, 42} {
		s.at(m)
		s.must(produce(s.t.Context(), producer, topic, 5+i*7%20, 5+i*11%20))
		time.Sleep(time.Duration(10+i*13%21) * time.Second)
		consumer := s.consume(kgo.ConsumeTopics(topic))
		time.Sleep(35 * time.Second)
		consumer.Close()
	}
}

// runJob joins the group, consumes the orders topic until it has caught up, commits, and leaves.
func (s *reproduction) runJob() {
	client := s.newClient(kgo.ConsumerGroup(s.group), kgo.ConsumeTopics(orders))
	defer client.Close()
	began, ctx := time.Now(), await.Context(s.t)
	for caughtUp := [2]bool{}; caughtUp != [2]bool{true, true}; s.must(ctx.Err()) {
		for _, r := range client.PollFetches(ctx).Records() {
			caughtUp[r.Partition] = r.Timestamp.After(began)
		}
	}
	await.Until(s.t, "the job has committed", func() error { return client.CommitUncommittedOffsets(ctx) })
}

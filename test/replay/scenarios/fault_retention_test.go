//go:build unix

package scenarios

import (
	"errors"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/replay/score"
)

// retentionFaults returns messages that are deleted before they are consumed.
func retentionFaults() []scenario {
	return append([]scenario{
		{
			name: "short-retention", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:  "the group falls behind on a topic with two hours of retention",
				Causes: []string{"retentionRisk", "fallingBehind"}, Ongoing: true,
				Symptoms: []string{"behind", joined},
			},
			play: func(s *reproduction) {
				topic := s.createTopic(s.group, 1, 3, map[string]*string{"retention.ms": new("7200000")})
				s.produceEvery(2*time.Second, topic, 4)
				s.begin()
				s.franzGo(s.group).do("defaults").do("journal", os.DevNull, "2000").do("start", topic)
			},
		},
		{
			name: "deleted-records", batch: "findings", client: "librdkafka",
			truth: score.Truth{
				Fault:  "the backlog of a stopped group is deleted",
				Causes: []string{"messagesLost"}, Pages: true,
				Symptoms: []string{"noConsumers", "offsetsExpiring", left, empty, "cause/recordsDeleted"},
			},
			play: deleteBacklog,
		},
		{
			name: "out-of-range", batch: "trial", client: aiokafka, source: "aio-libs/aiokafka#261",
			asked: "why is the offset out of range after my consumer was down?",
			truth: score.Truth{
				Fault:  "retention deletes messages while the consumer is down",
				Causes: []string{"messagesLost"}, Pages: true,
				Symptoms: []string{
					"noConsumers", "retentionRisk", "offsetsSkipped", "offsetResetApplied", timedOut, left, sessionTimeout,
					joined, restart, "cause/retention",
				},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1, "retention.ms", "30000", "segment.ms", "10000")
				s.produceEvery(time.Second, topic, 2)
				start := func() *member {
					return s.library(aiokafka, "app", offsetReset, "earliest", autoCommit, "false").do("commit", "next").do("start", topic)
				}
				m := start()
				time.Sleep(25 * time.Second)
				s.beginIn(topic, 0)
				m.kill()
				time.Sleep(85 * time.Second)
				// Restart right after a segment is deleted, so that the next deletion cannot change the count.
				previous := s.logStart(topic)
				await.True(s.t, "a segment is deleted", func() bool { time.Sleep(pollInterval); return s.logStart(topic) > previous })
				s.run.Lost = new(s.logStart(topic) - s.committed())
				start()
				time.Sleep(noticeEvent)
			},
		},
		{
			name: "overtaken", batch: "baselines", client: kafkaJS,
			truth: score.Truth{
				Fault:  "retention overtakes a member, which commits -1 and continues at the log end",
				Causes: []string{"offsetOutOfRange", "messagesLost"}, Pages: true,
				Symptoms: []string{
					"offsetsSkipped", "offsetResetApplied", "retentionRisk", "stuck", "fallingBehind", "behind",
					"cause/retention", "cause/settingChanged",
				},
			},
			play: overtake,
		},
	}, matrix(
		fault{
			name: "retention-lowered", batch: "causes-client", clients: mainClients("classic", "consumer", "classic"),
			truth: loses("retention.ms is lowered to 10 s during a deployment", because("settingChanged"), "cause/retention"),
			play: func(c *cell) {
				c.whileStopped(func(topic string) { c.configure(configOfTopic, topic, "retention.ms", "10000") })
			},
		},
		fault{
			name: "records-deleted", batch: "causes-held-out", clients: mainClients("classic", "consumer", "classic"),
			truth: loses("an operator deletes the records during a deployment", because("recordsDeleted")),
			play: func(c *cell) {
				c.whileStopped(func(topic string) {
					ends, err := c.Admin().ListEndOffsets(c.t.Context(), topic)
					c.must(err)
					deleted, err := c.Admin().DeleteRecords(c.t.Context(), ends.Offsets())
					c.must(err)
					c.must(deleted.Error())
				})
			},
		},
	)...)
}

// deleteBacklog deletes the messages that are waiting for a stopped group. It first gives the sidecar time to look at
// them, because deleted offsets could otherwise have been aborted records.
func deleteBacklog(s *reproduction) {
	topic := s.topicWithMessages(3, nil)
	s.consumeAndStop(topic)
	s.must(produce(s.t.Context(), s.newClient(), topic, 10, 10))
	time.Sleep(30 * time.Second)
	s.beginIn(topic, 0, 1)
	s.run.Lost = new(int64(20))
	ends, err := s.Admin().ListEndOffsets(s.t.Context(), topic)
	s.must(errors.Join(err, ends.Error()))
	await.Until(s.t, "the records are deleted", func() error {
		deleted, err := s.Admin().DeleteRecords(s.t.Context(), ends.Offsets())
		return errors.Join(err, deleted.Error())
	})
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

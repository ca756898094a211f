//go:build unix

package scenarios

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/replay/score"
)

// minute is a time on the timetable of a batch, in minutes since its first scenario started.
type minute float64

// This is the timetable of the baselines batch. Scenarios that are asked about at the same time share a one-shot query.
const (
	brokersRestart  minute = 14
	sidecarRestarts minute = 21 // with its store
	deathsBegin     minute = 22
	deathsAsked     minute = 29.4
	deathsRepaired  minute = 30
	sidecarIsWiped  minute = 38.5 // every repaired incident has been resolved by then
	healthyAsked    minute = 43.5
	timetableEnds   minute = 44.1
)

// These topics have two partitions each, which receive a message with a key every two seconds.
const (
	orders   = "orders"
	payments = "payments"
)

func (c *testCluster) timeOf(m minute) time.Time {
	return c.origin.Add(time.Duration(float64(m) * float64(time.Minute)))
}

// at waits for a time on the timetable.
func (c *testCluster) at(m minute) { time.Sleep(time.Until(c.timeOf(m))) }

// askAt sets the time of the question, and waits for score.Hold.
func (s *reproduction) askAt(m minute) {
	s.at(m)
	s.run.Asked = time.Now()
	held := time.After(score.Hold)
	s.logState("when asked")
	<-held
}

// repairAt calls repair, and waits until the group has committed the messages that were then waiting in the given topics.
func (s *reproduction) repairAt(m minute, repair func(), topics ...string) {
	s.at(m)
	var ends kadm.ListedOffsets
	await.Until(s.t, "the log end offsets are listed", func() (err error) {
		ends, err = s.Admin().ListEndOffsets(s.t.Context(), topics...)
		return errors.Join(err, ends.Error())
	})
	s.run.Repaired = time.Now()
	repair()
	s.awaitCommitted(ends)
	s.run.Recovered = time.Now()
}

// awaitCommitted waits until the group has committed at least the given offsets.
func (s *reproduction) awaitCommitted(ends kadm.ListedOffsets) {
	await.Until(s.t, "the group has caught up", func() error {
		time.Sleep(time.Second)
		committed, err := s.Admin().FetchOffsets(s.t.Context(), s.group)
		ends.Each(func(end kadm.ListedOffset) {
			if o, _ := committed.Lookup(end.Topic, end.Partition); o.At < end.Offset {
				err = fmt.Errorf("%s-%d is at offset %d of %d", end.Topic, end.Partition, o.At, end.Offset)
			}
		})
		return err
	})
}

// prepareApplications builds the programs, which would otherwise delay the timetable, and starts the shared traffic.
func (s *reproduction) prepareApplications() {
	s.installFlink()
	s.installSpring()
	s.installQuix()
	s.installParallelConsumer()
	for _, program := range []string{"ConnectWorker", "GroupMember", "StreamsMember", "Tools"} {
		_, err := jvm.Program(s.t.Context(), s.Version(), program)
		s.must(err)
	}
	client := s.newClient()
	for _, topic := range []string{orders, payments} {
		s.createTopic(topic, 2, -1, nil)
		s.every(2*time.Second, func(ctx context.Context) {
			record := func(p int32) *kgo.Record {
				return &kgo.Record{Topic: topic, Partition: p, Key: fmt.Append(nil, p), Value: fmt.Append(nil, p)}
			}
			if err := client.ProduceSync(ctx, record(0), record(1)).FirstErr(); ctx.Err() == nil {
				assert.NoError(s.t, err)
			}
		})
	}
}

// noticeStall and noticeEvent are how long a person takes to ask about a lasting problem and about a single event.
const noticeStall, noticeEvent = 130 * time.Second, 30 * time.Second

// failAt waits until the given time after frameworksFail. The times differ, so that unrelated groups do not fail together.
func (s *reproduction) failAt(delay minute) {
	s.at(frameworksFail + delay)
	s.begin()
}

// This is the timetable of the frameworks batch.
const (
	frameworksFail  minute = 7.5
	frameworksAsked minute = 12.7
)

// playedElsewhere is the play function of a group that belongs to the process of another scenario.
func playedElsewhere(*reproduction) {}

//go:build unix

package scenarios

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
)

// consumeUntilCommitted starts a member, and waits until it has committed both partitions of a topic.
func (s *reproduction) consumeUntilCommitted(topic string) *member {
	m := s.defaultLibrdkafka("first", "classic").do("start", topic)
	s.awaitCommits(2)
	return m
}

func (s *reproduction) consumeAndStop(topic string) *member {
	return s.consumeUntilCommitted(topic).do("stop")
}

// resetOffsets commits offsets from outside the group, as kafka-consumer-groups.sh --reset-offsets does.
func (s *reproduction) resetOffsets(to kadm.ListedOffsets, err error) {
	s.must(errors.Join(err, to.Error()))
	await.Until(s.t, "the offsets are reset", func() error {
		return s.Admin().CommitAllOffsets(s.t.Context(), s.group, to.Offsets())
	})
}

// assignJob consumes the steady topic without joining the group. At every interval, it commits up to limit more messages.
func (s *reproduction) assignJob(interval time.Duration, limit int) {
	client := s.newClient(kgo.ConsumeTopics(steady))
	offsets := make(kadm.Offsets)
	s.every(interval, func(ctx context.Context) {
		// A batch ends when both partitions have caught up. With a deadline, a leader change would leave one of them an
		// interval behind, and the job would not be healthy.
		began := time.Now()
		var caughtUp [2]bool
		for left := limit; left > 0 && caughtUp != [2]bool{true, true} && ctx.Err() == nil; {
			for _, r := range client.PollRecords(ctx, left).Records() {
				offsets.AddOffset(r.Topic, r.Partition, r.Offset+1, -1)
				caughtUp[r.Partition] = r.Timestamp.After(began)
				left--
			}
		}
		if err := kadm.NewClient(client).CommitAllOffsets(ctx, s.group, offsets); err != nil && ctx.Err() == nil {
			s.t.Log("commit:", err)
		}
	})
}

//go:build unix

package scenarios

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/score"
)

// shareWorkloads returns share groups that accept every record, none, and all but a few.
func shareWorkloads() []scenario {
	return []scenario{
		{
			name: "steady-share", client: "franz-go",
			play: func(s *reproduction) {
				s.share(func(_ context.Context, r *kgo.Record) { r.Ack(kgo.AckAccept) })
			},
		},
		{
			name: "share-hung", client: "franz-go",
			truth: score.Truth{
				Fault:  "the handler hangs",
				Causes: []string{"stuck"}, Ongoing: true, Pages: true,
				PageWithin: score.UnknownHabitDeadline, // it hangs within a minute of its first commit
				Symptoms:   []string{"recordsDropped"},
			},
			play: func(s *reproduction) {
				hung := make(chan struct{})
				handled := 0
				s.share(func(ctx context.Context, r *kgo.Record) {
					if handled++; handled > 30 {
						if handled == 31 {
							close(hung)
						}
						<-ctx.Done()
					}
					r.Ack(kgo.AckAccept)
				})
				select {
				case <-hung:
				case <-await.Context(s.t).Done():
					s.t.Fatal("the handler received too few records")
				}
				s.begin()
			},
		},
		// The handler fails on some records every time, until they reach the delivery limit.
		{
			name: "share-drops", client: "franz-go",
			truth: score.Truth{
				Fault:  "the handler releases some records until they reach the delivery limit",
				Causes: []string{"recordsDropped"}, Ongoing: true, Pages: true,
				Symptoms: []string{joined, "rebalance/sharePartitionsInitialized"},
			},
			play: func(s *reproduction) {
				s.begin()
				s.share(func(_ context.Context, r *kgo.Record) {
					if r.Offset%60 == 0 {
						r.Ack(kgo.AckRelease)
					} else {
						r.Ack(kgo.AckAccept)
					}
				})
			},
		},
	}
}

// share starts a share group member that passes each record of the steady topic to handle.
func (s *reproduction) share(handle func(context.Context, *kgo.Record)) {
	client := s.newClient(kgo.ShareGroup(s.group), kgo.ConsumeTopics(steady))
	s.every(100*time.Millisecond, func(ctx context.Context) {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { handle(ctx, r) })
	})
}

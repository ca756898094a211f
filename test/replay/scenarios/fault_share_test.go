//go:build unix

package scenarios

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/replay/score"
)

// shareFaults returns share groups, with and without a fault.
func shareFaults() []scenario {
	return []scenario{
		{
			name: "steady-share", batch: "findings", client: "franz-go",
			play: func(s *reproduction) {
				s.share(func(_ context.Context, r *kgo.Record) { r.Ack(kgo.AckAccept) })
			},
		},
		{
			name: "share-hung", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:  "the handler hangs",
				Causes: []string{"stuck"}, Ongoing: true, Pages: true,
				PageWithin: score.UnknownHabitDeadline, // it hangs within a minute of its first commit
				Symptoms:   []string{"recordsDropped", "cause/application"},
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
			name: "share-drops", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:  "the handler releases some records until they reach the delivery limit",
				Causes: []string{"recordsDropped"}, Ongoing: true, Pages: true,
				Symptoms: []string{joined, "rebalance/sharePartitionsInitialized", "cause/deliveryFailures"},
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
		{
			name: "share-member", batch: "reports", client: "Java share consumer",
			asked:  "does a share group rebalance, too?",
			source: "KIP-932",
			truth: score.Truth{
				Fault:  "a member leaves",
				Causes: []string{left}, Clients: []string{"shares-b"},
				Symptoms: []string{"rebalance/sharePartitionsInitialized"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.sharer("shares-a").do("share", topic)
				b := s.sharer("shares-b").do("share", topic)
				s.settle(2)
				s.begin()
				b.do("stop")
				s.settle(1)
			},
		},
		{
			name: "share-typo", batch: "reports", client: "Java share consumer",
			asked:  "a share consumer gets nothing",
			source: "KIP-932",
			truth: score.Truth{
				Fault:  "the subscribed topic is misspelled",
				Causes: []string{"topicMissing"}, Ongoing: true, Pages: true,
				Symptoms: []string{joined, "idleMembers"},
			},
			play: func(s *reproduction) {
				s.send(s.topic("orders", 4), 1, 1, 1, 1)
				s.begin()
				s.sharer("typist").do("share", s.group+"-ordres")
				s.settle(1)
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

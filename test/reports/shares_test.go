//go:build e2e && unix

package reports

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// shareWorkloads returns share groups that accept every record, none, and all but a few.
func shareWorkloads() []workload {
	return []workload{
		{name: "steady-share", start: func(s *reproduction) {
			s.share(func(_ context.Context, r *kgo.Record) { r.Ack(kgo.AckAccept) })
		}},
		{name: "share-hung", start: func(s *reproduction) {
			handled := 0
			s.share(func(ctx context.Context, r *kgo.Record) {
				if handled++; handled > 30 {
					<-ctx.Done()
				}
				r.Ack(kgo.AckAccept)
			})
		}},
		// The handler fails on some records every time, until they reach the delivery limit.
		{name: "share-drops", start: func(s *reproduction) {
			s.share(func(_ context.Context, r *kgo.Record) {
				if r.Offset%60 == 0 {
					r.Ack(kgo.AckRelease)
				} else {
					r.Ack(kgo.AckAccept)
				}
			})
		}},
	}
}

// share starts a share group member that passes each record of the steady topic to handle.
func (s *reproduction) share(handle func(context.Context, *kgo.Record)) {
	client := s.newClient(kgo.ShareGroup(s.group), kgo.ConsumeTopics(steady))
	s.every(100*time.Millisecond, func(ctx context.Context) {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { handle(ctx, r) })
	})
}

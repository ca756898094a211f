package ask

import (
	"context"
	"net/url"
	"time"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/web/api"
)

// OffsetEvents returns the rewinds, skips and removals of committed offsets since the given time, newest first. A zero
// time means no limit, and a non-empty group or topic selects only its events. All pages are fetched, so the result's
// Next field is not set.
func (c *Client) OffsetEvents(ctx context.Context, since time.Time, group, topic string) (*api.OffsetEventList, error) {
	q := url.Values{}
	if !since.IsZero() {
		q.Set("since", since.UTC().Format(time.RFC3339Nano))
	}
	if group != "" {
		q.Set("group", group)
	}
	if topic != "" {
		q.Set("topic", topic)
	}
	l, err := fetch(ctx, c, "/offset-events", q, nil, merge.CompareOffsetEvents, joinedOffsetEvent)
	if err != nil {
		return nil, err
	}
	return &api.OffsetEventList{OffsetEvents: merge.WithoutFragments(l.items), Completeness: l.Completeness}, nil
}

func joinedOffsetEvent(a, b *api.OffsetEvent) api.OffsetEvent {
	return merge.OffsetEvents([]api.OffsetEvent{*a, *b})[0]
}

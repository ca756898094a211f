package ask

import (
	"context"
	"net/url"
	"time"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/web/api"
)

// Changes returns the metadata changes since the given time, newest first. A zero time means no limit, and a non-empty
// topic selects only that topic's changes. All pages are fetched, so the result's Next field is not set.
func (c *Client) Changes(ctx context.Context, since time.Time, topic string) (*api.ChangeList, error) {
	q := url.Values{}
	if !since.IsZero() {
		q.Set("since", since.UTC().Format(time.RFC3339Nano))
	}
	if topic != "" {
		q.Set("topic", topic)
	}
	l, err := fetch(ctx, c, "/changes", q, nil, merge.CompareChanges, joinedChange)
	if err != nil {
		return nil, err
	}
	return &api.ChangeList{Changes: l.items, Completeness: l.Completeness}, nil
}

func joinedChange(a, b *api.Change) api.Change {
	return merge.Changes([]api.Change{*a}, []api.Change{*b})[0]
}

package ask

import (
	"context"
	"net/url"
	"time"

	"github.com/kraftside/kraftside/web/api"
)

// Advice returns advice, sorted by group ID, for the groups that have rebalanced since the given time. A zero time
// means no limit, and a non-empty group selects only that group. All pages are fetched, so the result's Next field is
// not set.
func (c *Client) Advice(ctx context.Context, since time.Time, group string) (*api.Groups[api.GroupAdvice], error) {
	q := url.Values{}
	if !since.IsZero() {
		q.Set("since", since.UTC().Format(time.RFC3339Nano))
	}
	if group != "" {
		q.Set("group", group)
	}
	l, err := fetch(ctx, c, "/advice", q, nil, by(func(g *api.GroupAdvice) string { return g.Group }),
		withMoreRebalances)
	if err != nil {
		return nil, err
	}
	return &api.Groups[api.GroupAdvice]{Groups: l.items, Completeness: l.Completeness}, nil
}

func withMoreRebalances(a, b *api.GroupAdvice) api.GroupAdvice {
	if b.Rebalances > a.Rebalances {
		return *b
	}
	return *a
}

package ask

import (
	"context"
	"net/url"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/web/api"
)

// Coverage returns how far back the history is complete, for one group or, if group is empty, for all groups.
func (c *Client) Coverage(ctx context.Context, group string) (*api.Coverage, error) {
	q := url.Values{}
	if group != "" {
		q.Set("group", group)
	}
	parts, _, err := split(each(ctx, c, func(ctx context.Context, s *server) (*api.Coverage, error) {
		part := new(api.Coverage)
		_, err := c.get(ctx, s, "/coverage", q, part)
		return part, err
	}))
	if err != nil {
		return nil, err
	}
	return merge.Coverage(parts...), nil
}

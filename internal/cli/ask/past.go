package ask

import (
	"context"
	"net/url"
	"time"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/web/api"
)

// Past selects a part of the history. Zero fields select the server's defaults.
type Past struct {
	Group            *string    // a group ID can be empty
	Subject          subject.ID // a broker, a topic or the cluster, instead of Group
	Incident         string
	At, Since, Until time.Time
}

func (p *Past) values() url.Values {
	q := url.Values{}
	for name, at := range map[string]time.Time{"at": p.At, "since": p.Since, "until": p.Until} {
		if !at.IsZero() {
			q.Set(name, at.UTC().Format(time.RFC3339Nano))
		}
	}
	if p.Group != nil {
		q.Set("group", *p.Group)
	}
	if !p.Subject.IsGroup() {
		q.Set(p.Subject.Parameter())
	}
	if p.Incident != "" {
		q.Set("incident", p.Incident)
	}
	return q
}

// Lag returns a group's lag between two times, oldest first.
func (c *Client) Lag(ctx context.Context, which Past) ([]api.LagSpan, error) {
	lists, _, err := split(each(ctx, c, func(ctx context.Context, s *server) ([]api.LagSpan, error) {
		var h api.LagHistory
		_, err := c.get(ctx, s, "/lag", which.values(), &h)
		return h.Spans, err
	}))
	return merge.LagSpans(lists...), err
}

// Report returns the report of the server that reaches the most peers, because texts cannot be merged.
func (c *Client) Report(ctx context.Context, which Past) (*api.Report, error) {
	return mostComplete(ctx, c, "/report", which.values(), func(r *api.Report) int { return len(r.Missing) })
}

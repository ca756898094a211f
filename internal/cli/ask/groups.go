package ask

import (
	"context"
	"net/url"

	"github.com/kraftside/kraftside/internal/answer/groupfilter"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// Query filters groups. Each field uses the syntax of api.ParseFilter or groupfilter.ParseSelector, except for Topic, which
// is a name. An empty field matches all groups.
type Query struct{ Verdict, Type, State, Match, Severity, Kind, Label, Topic string }

// Groups returns the groups that match q, sorted by ID. All pages are fetched, so the result's Next field is not set.
func (c *Client) Groups(ctx context.Context, q Query) (*api.Groups[api.Group], error) {
	if _, err := groupfilter.ParseSelector(q.Severity, q.Kind, q.Label); err != nil {
		return nil, err
	}
	selected := url.Values{}
	for name, value := range map[string]string{
		"verdict": q.Verdict, "type": q.Type, "state": q.State, "match": q.Match,
		"severity": q.Severity, "kind": q.Kind, "label": q.Label, "topic": q.Topic,
	} {
		if value != "" {
			selected.Set(name, value)
		}
	}
	return c.groups(ctx, "/groups", selected)
}

// Verify returns the groups whose hash verdict is neither "match" nor "none", sorted by ID. The result's Next field is
// not set.
func (c *Client) Verify(ctx context.Context) (*api.Groups[api.Group], error) {
	return c.groups(ctx, "/verify", nil)
}

func (c *Client) groups(ctx context.Context, path string, q url.Values) (*api.Groups[api.Group], error) {
	l, err := fetch(ctx, c, path, q, nil, by(groupName), newerGroup)
	if err != nil {
		return nil, err
	}
	return &api.Groups[api.Group]{Groups: l.items, Completeness: l.Completeness}, nil
}

func groupName(g *api.Group) string { return g.Group }

// newerGroup returns the more recent of two views of a group. Two sidecars may report the same group while its
// coordinator moves.
func newerGroup(a, b *api.Group) api.Group {
	if b.ReadAt.After(a.ReadAt) || !a.ReadAt.After(b.ReadAt) && len(b.NotCurrent) == 0 && len(a.NotCurrent) > 0 {
		return *b
	}
	return *a
}

func offset(o *kafka.Offset) kafka.Offset {
	if o == nil {
		return kafka.UnknownOffset
	}
	return *o
}

// Group returns one group. If no server has it, the error's exit code is NotFound if the group is known not to exist,
// and Incomplete if a sidecar that might have it did not respond.
func (c *Client) Group(ctx context.Context, id string) (*api.Group, error) {
	if err := c.checkSameCluster(ctx); err != nil {
		return nil, err
	}
	var best *api.Group
	var errs []error
	for _, r := range each(ctx, c, func(ctx context.Context, s *server) (*api.Group, error) {
		g := new(api.Group)
		_, err := c.post(ctx, s, "/groups/"+api.PathElement(id), nil, c.evidence.forGroup, g)
		return g, err
	}) {
		switch {
		case r.err != nil:
			errs = append(errs, r.err)
		case best == nil:
			best = r.answer
		default:
			best = new(newerGroup(best, r.answer))
		}
	}
	if best != nil {
		return best, nil
	}
	return nil, pickError(errs)
}

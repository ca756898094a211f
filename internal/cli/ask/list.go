package ask

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/whatif/safety"
	"github.com/kraftside/kraftside/web/api"
)

// page is one page of a list of groups, topics, rebalances, changes, offset events or incidents.
type page[E any] struct {
	Groups       []E `json:"groups"`
	Topics       []E `json:"topics"`
	Rebalances   []E `json:"rebalances"`
	Changes      []E `json:"changes"`
	OffsetEvents []E `json:"offsetEvents"`
	Incidents    []E `json:"incidents"`
	// Examined, DeletedTopics and Harm are set only for predictions, and are the same on every page.
	Examined      []api.Examined     `json:"examined"`
	DeletedTopics []api.DeletedTopic `json:"deletedTopics"`
	api.Harm
	// Safety and Copying are set only on the first page of a prediction.
	Safety  *api.Safety  `json:"safety"`
	Copying *api.Copying `json:"copying"`
	api.Completeness
	Next string `json:"next"`
}

// list is the concatenation of all pages.
type list[E any] struct {
	items    []E
	examined []api.Examined
	deleted  []api.DeletedTopic
	harm     api.Harm
	safety   *api.Safety
	copying  *api.Copying
	api.Completeness
}

var (
	errOrder = errors.New("invalid response: the list is out of order")
	errEmpty = errors.New("invalid response: received an empty page before the last page")
	errLong  = errors.New("the list is too long; narrow the query")
)

// order compares two list elements. It returns a negative number if a comes first, and 0 if both describe the same
// object.
type order[E any] func(a, b *E) int

// by returns an order that compares elements by the string that the name function returns.
func by[E any](name func(*E) string) order[E] {
	return func(a, b *E) int { return cmp.Compare(name(a), name(b)) }
}

// pages fetches all pages of a list from one server. The list must be strictly ordered, so that endless pagination can
// be detected. If sent is not nil, it is used as the body of every request.
func pages[E any](
	ctx context.Context, c *Client, s *server, path string, q url.Values, sent []byte, o order[E],
) (*list[E], error) {
	all, total := &list[E]{items: []E{}}, int64(0)
	q.Set("limit", "1000")
	for first := true; ; first = false {
		var p page[E]
		size, err := c.post(ctx, s, path, q, sent, &p)
		if err != nil {
			return nil, err
		}
		items := slices.Concat(p.Groups, p.Topics, p.Rebalances, p.Changes, p.OffsetEvents, p.Incidents)
		total += size
		// Without these checks, a server that repeats a page would cause an infinite loop.
		if !isAscending(all.items, items, o) {
			err = errOrder
		} else if p.Next != "" && len(items) == 0 {
			err = errEmpty
		} else if p.Next != "" && total > c.maxList {
			err = errLong
		}
		if err != nil {
			return nil, cli.Errorf(cli.Failed, "query %s for %s: %w", s, path[1:], err)
		}
		all.items = append(all.items, items...)
		all.examined = merge.Examined(all.examined, p.Examined)
		all.harm, all.deleted = p.Harm, p.DeletedTopics
		if all.join(&p.Completeness, first); first {
			all.safety, all.copying = p.Safety, p.Copying
		}
		if p.Next == "" {
			return all, nil
		}
		q.Set("after", p.Next)
	}
}

// isAscending reports whether the concatenation of items and more is strictly ascending in order o. items must already
// be strictly ascending.
func isAscending[E any](items, more []E, o order[E]) bool {
	for i := range more {
		switch {
		case i > 0 && o(&more[i-1], &more[i]) >= 0:
			return false
		case i == 0 && len(items) > 0 && o(&items[len(items)-1], &more[0]) >= 0:
			return false
		}
	}
	return true
}

// join merges the completeness information of another page into l. first is true for the first page.
func (l *list[E]) join(p *api.Completeness, first bool) {
	if first {
		l.Completeness = *p
		return
	}
	l.Missing = slices.Concat(l.Missing, p.Missing)
	slices.SortStableFunc(l.Missing, func(a, b api.Missing) int { return cmp.Compare(a.Broker, b.Broker) })
	l.Missing = slices.CompactFunc(l.Missing, func(a, b api.Missing) bool {
		return a.Broker == b.Broker && a.Host == b.Host
	})
	l.NotCurrent = merge.NotCurrent(l.NotCurrent, p.NotCurrent)
	l.Loading = slices.Concat(l.Loading, p.Loading)
	slices.SortStableFunc(l.Loading, func(a, b api.Loading) int { return cmp.Compare(a.Partition, b.Partition) })
	l.Loading = slices.CompactFunc(l.Loading, func(a, b api.Loading) bool { return a.Partition == b.Partition })
}

// fetch fetches a list from every server and merges the lists. If an element appears in more than one list, pick
// chooses the version to keep.
func fetch[E any](
	ctx context.Context, c *Client, path string, q url.Values, sent []byte, o order[E], pick func(a, b *E) E,
) (*list[E], error) {
	if err := c.checkSameCluster(ctx); err != nil {
		return nil, err
	}
	results := each(ctx, c, func(ctx context.Context, s *server) (*list[E], error) {
		// Each server has its own pagination cursor, so copy the parameters.
		own := url.Values{}
		maps.Copy(own, q)
		return pages(ctx, c, s, path, own, sent, o)
	})
	return mergeResults(ctx, c, results, o, pick)
}

// mergeResults merges the servers' lists and their completeness information.
func mergeResults[E any](
	ctx context.Context, c *Client, results []result[*list[E]], o order[E], pick func(a, b *E) E,
) (*list[E], error) {
	lists, unresponsive, err := split(results)
	if err != nil {
		return nil, err
	}
	out := lists[0]
	if len(lists) > 1 {
		lacking := make([]*api.Completeness, len(lists))
		for i, l := range lists {
			lacking[i] = &l.Completeness
		}
		out = &list[E]{items: mergePages(lists, o, pick), deleted: out.deleted, Completeness: c.complete(ctx, lacking)}
		outdated := false
		for _, l := range lists {
			out.examined = merge.Examined(out.examined, l.examined)
			out.deleted = merge.DeletedTopics(out.deleted, l.deleted)
			if safety.Prefer(out.safety, l.safety) != out.safety {
				out.safety, out.copying = l.safety, l.copying
			}
			// Only a prediction has outages.
			if l.harm.Outages != nil && (out.harm.Outages == nil || outdated) {
				out.harm = l.harm
				outdated = slices.ContainsFunc(l.NotCurrent,
					func(n api.NotCurrent) bool { return n.Log == api.LogMetadata })
			}
		}
	}
	out.Missing = append(out.Missing, unresponsive...)
	return out, nil
}

// mergePages merges several lists in order o. If an element appears in more than one list, pick chooses the version to keep.
func mergePages[E any](lists []*list[E], o order[E], pick func(a, b *E) E) []E {
	all, merged := []E{}, []E{}
	for _, l := range lists {
		all = append(all, l.items...)
	}
	slices.SortStableFunc(all, func(a, b E) int { return o(&a, &b) })
	for i := range all {
		if last := len(merged) - 1; last >= 0 && o(&merged[last], &all[i]) == 0 {
			merged[last] = pick(&merged[last], &all[i])
			continue
		}
		merged = append(merged, all[i])
	}
	return merged
}

// mostComplete queries every server, and returns the first response with the fewest gaps.
func mostComplete[T any](ctx context.Context, c *Client, path string, q url.Values, gaps func(*T) int) (best *T, err error) {
	if err := c.checkSameCluster(ctx); err != nil {
		return nil, err
	}
	all, _, err := split(each(ctx, c, func(ctx context.Context, s *server) (*T, error) {
		response := new(T)
		_, err := c.get(ctx, s, path, q, response)
		return response, err
	}))
	for _, response := range all {
		if best == nil || gaps(response) < gaps(best) {
			best = response
		}
	}
	return best, err
}

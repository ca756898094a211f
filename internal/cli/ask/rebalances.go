package ask

import (
	"context"
	"net/url"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/web/api"
)

// Rebalances specifies which rebalances of a group to fetch.
type Rebalances struct {
	Last  int       // 0 means the sidecar's limit
	Since time.Time // zero means no limit
	Epoch int32     // negative means any epoch
}

// Rebalances returns the selected rebalances of a group, newest first. The error's exit code is NotFound if no sidecar
// has the group, and Incomplete if a sidecar that did not respond may have it.
func (c *Client) Rebalances(ctx context.Context, group string, which Rebalances) (*api.Rebalances, error) {
	if err := c.checkSameCluster(ctx); err != nil {
		return nil, err
	}
	q := url.Values{}
	if which.Last > 0 {
		q.Set("last", strconv.Itoa(which.Last))
	}
	if !which.Since.IsZero() {
		q.Set("since", which.Since.UTC().Format(time.RFC3339Nano))
	}
	if which.Epoch >= 0 {
		q.Set("epoch", strconv.Itoa(int(which.Epoch)))
	}
	answers, missing, err := split(each(ctx, c, func(ctx context.Context, s *server) (*api.Rebalances, error) {
		a := new(api.Rebalances)
		_, err := c.post(ctx, s, "/groups/"+api.PathElement(group)+"/rebalances", q, c.evidence.forRebalances, a)
		return a, err
	}))
	if err != nil {
		return nil, err
	}
	out := merge.Histories(group, answers, func(list []api.Rebalance) []api.Rebalance {
		if which.Last > 0 {
			return list[:min(len(list), which.Last)]
		}
		return list
	})
	var all []*api.Completeness
	for _, a := range answers {
		all = append(all, &a.Completeness)
	}
	if out.Completeness = *all[0]; len(all) > 1 {
		out.Completeness = c.complete(ctx, all)
	}
	out.Missing = append(out.Missing, missing...)
	return out, nil
}

// AllRebalances returns every group's rebalances that started at or after since, newest first. A zero time means no
// limit. All pages are fetched, so the result's Next field is not set.
func (c *Client) AllRebalances(ctx context.Context, since time.Time) (*api.RebalanceList, error) {
	q := url.Values{}
	if !since.IsZero() {
		q.Set("since", since.UTC().Format(time.RFC3339Nano))
	}
	l, err := fetch(ctx, c, "/rebalances", q, nil, merge.NewestFirst, moreCompleteRebalance)
	if err != nil {
		return nil, err
	}
	return &api.RebalanceList{Rebalances: l.items, Completeness: l.Completeness}, nil
}

// moreCompleteRebalance returns the more complete of two versions of the same rebalance.
func moreCompleteRebalance(a, b *api.Rebalance) api.Rebalance {
	return merge.Rebalances([]api.Rebalance{*a}, []api.Rebalance{*b})[0]
}

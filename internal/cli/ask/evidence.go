package ask

import (
	"context"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/web/api"
)

// Evidence returns the evidence of the server that knows the most, because rankings cannot be merged. Its text has the zone of now.
func (c *Client) Evidence(ctx context.Context, which Past, now time.Time) (best *api.EvidenceReport, err error) {
	if err := c.checkSameCluster(ctx); err != nil {
		return nil, err
	}
	q := which.values()
	_, offset := now.Zone()
	q.Set("utcOffset", strconv.Itoa(offset/60))
	all, _, err := split(each(ctx, c, func(ctx context.Context, s *server) (*api.EvidenceReport, error) {
		e := new(api.EvidenceReport)
		_, err := c.get(ctx, s, "/evidence", q, e)
		return e, err
	}))
	gaps := func(e *api.EvidenceReport) int { return len(e.Missing) + len(e.NotCurrent) }
	for _, e := range all {
		if best == nil || gaps(e) < gaps(best) {
			best = e
		}
	}
	return best, err
}

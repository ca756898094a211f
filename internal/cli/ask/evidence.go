package ask

import (
	"context"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/web/api"
)

// Evidence returns the evidence of the server that knows the most, because rankings cannot be merged. Its text has the zone of now.
func (c *Client) Evidence(ctx context.Context, which Past, now time.Time) (*api.EvidenceReport, error) {
	q := which.values()
	_, offset := now.Zone()
	q.Set("utcOffset", strconv.Itoa(offset/60))
	return mostComplete(ctx, c, "/evidence", q, func(e *api.EvidenceReport) int { return len(e.Missing) + len(e.NotCurrent) })
}

package ask

import (
	"context"

	"github.com/kraftside/kraftside/web/api"
)

// Risks returns the risks as the server with the fewest gaps lists them, because fixes cannot be merged.
func (c *Client) Risks(ctx context.Context) (*api.RiskList, error) {
	return mostComplete(ctx, c, "/risks", nil, func(l *api.RiskList) int { return len(l.Missing) + len(l.NotCurrent) })
}

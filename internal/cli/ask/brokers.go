package ask

import (
	"context"
	"net/url"
	"slices"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// BrokerIDs returns the sorted IDs of the brokers that any server knows as registered.
func (c *Client) BrokerIDs(ctx context.Context) (ids []kafka.NodeID, err error) {
	results := each(ctx, c, func(ctx context.Context, s *server) (l api.BrokerList, err error) {
		_, err = c.get(ctx, s, "/brokers", nil, &l)
		return l, err
	})
	lists, _, err := split(results)
	for _, l := range lists {
		for _, b := range l.Brokers {
			ids = append(ids, b.Broker)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids), err
}

// Brokers returns the brokers with their details and sizes.
func (c *Client) Brokers(ctx context.Context) (*api.BrokerList, error) {
	q := url.Values{"detail": {"true"}, "measure": {"true"}}
	return mostComplete(ctx, c, "/brokers", q, func(l *api.BrokerList) int { return len(l.NotCurrent) })
}

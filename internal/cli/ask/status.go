package ask

import (
	"cmp"
	"context"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/facts/authority"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// Status returns the status of the first server that responds. The other servers are listed among its peers. A server
// whose scope is "all" is listed with broker ID -1.
func (c *Client) Status(ctx context.Context) (*api.Status, error) {
	if err := c.checkSameCluster(ctx); err != nil {
		return nil, err
	}
	results := each(ctx, c, func(ctx context.Context, s *server) (*named, error) {
		n := &named{host: s.base.Hostname()}
		_, err := c.get(ctx, s, "/status", nil, &n.Status)
		return n, err
	})
	all, unresponsive, err := split(results)
	if err != nil {
		return nil, err
	}
	status := all[0].Status
	freshest := all[0]
	for _, other := range all[1:] {
		if other.metadata().Fresher(freshest.metadata()) && other.Health != nil {
			freshest = other
			merge.TakeCluster(&status, &other.Status)
		}
		status.Peers = append(status.Peers, other.Peer(other.broker(), other.host))
		status.Peers = append(status.Peers, other.Peers...)
		merge.Status(&status, &other.Status)
	}
	status.Peers = distinct(status.Peers, all[0].broker())
	status.Missing = slices.DeleteFunc(status.Missing, func(m api.Missing) bool {
		return slices.ContainsFunc(status.Peers, func(p api.PeerStatus) bool { return p.Broker == m.Broker })
	})
	status.Missing = append(status.Missing, unresponsive...)
	return &status, nil
}

// named is a status together with the host that returned it.
type named struct {
	api.Status
	host string
}

func (n *named) metadata() *authority.Metadata {
	m := &authority.Metadata{Broker: n.broker(), Offset: offset(n.Metadata.Offset), Current: n.Ready, Polled: n.Metadata.Polled != nil}
	if m.Polled { // a sidecar that polls because of an unreadable record is never ready
		m.Current = n.Metadata.Problem == nil
	}
	return m
}

func (n *named) broker() kafka.NodeID {
	if n.NodeID == nil {
		return kafka.NoNode
	}
	return *n.NodeID
}

// distinct returns the peers sorted by broker ID, without duplicates and without the reporting sidecar, whose broker ID
// is own.
func distinct(peers []api.PeerStatus, own kafka.NodeID) []api.PeerStatus {
	peers = slices.DeleteFunc(peers, func(p api.PeerStatus) bool { return own != kafka.NoNode && p.Broker == own })
	slices.SortStableFunc(peers, func(a, b api.PeerStatus) int { return cmp.Compare(a.Broker, b.Broker) })
	return slices.CompactFunc(peers, func(a, b api.PeerStatus) bool {
		return a.Broker == b.Broker && (a.Broker != kafka.NoNode || a.Host == b.Host)
	})
}

package sidecar

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// These constants set the timing of the node ID check. The check is retried quickly until the broker is registered, and
// then repeated periodically because the broker may register again.
const (
	nodeCheckRetry    = 5 * time.Second
	nodeCheckInterval = time.Minute
	lookupTimeout     = 2 * time.Second
)

// The check verifies, as far as possible, that the broker with the configured node ID runs on this host. A node ID that was derived
// incorrectly from a pod name would make this process represent another broker.
var _ = declare("the node id check", withSources, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.node == kafka.NoNode {
		return nil
	}
	p, interval := hostChecker{lookup: net.DefaultResolver.LookupNetIP, here: localAddresses}, nodeCheckRetry
	take := func(ctx context.Context) {
		v := s.View()
		if cluster := v.Image.Cluster(); v.MetadataKnown() && registered(cluster, s.node) {
			interval = nodeCheckInterval
			s.wrongNodeID.Store(p.problem(ctx, cluster, s.node))
		}
	}
	return &schedule.Measurement{Every: func() time.Duration { return interval }, Take: take}
})

func registered(cluster *image.ClusterImage, id kafka.NodeID) bool {
	_, ok := cluster.Broker(id)
	return ok
}

// hostChecker determines which broker runs on this host.
type hostChecker struct {
	lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
	here   func() []netip.Addr
}

// problem returns a reason why the configured node ID is wrong, if the broker with that ID does not run on this host
// but another broker does. Otherwise it returns nil.
func (p hostChecker) problem(ctx context.Context, cluster *image.ClusterImage, id kafka.NodeID) *api.Reason {
	here := map[netip.Addr]bool{}
	for _, a := range p.here() {
		here[a.Unmap()] = true
	}
	own, _ := cluster.Broker(id)
	if p.isHere(ctx, own, func(a netip.Addr) bool { return here[a] || a.IsLoopback() }) {
		return nil
	}
	where := "an unknown address"
	if len(own.EndPoints) > 0 {
		where = own.EndPoints[0].Host
	}
	for b := range cluster.Brokers() {
		if b.ID != id && p.isHere(ctx, b, func(a netip.Addr) bool { return here[a] && !a.IsLoopback() }) {
			return &api.Reason{
				What: fmt.Sprintf("node-id is %d, but broker %d is at %s, and broker %d is on this host", id, id, where, b.ID),
				Do:   "correct node-id; until then this sidecar reports on another broker's groups",
			}
		}
	}
	return nil
}

// isHere reports whether any of a broker's endpoints resolves to an address for which isLocal returns true.
func (p hostChecker) isHere(ctx context.Context, b *image.Broker, isLocal func(netip.Addr) bool) bool {
	for _, e := range b.EndPoints {
		limited, cancel := context.WithTimeout(ctx, lookupTimeout)
		addresses, err := p.lookup(limited, "ip", e.Host)
		cancel()
		for _, a := range addresses {
			if err == nil && isLocal(a.Unmap()) {
				return true
			}
		}
	}
	return false
}

// localAddresses returns this host's addresses, or none if they cannot be determined.
func localAddresses() (all []netip.Addr) {
	list, _ := net.InterfaceAddrs() // without addresses, the check reports no problem
	for _, a := range list {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			all = append(all, prefix.Addr())
		}
	}
	return all
}

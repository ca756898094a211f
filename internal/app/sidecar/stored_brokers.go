package sidecar

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

const resolveTimeout = 3 * time.Second

// fallBackToStoredBrokers adds the brokers in the stored metadata to the bootstrap addresses, if those do not respond at
// startup. A client that has connected once knows all brokers, so this only restores what a restart has lost.
func (s *Sidecar) fallBackToStoredBrokers(ctx context.Context) {
	stored := s.View().Image
	if s.clients.brokers == nil || s.ClusterID() == "" || stored.Cluster().NumBrokers() == 0 {
		return
	}
	for {
		_, err := s.clients.clusterID(ctx)
		if err == nil || refusal.IsLogin(err) || ctx.Err() != nil {
			return
		}
		if others := otherBrokers(stored, s.config.Kafka.Bootstrap, s.node, resolver(ctx)); len(others) > 0 {
			s.log.Warn("cannot reach kafka.bootstrap; trying the other brokers in the store", "brokers", others,
				"error", refusal.Short(err))
			if err := s.clients.setSeeds(slices.Concat(others, s.config.Kafka.Bootstrap)); err != nil {
				s.log.Warn("cannot use the stored broker addresses", "error", err)
			}
			return
		}
		if pause.For(ctx, identifyInterval) != nil { // a name may not resolve yet
			return
		}
	}
}

// resolver returns a function that returns the addresses of a host, or nil if the lookup fails.
func resolver(ctx context.Context) func(host string) []string {
	return func(host string) []string {
		ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
		defer cancel()
		addresses, _ := net.DefaultResolver.LookupHost(ctx, host)
		return addresses
	}
}

// otherBrokers returns the addresses of the brokers in m that are not bootstrap brokers, on the listener of the bootstrap
// addresses. local is the broker that a loopback address refers to, or kafka.NoNode.
//
// The result is empty unless a bootstrap address belongs to one of the brokers. Otherwise the configuration may name
// another cluster by now, and its credentials must not be sent to the stored one.
func otherBrokers(m *image.MetadataImage, bootstrap []string, local kafka.NodeID, resolve func(string) []string) []string {
	isBootstrap := func(broker kafka.NodeID, host string, port uint16) bool {
		return slices.ContainsFunc(bootstrap, func(address string) bool {
			if portOf(address) != int(port) {
				return false
			}
			name, _, _ := net.SplitHostPort(address) // validated when the configuration was loaded
			if strings.EqualFold(name, host) || broker == local && isLoopback(address) {
				return true
			}
			ofBootstrap := resolve(name)
			return len(ofBootstrap) > 0 &&
				slices.ContainsFunc(resolve(host), func(ip string) bool { return slices.Contains(ofBootstrap, ip) })
		})
	}
	var listeners []string // a polled broker has one endpoint, without a name
	byListener := make(map[string][]string)
	for b := range m.Cluster().Brokers() {
		for _, e := range b.EndPoints {
			if isBootstrap(b.ID, e.Host, e.Port) {
				listeners = append(listeners, e.Name)
			} else {
				byListener[e.Name] = append(byListener[e.Name], net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))))
			}
		}
	}
	if len(listeners) == 0 {
		return nil
	}
	return byListener[listeners[0]]
}

package hostwatch

import (
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// listeners describes where a broker accepts clients and other brokers.
type listeners struct {
	// bound holds an invalid address where any local address counts.
	bound []netip.AddrPort
	// maxConnections is 0 if there is no limit, or it is unknown.
	maxConnections float64
}

// listenersOf prefers the broker's own listeners setting, because an advertised port may belong to a load balancer.
func listenersOf(v *pipeline.View, id kafka.NodeID) (l listeners) {
	b, isRegistered := v.Image.Cluster().Broker(id)
	if !isRegistered {
		return l
	}
	configs := v.Configs()
	if configs.Told.By(id) == nil { // the static settings would be another broker's
		configs.Told = nil
	}
	limit, _ := configs.Broker(id, "max.connections")
	if n, err := strconv.Atoi(limit); err == nil && n < math.MaxInt32 {
		l.maxConnections = float64(n)
	}
	all, _ := configs.Broker(id, "listeners")
	ofController, _ := configs.Broker(id, "controller.listener.names")
	if l.bound = parseListeners(all, ofController); l.bound == nil {
		for _, e := range b.EndPoints {
			l.bound = append(l.bound, netip.AddrPortFrom(netip.Addr{}, e.Port))
		}
	}
	return l
}

// parseListeners omits the listeners with some names. On a combined node, the controller counts its connections separately.
func parseListeners(setting, omitted string) (bound []netip.AddrPort) {
	omittedNames := strings.FieldsFunc(strings.ToUpper(omitted), func(r rune) bool { return r == ',' || r == ' ' })
	for _, l := range brokerconfig.ParseListeners(setting) {
		if slices.Contains(omittedNames, l.Name) {
			continue
		}
		ip, _ := netip.ParseAddr(l.Host) // a host name yields an invalid address
		if ip.IsUnspecified() {
			ip = netip.Addr{}
		}
		bound = append(bound, netip.AddrPortFrom(ip.Unmap().WithZone(""), l.Port))
	}
	return bound
}

// has reports whether a socket's local address belongs to one of the listeners.
func (l listeners) has(local netip.AddrPort) bool {
	return slices.ContainsFunc(l.bound, func(b netip.AddrPort) bool {
		return b.Port() == local.Port() && (!b.Addr().IsValid() || b.Addr() == local.Addr())
	})
}

// Package loopback decides which source addresses identify a client on the same host.
package loopback

import "net/netip"

// IsLocalClient reports whether remote, an IP address with a port, is 127.0.0.1 (also in its IPv4-mapped form) or ::1.
// The rest of 127.0.0.0/8 does not count, because proxies use it for remote clients: Istio connects from 127.0.0.6.
func IsLocalClient(remote string) bool {
	source, err := netip.ParseAddrPort(remote)
	addr := source.Addr().Unmap()
	return err == nil && (addr == netip.AddrFrom4([4]byte{127, 0, 0, 1}) || addr == netip.IPv6Loopback())
}

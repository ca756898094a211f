// Package loopback decides whether a client is on the same host, and whether it may be trusted for that reason.
package loopback

import (
	"errors"
	"net/netip"
)

// ErrRemote means that a connection does not come from 127.0.0.1 or ::1.
var ErrRemote = errors.New("the client does not connect from 127.0.0.1 or ::1")

// CheckClient returns an error unless the TCP connection from remote to local, both IP addresses with ports, comes from
// root or from this process's user on this host. Those users can read the process's files and memory anyway. Any other
// local user may be a proxy for remote clients, or may lack the ACLs for the data.
//
// On systems other than Linux, each call runs lsof, and root is accepted only if this process runs as root.
func CheckClient(remote, local string) error {
	if !IsLocalClient(remote) {
		return ErrRemote
	}
	return checkOwner(remote, local)
}

// IsLocalClient reports whether remote, an IP address with a port, is 127.0.0.1 (also in its IPv4-mapped form) or ::1.
// The rest of 127.0.0.0/8 does not count, because proxies use it for remote clients: Istio connects from 127.0.0.6.
func IsLocalClient(remote string) bool {
	source, err := netip.ParseAddrPort(remote)
	addr := source.Addr().Unmap()
	return err == nil && (addr == netip.AddrFrom4([4]byte{127, 0, 0, 1}) || addr == netip.IPv6Loopback())
}

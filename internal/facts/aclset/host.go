package aclset

import (
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// Host is the address of a client.
type Host struct {
	addr netip.Addr // without a zone, and never IPv4-mapped
	text string     // as Java's InetAddress.getHostAddress formats it
}

// HostOf returns the host of a connection's remote address.
func HostOf(a net.Addr) Host {
	tcp, ok := a.(*net.TCPAddr)
	if !ok {
		return Host{}
	}
	addr := tcp.AddrPort().Addr().Unmap()
	if !addr.Is6() {
		return Host{addr: addr, text: addr.String()}
	}
	// Java does not compress runs of zeros: ::1 is 0:0:0:0:0:0:0:1.
	bytes, groups := addr.As16(), make([]string, 8)
	for i := range groups {
		groups[i] = fmt.Sprintf("%x", uint16(bytes[2*i])<<8|uint16(bytes[2*i+1]))
	}
	text := strings.Join(groups, ":")
	if addr.Zone() != "" {
		text += "%" + addr.Zone()
	}
	return Host{addr: addr.WithZone(""), text: text}
}

// hostPattern is the parsed host field of an ACL. The zero value matches every client.
type hostPattern struct {
	// address is compared as text, as Kafka does, so it only matches in Java's spelling.
	address string
	// network is valid if the host is an address range (KIP-1276). It only contains addresses of its own family.
	network netip.Prefix
}

func (p *hostPattern) matches(client Host) bool {
	if p.network.IsValid() {
		return p.network.Contains(client.addr)
	}
	return p.address == "" || p.address == client.text
}

// These regular expressions match an IPv4 address and its prefix length, as in Kafka's CidrUtils, which allows leading
// zeros and reads the numbers as decimal.
var (
	ipv4Address = regexp.MustCompile(`^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$`)
	ipv4Length  = regexp.MustCompile(`^\d{1,2}$`)
)

// parseHostPattern parses the host of an ACL. It returns false unless host is the wildcard, an IP address or a CIDR
// range.
func parseHostPattern(host string) (hostPattern, bool) {
	if host == wildcard {
		return hostPattern{}, true
	}
	address, length, isRange := strings.Cut(host, "/")
	addr, ok := parseAddress(address)
	if !ok {
		return hostPattern{}, false
	}
	if !isRange {
		return hostPattern{address: host}, true
	}
	bits, err := strconv.Atoi(length)
	network := netip.PrefixFrom(addr, bits)
	// Kafka rejects ranges of IPv4-mapped addresses.
	if err != nil || !network.IsValid() || addr.Is4In6() || addr.Is4() && !ipv4Length.MatchString(length) {
		return hostPattern{}, false
	}
	return hostPattern{network: network}, true
}

// parseAddress parses an IP address. It rejects an address with a zone, which names an interface of the broker's host.
func parseAddress(text string) (netip.Addr, bool) {
	if octets := ipv4Address.FindStringSubmatch(text); octets != nil {
		var bytes [4]byte
		for i, octet := range octets[1:] {
			n, err := strconv.ParseUint(octet, 10, 8)
			if err != nil {
				return netip.Addr{}, false
			}
			bytes[i] = byte(n)
		}
		return netip.AddrFrom4(bytes), true
	}
	if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") {
		text = text[1 : len(text)-1]
	}
	addr, err := netip.ParseAddr(text)
	return addr, err == nil && addr.Is6() && addr.Zone() == ""
}

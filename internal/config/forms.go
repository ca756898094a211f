package config

import (
	"math"
	"math/big"
	"net"
	"net/url"
	"regexp"
	"strconv"
	"strings"
)

// Bytes is a non-negative size in bytes.
type Bytes int64

// MiB is 1024 * 1024 bytes.
const MiB Bytes = 1 << 20

// units are the size suffixes, largest first within each family. They are case-insensitive, so "10mb" is valid.
var units = []struct {
	name  string
	bytes Bytes
}{
	{"TiB", 1 << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10},
	{"TB", 1e12}, {"GB", 1e9}, {"MB", 1e6}, {"KB", 1e3}, {"B", 1},
	// Kubernetes suffixes, which omit the B.
	{"Ti", 1 << 40}, {"Gi", 1 << 30}, {"Mi", 1 << 20}, {"Ki", 1 << 10}, {"T", 1e12}, {"G", 1e9}, {"M", 1e6}, {"K", 1e3},
}

// parseBytes parses a size with an optional unit. The result must be a whole number of bytes.
func parseBytes(s string) (Bytes, bool) {
	s = strings.TrimSpace(s)
	number, unit := s, Bytes(1)
	for _, u := range units {
		if n := len(s) - len(u.name); n >= 0 && strings.EqualFold(s[n:], u.name) {
			number, unit = strings.TrimRight(s[:n], " "), u.bytes
			break
		}
	}
	if whole, fraction, found := strings.Cut(number, "."); found {
		return parseFraction(whole, fraction, unit)
	}
	n, err := strconv.ParseUint(number, 10, 63)
	if err != nil || n > math.MaxInt64/uint64(unit) {
		return 0, false
	}
	return Bytes(n) * unit, true
}

// parseFraction parses a size with a decimal point, such as 1.5GiB.
func parseFraction(whole, fraction string, unit Bytes) (Bytes, bool) {
	digits := "0" + whole + fraction
	if strings.Trim(digits, "0123456789") != "" || len(whole+fraction) > 30 {
		return 0, false
	}
	n, _ := new(big.Int).SetString(digits, 10) // only digits, as checked above
	divisor := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(len(fraction))), nil)
	n, remainder := n.QuoRem(n.Mul(n, big.NewInt(int64(unit))), divisor, new(big.Int))
	return Bytes(n.Int64()), remainder.Sign() == 0 && n.IsInt64()
}

// String formats b in the largest unit that divides it exactly. parseBytes accepts the result.
func (b Bytes) String() string {
	name, size := "", Bytes(1)
	for _, u := range units {
		if b != 0 && b%u.bytes == 0 && u.bytes > size {
			name, size = u.name, u.bytes
		}
	}
	return strconv.FormatInt(int64(b/size), 10) + name
}

// hostPort reports whether s is HOST:PORT. An IPv6 host is in brackets.
func hostPort(s string) bool {
	host, port, err := net.SplitHostPort(s)
	return err == nil && host != "" && !strings.ContainsAny(host, " \t/@") && portNumber(port, 1)
}

// listenerName matches a listener prefix such as the PLAINTEXT:// in PLAINTEXT://b:9092. kraftside ignores this
// server.properties syntax in addresses, as Kafka's clients do.
var listenerName = regexp.MustCompile(`^[0-9A-Za-z_.-]*://`)

// serverAddress parses HOST:PORT, ignoring any listener prefix.
func serverAddress(s string) (string, bool) {
	s = listenerName.ReplaceAllString(s, "")
	return s, hostPort(s)
}

// controllerAddress parses [ID@]HOST:PORT, ignoring any listener prefix.
func controllerAddress(s string) (string, bool) {
	s = listenerName.ReplaceAllString(s, "")
	id, at, found := strings.Cut(s, "@")
	if !found {
		return s, hostPort(s)
	}
	_, err := strconv.ParseUint(id, 10, 31)
	return s, err == nil && hostPort(at)
}

// listenAddress parses [HOST]:PORT. Port 0 selects a free port. A bare port, or the host *, means all interfaces.
func listenAddress(s string) (string, bool) {
	s = strings.TrimPrefix(strings.TrimSpace(s), "*")
	if portNumber(s, 0) {
		s = ":" + s
	}
	_, port, err := net.SplitHostPort(s)
	return s, err == nil && portNumber(port, 0)
}

func portNumber(s string, least uint64) bool {
	n, err := strconv.ParseUint(s, 10, 16)
	return err == nil && n >= least
}

// peerTemplate reports whether s is empty or is an address template that expands to a different valid address for each
// broker.
func peerTemplate(s string) bool {
	if s == "" {
		return true
	}
	filled := strings.NewReplacer("{host}", "h", "{id}", "1").Replace(s)
	return filled != s && !strings.ContainsAny(filled, "{}") && (hostPort(filled) || hostPort(filled+":1"))
}

// IsOTLPEndpoint reports whether s is empty, or an HTTP URL with no part that could hold a secret.
func IsOTLPEndpoint(s string) bool {
	u, err := url.Parse(s)
	return s == "" ||
		err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Hostname() != "" && u.User == nil &&
			u.RawQuery == "" && u.Fragment == "" && (u.Port() == "" || portNumber(u.Port(), 1))
}

package web

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// Peers configures how to reach the sidecars of other brokers. Those sidecars are assumed to be configured like this
// one. See client.connect for how requests to them are secured.
type Peers struct {
	// Listener names the broker listener whose host the sidecars run on. It may be empty if all of a broker's listeners
	// are on the same host.
	Listener string
	// Port is the port that this sidecar listens on. Peers are expected on the same port.
	Port int
	// Address, if set, is a template for a peer's HOST or HOST:PORT. {host} expands to the broker's host and {id} to
	// its node ID.
	Address string
	// Timeout is the overall timeout for querying all peers concurrently. The default is 2 s.
	Timeout time.Duration
}

const (
	defaultPeerTimeout = 2 * time.Second

	// maxPeerRequests limits the concurrent peer requests made for one response.
	maxPeerRequests = 64

	// maxPeerBytes limits the size of one peer's response. Peers stay within their share of maxPageBytes unless a
	// single group exceeds it. A group of 2,000 members that consume 20,000 partitions takes 8 MB, and more than twice
	// that if each member lists 200 subscribed topics.
	maxPeerBytes = 64 << 20
)

// peer is the sidecar of a broker.
type peer struct {
	broker  kafka.NodeID
	host    string
	address string // HOST:PORT
}

var (
	errAddress    = errors.New("peers.address: expected HOST or HOST:PORT, where {host} and {id} are replaced with the broker's host and id")
	errNoPort     = errors.New("the broker's sidecar port is not known; set peers.address")
	errNoListener = errors.New("the broker has no such listener; set peers.listener or peers.address")
	errWhichHost  = errors.New("the broker's listeners are on different hosts; set peers.listener or peers.address")
	errBadHost    = errors.New("invalid host")
)

func (o *Peers) validate() error {
	if o.Timeout == 0 {
		o.Timeout = defaultPeerTimeout
	}
	if o.Address == "" {
		return nil
	}
	if _, err := o.locate(1, "host"); errors.Is(err, errBadHost) {
		return fmt.Errorf("%w: %q", errAddress, o.Address)
	}
	return nil
}

// find returns the sidecars of all registered brokers except the local broker, ordered by broker ID. Sidecars whose
// address cannot be derived from the broker's registration are returned in missing. If the scope is pipeline.All, this
// sidecar covers every group by itself, so both results are nil.
func (o *Peers) find(v *pipeline.View) (found []peer, missing []api.Missing) {
	if v.Scope == pipeline.All {
		return nil, nil
	}
	for b := range v.Image.Cluster().Brokers() {
		if b.ID == v.NodeID {
			continue
		}
		p, err := o.sidecarOf(v, b)
		if err != nil {
			missing = append(missing, api.Missing{Broker: b.ID, Host: p.host, Error: err.Error()})
			continue
		}
		found = append(found, p)
	}
	return found, missing
}

// sidecarOf returns the peer that represents broker b's sidecar, or an error if its address cannot be determined.
func (o *Peers) sidecarOf(v *pipeline.View, b *image.Broker) (p peer, err error) {
	p.broker = b.ID
	if p.host, err = o.hostOf(b); errors.Is(err, errNoListener) && v.Image.Provenance().Polled() {
		if host := advertisedHost(v.BrokerConfigs, b.ID, o.Listener); host != "" {
			p.host, err = host, nil
		}
	}
	if err == nil {
		p.address, err = o.locate(b.ID, p.host)
	}
	return p, err
}

// advertisedHost returns the host of a listener in a broker's advertised.listeners, or "".
func advertisedHost(configs *brokerconfig.Told, broker kafka.NodeID, listener string) string {
	if configs.By(broker) == nil { // Of would return another broker's value
		return ""
	}
	for _, c := range configs.Of(broker, "advertised.listeners") {
		for entry := range strings.SplitSeq(c.Value, ",") {
			if name, address, _ := strings.Cut(strings.TrimSpace(entry), "://"); strings.EqualFold(name, listener) {
				host, _, _ := net.SplitHostPort(address) // empty after an error
				return host
			}
		}
	}
	return ""
}

// Host returns the host of broker b's sidecar. If that host cannot be determined, Host falls back to the host of one of
// the broker's listeners, so callers must not send secrets to the result.
func (o *Peers) Host(b *image.Broker) string {
	host, err := o.hostOf(b)
	if err == nil && o.Address != "" {
		at := *o
		at.Port = 1 // any port will do, since only the host is needed
		if address, wrong := at.locate(b.ID, host); wrong == nil {
			host, _, err = net.SplitHostPort(address)
		}
	}
	if err != nil && len(b.EndPoints) > 0 {
		return b.EndPoints[0].Host
	}
	return host
}

// hostOf returns the host of b's sidecar. It never guesses, because without a token nothing verifies the peer.
func (o *Peers) hostOf(b *image.Broker) (host string, err error) {
	if o.Address != "" && !strings.Contains(o.Address, "{host}") {
		return "", nil // the address does not depend on the host
	}
	for _, e := range b.EndPoints {
		switch {
		case o.Listener == e.Name:
			return e.Host, nil
		case o.Listener == "" && host != "" && host != e.Host:
			return "", errWhichHost
		case o.Listener == "":
			host = e.Host
		}
	}
	if host == "" {
		return "", fmt.Errorf("listener %.100q: %w", o.Listener, errNoListener)
	}
	return host, nil
}

// locate returns the address of a broker's sidecar.
func (o *Peers) locate(id kafka.NodeID, host string) (address string, err error) {
	port := strconv.Itoa(o.Port)
	if o.Address != "" {
		// An IPv6 address needs brackets before a port.
		if strings.Contains(host, ":") {
			host = "[" + host + "]"
		}
		host = strings.NewReplacer("{host}", host, "{id}", nodeText(id)).Replace(o.Address)
		if h, p, err := net.SplitHostPort(host); err == nil {
			host, port = h, p
		}
		host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	}
	if !isHost(host) {
		return "", fmt.Errorf("%w: %.100q", errBadHost, host)
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil {
		return "", fmt.Errorf("%w: port %.20q", errBadHost, port)
	} else if n == 0 {
		return "", errNoPort
	}
	return net.JoinHostPort(host, port), nil
}

// isHost reports whether s, which comes from a broker registration, can be used in a URL without being parsed as
// anything but the host.
func isHost(s string) bool {
	if strings.Contains(s, ":") {
		_, err := netip.ParseAddr(s)
		return err == nil
	}
	return s != "" && len(s) <= 255 && strings.IndexFunc(s, func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune(".-_", r))
	}) < 0
}

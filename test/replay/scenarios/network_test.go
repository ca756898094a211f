//go:build unix

package scenarios

import (
	"fmt"
	"net"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/proxy"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// network gives each broker two more plaintext listeners, which it advertises behind proxies. Their clients appear to run
// on other hosts, and can be cut off from one broker.
type network struct{ remote, blocked *site }

// site is one listener on all brokers. Its slices are indexed by the broker ID minus 1.
type site struct {
	listener, host    string
	bound, advertised []string
	proxies           []*proxy.Proxy
}

func newNetwork(t *testing.T, brokers int) *network {
	return &network{newSite(t, "REMOTE", "127.0.0.2", brokers), newSite(t, "BLOCKED", "127.0.0.3", brokers)}
}

func newSite(t *testing.T, listener, host string, brokers int) *site {
	s := &site{listener: listener, host: host}
	for range brokers {
		bound, advertised, p := freeAddress(t), freeAddress(t), proxy.New(t)
		p.Source = &net.TCPAddr{IP: net.ParseIP(host)}
		p.TCP(advertised, bound)
		s.bound, s.advertised, s.proxies = append(s.bound, bound), append(s.advertised, advertised), append(s.proxies, p)
	}
	return s
}

func freeAddress(t *testing.T) string {
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	return fmt.Sprint("127.0.0.1:", ports[0])
}

// addListeners implements realkafka.Config.EditBroker.
func (n *network) addListeners(id int32, properties map[string]string) {
	for _, s := range []*site{n.remote, n.blocked} {
		s.addListener(id, properties)
	}
}

// addListener adds the site's listener to a broker's properties. It replaces a listener with the same name, and keeps its protocol.
func (s *site) addListener(id int32, properties map[string]string) {
	existing := regexp.MustCompile("," + s.listener + "://[^,]+")
	if !existing.MatchString(properties["listeners"]) {
		properties["listener.security.protocol.map"] += "," + s.listener + ":PLAINTEXT"
	}
	for key, addresses := range map[string][]string{"listeners": s.bound, "advertised.listeners": s.advertised} {
		properties[key] = existing.ReplaceAllString(properties[key], "") + "," + s.listener + "://" + addresses[id-1]
	}
}

// seeds returns the site's bootstrap servers.
func (s *site) seeds() []string { return []string{s.advertised[witness-1]} }

//go:build e2e && linux

package notifications

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/dns/dnsmessage"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/testbed"
)

// TestClusteredAlertmanagers fires and resolves one alert at two replicas behind one DNS name. Their receiver must get
// one page and one resolution.
func TestClusteredAlertmanagers(t *testing.T) {
	pager, port, gossip := newReceiver(t, "pager", decodeAlertmanager), testbed.FreePort(t), testbed.FreePort(t)
	var replicas []string
	for _, n := range []int{2, 3} { // on 127.0.0.1, FreePort holds the UDP port that gossip needs
		replicas = append(replicas, startReplica(t, filepath.Join(t.TempDir(), "log"), pager.URL,
			fmt.Sprintf("127.0.0.%d:%d", n, port),
			fmt.Sprintf("--cluster.listen-address=127.0.0.%d:%d", n, gossip),
			fmt.Sprintf("--cluster.advertise-address=127.0.0.%d:%d", n, gossip),
			fmt.Sprintf("--cluster.peer=127.0.0.%d:%d", 5-n, gossip)))
	}
	awaitMetric := func(series string, atLeast int) {
		for _, replica := range replicas {
			await.Until(t, fmt.Sprintf("%s is at least %d", series, atLeast), func() error {
				if value, err := sumOfSeries(replica, series); err != nil || value < atLeast {
					return fmt.Errorf("the value is %d, error %v; the pager has received %v", value, err, pager.All())
				}
				return nil
			})
		}
	}
	awaitMetric("alertmanager_cluster_members", 2)
	serveHeadlessService(t, [4]byte{127, 0, 0, 2}, [4]byte{127, 0, 0, 3})

	c := config.Default().Notify
	c.For, c.Alertmanager.URL = 0, config.Secret(fmt.Sprintf("http://alertmanager-operated.test:%d/%s", port, secret))
	var numSent atomic.Int64
	count := func(_, result string, messages int) {
		if result == "sent" {
			numSent.Add(int64(messages))
		}
	}
	n := notify.New(notify.Options{Config: &c, Log: slog.New(slog.DiscardHandler), Count: count})
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for _, send := range n.Senders() {
		running.Go(func() { send(t.Context()) })
	}
	problem, ends := context.WithCancel(t.Context())
	defer ends()
	running.Go(func() {
		stuck := notify.Key{Class: notify.Finding, Cluster: clusterName, Kind: "stuck", Group: "g"}
		for pause.For(t.Context(), time.Second) == nil {
			var active []notify.Alert
			if problem.Err() == nil {
				active = []notify.Alert{{Key: stuck, Severity: "critical", Summary: "g is stuck.", URL: "http://localhost/"}}
			}
			n.Update(active, func(*notify.Alert) notify.Status { return notify.Ended })
		}
	})

	awaitMetric(`alertmanager_alerts_received_total{status="firing"`, 1)
	ends()
	awaitMetric(`alertmanager_alerts_received_total{status="resolved"`, 1)
	await.Until(t, "the alert, its resolution and the next periodic post are accepted", func() error {
		if n := numSent.Load(); n < 3 {
			return fmt.Errorf("%d messages were sent", n)
		}
		return nil
	})
	counts, _ := pager.count()
	require.Equal(t, map[string]int{"firing stuck of group g": 1, "resolved stuck of group g": 1}, counts)
}

// sumOfSeries returns the sum of an Alertmanager's series whose text starts with prefix.
func sumOfSeries(base, prefix string) (sum int, err error) {
	text, err := launch.Get(base + "/metrics")
	for _, match := range regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(prefix)+`\S* (\d+)$`).FindAllSubmatch(text, -1) {
		value, _ := strconv.Atoi(string(match[1])) // the pattern allows only digits
		sum += value
	}
	return sum, err
}

// serveHeadlessService makes this process resolve every name to the given addresses, in a different order each time,
// as CoreDNS does for a headless Service.
func serveHeadlessService(t *testing.T, addresses ...[4]byte) {
	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	require.NoError(t, err)
	previous := net.DefaultResolver
	t.Cleanup(func() {
		net.DefaultResolver = previous
		server.Close()
	})
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("udp", server.LocalAddr().String())
	}}
	go func() {
		for packet := make([]byte, 1500); ; {
			size, client, err := server.ReadFrom(packet)
			var m dnsmessage.Message
			if err != nil || m.Unpack(packet[:size]) != nil {
				return
			}
			m.Response, m.Authoritative, m.Additionals = true, true, nil
			if q := m.Questions[0]; q.Type == dnsmessage.TypeA {
				slices.Reverse(addresses)
				for _, a := range addresses {
					m.Answers = append(m.Answers, dnsmessage.Resource{
						Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: a},
					})
				}
			}
			if response, err := m.Pack(); err == nil {
				_, _ = server.WriteTo(response, client) // the resolver retries
			}
		}
	}()
}

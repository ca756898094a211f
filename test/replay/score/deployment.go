package score

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/app/sidecar"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// deployment is the sidecars of a replay.
type deployment interface {
	// start runs them with the given settings until stop is called.
	start(*testing.T, *config.Config) (stop func())
	// client returns a client whose requests go to any running sidecar, and eachClient one for each that is running now.
	client() *http.Client
	eachClient() []*http.Client
	isWatching(time.Time) bool
}

// standalone is one sidecar for the whole cluster.
type standalone struct{ network *simcluster.Network }

func (*standalone) start(t *testing.T, c *config.Config) (stop func()) { return runSidecar(t, c) }

func (s *standalone) client() *http.Client { return newClient(s.network.DialContext) }

func (s *standalone) eachClient() []*http.Client { return []*http.Client{s.client()} }

func (*standalone) isWatching(time.Time) bool { return true }

func newClient(dial func(ctx context.Context, network, address string) (net.Conn, error)) *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true, DisableCompression: true}}
}

// peerModes run one sidecar per broker, on the recordings in which some scenario has a Truth.Subject. In the first, a sidecar
// survives its broker, as it does when only the broker's container crashes. In the second, both fail with their host.
var peerModes = []mode{
	{name: "peers", level: "full", hasPeers: true},
	{name: "peersOnHosts", level: "full", hasPeers: true, diesWithBroker: true},
}

// peerAddress is the template of the peers' addresses. The simulated network has only one host.
const peerAddress = "127.0.0.1:2000{id}"

func addressOf(broker int32) string {
	return strings.Replace(peerAddress, "{id}", fmt.Sprint(broker), 1)
}

// errNoSidecar is the result of a request while all sidecars are down.
var errNoSidecar = errors.New("no sidecar is running")

// peers is one sidecar per broker, each with its own node ID and store.
type peers struct {
	*replay
	network *simcluster.Network
	outages []SidecarOutage
}

// isRunning reports whether a broker's sidecar runs at the given time. It changes only at whole seconds.
func (p *peers) isRunning(broker int32, at time.Time) bool {
	at = at.Truncate(time.Second)
	isStopped := slices.ContainsFunc(p.outages, func(o SidecarOutage) bool { return o.Broker == broker && o.contains(at) })
	return !isStopped && (!p.diesWithBroker || p.recording.Responds(broker, at))
}

// running returns the brokers whose sidecars run at the given time.
func (p *peers) running(at time.Time) []int32 {
	return slices.DeleteFunc(p.recording.Brokers(), func(id int32) bool { return !p.isRunning(id, at) })
}

func (p *peers) isWatching(at time.Time) bool { return len(p.running(at)) > 0 }

func (p *peers) client() *http.Client { return p.clientOf(p.recording.Brokers()...) }

func (p *peers) eachClient() (all []*http.Client) {
	for _, id := range p.running(time.Now()) {
		all = append(all, p.clientOf(id))
	}
	return all
}

// clientOf returns a client whose requests go to the first of the given brokers' sidecars that is running.
func (p *peers) clientOf(brokers ...int32) *http.Client {
	return newClient(func(ctx context.Context, network, _ string) (net.Conn, error) {
		for _, id := range brokers {
			if p.isRunning(id, time.Now()) {
				return p.network.DialContext(ctx, network, addressOf(id))
			}
		}
		return nil, errNoSidecar
	})
}

func (p *peers) start(t *testing.T, shared *config.Config) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var supervising sync.WaitGroup
	for i, id := range p.recording.Brokers() {
		c := *shared
		c.NodeID, c.Groups.Scope = kafka.NodeID(id), config.ScopeLocal
		c.HTTP.Listen, c.Peers.Address = addressOf(id), peerAddress
		c.Store.Dir = filepath.Join(t.TempDir(), "store")
		if p.recording.HasReadings() {
			c.BrokerLog.Files = shared.BrokerLog.Files[i : i+1]
			c.Volumes = p.recording.VolumesOf(id)
			// The directories are read only through Volumes.
			c.Offsets.Dirs = p.recording.LogDirs(id)
			c.Offsets.Source = config.OffsetsKafka
			c.Lag.Source = config.LagKafka
		}
		supervising.Go(func() {
			for p.await(ctx, id, true) {
				stopSidecar := runSidecar(t, &c)
				p.await(ctx, id, false)
				stopSidecar()
				if slices.ContainsFunc(p.outages, func(o SidecarOutage) bool { return o.Broker == id && o.LosesPod && o.contains(time.Now()) }) {
					c.Store.Dir, c.BrokerLog.Files = filepath.Join(t.TempDir(), "store"), nil
				}
			}
		})
	}
	return func() {
		cancel()
		supervising.Wait()
	}
}

// await waits until a sidecar should be running, or should not. It returns false if ctx is done first.
func (p *peers) await(ctx context.Context, broker int32, isRunning bool) bool {
	for ctx.Err() == nil && p.isRunning(broker, time.Now()) != isRunning {
		_ = pause.For(ctx, time.Until(time.Now().Truncate(time.Second).Add(time.Second))) // the loop checks ctx
	}
	return ctx.Err() == nil
}

// runSidecar runs a sidecar until stop is called.
func runSidecar(t *testing.T, c *config.Config) (stop func()) {
	s, err := sidecar.Start(c, "", "score", slog.New(slog.DiscardHandler))
	if !assert.NoError(t, err) {
		return func() {}
	}
	return inBackground(t, func(ctx context.Context) { assert.NoError(t, s.Wait(ctx)) })
}

// inBackground runs f until stop is called.
func inBackground(t *testing.T, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { f(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

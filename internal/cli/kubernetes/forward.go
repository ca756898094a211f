package kubernetes

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/klog/v2"
	"k8s.io/streaming/pkg/httpstream"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

const (
	// forwardTimeout limits the attempt on one pod, whose node may be down while the API server still reports it as
	// ready.
	forwardTimeout = 10 * time.Second
	// forwardTries is how many pods are tried for one connection.
	forwardTries = 3
)

// discardKlog stops client-go from logging every connection that a browser drops.
var discardKlog = sync.OnceFunc(func() { klog.SetLogger(logr.Discard()) })

// Forwarder connects to a ready sidecar through the API server's port forwarding. If that pod terminates, as every pod does in a
// rolling restart, it switches to another. It opens no local port, through which other users would reach the sidecar as trusted clients.
type Forwarder struct {
	c       *Cluster
	cluster string
	life    context.Context

	mu     sync.Mutex
	tunnel *tunnel
	tried  int // number of pods tried, used to rotate through them
	ready  int // number of ready sidecars when forwarding started
}

// Forward forwards a port to one of a Kafka cluster's sidecars, until ctx is done.
func (c *Cluster) Forward(ctx context.Context, cluster string) (*Forwarder, error) {
	discardKlog()
	f := &Forwarder{c: c, cluster: cluster, life: ctx}
	return f, f.start()
}

// Dial connects to the sidecar, ignoring the address. It is safe for concurrent use.
func (f *Forwarder) Dial(_ context.Context, _, _ string) (net.Conn, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.tunnel.isClosed() {
		if err := f.start(); err != nil {
			return nil, err
		}
	}
	return f.tunnel.dial()
}

// Next makes Dial connect to another pod. It returns false once every pod has been tried. The kubelet reports an idle
// sidecar as ready, so only its response shows that it cannot serve queries.
func (f *Forwarder) Next() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.tried >= f.ready {
		return false
	}
	f.tunnel.close()
	return true
}

func (f *Forwarder) start() error {
	ready, err := f.c.readySidecars(f.life, f.cluster)
	f.ready = len(ready)
	for range min(len(ready), forwardTries) {
		e := ready[f.tried%len(ready)]
		f.tried++
		if err = f.startTo(e); err == nil {
			break
		}
		err = cli.Errorf(cli.Failed,
			"forward a port to pod %s: %w; port forwarding requires permission to create pods/portforward",
			humanize.Name(e.pod), err)
	}
	return err
}

func (f *Forwarder) startTo(e endpoint) error {
	dialer, err := f.c.forwardDialer(e)
	if err != nil {
		return err
	}
	// The dialer takes no context, so a late connection is closed when it arrives.
	ctx, cancel := context.WithTimeoutCause(f.life, forwardTimeout, fmt.Errorf("no response within %s", humanize.Duration(forwardTimeout)))
	defer cancel()
	opened, failed := make(chan httpstream.Connection), make(chan error, 1)
	go func() {
		conn, _, err := dialer.Dial(portforward.PortForwardProtocolV1Name)
		if err != nil {
			failed <- err
			return
		}
		select {
		case opened <- conn:
		case <-ctx.Done():
			_ = conn.Close() // it was never used
		}
	}()
	select {
	case conn := <-opened:
		context.AfterFunc(f.life, func() { _ = conn.Close() })
		f.tunnel = &tunnel{Connection: conn, port: e.port}
		return nil
	case err := <-failed:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// forwardDialer returns a dialer that uses WebSocket and falls back to SPDY, as kubectl does.
func (c *Cluster) forwardDialer(e endpoint) (httpstream.Dialer, error) {
	server, _, err := rest.DefaultServerUrlFor(c.config)
	if err != nil {
		return nil, err
	}
	server.Path = cmp.Or(server.Path, "/")
	url := server.JoinPath("api/v1/namespaces", c.namespace, "pods", e.pod, "portforward")
	transport, upgrader, err := spdy.RoundTripperFor(c.config)
	if err != nil {
		return nil, err
	}
	websocket, err := portforward.NewSPDYOverWebsocketDialerForStreaming(url, c.config)
	if err != nil {
		return nil, err
	}
	return portforward.NewFallbackDialerForStreaming(websocket,
		spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: transport}, http.MethodPost, url),
		func(err error) bool { return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err) }), nil
}

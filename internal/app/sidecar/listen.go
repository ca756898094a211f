package sidecar

import (
	"context"
	"log/slog"
	"net"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/pause"
)

// listenInterval is how often the sidecar retries listening on a port that is in use.
const listenInterval = 5 * time.Second

// listening manages one listen address. A port that is in use does not stop the sidecar, which starts serving once the
// port is free.
type listening struct {
	bound  atomic.Pointer[string]
	failed atomic.Pointer[string] // why the address is not being served
	// await blocks until the port may be bound. If nil, the port is bound immediately.
	await func(context.Context)
	// network replaces the operating system's network, unless it is nil.
	network config.Network
}

// run listens and serves until ctx is done. name is the message to log once the port is open, and problem is the
// message to log on failure.
func (l *listening) run(
	ctx context.Context, at string, log *slog.Logger, name, problem string,
	serve func(context.Context, net.Listener) error,
) {
	for ctx.Err() == nil {
		if l.await != nil {
			l.await(ctx)
		}
		if ctx.Err() != nil {
			return
		}
		listener, err := l.listen(ctx, at)
		if err == nil {
			address := listener.Addr().String()
			l.bound.Store(&address)
			l.failed.Store(nil)
			log.Info(name, "address", address)
			err = serve(ctx, listener)
			l.bound.Store(nil)
		}
		if err != nil {
			text := err.Error()
			l.failed.Store(&text)
			log.Warn(problem, "error", err, "again.in", listenInterval)
			_ = pause.For(ctx, listenInterval) // the loop checks ctx
		}
	}
}

func (l *listening) listen(ctx context.Context, at string) (net.Listener, error) {
	if l.network != nil {
		return l.network.Listen("tcp", at)
	}
	return new(net.ListenConfig).Listen(ctx, "tcp", at)
}

// address returns the bound address, or "" while not listening.
func (l *listening) address() string {
	if a := l.bound.Load(); a != nil {
		return *a
	}
	return ""
}

//go:build e2e && unix

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/app/sidecar"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/kafka"
)

// inProcess is a sidecar that runs inside the test process.
type inProcess struct {
	*sidecar.Sidecar
	*watch
	config *config.Config
	name   string
	output *output
	cancel context.CancelFunc
	done   chan error
}

// output captures a sidecar's log.
type output struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.b.Write(p)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.b.String()
}

// sidecar starts a sidecar with its store in dir. By default it has scope "all", and reads metadata from the quorum and
// groups from the brokers. It is stopped with the cluster, if not earlier.
func (w *world) sidecar(name, dir string, options ...func(*config.Config)) *inProcess {
	t := w.t
	t.Helper()
	c := config.Default()
	c.Metadata.Source = config.SourceQuorum
	c.Metadata.Controllers = w.ControllerBootstrap()
	c.Kafka.Bootstrap = w.Bootstrap()
	c.HTTP.Listen = "127.0.0.1:0"
	c.Admin.Listen = ""
	c.Store.Dir = dir + "/store"
	c.Log.Level = "debug"
	for _, o := range options {
		o(c)
	}
	b := &inProcess{config: c, name: name, output: &output{}, done: make(chan error, 1)}
	log := slog.New(slog.NewTextHandler(b.output, &slog.HandlerOptions{Level: slog.LevelDebug}))
	var err error
	b.Sidecar, err = sidecar.Start(c, "", "e2e", log)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	b.cancel = cancel
	go func() { b.done <- b.Wait(ctx) }()
	b.watch = watchView(b.View)
	t.Cleanup(func() { b.end(t) })
	return b
}

// end stops the sidecar if it is running, and checks that it never reported drift.
func (b *inProcess) end(t testing.TB) {
	if b.cancel == nil {
		return
	}
	b.cancel()
	b.cancel = nil
	require.NoError(t, <-b.done, "sidecar %s", b.name)
	b.watch.stop()
	require.Empty(t, b.drifted(), "sidecar %s: drift verdicts", b.name)
	if t.Failed() {
		t.Logf("log of sidecar %s:\n%s", b.name, b.output)
	}
}

// caughtUp returns nil if the sidecar has read both logs to the end, and otherwise an error that says why not.
func (b *inProcess) caughtUp() error {
	v := b.View()
	switch {
	case v.Refused != nil:
		return v.Refused
	case v.Metadata.Problem != nil:
		return v.Metadata.Problem
	case v.Metadata.Lag() != 0:
		return fmt.Errorf("the metadata lags by %d offsets", v.Metadata.Lag())
	case !v.Assignment.Known:
		return fmt.Errorf("the partitions are not known yet: %v", v.Assignment.Problem)
	}
	for _, p := range v.Partitions {
		if p.Loading || p.Problem != nil || p.Lag() != 0 {
			return fmt.Errorf("partition %d: loading %t, lag %d, problem %v", p.Partition, p.Loading, p.Lag(), p.Problem)
		}
	}
	return nil
}

// awaitCaughtUp waits until the sidecar has read both logs to their end.
func (b *inProcess) awaitCaughtUp(t testing.TB) {
	t.Helper()
	eventually(t, "the sidecar "+b.name+" catches up", b.caughtUp)
}

// awaitMetadata waits until the sidecar has read the metadata log up to end and is caught up. Use it after a write,
// when the sidecar may still report no lag because it has not learned the new high watermark.
func (b *inProcess) awaitMetadata(t testing.TB, end kafka.Offset) {
	t.Helper()
	eventually(t, "the sidecar "+b.name+" catches up on the metadata log", func() error {
		if at := b.View().Metadata.Delivered.Offset; at < end {
			return fmt.Errorf("at offset %d of %d", at, end)
		}
		return b.caughtUp()
	})
}

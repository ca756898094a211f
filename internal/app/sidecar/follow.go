package sidecar

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/platform/supervisor"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/web/api"
)

// Following holds the arguments to Follow. It supplies a configuration that may change at run time and may be invalid.
type Following struct {
	// Load reads the configuration. Two configurations are equal if their Effective output is equal.
	Load func() (*config.Config, error)
	// Listen is the address on which /healthz and /readyz are served while there is no working configuration.
	Listen string
	// Partial returns the valid settings of a configuration that may be invalid. It may be nil, except in the children
	// of the supervisor of `run --follow-config`.
	Partial func() *config.Config
	// Every is how often the configuration is reloaded. The default is 5 s.
	Every   time.Duration
	Version string
	// Log creates the logger for a configuration.
	Log func(*config.Config) *slog.Logger
}

// Follow runs a sidecar with the latest configuration until ctx ends. An invalid configuration does not stop it: the
// last valid configuration stays in use, and /readyz reports the problem. Exiting instead would make the broker's pod
// unready.
func Follow(ctx context.Context, f Following) {
	f.Every = cmp.Or(f.Every, 5*time.Second)
	w := &follower{Following: f, log: f.Log(config.Default())}
	switch role, state := supervisor.Current(); role {
	case supervisor.Standby:
		w.standBy(ctx, state)
		return
	case supervisor.Worker:
		c := f.Partial()
		if alert := openWorkerAlert(c, &state, f.Version, f.Log(c)); alert != nil {
			var alerting sync.WaitGroup
			defer alerting.Wait()
			alerting.Go(func() { alert.runInWorker(ctx, &state) })
		}
	}
	for ctx.Err() == nil {
		s, fingerprint, err := w.prepare("")
		if err != nil {
			w.note(unusable, err)
		}
		for s != nil && err == nil {
			if s, fingerprint, err = w.run(ctx, s, fingerprint); err != nil {
				w.note(unstarted, err)
			}
		}
		if err != nil {
			w.await(ctx, fingerprint)
		}
	}
}

// follower holds the state of a Follow call. Except for the reasons method, its methods must be called from a single
// goroutine.
type follower struct {
	Following
	log     *slog.Logger
	problem atomic.Pointer[api.Reason] // problem with the latest configuration, or nil
	// notifier lets each sidecar continue the alerts of the previous one, even if the store's disk is full.
	notifier atomic.Pointer[notify.Notifier]

	// fingerprint belongs to the configuration in loaded. Computing it costs as much as loading.
	loaded      *config.Config
	fingerprint string
}

// These are the message prefixes and remedies for configuration problems.
var (
	unusable = api.Reason{
		What: "the configuration is invalid",
		Do: "fix the configuration; it is reloaded every few seconds, and the previous one, if any, " +
			"stays in effect until then",
	}
	unstarted = api.Reason{
		What: "the instance cannot start",
		Do:   "fix the cause; kraftside retries every few seconds and whenever the configuration changes",
	}
)

// load returns the latest configuration and its fingerprint. Unless it is replacing a running sidecar, it omits the
// notification receivers whose files are unreadable, so that a sidecar can start. run then reports those files, and
// restarts the sidecar when they appear.
func (w *follower) load(replacing bool) (*config.Config, string, error) {
	c, err := w.Load()
	if err != nil {
		return nil, "", err
	}
	if !replacing {
		c = withoutUnreadableReceivers(*c)
	}
	if err := c.Readable(); err != nil { // a Secret may appear after the configuration that refers to its files
		return nil, "", err
	}
	fixed := *c
	if c.Groups.RulesFile != "" {
		fixed.Groups.Rules = nil // the running sidecar reloads them
	}
	if c.Topics.RulesFile != "" {
		fixed.Topics.Rules = nil
	}
	if c.Brokers.RulesFile != "" {
		fixed.Brokers.Rules = nil
	}
	if !reflect.DeepEqual(&fixed, w.loaded) {
		fingerprint, err := fixed.Fingerprint()
		if err != nil {
			return c, fingerprint, err
		}
		w.loaded, w.fingerprint = &fixed, fingerprint
	}
	return c, w.fingerprint, nil
}

// withoutUnreadableReceivers disables the receivers whose files cannot be opened. If they stayed enabled, the sidecar
// could be chosen to send the cluster alerts although it has no working receiver.
func withoutUnreadableReceivers(c config.Config) *config.Config {
	for _, r := range []*config.Receiver{&c.Notify.Alertmanager, &c.Notify.Webhook.Receiver} {
		if !canOpen(r.URLFile) || !canOpen(r.TokenFile) {
			*r = config.Receiver{}
		}
	}
	return &c
}

// canOpen reports whether an optional file is unset or readable.
func canOpen(path string) bool {
	if path == "" {
		return true
	}
	f, err := os.Open(path)
	return err == nil && f.Close() == nil
}

// prepare creates a sidecar from the latest configuration, or returns nil if the configuration is unchanged. It also
// returns the configuration's fingerprint. former is the running sidecar's fingerprint, or empty if none is running.
func (w *follower) prepare(former string) (*Sidecar, string, error) {
	c, fingerprint, err := w.load(former != "")
	if err != nil || fingerprint == former {
		return nil, fingerprint, err
	}
	s, err := prepare(c, "", w.Version, w.Log(c))
	return s, fingerprint, err
}

// successor creates the sidecar that replaces the running sidecar, or returns nil if the configuration is unchanged. It
// also returns the configuration's fingerprint. If the new sidecar uses a different store, successor opens that
// store.
func (w *follower) successor(running *Sidecar, fingerprint string) (*Sidecar, string, error) {
	s, now, err := w.prepare(fingerprint)
	if err != nil || s == nil || sameDir(s.config.Store.Dir, running.config.Store.Dir) {
		return s, now, err
	}
	if err := s.openStore(); err != nil {
		return nil, now, errors.Join(err, s.close())
	}
	return s, now, nil
}

// sameDir reports whether two paths refer to the same existing directory.
func sameDir(a, b string) bool {
	x, err := os.Stat(a)
	y, otherErr := os.Stat(b)
	return err == nil && otherErr == nil && os.SameFile(x, y)
}

// note records a problem for /readyz, and logs it unless it is a repeat.
func (w *follower) note(kind api.Reason, err error) {
	r := api.Reason{What: kind.What + ": " + err.Error(), Do: kind.Do}
	if old := w.problem.Swap(&r); old == nil || *old != r {
		w.log.Error(kind.What, "error", err)
	}
}

func (w *follower) reasons() []api.Reason {
	if problem := w.problem.Load(); problem != nil {
		return []api.Reason{*problem}
	}
	return nil
}

// run runs a sidecar until ctx ends or the configuration changes. After a change, it returns the successor and its
// configuration's fingerprint. An error means that the sidecar could not start.
func (w *follower) run(ctx context.Context, s *Sidecar, fingerprint string) (next *Sidecar, nextFingerprint string, err error) {
	w.problem.Store(nil)
	w.log, s.extraReasons, s.follows, s.notifier = s.log, w.reasons, true, &w.notifier
	inner, stop := context.WithCancel(ctx)
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- s.run(inner) }()
	for {
		select {
		case err := <-ended:
			return nil, fingerprint, err
		case <-time.After(pause.Aligned(w.Every)):
		}
		switch next, nextFingerprint, err := w.successor(s, fingerprint); {
		case err != nil && !config.OnlyRulesInvalid(err):
			w.note(unusable, err)
		case next == nil: // the sidecar warns about invalid rules, and stays ready
			w.problem.Store(nil)
		default:
			w.log.Info("configuration changed, restarting")
			// Both sidecars need the same ports, and possibly the same store, so the old one must stop first.
			stop()
			if err := <-ended; err != nil {
				w.log.Error("stop", "error", err)
			}
			return next, nextFingerprint, nil
		}
	}
}

// retryInterval is how often to retry a valid configuration that failed to start, for example because its store is in
// use.
const retryInterval = 10 * time.Second

// await serves /healthz and /readyz until the configuration that failed to start has changed, or until a retry is due.
func (w *follower) await(ctx context.Context, failed string) {
	inner, stop := context.WithCancel(ctx)
	served := make(chan struct{})
	go func() {
		defer close(served)
		w.serve(inner)
	}()
	defer func() {
		stop()
		<-served
	}()
	for begin := time.Now(); pause.For(ctx, w.Every) == nil; {
		switch _, now, err := w.load(false); {
		case err != nil:
			w.note(unusable, err)
		case now != failed, time.Since(begin) > retryInterval:
			return
		}
	}
}

// serve serves the health endpoints until ctx ends. If the port is in use, it waits for the port to become free.
func (w *follower) serve(ctx context.Context) {
	(&listening{}).run(ctx, w.Listen, w.log, "listening", "HTTP server failed",
		func(ctx context.Context, l net.Listener) error {
			defer l.Close()
			o := web.Options{Reasons: w.reasons, Log: w.log}
			if w.Partial != nil {
				o.Access.TokenFile = w.Partial().HTTP.TokenFile // so that peers can report the reason
			}
			server, err := web.NewStandby(o)
			if err != nil {
				return err
			}
			return server.Serve(ctx, l)
		})
}

// Package sidecar wires the sources, pipeline, store and HTTP server into the `kraftside run` process. It determines
// the startup order, retries and shutdown order, and contains no Kafka logic.
//
// No Kafka, disk or network failure terminates a running sidecar. It continues with whatever still works, and reports
// the problem on /readyz.
//
// The package implements every instance, including a standalone one. A one-shot query (look*.go) starts the same sources, and
// drives the first lag measurements itself. For one group, package loadorder holds back the other partitions, which the view
// reports as loading. With TLS and SCRAM, a connection takes six round trips, during which franz-go sends that broker nothing
// else. The query therefore connects to all brokers concurrently, and previews the group from their responses.
//
// Periodic work is a measurement, which one file declares (measurements.go) and package schedule runs. Work that follows events or retries, such as
// reading a log or the backfill, is a task with a loop of its own (tasks.go).
//
// The group, topic and broker rules are the only settings that change without a restart of the worker. A task polls the
// configuration file, and swaps an immutable grouprules.List, which callers fetch for each use.
package sidecar

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/internal/alerting/alerts"
	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/collect/contact"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/collect/trafficwatch"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/replay/loadorder"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/manualurl"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/telemetry"
	"github.com/kraftside/kraftside/web/api"
)

// Sidecar is one running sidecar.
type Sidecar struct {
	config   *config.Config
	version  string
	log      *slog.Logger
	guard    *fault.Guard
	clients  *clients
	location metadatalog.Location // the local broker's metadata log, if it was found
	node     kafka.NodeID
	scope    pipeline.Scope

	store     *store.Store // nil if persistence is disabled
	pipeline  *pipeline.Pipeline
	meter     *telemetry.Meter
	server    *server
	admin     *adminEndpoint
	exporter  *telemetry.Exporter // nil if export is disabled
	events    *web.Events
	lag       *lag.Tracker // nil if lag tracking is disabled
	ends      ends
	scheduler schedule.Scheduler
	health    health.Cache // for status and metrics
	rules     *liveRules
	loadOrder *loadorder.Order
	brokerLog *brokerLog
	readings  *readings.Registry
	contacts  *contact.Watcher      // nil without bootstrap brokers
	traffic   *trafficwatch.Watcher // nil unless the topics' traffic is watched
	// sampleTraffic is nil except in a one-shot query, which keeps its code out of kraftside-run.
	sampleTraffic func(context.Context, *pipeline.View, []image.Topic) []*api.TopicTraffic

	source    atomic.Pointer[string] // source of the metadata: quorum, dir or poll
	clusterID atomic.Pointer[string]
	applied   atomic.Int64  // metadata offset applied by the local (or any) broker, or -1
	rebuilt   chan struct{} // signals that the groups source must restart
	readable  chan struct{} // signals that a store that was unreadable at startup may work now
	reopened  bool          // the previous run ended with errReadable
	// identified is closed when a cluster ID that was unknown at startup becomes known.
	identified chan struct{}
	// sources holds the result of checking the cluster's access level, and sourcesChosen is closed once it is set. They
	// are not used if both logs are configured.
	sources       atomic.Pointer[sources]
	sourcesChosen chan struct{}
	// configsAsked is closed after the first attempt to fetch the broker configs.
	configsAsked chan struct{}
	// backfilled is closed after the first backfill round.
	backfilled   chan struct{}
	logs         transitions
	extraReasons func() []api.Reason // additional reasons for not being ready; may be nil
	follows      bool                // started by Follow, and therefore running in a container
	listed       chan []kafka.NodeID // receives the first list of brokers; nil unless Look has a focus
	askedAt      time.Time           // when Look was called, or zero
	hasAnswered  atomic.Bool         // Look has returned
	claims       alerts.Claims
	notices      alerts.Notices
	notifier     *atomic.Pointer[notify.Notifier] // the latest one, also of a predecessor in this process; holds nil without notifications
	statusRead   atomic.Bool                      // see measureConnectStatus
	wrongNodeID  atomic.Pointer[api.Reason]
	locateErr    error // why the log directory was not found at startup, or nil

	suspension suspension
}

// errOtherCluster stops a sidecar whose store belongs to a different cluster than the brokers do. The sidecar then
// restarts, and opens the store with the brokers' cluster ID.
var errOtherCluster = errors.New("the brokers and the store belong to different clusters")

// Run runs a sidecar until ctx is done, which is not treated as an error. It fails only on problems that require
// operator action: an unusable configuration, a store that is in use, or a store that must not be moved aside.
func Run(ctx context.Context, c *config.Config, version string, log *slog.Logger) error {
	s, err := prepare(c, "", version, log)
	if err != nil {
		return err
	}
	return s.run(ctx)
}

// run does the work of Run for a sidecar that is already prepared.
func (s *Sidecar) run(ctx context.Context) error {
	effective, err := s.config.Effective()
	if err != nil {
		return errors.Join(err, s.close())
	}
	if s.follows { // a container's log is the only record of what a reload has applied
		s.log.Info("starting kraftside", "version", s.version, "configuration", effective)
	} else {
		s.log.Info("starting kraftside", "version", s.version, "ui", localURL(&s.config.HTTP))
		s.log.Debug("using this configuration", "configuration", effective)
	}
	if s.lacksReceiver() {
		s.log.Warn("no receiver is configured, so no notifications are sent", "remedy", "see kraftside help notifications")
	}
	if k := &s.config.Kafka; len(k.IgnoredProperties) > 0 {
		s.log.Info("ignoring client properties", "file", k.CommandConfig, "properties", k.IgnoredProperties)
	}
	if err := s.open(); err != nil {
		return err
	}
	for {
		ended := s.Wait(ctx)
		switch {
		case errors.Is(ended, errOtherCluster):
			s.log.Warn("the store belongs to a different cluster, restarting", "cluster.id", s.ClusterID())
		case errors.Is(ended, errLocated):
			s.log.Info("the log directory is now available, restarting", "dir", s.config.Metadata.Dir)
		case errors.Is(ended, errAccessChanged):
			s.log.Info("the cluster's access level has changed, restarting")
		case errors.Is(ended, errReadable):
			s.log.Info("the store's disk has recovered, restarting with the stored history", "dir", s.config.Store.Dir)
		default:
			return ended
		}
		// Rebuild everything that was created for the wrong cluster or without the directory. This is rare, and simpler
		// than making every component reconfigurable.
		again, err := Start(s.config, s.ClusterID(), s.version, s.log)
		if err != nil {
			return err
		}
		again.extraReasons, again.follows, again.reopened = s.extraReasons, s.follows, errors.Is(ended, errReadable)
		again.rules = s.rules // s.config has the rules from startup
		again.notifier = s.notifier
		s = again
	}
}

// Start creates a sidecar and opens its store and pipeline. Call Wait to run the remaining components. An empty
// clusterID accepts any cluster.
func Start(c *config.Config, clusterID, version string, log *slog.Logger) (*Sidecar, error) {
	s, err := prepare(c, clusterID, version, log)
	if err != nil {
		return nil, err
	}
	if err := s.open(); err != nil {
		return nil, err
	}
	return s, nil
}

// prepare creates the parts of a sidecar that depend only on the configuration and the files that it names, and thereby
// validates both. It is safe to call while another sidecar is still running.
func prepare(c *config.Config, clusterID, version string, log *slog.Logger) (*Sidecar, error) {
	manualurl.SetBase(c.ManualURL)
	s := &Sidecar{
		config: c, version: version, log: log, rebuilt: make(chan struct{}, 1), readable: make(chan struct{}, 1),
		identified: make(chan struct{}), configsAsked: make(chan struct{}), events: web.NewEvents(),
		backfilled: make(chan struct{}), sourcesChosen: make(chan struct{}), guard: fault.NewGuard(log),
		notifier: new(atomic.Pointer[notify.Notifier]),
	}
	s.rules, s.loadOrder = newLiveRules(c), loadorder.New(nil)
	s.source.Store(new(string))
	s.applied.Store(-1)
	s.clusterID.Store(&clusterID)
	s.locate()
	s.readings = readings.NewRegistry(s.node)
	var err error
	if s.meter, err = s.newMeter(); err != nil {
		return nil, err
	}
	if s.clients, err = newClients(c, version, s.meter); err == nil {
		s.contacts = s.newContacts()
		s.admin, err = s.newAdmin()
	}
	if err == nil {
		s.server, err = s.newServer()
	}
	if err != nil {
		return nil, errors.Join(err, s.close())
	}
	return s, nil
}

// open opens the store, if it is not open yet, and the pipeline.
func (s *Sidecar) open() error {
	if s.locateErr != nil {
		s.log.Warn("cannot locate the metadata log directory", "error", s.locateErr)
	}
	err := s.openStore()
	if err == nil {
		s.openPipeline()
		s.openLag()
		err = s.openExporter() // exports what the pipeline has loaded from the store
	}
	if err != nil {
		return errors.Join(err, s.close())
	}
	return nil
}

func (s *Sidecar) openStore() error {
	dir := s.config.Store.Dir
	if dir == "" || s.store != nil {
		return nil
	}
	st, warning, err := store.Open(dir, store.Options{
		ClusterID:  s.ClusterID(),
		OnMismatch: store.OnMismatch(s.config.Store.OnMismatch),
		MaxBytes:   int64(s.config.Store.MaxBytes),
		MinFree:    int64(s.config.Store.MinFree),
		Now:        time.Now(),
	})
	if err != nil {
		return fmt.Errorf("open the store: %w", err)
	}
	s.warn(warning)
	if id := st.ClusterID(); id != "" {
		s.clusterID.Store(&id)
	}
	s.store = st
	return nil
}

func (s *Sidecar) warn(w *store.Warning) {
	if w != nil {
		s.log.Warn("store set aside", "reason", w.Error())
	}
}

var unknownPolicies = map[config.UnknownPolicy]loader.UnknownPolicy{
	config.UnknownStop: loader.Stop, config.UnknownSkipTypes: loader.SkipUnknownTypes, config.UnknownSkip: loader.Skip,
}

// toolConnection returns the connection flags for the Kafka commands that findings print.
func (s *Sidecar) toolConnection() kafkacmd.Source {
	k, to := &s.config.Kafka, kafkacmd.Source{IsUsers: s.isOneShot()}
	if len(k.Bootstrap) > 0 {
		to.Bootstrap = k.Bootstrap[0]
	}
	if s.isOneShot() && k.CommandConfig != "" {
		to.ConfigFile = k.CommandConfig
	} else if !k.IsPlaintext() {
		to.ConfigFile = kafkacmd.AdminProperties
	}
	return to
}

func (s *Sidecar) openPipeline() {
	rebalances := s.newRebalances()
	s.brokerLog = newBrokerLog(&s.config.BrokerLog)
	s.traffic = s.newTrafficWatcher()
	p, lost := pipeline.New(pipeline.Options{
		BrokerLog:  s.brokerLog.events(),
		Readings:   s.readings,
		Traffic:    s.trafficRegistry(),
		Watches:    !s.isOneShot(),
		Connection: s.toolConnection(),
		NodeID:     s.node,
		Scope:      s.scope,
		ClusterID:  s.ClusterID(),
		Unknown:    unknownPolicies[s.config.Metadata.Unknown],
		OnSkip:     s.skipLogger(),
		Store:      s.store,
		OnRebalance: func(r *rebalance.Rebalance) {
			// The guard reports a panic. These only read r, so the pipeline need not roll back.
			_ = s.guard.Run(fault.Subject{Component: fault.Export, Name: r.Group}, func() {
				rebalances.OnRebalance(r)
				s.events.OnRebalance(r)
			})
		},
		OnChange: s.events.OnChange,
		Exports:  s.exports(),
		MaxAge:   s.config.History.MaxAge,
		OnRebuilt: func(w *store.Warning) {
			s.warn(w)
			s.log.Info("the store is persisting data again")
			// One restart is enough, even if the store was rebuilt twice in the meantime.
			select {
			case s.rebuilt <- struct{}{}:
			default:
			}
		},
		OnReadable: s.onReadable,
		Guard:      s.guard,
	})
	switch w := (*store.Warning)(nil); {
	case errors.As(lost, &w):
		s.warn(w)
	case lost != nil:
		s.log.Warn("cannot read the store, rebuilding state from the logs", "error", lost)
	}
	s.pipeline = p
	p.Tick(time.Now()) // so that old events do not appear to be new
}

// skipLogger returns a function that logs skipped metadata records. An unknown type is logged only once, because the
// log may have many such records.
func (s *Sidecar) skipLogger() func(*loader.ReplayError) {
	logged := make(map[string]bool)
	return func(e *loader.ReplayError) {
		if kind := e.Err.Error(); e.Foreign || s.config.Metadata.Unknown == config.UnknownSkipTypes {
			if logged[kind] {
				return
			}
			logged[kind] = true
		}
		s.log.Error("skipped a metadata record", "error", e)
	}
}

// reasons returns the process-level reasons why the sidecar is not ready.
func (s *Sidecar) reasons() []api.Reason {
	all := s.admin.reasons()
	if wrong := s.wrongNodeID.Load(); wrong != nil {
		all = append(all, *wrong)
	}
	if s.extraReasons != nil {
		all = append(all, s.extraReasons()...)
	}
	return all
}

// View returns the pipeline's latest view. It is marked as outdated if the process has just been suspended.
func (s *Sidecar) View() *pipeline.View {
	v := s.pipeline.View()
	if began, recent := s.suspension.since(time.Now()); recent {
		return v.AfterSuspension(began)
	}
	return v
}

// Address returns the HTTP server's listen address, or "" while it is not listening.
func (s *Sidecar) Address() string { return s.server.address() }

// AdminAddress returns the Admin API endpoint's listen address, or "" if the endpoint is disabled or not listening.
func (s *Sidecar) AdminAddress() string { return s.admin.address() }

// ClusterID returns the cluster ID, or "" while it is unknown.
func (s *Sidecar) ClusterID() string { return *s.clusterID.Load() }

// Wait runs the log sources until ctx is done, and then shuts all components down in the reverse order of startup.
func (s *Sidecar) Wait(ctx context.Context) error { return s.wait(ctx, s.tasks) }

func (s *Sidecar) wait(ctx context.Context, list func(restart context.CancelCauseFunc) tasks) error {
	ctx, cancel := context.WithCancelCause(s.clients.excuseDelays(ctx))
	defer cancel(nil)
	s.runTasks(ctx, list(cancel))
	s.pipeline.Remember()
	s.pipeline.Tick(time.Now()) // so that the store receives everything that was read
	err := s.close()
	if cause := context.Cause(ctx); errors.Is(cause, errOtherCluster) || errors.Is(cause, errLocated) ||
		errors.Is(cause, errReadable) || errors.Is(cause, errAccessChanged) {
		return cause
	}
	return err
}

func (s *Sidecar) close() error {
	s.clients.close()
	err := s.meter.Shutdown(context.Background())
	if s.store == nil {
		return err
	}
	if closing := s.store.Close(); closing != nil {
		err = errors.Join(err, fmt.Errorf("close the store: %w", closing))
	}
	return err
}

// tick drives the pipeline's clock until ctx ends.
func (s *Sidecar) tick(ctx context.Context) {
	for {
		again := s.pipeline.Tick(time.Now())
		s.clients.growBudget(s.pipeline.View().Image.Cluster().NumBrokers())
		s.logs.note(s.log, s.pipeline.View())
		if s.store != nil {
			s.logs.noteStore(s.log, s.store.Status())
		}
		timer := time.NewTimer(pause.Aligned(again))
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case <-s.pipeline.Wake(): // something is waiting for the next commit
			timer.Stop()
		case <-timer.C:
		}
	}
}

// snapshotDir returns the directory for snapshots that are being downloaded.
func (s *Sidecar) snapshotDir() string {
	if s.config.Store.Dir != "" {
		return filepath.Join(s.config.Store.Dir, "download")
	}
	return filepath.Join(os.TempDir(), fmt.Sprintf("kraftside-%d", os.Getpid()))
}

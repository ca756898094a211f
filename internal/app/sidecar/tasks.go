package sidecar

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/pause"
)

const (
	// restartInterval is the delay before a source is restarted after its sink rejects a record. Only an upgrade is
	// likely to help.
	restartInterval = time.Minute
	// brokerPatience is how long a polling loop waits for a broker before it continues with the others.
	brokerPatience = time.Second
	// panicInterval is the delay before a task is restarted after a panic or a rollback. It keeps repeated panics
	// within the limit on connections to a controller (invariant 8).
	panicInterval = 5 * time.Second
)

// tasks holds background loops, keyed by the name under which their panics are reported. Each returns no later than when its context
// is done.
type tasks = map[string]func(context.Context)

// tasks returns all of a sidecar's loops. A task calls restart to have the whole sidecar rebuilt.
func (s *Sidecar) tasks(restart context.CancelCauseFunc) tasks {
	all := s.sourceTasks(restart)
	maps.Copy(all, s.measurementTasks(afterAnswer))
	if s.notifies() {
		maps.Copy(all, s.notifyTasks())
	}
	all["the HTTP listener"], all["the Admin API listener"] = s.server.run, s.admin.run
	all["the cluster id check"] = restartOnError(restart, s.identify)
	if s.exporter != nil {
		all["the export loop"] = s.export
	}
	return all
}

// sourceTasks returns the loops that feed the pipeline, and the measurements that start with them.
func (s *Sidecar) sourceTasks(restart context.CancelCauseFunc) tasks {
	all := tasks{
		"the pipeline clock":        s.tick,
		"the metadata log tail":     s.readMetadata,
		"the offsets topic tail":    s.readGroups,
		"the history backfill":      s.backfill,
		"the bootstrap fallback":    s.fallBackToStoredBrokers,
		"the access level check":    restartOnError(restart, s.watchAccess),
		"the log directory check":   restartOnError(restart, s.awaitLocation),
		"the store directory check": restartOnError(restart, s.awaitStore),
	}
	if len(s.config.Kafka.Bootstrap) > 0 {
		all["unreadable group polling"] = s.pollUnreadableGroups
	}
	s.brokerLog.addTasks(all)
	maps.Copy(all, s.measurementTasks(withSources))
	return all
}

func restartOnError(restart context.CancelCauseFunc, task func(context.Context) error) func(context.Context) {
	return func(ctx context.Context) {
		if err := task(ctx); err != nil {
			restart(err)
		}
	}
}

// runTasks returns once all tasks have ended.
func (s *Sidecar) runTasks(ctx context.Context, all tasks) {
	var running sync.WaitGroup
	for name, task := range all {
		running.Go(func() { s.supervise(ctx, name, task) })
	}
	running.Wait()
}

// supervise runs a task, and starts it again after a panic unless that panic has quarantined it.
func (s *Sidecar) supervise(ctx context.Context, name string, task func(context.Context)) {
	subject := fault.Subject{Component: fault.Task, Name: name}
	for s.guard.Run(subject, func() { task(ctx) }) != nil && s.guard.Quarantined(subject) == nil {
		if pause.For(ctx, panicInterval) != nil {
			return
		}
	}
}

// runSource runs a log source until ctx ends or the source is quarantined. The source is restarted immediately when the
// restart channel fires, and soon after a panic. If the source returns an error, for example at a record that cannot be
// replayed, it is restarted only after a long delay. markFailed records a panic of the source in the view, which would
// otherwise keep looking current.
func (s *Sidecar) runSource(
	ctx context.Context, name string, restart <-chan struct{}, run func(context.Context) error,
	markFailed func(error) error,
) {
	subject := fault.Subject{Component: fault.Task, Name: name}
	for ctx.Err() == nil && s.guard.Quarantined(subject) == nil {
		rolledBack := s.guard.NextRollback()
		running, cancel := s.untilRestart(ctx, restart, rolledBack)
		var err error
		bug := s.guard.Run(subject, func() { err = run(running) })
		restarted := running.Err() != nil
		cancel()
		delay := time.Duration(0)
		switch {
		case bug != nil:
			delay, _ = panicInterval, markFailed(bug) // after an error the view is not current either
		case isClosed(rolledBack):
			delay = panicInterval
		case !restarted:
			delay = restartInterval
			s.log.Error(name+" has stopped", "error", err, "again.in", delay)
		}
		_ = pause.For(ctx, delay) // the loop checks ctx
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// untilRestart returns a context for one run of a log source. The context ends when ctx ends, when either channel
// fires, or when the cluster ID becomes known. A source that was created without the ID accepts any cluster, whereas
// its replacement rejects a different cluster that appears at the same addresses.
func (s *Sidecar) untilRestart(
	ctx context.Context, restart, rolledBack <-chan struct{},
) (context.Context, context.CancelFunc) {
	run, cancel := context.WithCancel(ctx)
	var identified <-chan struct{}
	if s.ClusterID() == "" {
		identified = s.identified
	}
	go func() {
		defer cancel()
		select {
		case <-identified:
		case <-restart:
		case <-rolledBack:
		case <-run.Done():
		}
	}()
	return run, cancel
}

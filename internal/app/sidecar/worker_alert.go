package sidecar

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/platform/supervisor"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/manualurl"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/rebalance"
)

const (
	workerAlertFile     = "worker-alert.json"
	clusterIDFile       = "cluster-id"
	workerAlertInterval = 5 * time.Second
	// farewellTime is how long a process that is stopping waits for the delivery of its resolution.
	farewellTime = 3 * time.Second
)

// workerAlert is the alert that the supervisor cannot keep a worker running. The standby fires it, and a worker that stays up resolves
// it. It has its own Notifier and state file, because no peer may take it over, and the standby must not send the worker's alerts.
//
// The alert also resolves when an operator stops or changes the instance. The usual repair re-creates the pod without its store, after
// which nothing could resolve it.
type workerAlert struct {
	notifier *notify.Notifier
	alert    notify.Alert
	instance string // the subject of the summary
	stop     func() // stops the senders
}

// openWorkerAlert returns nil if there is nothing to send.
func openWorkerAlert(c *config.Config, state *supervisor.State, version string, log *slog.Logger) *workerAlert {
	_, err := os.Stat(filepath.Join(c.Store.Dir, workerAlertFile))
	mayBeFiring := state.KeepsFailing() || c.Store.Dir != "" && err == nil
	if !mayBeFiring || !c.Notify.Enabled() {
		return nil
	}
	settings := c.Notify
	settings.For = 0 // the supervisor has already tried several times
	o := notify.Options{
		Config: &settings, Version: version, Dir: c.Store.Dir, File: workerAlertFile, Log: log, Count: func(string, string, int) {},
		Transport: simulatedTransport(c),
	}
	host, _ := os.Hostname() // without it, the alert is only less specific
	manualurl.SetBase(c.ManualURL)
	w := &workerAlert{notifier: notify.New(o), instance: "kraftside on " + humanize.Name(host), alert: notify.Alert{
		Class: notify.Cluster, Cluster: clusterLabel(c, localClusterID(c)), Kind: "workerDown",
		Episode: host, Labels: map[string]string{"instance": host}, // each instance has its own alert
		Severity: string(diagnose.Critical), Confidence: string(rebalance.Certain), Since: state.FailedAt,
		URL: notify.UIURL(c) + "#/sidecars", ManualURL: manualurl.Page("runbooks/KraftsideWorkerDown.md"),
	}}
	for _, key := range w.notifier.Firing() { // the cluster's label may have changed since
		w.alert.Key = key
	}
	ctx, cancel := context.WithCancel(context.Background())
	var senders sync.WaitGroup
	for _, send := range w.notifier.Senders() {
		senders.Go(func() { send(ctx) })
	}
	w.stop = func() {
		cancel()
		senders.Wait()
		w.notifier.Flush()
	}
	return w
}

// localClusterID returns the cluster ID in the local broker's log directory, or else the one that a worker has saved, or "".
func localClusterID(c *config.Config) string {
	switch {
	case c.Metadata.Dir != "":
		at, _ := metadatalog.FindDirIn(c.Metadata.Dir, c.Offsets.Dirs...) // the worker reports the error
		return at.ClusterID
	case c.Store.Dir != "":
		id, _ := os.ReadFile(filepath.Join(c.Store.Dir, clusterIDFile)) // it is missing until a worker has reached the cluster
		return string(id)
	}
	return ""
}

// saveClusterID lets the standby label its alert as the worker does, without opening the store that may have made the worker fail.
func saveClusterID(c *config.Config, id string) error {
	if c.Store.Dir == "" || c.Metadata.Dir != "" || localClusterID(c) == id {
		return nil
	}
	return os.WriteFile(filepath.Join(c.Store.Dir, clusterIDFile), []byte(id), 0o600)
}

// runInStandby sends the alert until ctx is done.
func (w *workerAlert) runInStandby(ctx context.Context, state *supervisor.State) {
	defer w.stop()
	w.alert.Summary = w.instance + " has stopped monitoring Kafka, so its alerts may be missing."
	w.alert.Evidence = humanize.Sentence(failureText(state))
	w.alert.Remedy = humanize.Sentence(failureRemedy(state.Last.Cause))
	if !state.KeepsFailing() && !w.isFiring() {
		return
	}
	w.keepFiring(ctx)
	if isInterrupted := time.Until(state.RetryAt) > time.Second; isInterrupted {
		w.resolveOnStop()
	}
}

// runInWorker resolves the alert once the worker has stayed up, so that a futile attempt does not page again. It returns when the
// resolution is delivered, or ctx is done.
func (w *workerAlert) runInWorker(ctx context.Context, state *supervisor.State) {
	defer w.stop()
	w.alert.Summary = w.instance + " is running again after repeated failures, but may fail again."
	w.alert.Remedy = "This alert resolves once it has run for " + humanize.Duration(supervisor.StableAfter) + "."
	if state.KeepsFailing() { // the standby may have been unable to store the alert
		w.notifier.Presume([]notify.Alert{w.alert})
	}
	if w.isFiring() {
		probation, cancel := context.WithTimeout(ctx, supervisor.StableAfter)
		defer cancel()
		if w.keepFiring(probation); ctx.Err() != nil {
			w.resolveOnStop()
			return
		}
		w.resolve(" is monitoring Kafka again.", incident.Recovered)
	}
	w.awaitDelivery(ctx, workerAlertInterval)
}

func (w *workerAlert) isFiring() bool { return len(w.notifier.Firing()) > 0 }

func (w *workerAlert) keepFiring(ctx context.Context) {
	for ctx.Err() == nil {
		w.notifier.Update([]notify.Alert{w.alert}, func(*notify.Alert) notify.Status { return notify.Continues })
		_ = pause.For(ctx, workerAlertInterval) // the loop checks ctx
	}
}

func (w *workerAlert) resolve(predicate string, outcome incident.Outcome) {
	w.alert.Summary, w.alert.Evidence, w.alert.Remedy, w.alert.Outcome = w.instance+predicate, "", "", string(outcome)
	w.notifier.ResolveNow(w.alert)
}

func (w *workerAlert) resolveOnStop() {
	w.resolve(" kept failing, and has now been stopped or reconfigured. It alerts again if the failures continue.", incident.Unknown)
	ctx, cancel := context.WithTimeout(context.Background(), farewellTime)
	defer cancel()
	w.awaitDelivery(ctx, farewellTime/30)
}

func (w *workerAlert) awaitDelivery(ctx context.Context, interval time.Duration) {
	for w.notifier.HasUndelivered() && ctx.Err() == nil {
		_ = pause.For(ctx, interval) // the loop checks ctx
	}
}

package telemetry

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr/funcr"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/metric"

	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// ExporterOptions configures an Exporter.
type ExporterOptions struct {
	OTLP OTLP
	// ClusterName, if set, is added to every span.
	ClusterName string
	// SlowAfter is the minimum time that a rebalance has been open when the outbox marks it incomplete.
	SlowAfter time.Duration
	Outbox    Outbox
	// Cluster has the incidents, which are exported when they end. If it is nil, only rebalances are exported.
	Cluster interface {
		View() *pipeline.View
		ClusterID() string
	}
	// Meter counts export requests.
	Meter *Meter
	Log   *slog.Logger
	// Guard enables recovery from panics, and is set by the sidecar. With nil, a panic reaches the caller of Run.
	Guard *fault.Guard
}

// Exporter sends each rebalance in an outbox as a trace and a log record, with at-least-once delivery: it calls Sent
// only after the requests for every enabled signal were accepted. It reads a few items at a time, so memory does not
// grow while a receiver is down or hangs. Every attempt to send a rebalance is identical.
type Exporter struct {
	o         ExporterOptions
	clients   clients
	converter converter
	recorder  *recorder

	// poll is the outbox polling interval. The backoff after a failure doubles from minBackoff up to maxBackoff.
	poll, minBackoff, maxBackoff time.Duration

	accepted   map[itemKey]int // number of accepted requests per pending item
	problem    string          // result of the last request, or "" if it was accepted
	failures   int             // consecutive failures
	attempts   int             // attempts at the current request whose result was failed
	markFailed bool            // the outbox failed to record the last export

	incidents incidentExports

	pending atomic.Int64
	head    atomic.Pointer[oldestItem]
}

// oldestItem identifies the oldest item that is waiting to be exported, and holds the time of the first attempt to
// export it.
type oldestItem struct {
	item  itemKey
	since time.Time
}

// itemKey identifies an outbox item.
type itemKey struct {
	id                               rebalance.ID
	incomplete, completion, recovery bool
}

func keyOf(i Item) itemKey { return itemKey{i.Rebalance.ID, i.Incomplete, i.Completion, i.Recovery} }

// pageItems is the number of items read from the outbox at a time.
const pageItems = 64

// maxAttempts limits how many times a request is sent if the OTLP receiver fails to process it. The OTLP specification
// says not to retry such a request at all, but a receiver may be unhealthy for a few minutes.
const maxAttempts = 10

// maxRequest is the timeout for an OTLP request, unless OTEL_EXPORTER_OTLP_TIMEOUT sets a shorter timeout.
const maxRequest = time.Minute

// NewExporter returns an exporter that has not connected yet. It fails if an OpenTelemetry environment variable is
// invalid.
func NewExporter(o ExporterOptions) (*Exporter, error) {
	ctx := context.Background()
	// The exporters log an invalid header together with its value, so their output must be redacted. It cannot be
	// discarded, because it is their only report of an unreadable certificate.
	otel.SetLogger(funcr.New(func(_, args string) { o.Log.Warn("OpenTelemetry", "detail", clean(args)) }, funcr.Options{}))
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { o.Log.Warn("OpenTelemetry", "error", clean(err.Error())) }))
	r, err := newResource(ctx)
	if err != nil {
		return nil, err
	}
	c, err := o.OTLP.newClients(ctx)
	if err != nil {
		return nil, err
	}
	return &Exporter{
		o: o, clients: c, recorder: newRecorder(r),
		converter: converter{clusterName: o.ClusterName, slowAfter: o.SlowAfter, resource: r},
		poll:      time.Second, minBackoff: time.Second, maxBackoff: time.Minute,
		accepted: make(map[itemKey]int), incidents: incidentExports{closedUntil: time.Now().UnixMilli()},
	}, nil
}

// Run exports until ctx is done. It must be called only once.
func (e *Exporter) Run(ctx context.Context) {
	for ctx.Err() == nil {
		wait := e.maxBackoff
		// The Guard reports a panic. The outbox still holds every item that was not acknowledged.
		_ = e.o.Guard.Run(fault.Subject{Component: fault.Export}, func() {
			wait = e.round(ctx)
			e.exportIncidents(ctx)
		})
		_ = pause.For(ctx, wait) // the loop condition checks ctx
	}
	e.close(ctx)
}

// close shuts down the OTLP clients. That needs the connection a little longer, even if ctx is already done.
func (e *Exporter) close(ctx context.Context) {
	closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	if err := e.clients.close(closing); err != nil {
		e.o.Log.Debug("close the OTLP exporters", "error", clean(err.Error()))
	}
}

// round exports the pending items and returns how long to wait before the next round.
func (e *Exporter) round(ctx context.Context) (wait time.Duration) {
	items := e.o.Outbox.Pending(pageItems)
	e.trackPending(items)
	var done []Item
	for _, item := range items {
		if !e.exportGuarded(ctx, item) {
			break // the receiver is down, so the remaining items would fail too
		}
		done = append(done, item)
	}
	switch {
	case len(done) > 0 && !e.markSent(done), len(done) < len(items):
		return e.backoff()
	case len(items) == pageItems:
		// After a full page there may be more.
		return 0
	}
	return e.poll
}

// markSent acknowledges exported items to the outbox and reports whether that succeeded.
func (e *Exporter) markSent(done []Item) bool {
	err := e.o.Outbox.Sent(done)
	if err != nil && !e.markFailed {
		e.o.Log.Warn("failed to record the export progress; these rebalances will be exported again after a restart",
			"error", err)
	}
	e.markFailed = err != nil
	return err == nil
}

// trackPending records the pending items and drops the state of items that are no longer pending.
func (e *Exporter) trackPending(items []Item) {
	e.pending.Store(int64(len(items)))
	kept := make(map[itemKey]int)
	for _, item := range items {
		if n := e.accepted[keyOf(item)]; n > 0 {
			kept[keyOf(item)] = n
		}
	}
	e.accepted = kept
	if len(items) == 0 {
		e.head.Store(nil)
		return
	}
	if h := e.head.Load(); h == nil || h.item != keyOf(items[0]) {
		e.head.Store(&oldestItem{keyOf(items[0]), time.Now()})
	}
}

// exportGuarded exports an item with panic recovery, and reports whether the item is finished. An item that causes a
// panic is retried once. After that its group is quarantined and the group's items are dropped, because they would
// otherwise block the outbox.
func (e *Exporter) exportGuarded(ctx context.Context, item Item) (done bool) {
	subject := fault.Subject{Component: fault.Export, Name: item.Rebalance.Group}
	if e.o.Guard.Quarantined(subject) != nil {
		// If all exports are quarantined, the items stay in the store for the next process.
		return e.o.Guard.Quarantined(fault.Subject{Component: fault.Export}) == nil
	}
	_ = e.o.Guard.Run(subject, func() { done = e.export(ctx, item) }) // the Guard reports a panic
	return done
}

// export sends the item's OTLP requests that the receiver has not accepted yet, and reports whether the item is
// finished. A receiver may accept the trace but reject the log record for a while, so accepted requests are counted and
// the next attempt skips them.
func (e *Exporter) export(ctx context.Context, item Item) bool {
	fault.Point("export", item.Rebalance.Group)
	key := keyOf(item)
	all := e.requests(item)
	for _, r := range all[min(e.accepted[key], len(all)):] {
		err := send(ctx, r)
		if ctx.Err() != nil {
			return false // canceled, which is not a failure
		}
		result := e.resultOf(err)
		e.o.Meter.exports.Add(ctx, 1, metric.WithAttributes(exportAttributes(r.signal, result)...))
		switch result {
		case accepted:
			e.recovered()
		case refused: // OTLP forbids a retry, which would also block later items
			e.o.Log.Error("the OTLP receiver rejected a rebalance; dropping it", "signal", r.signal,
				"rebalance", sanitize(item.Rebalance.ID.String()), "error", clean(err.Error()))
		default:
			e.report(r.signal+" "+result, "rebalances cannot be exported", err)
			return false
		}
		e.accepted[key]++
	}
	return true
}

// resultOf classifies the outcome of a request. A request that has failed maxAttempts times is treated as refused.
func (e *Exporter) resultOf(err error) string {
	result := resultOf(err)
	switch result {
	case failed:
		if e.attempts++; e.attempts < maxAttempts {
			return failed
		}
		result = refused
		fallthrough
	case accepted, refused:
		e.attempts = 0
	}
	return result
}

func send(ctx context.Context, r request) error {
	ctx, cancel := context.WithTimeout(ctx, maxRequest)
	defer cancel()
	return r.send(ctx)
}

// report logs an export problem, unless it is the same as the previous problem.
func (e *Exporter) report(problem, message string, err error) {
	if e.problem == problem {
		return
	}
	e.problem = problem
	args := []any{"error", clean(err.Error()), "kind", problem}
	if what := advice[resultOf(err)]; what != "" {
		args = append(args, "advice", what)
	}
	e.o.Log.Warn(message, args...)
}

// recovered resets the backoff and logs the recovery if there was a problem.
func (e *Exporter) recovered() {
	e.failures = 0
	if e.problem != "" {
		e.o.Log.Info("rebalance export has recovered", "was", e.problem)
		e.problem = ""
	}
}

// backoff returns the delay before the next export attempt. Half of the delay is random jitter, so that sidecars do not
// all retry at the same time.
func (e *Exporter) backoff() time.Duration {
	d := min(e.minBackoff<<min(e.failures, 16), e.maxBackoff)
	e.failures++
	return d/2 + rand.N(d/2+1)
}

// backlogNow returns the number of rebalances that are waiting to be exported, counting at most pageItems. It also
// returns the time since the first attempt to export the oldest of them. It is safe for concurrent use.
func (e *Exporter) backlogNow() (pending int, oldest time.Duration) {
	if h := e.head.Load(); h != nil {
		oldest = time.Since(h.since)
	}
	return int(e.pending.Load()), oldest
}

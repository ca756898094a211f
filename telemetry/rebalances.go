package telemetry

import (
	"context"
	"log/slog"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// RebalanceOptions configures Rebalances.
type RebalanceOptions struct {
	Meter *Meter
	Log   *slog.Logger
	// Answers reports whether this sidecar is responsible for a partition of __consumer_offsets. It ensures that only
	// one sidecar reports each rebalance.
	Answers func(partition int32) bool
	// MaxAge is the maximum age of a rebalance when it is first seen. Older ones are history replayed from the start of
	// a log, and are not reported. Zero means no limit.
	MaxAge time.Duration
	// SlowAfter is the duration from which a rebalance is logged a second time when it completes.
	SlowAfter time.Duration
	// Now defaults to time.Now.
	Now func() time.Time
}

// Rebalances counts and logs rebalances as they happen. It logs a line when a rebalance's causes are final. If the
// rebalance is still in progress at that point and turns out to be slow, it logs a second line when the rebalance ends.
// Its methods must be called only by the pipeline's writer.
type Rebalances struct {
	o     RebalanceOptions
	known map[position]*progress
	order []position // keys of known, oldest first
}

// position identifies an epoch bump's record in __consumer_offsets. It omits the cluster ID, which may become known
// later and is the same for all rebalances.
type position struct {
	topic     kafka.TopicID
	partition int32
	offset    kafka.Offset
}

// progress tracks which stages of a rebalance have already been counted and logged.
type progress struct {
	ignored                     bool // another sidecar reports it
	settled, counted, endLogged bool
}

// maxKnown is how many rebalances are remembered, so that none is reported twice.
const maxKnown = 10_000

// NewRebalances returns a Rebalances whose OnRebalance method is meant to be passed to the pipeline.
func NewRebalances(o RebalanceOptions) *Rebalances {
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Rebalances{o: o, known: make(map[position]*progress)}
}

// OnRebalance counts and logs a rebalance as needed whenever its state changes.
func (t *Rebalances) OnRebalance(r *rebalance.Rebalance) {
	p := t.progressOf(r)
	if p == nil || p.ignored {
		return
	}
	if r.CompletedAt > 0 && !p.counted && r.Type != groups.Classic { // a classic group's log records only the end
		p.counted = true
		if took := r.CompletedAt - r.StartedAt; took >= 0 && !r.RecordsMissing && r.Polled == nil { // negative if clocks are skewed
			t.o.Meter.durations.Record(context.Background(), float64(took)/1000,
				metric.WithAttributes(attribute.String("type", r.Type.String())))
		}
	}
	switch {
	case r.Settled && !p.settled:
		// A rebalance that has already ended gets only this line.
		p.settled, p.endLogged = true, !r.Open()
		t.settled(r)
	case p.settled && !p.endLogged && !r.Open():
		p.endLogged = true
		t.logEnd(r)
	}
}

// progressOf returns the reporting state of rebalance r, or nil if r was already too old to report when it was first
// seen.
func (t *Rebalances) progressOf(r *rebalance.Rebalance) *progress {
	at := position{r.ID.TopicID, r.ID.Partition, r.ID.Offset}
	if p := t.known[at]; p != nil {
		return p
	}
	if t.o.MaxAge > 0 && t.o.Now().Sub(time.UnixMilli(r.StartedAt)) > t.o.MaxAge {
		return nil
	}
	// A rebalance that is already settled when first seen was reported before a restart.
	p := &progress{ignored: !t.o.Answers(r.ID.Partition), settled: r.Settled}
	t.known[at] = p
	t.order = append(t.order, at)
	if len(t.order) > maxKnown {
		delete(t.known, t.order[0])
		t.order = t.order[1:]
	}
	return p
}

// settled counts and logs a rebalance whose causes are final.
func (t *Rebalances) settled(r *rebalance.Rebalance) {
	kind := rebalance.Unknown
	args := t.names(r)
	if len(r.Causes) > 0 {
		first := &r.Causes[0]
		kind = first.Kind
		args = append(args, "why", humanize.Escape(first.Summary), "confidence", string(first.Confidence))
		if first.Trigger != nil {
			args = append(args, "set.off", humanize.Escape(first.Trigger.Summary))
		}
		if n := len(sentences(r)) - 1 + r.MoreCauses; n > 0 {
			args = append(args, "more.causes", n)
		}
	}
	t.o.Meter.rebalances.Add(context.Background(), 1, metric.WithAttributes(
		attribute.String("type", r.Type.String()), attribute.String("cause", string(kind))))
	t.o.Log.Info("rebalance", append(args, t.outcome(r)...)...)
}

// logEnd logs the end of a rebalance that was previously logged as in progress, unless the rebalance completed quickly.
func (t *Rebalances) logEnd(r *rebalance.Rebalance) {
	if r.CompletedAt > 0 && time.Duration(r.CompletedAt-r.StartedAt)*time.Millisecond < t.o.SlowAfter {
		return
	}
	t.o.Log.Info("rebalance ended", append(t.names(r), t.outcome(r)...)...)
}

func (t *Rebalances) names(r *rebalance.Rebalance) []any {
	all := []any{"group", humanize.Escape(r.Group), "type", r.Type.String(), "epoch", r.Epoch}
	if r.Polled != nil {
		return append(all, "polled.from", timestamp(r.Polled.From), "polled.until", timestamp(r.StartedAt))
	}
	return append(all, "started", timestamp(r.StartedAt))
}

func (t *Rebalances) outcome(r *rebalance.Rebalance) []any {
	switch {
	case r.CompletedAt > 0 && (r.RecordsMissing || r.Polled != nil || r.CompletedAt < r.StartedAt): // no duration is known
		return nil
	case r.CompletedAt > 0:
		return []any{"took", time.Duration(r.CompletedAt-r.StartedAt) * time.Millisecond}
	case r.SupersededBy > 0:
		return []any{"superseded.by", r.SupersededBy}
	}
	return []any{"open", true}
}

package telemetry

import (
	"slices"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"github.com/kraftside/kraftside/rebalance"
)

// These are the states of a rebalance, as they appear in its trace.
const (
	stateCompleted  = "completed"
	stateIncomplete = "incomplete" // still open when exported
	stateSuperseded = "superseded" // interrupted by the next epoch bump
)

// These constants define span roles. A role names a span uniquely within a trace, and roleRebalance is the role of the
// root span. A rebalance that was exported while still in progress gets a second trace, in which every role starts with
// completionPrefix.
const (
	roleRebalance    = "rebalance"
	completionPrefix = "completion/"
)

// maxLeadMs is how long before the epoch bump a trace may start, in milliseconds. An older record becomes an event
// instead of a span, so that no trace is a week long.
const maxLeadMs = 60_000

// converter turns rebalances into traces. Its output depends only on the rebalance being exported and on the
// converter's settings, which are the same for all sidecars in a cluster.
type converter struct {
	clusterName string
	// slowAfter is the minimum time that an incomplete rebalance has been open.
	slowAfter time.Duration
	resource  *resource.Resource
}

// builder builds the trace for one rebalance.
type builder struct {
	*converter
	r     *rebalance.Rebalance
	state string
	names topicNames
	// common holds the attributes that every span has.
	common []attribute.KeyValue
	// prefix keeps the span IDs in a rebalance's traces distinct, even when one sidecar does not know what another has
	// exported.
	prefix string
	trace  trace.TraceID
	spans  []*span // root first
}

// spans returns the trace for item. The root comes first, and parents precede their children.
func (c *converter) spans(item Item) []*span {
	r := item.Rebalance
	b := &builder{converter: c, r: r, names: namesOf(r), state: stateCompleted, trace: r.ID.TraceID()}
	switch {
	case r.SupersededBy > 0:
		b.state = stateSuperseded
	case item.Incomplete:
		b.state, b.prefix = stateIncomplete, stateIncomplete+"/"
	}
	// A trace cannot be extended once it is sent, so the end of the rebalance gets a separate trace.
	if item.Completion {
		b.trace, b.prefix = r.ID.CompletionTraceID(), completionPrefix
	}
	b.common = []attribute.KeyValue{
		semconv.MessagingSystemKafka, str(semconv.MessagingConsumerGroupNameKey, r.Group), str(clusterIDKey, r.ID.ClusterID),
	}
	if c.clusterName != "" {
		b.common = append(b.common, str(clusterNameKey, c.clusterName))
	}
	if item.Recovery {
		b.recovery()
		return b.spans
	}
	b.root(item)
	b.records()
	if r.Polled != nil {
		return b.spans // the other spans would show the times of polls as the times of events
	}
	b.bump()
	b.target()
	b.members()
	return b.spans
}

// root adds the span that covers the whole rebalance.
func (b *builder) root(item Item) {
	r := b.r
	s := b.newSpan(roleRebalance, "rebalance")
	s.from, s.to = b.begin(), b.end()
	if s.to < clampMillis(r.StartedAt) { // the coordinator moved to a host whose clock is behind
		s.attributes = append(s.attributes, clampedKey.Bool(true), clampedEndKey.String(timestamp(s.to)))
		s.to = clampMillis(r.StartedAt)
	}
	s.attributes = append(s.attributes, b.facts()...)
	if b.state == stateIncomplete {
		s.attributes = append(s.attributes, openKey.Bool(true))
		s.status = sdktrace.Status{Code: codes.Error, Description: "in progress for at least " + seconds(b.slowAfter)}
	}
	if item.Completion {
		s.links = append(s.links, sdktrace.Link{SpanContext: spanContext(
			r.ID.TraceID(), r.ID.SpanID(stateIncomplete+"/"+roleRebalance))})
	}
}

// begin returns the start time of the trace in Unix milliseconds: the time of the epoch bump, or of the earliest recent
// record that led to it.
func (b *builder) begin() int64 {
	from := clampMillis(b.r.StartedAt)
	if p := b.r.Polled; p != nil {
		from = max(clampMillis(p.From), from-maxLeadMs)
	}
	for _, one := range b.leading() {
		if at := clampMillis(one.Timestamp); b.isNear(one.Evidence) && at < from {
			from = at
		}
	}
	return from
}

func (b *builder) isNear(e *rebalance.Evidence) bool {
	return e.Timestamp > 0 && clampMillis(b.r.StartedAt)-clampMillis(e.Timestamp) <= maxLeadMs
}

// end returns the time at which the rebalance completed, in Unix milliseconds. For an incomplete rebalance, it returns
// the time of the latest known activity.
func (b *builder) end() int64 {
	r := b.r
	if r.CompletedAt > 0 {
		return clampMillis(r.CompletedAt)
	}
	last := max(r.StartedAt, r.TargetAt)
	for i := range r.Members {
		last = max(last, r.Members[i].ReconciledAt)
	}
	if b.state == stateIncomplete {
		last = max(last, clampMillis(r.StartedAt)+b.slowAfter.Milliseconds())
	}
	return clampMillis(last)
}

// facts returns the attributes that describe the rebalance as a whole, for the root span and the log record.
func (b *builder) facts() []attribute.KeyValue {
	r := b.r
	out := []attribute.KeyValue{
		str(rebalanceIDKey, r.ID.String()),
		groupTypeKey.String(r.Type.String()),
		epochKey.Int(int(r.Epoch)),
		previousEpochKey.Int(int(r.PreviousEpoch)),
		stateKey.String(b.state),
		str(summaryKey, sentence(r)),
		startedAtKey.String(timestamp(r.StartedAt)),
		membersKey.Int(len(r.Members)),
		movedKey.Int(r.Moved),
	}
	if r.Polled != nil {
		out = append(out, polledFromKey.String(timestamp(r.Polled.From)))
	} else if r.CompletedAt > 0 && !r.RecordsMissing {
		out = append(out, completedAtKey.String(timestamp(r.CompletedAt)),
			durationKey.Int64(max(0, clampMillis(r.CompletedAt)-clampMillis(r.StartedAt))))
	}
	if r.SupersededBy > 0 {
		out = append(out, supersededByKey.Int(int(r.SupersededBy)))
	}
	return slices.Concat(out, b.costFacts(), b.causeFacts())
}

// sentence returns the summary of the primary cause, as the explain command prints it.
func sentence(r *rebalance.Rebalance) string {
	if len(r.Causes) == 0 {
		return "not known yet"
	}
	return r.Causes[0].Summary
}

// sentences returns the distinct summaries of a rebalance's causes. Causes that concern different partitions of the
// same topic share a summary.
func sentences(r *rebalance.Rebalance) (out []string) {
	for i := range r.Causes {
		if s := r.Causes[i].Summary; !slices.Contains(out, s) {
			out = append(out, s)
		}
	}
	return out
}

func (b *builder) causeFacts() (out []attribute.KeyValue) {
	if len(b.r.Causes) == 0 {
		return nil
	}
	first := &b.r.Causes[0]
	out = append(out, str(causeKindKey, string(first.Kind)), str(causeConfidenceKey, string(first.Confidence)))
	if first.Reason != "" {
		out = append(out, str(causeReasonKey, first.Reason))
	}
	if t := first.Trigger; t != nil {
		out = append(out, str(triggerKindKey, string(t.Kind)))
	}
	if all := sentences(b.r); len(all) > 1 {
		out = append(out, strs(causesKey, all))
	}
	if b.r.MoreCauses > 0 {
		out = append(out, causesOmittedKey.Int(b.r.MoreCauses))
	}
	var records []string
	for i := range first.Evidence {
		records = append(records, recordText(&first.Evidence[i]))
	}
	return append(out, strs(causeRecordsKey, records))
}

// newSpan adds a span with the common attributes. role must be unique within the trace.
func (b *builder) newSpan(role, name string) *span {
	s := &span{
		name: name, resource: b.resource,
		context:    spanContext(b.trace, b.r.ID.SpanID(b.prefix+role)),
		attributes: slices.Clone(b.common),
	}
	b.spans = append(b.spans, s)
	return s
}

func spanContext(t trace.TraceID, s trace.SpanID) trace.SpanContext {
	return trace.NewSpanContext(trace.SpanContextConfig{TraceID: t, SpanID: s, TraceFlags: trace.FlagsSampled})
}

// child adds a child of the root span. Because of clock skew between hosts, a child may extend beyond its parent. It is
// then clamped and marked as such.
func (b *builder) child(role, name string, from, to int64, attributes ...attribute.KeyValue) *span {
	root := b.spans[0]
	root.children++
	s := b.newSpan(role, name)
	s.parent = root.context
	s.attributes = append(s.attributes, attributes...)
	from, to = clampMillis(from), clampMillis(to)
	s.from = max(root.from, min(from, root.to))
	s.to = max(s.from, min(to, root.to))
	if s.from != from || s.to != to {
		s.attributes = append(s.attributes, clampedKey.Bool(true),
			clampedStartKey.String(timestamp(from)), clampedEndKey.String(timestamp(to)))
	}
	return s
}

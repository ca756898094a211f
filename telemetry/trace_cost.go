package telemetry

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"go.opentelemetry.io/otel/attribute"

	"github.com/kraftside/kraftside/rebalance"
)

// costFacts returns the attributes that describe the consumption pauses that ended during the rebalance. They are
// derived from the records alone, so every sidecar sends the same values.
func (b *builder) costFacts() []attribute.KeyValue {
	if !b.r.PausesKnown {
		return nil
	}
	pauses := slices.Clone(b.r.Pauses)
	for i := range pauses {
		pauses[i].From = cmp.Or(pauses[i].RemovedAt, pauses[i].From) // only a sidecar's observation confirms the earlier start
	}
	c := rebalance.CostOf(pauses)
	return []attribute.KeyValue{
		pausedKey.Int(c.Partitions), pauseLongestKey.Int64(c.Longest), pauseAtMostKey.Int64(c.AtMost),
		pauseTotalKey.Int64(c.Total),
	}
}

// recovery adds the "catching up" span, which is exported after the rebalance's trace, once consumer lag has returned
// to its earlier level. The span runs from the end of the last consumption pause until the lag recovered.
func (b *builder) recovery() {
	r, s := b.r, b.newSpan("recovery", "catching up")
	// A slow rebalance's root span has a different ID if it was exported as incomplete, and whether it was is not
	// recorded.
	if r.CompletedAt > 0 && r.CompletedAt-r.StartedAt <= b.slowAfter.Milliseconds() {
		s.parent = spanContext(b.trace, r.ID.SpanID(roleRebalance))
	}
	s.from, s.to = catchingUp(r)
	s.attributes = append(s.attributes,
		str(rebalanceIDKey, r.ID.String()), epochKey.Int(int(r.Epoch)), str(summaryKey, recoverySentence(r)),
		str(recoveryStateKey, string(r.Recovery.State)), recoveryMessagesKey.Int64(r.Recovery.Messages),
		recoveryDurationKey.Int64(s.to-s.from))
}

func catchingUp(r *rebalance.Rebalance) (from, to int64) {
	from = clampMillis(rebalance.CostOf(r.Pauses).Until)
	return from, max(from, clampMillis(r.Recovery.At))
}

func recoverySentence(r *rebalance.Rebalance) string {
	from, to := catchingUp(r)
	outcome := "the group caught up"
	if r.Recovery.State != rebalance.CaughtUp {
		outcome = "the group was still behind at the last check,"
	}
	if n := r.Recovery.MinMessages; n > 0 {
		outcome = fmt.Sprintf("lag grew by at least %d, and %s", n, outcome)
	}
	return outcome + " after " + seconds(time.Duration(to-from)*time.Millisecond)
}

package telemetry

import (
	"cmp"
	"slices"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/rebalance"
)

// These are the possible outcomes of a rebalance for a member.
const (
	memberReconciled = "reconciled"
	memberWaiting    = "waiting" // waiting for other members to revoke partitions
	memberOpen       = "open"    // has not reached the epoch yet
	memberLeft       = "left"    // had already left at the epoch bump
	memberGone       = "gone"    // left or was fenced before reaching the epoch
)

// maxMembers limits the number of group members that get a span in a trace. The limit is more than a user would
// inspect, and the slowest members are the ones kept.
const maxMembers = 1000

// target adds a span that covers the time until the coordinator wrote the target assignment.
func (b *builder) target() {
	if b.r.TargetAt > 0 {
		b.child("target", "target assignment", b.r.StartedAt, b.r.TargetAt, movedKey.Int(b.r.Moved))
		return
	}
	if b.state == stateIncomplete {
		b.child("target", "target assignment", b.r.StartedAt, b.spans[0].to, openKey.Bool(true))
	}
}

func (b *builder) members() {
	all := b.shownMembers()
	if omitted := len(b.r.Members) - len(all); omitted > 0 {
		root := b.spans[0]
		root.attributes = append(root.attributes, membersOmittedKey.Int(omitted))
	}
	for _, m := range all {
		b.member(m)
	}
}

// shownMembers returns the members to include in the trace, sorted by ID.
func (b *builder) shownMembers() []*rebalance.Member {
	all := make([]*rebalance.Member, len(b.r.Members))
	for i := range b.r.Members {
		all[i] = &b.r.Members[i]
	}
	if len(all) <= maxMembers {
		return all
	}
	sorting.StableFunc(all, func(x, y *rebalance.Member) int { return cmp.Compare(b.until(y), b.until(x)) })
	all = all[:maxMembers]
	// Every attempt to send a rebalance must produce the same bytes (invariant 9).
	sorting.Func(all, func(x, y *rebalance.Member) int { return strings.Compare(x.MemberID, y.MemberID) })
	return all
}

// since returns the time, in Unix milliseconds, at which members could start reconciling the new assignment.
func (b *builder) since() int64 { return max(b.r.StartedAt, b.r.TargetAt) }

// until returns the time at which member m reached its new assignment, in Unix milliseconds. If m never did, it returns
// the time of the latest known activity.
func (b *builder) until(m *rebalance.Member) int64 {
	switch b.stateOf(m) {
	case memberReconciled:
		return m.ReconciledAt
	case memberLeft:
		return b.r.StartedAt
	case memberGone:
		return b.since()
	}
	return b.spans[0].to
}

func (b *builder) stateOf(m *rebalance.Member) string {
	switch {
	case m.ReconciledAt > 0:
		return memberReconciled
	case m.Left:
		return memberLeft
	case b.r.CompletedAt > 0:
		return memberGone
	case len(m.WaitedFor) > 0:
		return memberWaiting
	}
	return memberOpen
}

// member adds the span for one member.
func (b *builder) member(m *rebalance.Member) {
	state, from := b.stateOf(m), b.since()
	if state == memberLeft {
		from = b.r.StartedAt
	}
	s := b.child("member/"+m.MemberID, "member", from, b.until(m), b.memberFacts(m, state)...)
	if state == memberReconciled || state == memberWaiting {
		b.waits(s, m)
	}
	if state == memberReconciled {
		s.event(memberReconciled, s.to)
	}
}

func (b *builder) memberFacts(m *rebalance.Member, state string) []attribute.KeyValue {
	out := []attribute.KeyValue{str(memberIDKey, m.MemberID), memberStateKey.String(state)}
	if m.InstanceID != "" {
		out = append(out, str(memberInstanceIDKey, m.InstanceID))
	}
	if m.ClientID != "" {
		out = append(out, str(semconv.MessagingClientIDKey, m.ClientID))
	}
	if host := strings.TrimPrefix(m.ClientHost, "/"); host != "" {
		out = append(out, str(semconv.ClientAddressKey, host))
	}
	if m.Joined {
		out = append(out, memberJoinedKey.Bool(true))
	}
	if b.r.TargetAt > 0 && !m.Left {
		if gained := without(m.After, m.Before); len(gained) > 0 {
			out = append(out, strs(gainedKey, b.names.texts(gained)))
		}
		if released := without(m.Before, m.After); len(released) > 0 {
			out = append(out, strs(releasedKey, b.names.texts(released)))
		}
	}
	if state == memberWaiting || state == memberOpen {
		out = append(out, openKey.Bool(true))
	}
	return out
}

// maxWaits limits how many of the members that blocked a member are recorded as events on that member's span.
const maxWaits = 16

// waits adds events to span s for the members that blocked member m, and for the times at which they revoked the
// partitions that m needed. Kafka does not record those times, so an upper bound is used: the time at which the
// blocking member reached the new epoch, or at which m took over the partitions.
func (b *builder) waits(s *span, m *rebalance.Member) {
	for i := range m.WaitedFor[:min(len(m.WaitedFor), maxWaits)] {
		s.event("waiting for revocation", s.from, b.waitFacts(&m.WaitedFor[i])...)
	}
	var released []wait
	for i := range m.WaitedFor[:min(len(m.WaitedFor), maxWaits)] {
		w := &m.WaitedFor[i]
		if at, ok := b.releasedAt(m, w); ok {
			released = append(released, wait{max(s.from, min(clampMillis(at), s.to)), w})
		}
	}
	sorting.StableFunc(released, func(x, y wait) int { return cmp.Compare(x.at, y.at) })
	for _, w := range released {
		s.event("released", w.at, b.waitFacts(w.Wait)...)
	}
}

type wait struct {
	at int64
	*rebalance.Wait
}

func (b *builder) waitFacts(w *rebalance.Wait) []attribute.KeyValue {
	return []attribute.KeyValue{str(memberIDKey, w.MemberID), strs(waitedForKey, b.names.texts(w.Partitions))}
}

// releasedAt returns the time, in Unix milliseconds, at which the partitions that member m waited for were revoked, as
// far as the records show.
func (b *builder) releasedAt(m *rebalance.Member, w *rebalance.Wait) (at int64, known bool) {
	i, found := slices.BinarySearchFunc(b.r.Members, w.MemberID, func(o rebalance.Member, id string) int {
		return strings.Compare(o.MemberID, id)
	})
	if found && b.r.Members[i].ReconciledAt > 0 {
		at = b.r.Members[i].ReconciledAt
	}
	if m.ReconciledAt > 0 && (at == 0 || m.ReconciledAt < at) {
		at = m.ReconciledAt
	}
	return at, at > 0
}

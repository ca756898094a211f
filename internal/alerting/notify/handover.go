package notify

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"
)

// This file lets an alert move to another sidecar. The sidecars that may send it next keep copies of
// what has been sent, so the alert fires and resolves once even if its sender is gone.

// Record says what has been sent about an alert. Sidecars exchange records as JSON.
type Record struct {
	firingAlert
	// ResolvedAt is zero while the alert fires. Once it is set, the record has nothing else but its key.
	ResolvedAt time.Time `json:"resolvedAt,omitzero"`
	// ConfirmedAt is when the sender last knew that the problem exists.
	ConfirmedAt time.Time `json:"confirmedAt,omitzero"`
	// IsSender is set if the sidecar that returned the record sends the alert.
	IsSender bool `json:"isSender,omitempty"`
}

// rememberResolvedFor is how long a sidecar may be down without repeating a resolution that a peer has sent meanwhile.
const rememberResolvedFor = 24 * time.Hour

// peerPatience limits awaitPeers, in case no Update follows.
const peerPatience = 30 * time.Second

// IsFiring reports whether the alert has not been resolved.
func (r *Record) IsFiring() bool { return r.ResolvedAt.IsZero() }

// changedAt orders the records of one key. A state that an earlier release stored may not say when an alert fired.
func (r *Record) changedAt() time.Time { return cmp.Or(r.ResolvedAt, r.firedAt()) }

func (r *Record) hasExpired(now time.Time) bool {
	if r.IsFiring() {
		return len(r.Severities) == 0 || now.Sub(r.ConfirmedAt) >= forgetAfter
	}
	return now.Sub(r.ResolvedAt) >= rememberResolvedFor
}

// firedAt is FiredAt, or an earlier time if that is unknown.
func (i *firingAlert) firedAt() time.Time { return cmp.Or(i.FiredAt, i.Since) }

// isSameOccurrence reports whether two alerts with one key are about the same occurrence of their problem. Sidecars that cannot reach
// each other each fire their own alert for it.
func (i *firingAlert) isSameOccurrence(other *firingAlert) bool {
	return !i.Since.After(other.firedAt()) && !other.Since.After(i.firedAt())
}

// replaces reports whether r knows more than another record with the same key, which may be nil.
func (r *Record) replaces(old *Record) bool {
	if old == nil {
		return true
	}
	byTime := r.changedAt().Compare(old.changedAt())
	if r.IsFiring() && old.IsFiring() && r.isSameOccurrence(&old.firingAlert) {
		byTime = 0 // the alert that fired first may be the one that was delivered
	}
	return cmp.Or(byTime, rank(r.Announced)-rank(old.Announced), r.ConfirmedAt.Compare(old.ConfirmedAt)) > 0
}

// Records returns the records of this sidecar's alerts, and the copies that it keeps. A message that has not been delivered
// yet does not count, because a repeated message is better than a lost one.
func (n *Notifier) Records() []Record {
	n.mu.Lock()
	defer n.mu.Unlock()
	isQueued := make(map[Key]bool)
	for _, m := range n.queues[webhook] {
		isQueued[m.Key] = true
	}
	all := []Record{}
	for key, i := range n.firing {
		r := Record{firingAlert: *i, ConfirmedAt: i.confirmed, IsSender: true}
		if isQueued[key] {
			r.Announced = ""
		}
		all = append(all, r)
	}
	for key, r := range n.copies {
		if n.firing[key] == nil && (r.IsFiring() || !isQueued[key]) {
			all = append(all, *r)
		}
	}
	return all
}

// Naming returns the firing alerts of this sidecar and its peers that name other groups, with their highest severities. It omits those
// whose problems have not been confirmed recently, because their senders may be gone.
func (n *Notifier) Naming() (all []Alert) {
	for _, r := range n.Records() {
		if r.IsFiring() && len(r.Named) > 0 && time.Since(r.ConfirmedAt) < repostInterval {
			r.Severity = r.severity()
			all = append(all, r.Alert)
		}
	}
	return all
}

// awaitPeers holds stored messages back until the first Update, before which the caller learns what its peers have sent meanwhile.
// An outdated resolution would close the next occurrence of its alert, and a webhook is never reminded of that alert.
func (n *Notifier) awaitPeers(ctx context.Context) {
	select {
	case <-n.caughtUp:
	case <-time.After(peerPatience):
	case <-ctx.Done():
	}
}

func (n *Notifier) stopAwaitingPeers() {
	select {
	case <-n.caughtUp:
	default:
		close(n.caughtUp)
	}
}

// HoldResolutions keeps the webhook's undelivered resolutions that mayHaveRecurred selects in the queue until the next call, while
// other messages pass them. It reports whether any resolution is undelivered. mayHaveRecurred may block. HoldResolutions must be
// called from the goroutine that calls Update, before each Update.
func (n *Notifier) HoldResolutions(mayHaveRecurred func(*Alert) bool) (hasResolutions bool) {
	latest := make(map[Key]*message) // a resolution that another message of its alert follows does no harm
	n.mu.Lock()
	for _, m := range n.queues[webhook] {
		latest[m.Key] = m
	}
	n.mu.Unlock()
	var held []*message
	for _, m := range latest {
		if !m.Resolved {
			continue
		}
		a := m.Alert // mayHaveRecurred may modify it, while the sender reads the original
		if a.Severity, hasResolutions = m.highestSeverity(), true; mayHaveRecurred(&a) {
			held = append(held, m)
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.held = held
	return hasResolutions
}

// Learn applies the records of a peer. It must be called from the goroutine that calls Update.
func (n *Notifier) Learn(records []Record) {
	if n.learn(records, time.Now()) {
		n.save()
	}
}

func (n *Notifier) learn(records []Record, now time.Time) (changed bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, r := range records {
		old, own := n.copies[r.Key], n.firing[r.Key]
		r.IsSender = false
		if r.hasExpired(now) || !r.replaces(old) {
			continue
		}
		changed = changed || old == nil || !old.changedAt().Equal(r.changedAt()) || old.Announced != r.Announced
		n.keepCopy(&r)
		// A late firing message would undo the resolution, and a late resolution would close the next occurrence.
		n.discard(func(m *message) bool {
			isOlder := m.Key == r.Key && m.At.Before(r.changedAt())
			isSuperseded := !r.IsFiring() || m.Resolved || r.Since.After(m.At)
			return isOlder && isSuperseded
		})
		switch {
		case own == nil:
		case r.IsFiring() && r.isSameOccurrence(own):
			n.adoptDelivery(own, &r)
		case r.changedAt().After(own.firedAt()): // this sidecar has missed the end of its alert
			delete(n.firing, r.Key)
		}
	}
	return changed
}

// adoptDelivery keeps an alert from repeating what a peer has delivered about the same occurrence. n.mu must be held.
func (n *Notifier) adoptDelivery(own *firingAlert, r *Record) {
	if queue, isEnabled := n.queues[webhook]; isEnabled {
		n.queues[webhook] = slices.DeleteFunc(queue, func(m *message) bool {
			return n.alertOf(m) == own && rank(m.highestSeverity()) <= rank(r.Announced)
		})
	}
	if rank(r.Announced) > rank(own.Announced) {
		if own.Announced = r.Announced; rank(r.severity()) > rank(own.severity()) {
			own.escalate(r.severity(), r.KindAt(r.severity()))
		}
	}
}

// discard removes the queued messages that another sidecar has taken care of. n.mu must be held.
func (n *Notifier) discard(matches func(*message) bool) {
	for name, queue := range n.queues {
		n.queues[name] = slices.DeleteFunc(queue, matches)
	}
}

// keepCopy adds or replaces a copy. At the limit, it drops the oldest. n.mu must be held.
func (n *Notifier) keepCopy(r *Record) {
	if n.copies[r.Key] = r; len(n.copies) > 2*maxAlerts {
		oldest := slices.MinFunc(slices.Collect(maps.Values(n.copies)), func(a, b *Record) int {
			return cmp.Or(a.ResolvedAt, a.ConfirmedAt).Compare(cmp.Or(b.ResolvedAt, b.ConfirmedAt))
		})
		delete(n.copies, oldest.Key)
	}
}

// TakeOver continues the alerts of other sidecars that isOwn selects, without announcing them again. It returns the keys of all
// firing alerts that this sidecar sends or has a copy of. It must be called from the goroutine that calls Update.
func (n *Notifier) TakeOver(isOwn func(Key) bool) (firing []Key) {
	now, changed := time.Now(), false
	n.mu.Lock()
	maps.DeleteFunc(n.copies, func(_ Key, r *Record) bool { return r.hasExpired(now) })
	for key, r := range n.copies {
		switch {
		case !r.IsFiring() || n.firing[key] != nil:
		case isOwn(key):
			i := r.firingAlert
			i.Severities, i.confirmed, i.endedAt, i.posted = slices.Clone(i.Severities), r.ConfirmedAt, time.Time{}, time.Time{}
			n.firing[key], changed = &i, true
			n.o.Log.Info("alert is taken over", "id", i.id(), "kind", i.KindAt(i.severity()))
		default:
			firing = append(firing, key)
		}
	}
	n.mu.Unlock()
	if changed {
		n.save()
	}
	return append(firing, n.Firing()...)
}

// Presume continues cluster alerts that a predecessor whose state is lost has probably sent, so that they are resolved. It does
// nothing if any record of a cluster alert has survived, or exists for the same key. It must be called from the goroutine that calls
// Update.
func (n *Notifier) Presume(alerts []Alert) {
	records := n.Records()
	hasSurvived := slices.ContainsFunc(records, func(r Record) bool {
		return r.Class == Cluster && r.IsFiring() && r.changedAt().Before(n.started)
	})
	if hasSurvived {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, a := range alerts {
		isKnown := slices.ContainsFunc(records, func(r Record) bool { return r.Key == a.Key && r.changedAt().After(a.Since) })
		if !isKnown && n.firing[a.Key] == nil {
			now := time.Now()
			n.firing[a.Key] = &firingAlert{
				Alert: a, Severities: []string{a.Severity}, Announced: a.Severity, FiredAt: a.Since, confirmed: now, posted: now,
			}
		}
	}
}

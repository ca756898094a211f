package rebalance

import (
	"cmp"
	"iter"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// Departures yields each member that a group's rebalances removed, with the possible reasons. Both list and the result
// are ordered newest first. A timeout may rest on its timing alone, so callers weigh it against the group's lag.
func Departures(list []*Rebalance) iter.Seq2[*Member, departure.Departure] {
	return func(yield func(*Member, departure.Departure) bool) {
		past := slices.Clone(list)
		slices.Reverse(past)
		t := newTimeline(past, clients.Unknown)
		for i, r := range slices.Backward(past) {
			for n := range r.Members {
				if m := &r.Members[n]; m.Left && !yield(m, t.departure(i, m)) {
					return
				}
			}
		}
	}
}

// timeline explains the departures in a group's retained rebalances. It uses only fields that every release stores, so
// the result does not depend on which sidecar recorded or relayed a rebalance. Commit times are not retained, so the
// conclusions that were drawn from them are read from the pauses and causes.
type timeline struct {
	past      []*Rebalance // oldest first
	libraries clients.Set  // the client libraries that the group may use
	timeouts  map[departureKey]*Pause
}

// departureKey identifies a member's departure by the member ID and the rebalance that removed it. An epoch would not
// suffice, because a group that is deleted and created again repeats its epochs.
type departureKey struct {
	member    string
	rebalance *Rebalance
}

func newTimeline(past []*Rebalance, libraries clients.Set) *timeline {
	t := &timeline{past: past, libraries: libraries, timeouts: make(map[departureKey]*Pause)}
	byEpoch := make(map[int32]*Rebalance)
	for _, r := range past {
		byEpoch[r.Epoch] = r
		for i := range r.Pauses {
			if p := &r.Pauses[i]; p.Timeout > 0 {
				t.timeouts[departureKey{p.Member, byEpoch[p.Epoch]}] = p
			}
		}
	}
	return t
}

// departure explains why member m left in past[i].
func (t *timeline) departure(i int, m *Member) departure.Departure {
	return departure.Explain(t.evidence(i, m))
}

// evidence returns what the rebalances show about the departure of member m in past[i].
func (t *timeline) evidence(i int, m *Member) departure.Evidence {
	r := t.past[i]
	poll := t.librariesOf(r, m).PollLimit(m.RebalanceTimeoutMs)
	e := departure.Evidence{
		Member: m.Identity(), At: r.StartedAt, Classic: r.Type == groups.Classic, RebalancingSince: r.SeenAt,
		Session:          wording.SessionTimeout{Ms: int64(m.SessionTimeoutMs), Known: m.SessionTimeoutMs > 0},
		RebalanceTimeout: int64(m.RebalanceTimeoutMs), HiddenPollInterval: poll.IsHidden(), NoPollInterval: !poll.IsPollInterval,
		Logged: loggedReasons[m.departed],
	}
	// Only a classic member's session timeout is retained. For other members, the pause shows it.
	switch p := t.timeouts[departureKey{m.MemberID, r}]; {
	case p == nil:
	case p.Reason == PauseSilent:
		e.Concluded, e.Session.Ms = departure.SessionTimeout, p.Timeout
	case p.Reason == PauseLeft:
		e.Concluded, e.Session.Ms = departure.SessionTimeout|departure.PollTimeout, cmp.Or(e.Session.Ms, p.Timeout)
	case e.IsStatic():
		e.Concluded, e.Session.Ms = departure.PollTimeout, cmp.Or(e.Session.Ms, max(e.At-p.From-p.Timeout, 0))
	default:
		e.Concluded = departure.PollTimeout
	}
	if r.failoverOf(m) != nil {
		e.Concluded |= departure.Failover
	}
	if i == 0 || r.Polled != nil {
		return e
	}
	previous := t.past[i-1]
	if previous.SupersededBy == r.Epoch && previous.waitedFor(m) {
		e.RevokingSince = previous.StartedAt
	}
	if e.Classic {
		e.Heartbeat, e.PolledAfter = previous.StartedAt, t.joinedAfter(i-1)
	}
	return e
}

// librariesOf returns the client libraries that a member of r may use.
func (t *timeline) librariesOf(r *Rebalance, m *Member) clients.Set {
	return r.librariesOf(m).Narrow(t.libraries)
}

// firstJoin bounds how long the first members of a classic group wait for their generation, in milliseconds. The wait is
// about group.initial.rebalance.delay.ms.
const firstJoin = 10_000

// joinedAfter returns the earliest time at which the members of the classic generation past[i] can have polled in order
// to join it, or 0 if it is unknown. That can be long before the generation completes, but not before the previous one
// does.
func (t *timeline) joinedAfter(i int) (at int64) {
	if i > 0 {
		at = t.past[i-1].StartedAt
	}
	if r := t.past[i]; r.startsGroup() && r.showsMemberChanges() {
		at = max(at, r.StartedAt-firstJoin)
	}
	return at
}

// failoverOf returns the coordinator change after which member m timed out, or nil.
func (r *Rebalance) failoverOf(m *Member) *Trigger {
	for i := range r.Causes {
		if c := &r.Causes[i]; c.Member == m.MemberID && c.followsFailover() {
			return c.Trigger
		}
	}
	return nil
}

// waitedFor reports whether another member waited for m to revoke partitions.
func (r *Rebalance) waitedFor(m *Member) bool {
	return slices.ContainsFunc(r.Members, func(other Member) bool {
		return slices.ContainsFunc(other.WaitedFor, func(w Wait) bool { return w.MemberID == m.MemberID })
	})
}

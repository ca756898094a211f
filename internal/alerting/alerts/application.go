package alerts

import (
	"slices"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/rebalance"
)

// exit describes the members that last left a group. Groups whose members come and go together belong to one application.
type exit struct {
	Hosts []string // sorted
	// At is when they left. JoinedAt is when the first of them had joined, or 0 if that is unknown.
	At, JoinedAt int64
	// SharesAddress is set if some group still has a member at one of the hosts, as behind NAT or a proxy.
	SharesAddress bool
}

// together is how far apart the joins or the departures of one process's consumers may be recorded. Their heartbeats are up to 5 s
// apart, and a new group waits 3 s for further members.
const together = 10_000

// isSameEvent reports whether two groups' members probably ran in the same processes. An address that other clients use too is no
// evidence, so the members must then also have joined together. Either exit may be nil.
func (e *exit) isSameEvent(other *exit) bool {
	isNear := func(a, b int64) bool { return max(a-b, b-a) <= together }
	if e == nil || other == nil || !slices.Equal(e.Hosts, other.Hosts) || !isNear(e.At, other.At) {
		return false
	}
	if e.JoinedAt != 0 && other.JoinedAt != 0 {
		return isNear(e.JoinedAt, other.JoinedAt)
	}
	return !e.SharesAddress && !other.SharesAddress
}

// exitBehind returns the departure that an alert is about, or nil if it is about something else.
func (o *Observation) exitBehind(a *notify.Alert) *exit {
	if a.Class != notify.Pause && a.CurrentKind != "noConsumers" && a.CurrentKind != "rebalanceStorm" {
		return nil
	}
	list := o.view.Rebalances(a.Group)
	last := slices.IndexFunc(list, func(r *rebalance.Rebalance) bool {
		return slices.ContainsFunc(r.Members, func(m rebalance.Member) bool { return m.Left })
	})
	if last < 0 || a.Class == notify.Pause && list[last].StartedAt < a.Since.UnixMilli() {
		return nil
	}
	e, ids := &exit{At: list[last].StartedAt}, make(map[string]bool)
	for _, m := range list[last].Members {
		if m.Left {
			e.Hosts, ids[m.MemberID], e.SharesAddress = append(e.Hosts, m.ClientHost), true, e.SharesAddress || o.isInUse(m.ClientHost)
		}
	}
	slices.Sort(e.Hosts)
	e.Hosts = slices.Compact(e.Hosts)
	for _, r := range list[last:] {
		hasJoined := slices.ContainsFunc(r.Members, func(m rebalance.Member) bool { return m.Joined && ids[m.MemberID] })
		// After a gap, the first record or poll shows every member as new.
		if isExact := !r.RecordsMissing && !r.AfterGap; hasJoined && isExact {
			e.JoinedAt = r.StartedAt
		}
	}
	return e
}

// isInUse reports whether a member of any group has the address.
func (o *Observation) isInUse(host string) bool {
	if o.hosts == nil {
		o.hosts = make(map[string]bool)
		for g := range o.view.GroupsFrom("") {
			for _, m := range g.Members {
				o.hosts[m.ClientHost] = true
			}
		}
	}
	return o.hosts[host]
}

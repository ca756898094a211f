package findings

import (
	"slices"

	"github.com/kraftside/kraftside/internal/clients"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/rebalance"
)

// A client keeps timing out if it left the group at least evictionDepartures times within stormWindow, and at least
// evictionTimeouts of those departures were timeouts. Timing does not reveal every timeout. The finding ends after
// evictionsEnd without a departure.
const (
	evictionDepartures = 3
	evictionTimeouts   = 2
	evictionsEnd       = 5 * minute
)

// checkEvictions reports a client that the coordinator keeps removing, although the group makes progress.
func (d *diagnosis) checkEvictions() {
	if len(d.rebalances) < evictionDepartures || d.now-d.rebalances[0].StartedAt > evictionsEnd || d.has(crashLoop) {
		return
	}
	for _, e := range d.departuresByClient() {
		if e.Departures < evictionDepartures || e.Timeouts < evictionTimeouts || d.now-e.Last > evictionsEnd {
			continue
		}
		e.SessionSetting = d.Clients(d.Members...).Identify().Describe(clients.SessionTimeout)
		if e.Remedy = d.slowRemedy(e.First).Do; !e.Classic {
			e.SessionSetting = sentence.SessionSetting(d.Type.String())
		}
		d.add(Finding{Kind: memberTimeouts, Severity: Warning, Confidence: rebalance.Likely, Since: e.First},
			sentence.MemberTimeouts(d.ID, e))
		return
	}
}

// departuresByClient counts each client's departures within stormWindow. The result is ordered by the last departure,
// newest first.
func (d *diagnosis) departuresByClient() (all []sentence.Evictions) {
	index := make(map[sentence.GroupMember]int)
	for _, r := range d.rebalances {
		if d.now-r.StartedAt > stormWindow {
			continue
		}
		timeouts := timeoutsOf(r)
		for i := range r.Members {
			m := &r.Members[i]
			if !m.Left || followsCoordinatorChange(r, m) {
				continue
			}
			client := m.Identity().Key()
			if _, counted := index[client]; !counted {
				index[client] = len(all)
				all = append(all, sentence.Evictions{Client: client, Last: r.StartedAt, Classic: m.SessionTimeoutMs > 0})
			}
			e := &all[index[client]]
			e.Departures, e.First = e.Departures+1, r.StartedAt
			if p := timeouts[m.MemberID]; p != nil {
				if e.Timeouts++; e.Timeouts == 1 {
					e.TimeoutMs, e.Slow = p.Timeout, p.Reason == rebalance.PauseSlow
				}
			}
		}
	}
	return all
}

// timeoutsOf returns the first pause of each member that rebalance r removed because of a timeout, by member ID.
func timeoutsOf(r *rebalance.Rebalance) map[string]*rebalance.Pause {
	timeouts := make(map[string]*rebalance.Pause)
	for i := range r.Pauses {
		if p := &r.Pauses[i]; p.Epoch == r.Epoch && p.Timeout > 0 && timeouts[p.Member] == nil {
			timeouts[p.Member] = p
		}
	}
	return timeouts
}

// followsCoordinatorChange reports whether a member timed out because its coordinator moved, which is not its fault.
func followsCoordinatorChange(r *rebalance.Rebalance, m *rebalance.Member) bool {
	return slices.ContainsFunc(r.Causes, func(c rebalance.Cause) bool {
		return c.Member == m.MemberID && c.CoordinatorChange() != ""
	})
}

// slowRemedy returns the remedy for members that have dropped out since the given time because they process too slowly,
// or the zero value.
func (d *diagnosis) slowRemedy(since int64) (found rebalance.Remedy) {
	for _, r := range d.remediesSince(since) {
		if r.Kind == "slowMembers" {
			found = r
		}
	}
	return found
}

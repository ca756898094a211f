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
	var all []sentence.Evictions // ordered by their last departure, newest first
	for _, r := range d.rebalances {
		for i := range r.Members {
			if m := &r.Members[i]; m.Left && d.now-r.StartedAt <= stormWindow && !followsCoordinatorChange(r, m) {
				all = d.addDeparture(all, r, m)
			}
		}
	}
	for _, e := range all {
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

// addDeparture counts that member m left in rebalance r, which is older than all rebalances counted so far.
func (d *diagnosis) addDeparture(all []sentence.Evictions, r *rebalance.Rebalance, m *rebalance.Member) []sentence.Evictions {
	client := m.Identity().Key()
	i := slices.IndexFunc(all, func(e sentence.Evictions) bool { return e.Client == client })
	if i < 0 {
		i, all = len(all), append(all, sentence.Evictions{Client: client, Last: r.StartedAt, Classic: m.SessionTimeoutMs > 0})
	}
	e := &all[i]
	e.Departures, e.First = e.Departures+1, r.StartedAt
	for _, p := range r.Pauses {
		if p.Member == m.MemberID && p.Epoch == r.Epoch && p.Timeout > 0 {
			if e.Timeouts++; e.Timeouts == 1 {
				e.TimeoutMs, e.Slow = p.Timeout, p.Reason == rebalance.PauseSlow
			}
			break
		}
	}
	return all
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

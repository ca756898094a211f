package group

import (
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

const (
	// slowRebalance is how long a rebalance may take before it is a finding. Members learn of a rebalance with their
	// next heartbeat, which is a few seconds away.
	slowRebalance = 30 * second
	// normalRebalance is how long a classic rebalance may take before it is a warning: a few default heartbeat intervals.
	normalRebalance = 10 * second
)

// changedWithin reports whether the group's epoch was bumped within the given time.
func (d *diagnosis) changedWithin(window int64) bool {
	hasRebalanced := len(d.rebalances) > 0 && d.Now-d.rebalances[0].StartedAt <= window
	return hasRebalanced || d.Hash != nil && d.Now-d.Hash.Timestamp <= window
}

// remediesSince returns the settings that would have avoided several rebalances since the given time, costliest first.
func (d *diagnosis) remediesSince(since int64) []rebalance.Remedy {
	if !d.hasRemedies {
		d.remedies, d.hasRemedies = rebalance.Remedies(d.Group.Group, rebalance.WithLog(d.rebalances, d.surroundings.brokerLog.Of(d.ID)), 0), true
	}
	return slices.DeleteFunc(slices.Clone(d.remedies), func(r rebalance.Remedy) bool {
		return len(r.Rebalances) < 2 || r.Rebalances[len(r.Rebalances)-2].StartedAt < since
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

// lastJoin returns when a member last joined the group, or 0 if that is unknown.
func (d *diagnosis) lastJoin() int64 {
	for _, r := range d.rebalances {
		if slices.ContainsFunc(r.Members, func(m rebalance.Member) bool { return m.Joined }) {
			return r.StartedAt
		}
	}
	return 0
}

package rebalance

// sighting is a period in which the coordinator reported a classic group as rebalancing. The log records only the end of
// such a rebalance. Times are Unix milliseconds.
type sighting struct {
	from  int64 // the first report, or 0 if there was none
	until int64 // when the coordinator reported the group as no longer rebalancing, or 0
	late  bool  // the coordinator was not being polled before from
}

// Rebalancing records that a classic group is currently rebalancing. since is when the rebalance was first observed, in
// Unix milliseconds.
func (e *Explainer) Rebalancing(group string, since int64) {
	if t := e.groups[group]; t != nil && t.seen.from != since {
		t.seen = sighting{from: since}
	}
}

// AlreadyRebalancing is like Rebalancing, for a rebalance that may have begun long before it was first observed.
func (e *Explainer) AlreadyRebalancing(group string, since int64) {
	e.Rebalancing(group, since)
	if t := e.groups[group]; t != nil {
		t.seen.late = true
	}
}

// NotRebalancing records that the rebalance last passed to Rebalancing had ended by the given time, in Unix milliseconds.
func (e *Explainer) NotRebalancing(group string, at int64) {
	if t := e.groups[group]; t != nil {
		t.seen.until = at
	}
}

// endedIn reports whether the sighting is of the rebalance that completed at the given time, rather than of the one that
// completed at previous. A coordinator reports a rebalance until its record is replicated, so a sighting can begin after
// the timestamp of its own record.
func (s *sighting) endedIn(previous, completed int64) bool {
	beganBetween := s.from > previous && s.from <= completed
	endedEarlier := s.until != 0 && s.until+Skew < completed
	return beganBetween && !endedEarlier
}

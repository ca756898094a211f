package departure

// timer is a timeout of a coordinator or a client, measured from a record. No record marks the exact start of a timer,
// so each kind of record has its own margins.
type timer struct {
	start, timeout int64
	// early and late are how long before and after start+timeout the removal may be recorded.
	early, late int64
}

// mayHaveExpired reports whether the timer can have expired by the given time. It can if its start is unknown.
func (t timer) mayHaveExpired(at int64) bool {
	return t.start == 0 || at >= t.deadline()-t.early
}

// expiredAt reports whether the timer's expiry explains a removal at the given time.
func (t timer) expiredAt(at int64) bool {
	known := t.start > 0 && t.timeout > 0
	return known && t.mayHaveExpired(at) && at < t.deadline()+t.late
}

func (t timer) deadline() int64 { return t.start + t.timeout }

func distance(a, b int64) int64 { return max(a-b, b-a) }

const (
	// CommitInterval is the clients' default auto.commit.interval.ms.
	CommitInterval = 5000
	// heartbeatInterval is the longest default heartbeat interval (group.consumer.heartbeat.interval.ms).
	heartbeatInterval = 5000
	// unrecorded is how long a consuming member can remain active without a record, plus the heartbeat that it takes a
	// client to leave, or the other members of a classic group to learn of a removal.
	unrecorded = CommitInterval + heartbeatInterval
	// jitter is how far a record's timestamp may be from the coordinator's action.
	jitter = 500
)

// capped limits a margin to a quarter of the timeout. Clients with short timeouts use short intervals, and a wider
// margin would match more clean departures.
func capped(margin, timeout int64) int64 { return min(margin, timeout/4) }

// sinceCommit measures a timeout from the last commit, which may follow the last heartbeat or poll by one interval.
func (e *Evidence) sinceCommit(timeout int64) timer {
	return timer{e.Commit, timeout, capped(heartbeatInterval, timeout), unrecorded}
}

// sinceHeartbeat measures the session timeout from the last recorded heartbeat. Later heartbeats leave no record.
// The coordinator starts the timer before it writes the record, so the removal can seem early.
func (e *Evidence) sinceHeartbeat() timer {
	if e.Classic {
		return timer{e.Heartbeat, e.Session.Ms, jitter, unrecorded}
	}
	return timer{e.Heartbeat, e.Session.Ms, jitter, capped(unrecorded, e.Session.Ms)}
}

// sinceFailover measures the session timeout from a coordinator change. A new coordinator restarts every session timer
// once it has loaded the group.
func (e *Evidence) sinceFailover() timer {
	return timer{e.CoordinatorMoved, e.Session.Ms, 0, e.sinceHeartbeat().late}
}

// sinceGeneration measures one session timeout per classic generation, because every generation restarts the session
// timers. The other members have already rejoined, so the removal is recorded without delay.
func (e *Evidence) sinceGeneration() timer {
	return timer{e.Heartbeat, e.Generations * e.Session.Ms, jitter, jitter}
}

// sincePoll measures the rebalance timeout from the earliest possible time of the last poll.
func (e *Evidence) sincePoll() timer { return timer{start: e.PolledAfter, timeout: e.RebalanceTimeout} }

// sinceStaticAssignment measures the poll interval and then the session timeout from a static member's assignment. In a classic
// group, its last heartbeat precedes the end of the poll interval, and the others learn of its removal with their next one.
func (e *Evidence) sinceStaticAssignment() timer {
	t := timer{start: e.Heartbeat, timeout: e.pollToRemoval(), late: firstPollMargin}
	if e.Classic {
		t.early = capped(heartbeatInterval, min(e.Session.Ms, e.RebalanceTimeout))
		t.late += t.early
	}
	return t
}

// sinceRevoking measures the rebalance timeout from an epoch bump. The heartbeat that caused the bump can start the timer
// before the record is written.
func (e *Evidence) sinceRevoking() timer {
	return timer{start: e.RevokingSince, timeout: e.RebalanceTimeout, early: capped(jitter, e.RebalanceTimeout)}
}

// sinceRebalancing measures the rebalance timeout from the first sighting of a classic rebalance. The coordinator is
// polled seconds apart, and members learn of the rebalance with their next heartbeat.
func (e *Evidence) sinceRebalancing() timer {
	const margin = heartbeatInterval + 2*jitter
	return timer{e.RebalancingSince, e.RebalanceTimeout, margin, margin}
}

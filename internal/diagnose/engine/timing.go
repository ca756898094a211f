package engine

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute
)

// RoutineOutage is how long a problem of a broker or the cluster that has no impact, or no known start, must last to be an
// incident. A restart or a leader election takes less.
const RoutineOutage = 2 * minute

const (
	// MinGrace is how far from a fault a client's last commit may be: three default commit intervals.
	MinGrace = 15 * second
	// LateCommitLimit is how long after a fault a client may commit what it had consumed before. Some do so only when their
	// session ends, which takes at most 60 s by default.
	LateCommitLimit = minute
)

// These let a finding be sent before the default notify.for has passed. That wait lets routine events end by themselves, so a
// finding skips it only if no routine event can produce its evidence. See incident.Symptom.Pending.
const (
	// OutagePending outlasts a leader election, and the return of a replica after a short pause.
	OutagePending = 15 * second
	// LastedPending is one further evaluation, for a finding whose evidence has had to last already, or cannot be undone.
	LastedPending = second
)

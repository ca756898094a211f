package applog

import (
	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logline"
)

// This file selects the entries of a group in which the brokers show no problem. A consumer that drops what it cannot process commits
// like a healthy one, so any error or warning is worth quoting, whenever it began.

// Concern says how much a log contradicts the brokers, which show no problem.
type Concern uint8

// These are the concerns, from the lowest to the highest.
const (
	NoConcern Concern = iota
	// RepeatedWarnings is a warning that has recurred, but does not say that anything has failed.
	RepeatedWarnings
	// RepeatedDrops is an entry at INFO about a dropped or skipped message that has recurred. The application may do that by design.
	RepeatedDrops
	// NewFailures is a line below the warning level that reports a failure, has begun recently, and recurs up to the end of the log.
	NewFailures
	// SomeErrors is an error that has recurred and ended, or a single error near the end of the log.
	SomeErrors
	// OngoingErrors is an error that still recurs near the end of the log, or a crash there.
	OngoingErrors
	// RecentErrors is such an error that the log did not have until recently.
	RecentErrors
	// EndedConsumer is an error that has ended a consumer of the group, which has not joined since.
	EndedConsumer
	// Deadlock is a deadlock that holds up a thread which may be the consumer's.
	Deadlock
)

// isNearEnd reports whether the last of the entries is among the log's latest.
func (o *observation) isNearEnd() bool {
	s := o.stream
	if o.Since == 0 {
		return o.Repeats || s.entries-o.cluster.lastEntry <= undatedTail
	}
	return min(s.covered().Last, s.until)-o.Last <= logdigest.RestartPause
}

// beganRecently reports whether the log has run for a while without the entries, and has had them repeatedly for the last hour or less.
func (o *observation) beganRecently() bool {
	s, c := o.stream, o.cluster
	all := logdigest.Burst{First: s.actual(c.bursts.All()[0].First, c.form), Last: o.Last, Count: c.bursts.Total()}
	wasAbsent := all.First-s.covered().First >= max(logdigest.ShortestBaseline, 2*all.Pace()) && !s.hasEvicted
	isRecent := min(s.covered().Last, s.until)-all.First <= logdigest.Recently
	return o.Since != 0 && all.Count >= minRepeats && wasAbsent && isRecent
}

// isErrorOrWarning reports whether the entries are more than a client's routine account of its work.
func (c *cluster) isErrorOrWarning() bool {
	return c.level >= logline.Warn || c.level == logline.NoLevel && !c.kind.IsRoutine() || c.isDropAtInfo
}

func (o *observation) concern() Concern {
	c := o.cluster
	switch recurs := c.bursts.Total() > 1; {
	case !c.isErrorOrWarning():
	case c.level == logline.Info && recurs:
		return RepeatedDrops
	case c.level == logline.Info:
	case o.SparesProcess && o.IsFinal && !o.IsAnonymous:
		return EndedConsumer
	case c.isFailure && o.lastsToEnd && o.beganRecently():
		return RecentErrors
	case c.isFailure && o.isNearEnd() && (recurs || o.IsCrash):
		return OngoingErrors
	case c.isFailure && (recurs || o.isNearEnd()):
		return SomeErrors
	case recurs:
		return RepeatedWarnings
	}
	return NoConcern
}

const (
	perConcern    = 1 << 10 // more than rate returns
	aboveConcerns = int(Deadlock+1) * perConcern
)

// rateWithoutProblem is like rate. Entries of a higher concern come first, so the first quote is the reason for a report's concern.
func (o *observation) rateWithoutProblem() int {
	score := o.rate()
	if !o.cluster.isErrorOrWarning() {
		return score
	}
	if o.cluster.root != "" {
		score = max(score, 1)
	}
	if o.Kind == facts.DependencyFailed { // of the lines about one failure, it has the reason
		score = max(score, 0) + 1
	}
	return int(o.concern())*perConcern + max(score, 0)
}

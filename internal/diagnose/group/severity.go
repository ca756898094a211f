package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/measure"
)

// byDuration returns the severity of a condition that has lasted for the given time. If the time is only a bound that
// does not prove a problem, it also reports the subject, such as "the stall", as not checked.
func (d *diagnosis) byDuration(subject string, lasted measure.Value, warningAfter, criticalAfter int64) engine.Severity {
	severity := severityOf(lasted, warningAfter, criticalAfter)
	if severity == engine.Info && !lasted.IsBelow(warningAfter) {
		d.NotCheckedIn("the age of "+subject, "", mayBeOlder)
	}
	return severity
}

func severityOf(lasted measure.Value, warningAfter, criticalAfter int64) engine.Severity {
	switch {
	case lasted.Reaches(criticalAfter):
		return engine.Critical
	case lasted.Reaches(warningAfter):
		return engine.Warning
	}
	return engine.Info
}

// mayBeOlder is why the age of a condition went unchecked.
const mayBeOlder = "it may be older than kraftside has observed"

// ifActive returns the given severity for a group with members, and Info for a group without.
func (d *diagnosis) ifActive(severity engine.Severity) engine.Severity {
	if len(d.Members) == 0 {
		return engine.Info
	}
	return severity
}

// unlessDormant returns the given severity, or Info for a group that appears to be abandoned.
func (d *diagnosis) unlessDormant(severity engine.Severity) engine.Severity {
	if d.lag != nil && d.lag.Dormant {
		return engine.Info
	}
	return severity
}

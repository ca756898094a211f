package sidecar

import (
	"context"
	"time"

	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/pipeline"
)

// The groups that are not steady are diagnosed every minDiagnosisInterval, or less often if there are many. Incidents alone are less
// urgent than notifications, and wait incidentPatience times as long.
const (
	minDiagnosisInterval = 5 * time.Second
	maxDiagnosisInterval = time.Minute
	// The interval is the shorter of a spacing per group that is not steady, and a spacing per group.
	unsteadySpacing  = 10 * time.Millisecond
	anyGroupSpacing  = 2 * time.Millisecond
	incidentPatience = 3
)

// diagnosisInterval returns the interval after a sweep in which the given number of groups were not steady.
func (s *Sidecar) diagnosisInterval(unsteady int, patience time.Duration) time.Duration {
	spacing := min(time.Duration(unsteady)*unsteadySpacing, time.Duration(s.View().NumGroups())*anyGroupSpacing)
	return min(max(minDiagnosisInterval, patience*spacing), maxDiagnosisInterval)
}

func (s *Sidecar) checker(v *pipeline.View, now time.Time) *diagnose.Checker {
	c := diagnose.NewChecker(v, now, s.commits, s.lag).WithRules(s.groupRules())
	c.WithHealth(func() *health.Health { return s.healthOf(v) })
	if needsAllText := s.notifies() && s.config.Notify.Severity == string(diagnose.Info); needsAllText {
		return c
	}
	return c.WithReuse()
}

// An instance that sends notifications maintains its incidents in measureAlerts.
var _ = declare("incident tracking", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.notifies() {
		return nil
	}
	unsteady := 0
	return &schedule.Measurement{
		Stage: schedule.Evaluate, IsDelayed: true,
		Every: func() time.Duration { return s.diagnosisInterval(unsteady, incidentPatience) },
		Take:  func(context.Context) { unsteady = s.updateIncidents() },
	}
})

// updateIncidents returns the number of groups that are not steady.
func (s *Sidecar) updateIncidents() (unsteady int) {
	s.checker(s.server.handler.OwnedView(), time.Now()).UpdateIncidents(func(_ *pipeline.Group, o *incident.Observation) {
		if !o.IsSteady {
			unsteady++
		}
	})
	return unsteady
}

package sidecar

import (
	"context"
	"time"

	"github.com/kraftside/kraftside/findings"
	"github.com/kraftside/kraftside/internal/pause"
	"github.com/kraftside/kraftside/pipeline"
)

// All groups are diagnosed every minDiagnosisInterval, or after a spacing per group if that is longer. Incidents alone are less
// urgent than notifications.
const (
	minDiagnosisInterval = 5 * time.Second
	maxDiagnosisInterval = time.Minute
	alertSpacing         = 2 * time.Millisecond
	incidentSpacing      = 6 * time.Millisecond
)

func (s *Sidecar) diagnosisInterval(spacing time.Duration) time.Duration {
	return min(max(minDiagnosisInterval, time.Duration(s.View().NumGroups())*spacing), maxDiagnosisInterval)
}

func (s *Sidecar) checker(v *pipeline.View, now time.Time) *findings.Checker {
	return findings.NewChecker(v, now, s.commits, s.lag).WithRules(s.groupRules())
}

// trackIncidents maintains the incidents of a sidecar that sends no notifications, until ctx is done.
func (s *Sidecar) trackIncidents(ctx context.Context) {
	for pause.For(ctx, s.diagnosisInterval(incidentSpacing)) == nil {
		s.updateIncidents()
	}
}

func (s *Sidecar) updateIncidents() {
	s.checker(s.server.handler.OwnedView(), time.Now()).UpdateIncidents(nil)
}

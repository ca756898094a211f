package sidecar

import (
	"context"
	"time"

	"github.com/kraftside/kraftside/findings"
	"github.com/kraftside/kraftside/internal/pause"
	"github.com/kraftside/kraftside/pipeline"
)

// All groups are diagnosed every minDiagnosisInterval, or every diagnosisSpacing per group if that is longer.
const (
	minDiagnosisInterval = 5 * time.Second
	diagnosisSpacing     = 2 * time.Millisecond
	maxDiagnosisInterval = time.Minute
)

func (s *Sidecar) diagnosisInterval() time.Duration {
	return min(max(minDiagnosisInterval, time.Duration(s.View().NumGroups())*diagnosisSpacing), maxDiagnosisInterval)
}

func (s *Sidecar) checker(v *pipeline.View, now time.Time) *findings.Checker {
	return findings.NewChecker(v, now, s.commits, s.lag).WithRules(s.groupRules())
}

// trackIncidents maintains the incidents of a sidecar that sends no notifications, until ctx is done.
func (s *Sidecar) trackIncidents(ctx context.Context) {
	for pause.For(ctx, s.diagnosisInterval()) == nil {
		s.updateIncidents()
	}
}

func (s *Sidecar) updateIncidents() {
	s.checker(s.server.handler.OwnedView(), time.Now()).UpdateIncidents(nil)
}

package convert

import (
	"slices"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// Attention checks the groups that v is responsible for. It returns nil if none needs attention. The result has no
// labels.
func Attention(v *pipeline.View, checker *diagnose.Checker) *api.Attention {
	var all []api.GroupFinding
	var explained int
	unverified, _ := checker.Triage()
	for _, g := range unverified {
		// A group with an open incident most likely has a problem, so the brief check would be wasted.
		if !v.Answers(g) || !hasOpenIncident(v, g) && !checker.HasProblem(g) {
			continue
		}
		if found := checker.Check(g).Findings; len(found) > 0 && found[0].Severity != diagnose.Info {
			one := api.GroupFinding{Group: g.ID, Finding: newFinding(&found[0])}
			if one.ExplainedBy != nil {
				explained++
			}
			omitDetails(&one.Finding)
			omitCandidates(&one.Finding)
			if l := checker.Lag(g); l != nil {
				one.LagMessages = max(l.Messages, 0)
				one.LagIsGrowing = !l.Dormant && slices.ContainsFunc(l.Partitions, isGrowing)
			}
			all = append(all, one)
		}
	}
	if len(all) == 0 {
		return nil
	}
	critical := merge.CountCritical(all)
	return &api.Attention{Count: len(all), Critical: critical, Warning: len(all) - critical, Explained: explained, Groups: merge.MostUrgent(all)}
}

func hasOpenIncident(v *pipeline.View, g *pipeline.Group) bool {
	return slices.ContainsFunc(v.Incidents.Of(g.ID), (*incident.Incident).IsOpen)
}

// isGrowing reports whether a partition's lag is growing. The group's total rates would hide a single hot partition.
func isGrowing(p lag.PartitionLag) bool {
	return p.State == lag.FallingBehind || p.State == lag.Stalled && p.WriteRate > 0
}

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
	var a api.Attention
	var onsets []api.Cohort
	count := func(severity diagnose.Severity, isExplained bool, onset api.Cohort) {
		a.Count++
		if severity == diagnose.Critical {
			a.Critical++
		}
		if isExplained {
			a.Explained++
		} else if onset.Groups > 0 {
			onsets = append(onsets, onset)
		}
	}
	unverified, _ := checker.Triage()
	for _, g := range unverified {
		if s, isAbridged := checker.Abridged(g); isAbridged {
			count(s.Severity, !s.ExplainedBy.IsZero(), s.Onset)
		} else if one, hasProblem := leadingProblem(v, checker, g); hasProblem {
			count(diagnose.Severity(one.Severity), one.ExplainedBy != nil, merge.OnsetOf(&one))
			a.Groups = append(a.Groups, one)
		}
	}
	if a.Count == 0 {
		return nil
	}
	a.Warning, a.Onsets = a.Count-a.Critical, merge.LargestCohorts(onsets)
	a.Groups = merge.MostUrgent(a.Groups, a.Onsets)
	return &a
}

func leadingProblem(v *pipeline.View, checker *diagnose.Checker, g *pipeline.Group) (one api.GroupFinding, hasProblem bool) {
	// A group with an open incident most likely has a problem, so the brief check would be wasted.
	if !v.Answers(g) || !hasOpenIncident(v, g) && !checker.HasProblem(g) {
		return one, false
	}
	found := checker.Check(g).Findings
	if len(found) == 0 || found[0].Severity == diagnose.Info {
		return one, false
	}
	one = api.GroupFinding{Group: g.ID, Finding: Finding(&found[0])}
	abridge(&one.Finding, false)
	if l := checker.Lag(g); l != nil {
		one.LagMessages = max(l.Messages, 0)
		one.LagIsGrowing = !l.Dormant && slices.ContainsFunc(l.Partitions, isGrowing)
	}
	return one, true
}

func hasOpenIncident(v *pipeline.View, g *pipeline.Group) bool {
	return slices.ContainsFunc(v.Incidents.Of(g.ID), (*incident.Incident).IsOpen)
}

// isGrowing reports whether a partition's lag is growing. The group's total rates would hide a single hot partition.
func isGrowing(p lag.PartitionLag) bool {
	return p.State == lag.FallingBehind || p.State == lag.Stalled && p.WriteRate > 0
}

package describe

import (
	"slices"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/web/api"
)

// standing is the decision about a group's state. Health, Headline, Answer and the detailed output only word it.
type standing uint8

// These are the standings. The first that applies is the group's.
const (
	hasProblem      standing = iota // a finding is critical or a warning
	isNotCurrent                    // the data is outdated
	isIgnored                       // a finding may be informational only because a group rule ignores the group
	isInDoubt                       // an informational finding keeps the group from being called healthy
	isPartlyChecked                 // no problem was found, but some checks could not run
	isIdle                          // no problem was found, but no recent progress was seen
	isImplicated                    // it is keeping up, but another subject's problem concerns it, or it has only just recovered
	isHealthy
)

// standingOf decides the group's state. lead is the finding that the decision rests on, if there is one.
func standingOf(g *api.Group) (_ standing, lead *api.Finding) {
	d := g.Diagnosis
	switch {
	case d.Problem() != nil:
		return hasProblem, d.Problem()
	case len(g.NotCurrent) > 0 || d == nil:
		return isNotCurrent, nil
	case g.Ignored && remarkOf(d) != nil:
		return isIgnored, remarkOf(d)
	}
	switch doubt := slices.IndexFunc(d.Findings, func(f api.Finding) bool { return isDoubtedBy(g, f) }); {
	case doubt >= 0:
		return isInDoubt, &d.Findings[doubt]
	case len(d.UncheckedConditions) > 0:
		return isPartlyChecked, nil
	case d.Idle:
		return isIdle, nil
	case len(d.Related) > 0 || d.SettlingIncident != nil:
		return isImplicated, nil
	}
	return isHealthy, nil
}

// isDoubtedBy reports whether an informational finding concerns some partitions, or a possible loss. A group that may have skipped a
// backlog has no lag for that very reason, so keeping up does not clear it.
func isDoubtedBy(g *api.Group, f api.Finding) bool {
	// A rebalance that has only just begun is no problem, but it suspends the checks that would explain the lag.
	hidesLag := f.Kind == "rebalanceWaiting" && g.Lag != nil && g.Lag.State != lag.KeepsUp.String()
	mayBeLoss := incident.IsLoss(diagnose.Kind(f.Kind).Problem())
	return hidesLag || f.Partitions != nil || mayBeLoss
}

// remarkOf returns the first finding that says more than where the group began to consume, or nil.
func remarkOf(d *api.Diagnosis) *api.Finding {
	if i := slices.IndexFunc(d.Findings, func(f api.Finding) bool { return !f.Background }); i >= 0 {
		return &d.Findings[i]
	}
	return nil
}

// Health returns the group's one health label: critical, warning, healthy, or unknown if some checks could not run. It is info if
// the group has no problem, but is idle, or something about it needs a remark. An ignored group is healthy or ignored.
func Health(g *api.Group) string {
	switch state, lead := standingOf(g); {
	case state == hasProblem:
		return lead.Severity
	case state == isHealthy:
		return "healthy"
	case g.Ignored:
		return "ignored"
	case state == isIdle, state == isImplicated, state == isInDoubt && len(g.Diagnosis.UncheckedConditions) == 0:
		return "info"
	}
	return "unknown"
}

package describe

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/web/api"
)

// RulesOutTuning reports whether the finding says that members keep failing or being removed, or that the cluster is at fault. Their rebalances are then a symptom,
// and settings that make rebalances cheaper do not fix anything.
func RulesOutTuning(f *api.Finding) bool {
	return f.Kind == "crashLoop" || f.Place == string(rootcause.InCluster) || blames(f, "shortRebalanceTimeout")
}

// OmitTuningAdvice removes the advice about a group's rebalances while they are not restarts that tuning would
// make cheaper, as in a crash loop. d may be nil.
func OmitTuningAdvice(d *api.Diagnosis, episodes []api.Episode, rebalances []api.Rebalance) {
	if d == nil || !slices.ContainsFunc(d.Findings, func(f api.Finding) bool { return RulesOutTuning(&f) }) {
		return
	}
	for i := range episodes {
		episodes[i].Advice = nil
	}
	for i := range rebalances {
		for n := range rebalances[i].Causes {
			rebalances[i].Causes[n].Advice = nil
		}
	}
}

func blames(f *api.Finding, cause string) bool {
	return f.Differential != nil && f.Differential.Cause != nil && *f.Differential.Cause == cause
}

package api

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
)

// RulesOutTuning reports whether the finding says that members keep failing or being removed, or that the cluster is at fault. Their rebalances are then a symptom,
// and settings that make rebalances cheaper do not fix anything.
func (f *Finding) RulesOutTuning() bool {
	return f.Kind == "crashLoop" || f.Place == string(rootcause.InCluster) || f.blames("shortRebalanceTimeout")
}

// OmitTuningAdvice removes the advice about a group's rebalances while they are not restarts that tuning would
// make cheaper, as in a crash loop. d may be nil.
func (d *Diagnosis) OmitTuningAdvice(episodes []Episode, rebalances []Rebalance) {
	if d == nil || !slices.ContainsFunc(d.Findings, func(f Finding) bool { return f.RulesOutTuning() }) {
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

func (f *Finding) blames(cause string) bool {
	return f.Differential != nil && f.Differential.Cause != nil && *f.Differential.Cause == cause
}

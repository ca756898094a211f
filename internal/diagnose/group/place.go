package group

import (
	"cmp"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"slices"
)

// placeRule is evidence for a place without a cause. Most show that the cluster serves the group properly.
type placeRule struct {
	Symptoms symptoms
	Place    rootcause.Place
	// True and False list the facts that must have those values. The true facts are shown, followed by Summary, which stands for
	// the false ones.
	True, False questions
	Summary     string
}

var (
	// clusterIsWell lists the faults of the cluster that can hold up any group.
	clusterIsWell = questions{coordinatorFails, lacksReplicas, accessLost, quotaTightened, brokerRestarted}
	// acceptsClients adds the faults that affect only new connections.
	acceptsClients = slices.Concat(clusterIsWell, questions{credentialChanged, listenerChanged, listenerReconfigured})
)

const servesGroup = "The coordinator accepts writes, and no ACL or quota change affects the group."

// placeRules is ordered from the most specific place to the least.
var placeRules = []placeRule{
	{symptoms{stalled}, inApplication, questions{reachesLeaders, isReadable}, append(questions{mayAwaitTransaction}, clusterIsWell...), servesGroup},
	{symptoms{stalled}, inApplicationOrNetwork, questions{isReadable}, append(questions{mayAwaitTransaction}, acceptsClients...), servesGroup},
	{symptoms{slow}, inApplicationOrNetwork, questions{leadersKeepUp, consumptionFell}, clusterIsWell, servesGroup},
	{symptoms{slow}, inApplicationOrNetwork, questions{leadersKeepUp, neverKeptUp}, clusterIsWell, servesGroup},
	{symptoms{cannotJoin}, inApplicationOrNetwork, questions{leftAtOnset}, acceptsClients, servesGroup},
	{symptoms{cannotJoin}, inApplicationOrNetwork, questions{isReadable}, acceptsClients, servesGroup},
	{symptoms{rebalancing}, inApplicationOrNetwork, nil, slices.Concat(acceptsClients, questions{recordTooLarge}), servesGroup},
	{symptoms{skipping}, inCluster, questions{deletedEarly}, nil, ""},
	{symptoms{repeating}, inApplication, nil, questions{coordinatorFails, logTruncated, coordinatorMoved},
		"The coordinator accepts writes, and has not moved."},
}

// place returns where the fault lies, and the evidence for that if it is not the leading cause. For an unknown place, it says
// what is missing.
func (q *inquiry) place(all []judgment) (_ rootcause.Place, evidence findingText) {
	var place rootcause.Place
	mayFollowCoordinator := q.Symptom != skipping // a sick coordinator makes members misbehave
	if j := infer.Leader(all); j != nil {
		if j.Pods != nil && !j.Pods.MayFollowCluster() {
			return j.Place, evidence
		}
		mayFollowCoordinator = mayFollowCoordinator && !(j.IsProven && q.ReportOf(j.Hypothesis).IsAboutData)
		place = cmp.Or(j.RefinedPlace, j.Place)
	}
	elsewhere := slices.IndexFunc(all, func(j judgment) bool {
		isOpen := j.Verdict == rootcause.Supported || j.Fit >= infer.PointedTo
		return isOpen && (j.Place == inCluster || j.Place == inTraffic)
	})
	suspectsCluster := slices.ContainsFunc(all, func(j judgment) bool { return j.Place == inCluster && j.Fit >= infer.PointedTo })
	switch {
	case place == inCluster || place == inTraffic && !suspectsCluster:
		return place, evidence
	case elsewhere >= 0:
		return rootcause.UnknownPlace, all[elsewhere].AsEvidence()
	case place != "" && (!mayFollowCoordinator || q.Ask(coordinatorFails).Is == infer.False):
		return place, evidence
	}
	isGap := false
	for _, a := range placeRules {
		if !slices.Contains(a.Symptoms, q.Symptom) {
			continue
		}
		if doubt := cmp.Or(q.firstNot(infer.False, a.False), q.firstNot(infer.True, a.True)); doubt != nil {
			evidence, isGap = q.Ask(doubt).AsEvidence(), q.Ask(doubt).Is == infer.Undetermined && !q.Ask(doubt).IsHint
			continue
		}
		evidence = findingText{}
		for _, shown := range a.True {
			evidence.Note(q.Ask(shown).Text, q.Ask(shown).Detail)
		}
		evidence.Note(a.Summary)
		return a.Place, evidence
	}
	q.Finding.LacksPlaceEvidence = isGap && q.Finding.Place == ""
	return rootcause.UnknownPlace, evidence
}

// firstNot returns the first question that does not have an answer, or nil.
func (q *inquiry) firstNot(want infer.Truth, all questions) *question {
	if i := slices.IndexFunc(all, func(asked *question) bool { return q.Ask(asked).Is != want }); i >= 0 {
		return all[i]
	}
	return nil
}

// placeConsequences gives a finding that results from messages being held up the place of that problem, even if that is only
// informational by itself.
func (d *diagnosis) placeConsequences() {
	i := slices.IndexFunc(d.Findings, func(f engine.Finding) bool {
		return f.Rule.Problem == engine.ProgressProblem && (f.Place != "" || f.Rule.Symptom != "")
	})
	for j := range d.Findings {
		if f := &d.Findings[j]; i >= 0 && f.IsConsequence && f.Place == rootcause.UnknownPlace {
			root := d.Findings[i]
			q := d.inquire(&root)
			if root.Place == "" {
				q.conclude()
			}
			if root.Place == inCluster || q.Ask(limitLowered).Is == infer.False { // a lower limit would have the consequence by itself
				f.Place, f.PlaceEvidence, f.PlaceDetail = root.Place, root.PlaceEvidence, root.PlaceDetail
			}
		}
	}
}

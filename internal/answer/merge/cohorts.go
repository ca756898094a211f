package merge

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/cohort"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/web/api"
)

// maxOnsets limits api.Attention.Onsets.
const maxOnsets = 100

// LargestCohorts returns the cohorts that the given parts form, for api.Attention.Onsets.
func LargestCohorts(parts []api.Cohort) []api.Cohort {
	all := cohort.Join(parts)
	sorting.StableFunc(all, func(a, b api.Cohort) int { return b.Groups - a.Groups })
	return all[:min(len(all), maxOnsets)]
}

// OnsetOf returns the cohort that consists of one group. It is empty if the group cannot belong to a cohort, or if it is listed under
// the cluster's problem that explains it.
func OnsetOf(g *api.GroupFinding) api.Cohort {
	if g.Since == nil || g.ExplainedBy != nil {
		return api.Cohort{}
	}
	return diagnose.Kind(g.Kind).Onset(diagnose.Severity(g.Severity), int64(*g.Since), g.SinceIsBound)
}

// keepExamples removes all but the first group of each large cohort, and attaches the cohort to that group.
func keepExamples(all []api.GroupFinding, onsets []api.Cohort) []api.GroupFinding {
	for _, c := range onsets {
		if c.Groups < cohort.MinGroups {
			continue
		}
		isMember := func(g api.GroupFinding) bool {
			onset := OnsetOf(&g)
			return onset.Groups > 0 && c.From <= onset.From && onset.From <= c.Until
		}
		if first := slices.IndexFunc(all, isMember); first >= 0 {
			all[first].Cohort = &c
			all = append(all[:first+1], slices.DeleteFunc(all[first+1:], isMember)...)
		}
	}
	return all
}

// Represented returns the number of groups that the entries of a list stand for, and how many of those are critical.
func Represented(listed []api.GroupFinding) (groups, critical int) {
	for i := range listed {
		switch g := &listed[i]; {
		case g.Cohort != nil:
			groups, critical = groups+g.Cohort.Groups, critical+g.Cohort.Critical
		case g.Severity == string(diagnose.Critical):
			groups, critical = groups+1, critical+1
		default:
			groups++
		}
	}
	return groups, critical
}

// FoldIncidents replaces the incidents of each cohort that has at least minGroups groups with the best explained one. It keeps the
// order of the list. Ongoing and ended incidents are folded separately, and so are the effects of different problems of the cluster.
func FoldIncidents(list []api.Incident, minGroups int) []api.Incident {
	type likeness struct {
		isOngoing   bool
		explainedBy subject.Finding
	}
	alike := make(map[likeness][]*api.Incident)
	for n := range list {
		if i := &list[n]; onsetOfIncident(i).Groups > 0 {
			key := likeness{i.Ongoing, subject.FindingFromAPI(i.ExplainedBy)}
			alike[key] = append(alike[key], i)
		}
	}
	isFolded := make(map[*api.Incident]bool)
	for _, similar := range alike {
		for members, total := range cohort.Split(similar, onsetOfIncident) {
			if total.Groups < max(minGroups, 2) {
				continue
			}
			example := slices.MinFunc(members, bestExampleFirst)
			example.Cohort = &total
			for _, i := range members {
				isFolded[i] = i != example
			}
		}
	}
	kept := list[:0]
	for n := range list {
		if !isFolded[&list[n]] {
			kept = append(kept, list[n])
		}
	}
	return kept
}

func onsetOfIncident(i *api.Incident) api.Cohort {
	if i.Cohort != nil {
		return *i.Cohort
	}
	return diagnose.Kind(i.Finding.Kind).Onset(diagnose.Severity(i.Severity), int64(i.Start), i.StartIsBound)
}

// bestExampleFirst prefers the incident that was sent, which the reader already knows, and then one that has had an inquiry.
func bestExampleFirst(a, b *api.Incident) int {
	rank := func(i *api.Incident) int {
		return slices.Index([]bool{i.AlertKind != "", i.Cause != "", !i.Abridged, true}, true)
	}
	return cmp.Or(diagnose.Severity(a.Severity).Compare(diagnose.Severity(b.Severity)), rank(a)-rank(b), cmp.Compare(a.Group, b.Group))
}

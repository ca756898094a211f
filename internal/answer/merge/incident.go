package merge

import (
	"cmp"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/web/api"
)

// SplitIncidents separates the incidents of groups from the others, and keeps their order. ofGroups is never nil.
func SplitIncidents(all []api.Incident) (ofGroups, others []api.Incident) {
	ofGroups = []api.Incident{}
	for _, i := range all {
		if i.Subject == nil {
			ofGroups = append(ofGroups, i)
		} else {
			others = append(others, i)
		}
	}
	return ofGroups, others
}

// WithoutEffects returns the incidents without those that are only the effect of another one in the list.
func WithoutEffects(all []api.Incident) []api.Incident {
	_, others := SplitIncidents(all)
	return slices.DeleteFunc(slices.Clone(all), func(effect api.Incident) bool {
		return effect.ExplainedBy != nil && slices.ContainsFunc(others, func(cause api.Incident) bool {
			return *cause.Subject == effect.ExplainedBy.Subject && cause.Overlaps(effect.Start, effect.KnownUntil())
		})
	})
}

// CompareIncidents is the sort order of incident lists, which is the latest start first.
func CompareIncidents(a, b *api.Incident) int {
	return cmp.Or(cmp.Compare(b.Start, a.Start), cmp.Compare(b.ID, a.ID))
}

// Incidents merges the records that describe the same incident, and returns the incidents newest first.
func Incidents(lists ...[]api.Incident) []api.Incident {
	newestFirst := func(a, b api.Incident) int { return CompareIncidents(&a, &b) }
	all := slices.Concat(lists...)
	sorting.Func(all, newestFirst)
	joined, bySubject := []api.Incident{}, make(map[subject.ID][]int)
	for _, i := range slices.Backward(all) {
		record := incident.FromAPI(&i)
		if n := slices.IndexFunc(bySubject[subject.OfIncident(&i)], func(at int) bool { return incident.IsSame(incident.FromAPI(&joined[at]), record) }); n >= 0 {
			at := bySubject[subject.OfIncident(&i)][n]
			merged := incident.ToAPI(incident.Merge(incident.FromAPI(&joined[at]), record), time.Time{})
			// Each instance has judged its own record by its own clock.
			merged.Ongoing = merged.End == nil && (joined[at].Ongoing || i.Ongoing)
			merged.ExplainedBy, merged.Cohort = i.ExplainedBy, cmp.Or(joined[at].Cohort, i.Cohort)
			if joined[at].ExplainedBy == nil { // only the instances have all accounts
				merged.ExplainedBy = nil
			}
			joined[at] = merged
			continue
		}
		bySubject[subject.OfIncident(&i)], joined = append(bySubject[subject.OfIncident(&i)], len(joined)), append(joined, i)
	}
	sorting.Func(joined, newestFirst)
	return joined
}

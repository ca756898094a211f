package merge

import (
	"cmp"
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/web/api"
)

const (
	MaxAttention = 10
	maxUrgent    = 50
)

// CountCritical returns the number of groups with a critical finding.
func CountCritical(all []api.GroupFinding) (n int) {
	for i := range all {
		if all[i].Severity == string(diagnose.Critical) {
			n++
		}
	}
	return n
}

// MostUrgent sorts all, and returns the groups that Attention lists.
func MostUrgent(all []api.GroupFinding, onsets []api.Cohort) []api.GroupFinding {
	sorting.Func(all, func(a, b api.GroupFinding) int {
		return cmp.Or(diagnose.Severity(a.Severity).Compare(diagnose.Severity(b.Severity)),
			cmp.Compare(explained(&a), explained(&b)), cmp.Compare(lost(&b), lost(&a)), cmp.Compare(worsening(&b), worsening(&a)), cmp.Compare(affected(&b), affected(&a)),
			cmp.Compare(began(&a), began(&b)), cmp.Compare(a.Group, b.Group))
	})
	all = keepExamples(dedupeGroups(all, func(g api.GroupFinding) string { return g.Group }), onsets)
	urgent, growing := CountCritical(all), 0
	for i := urgent; i < len(all) && growing < MaxAttention; i++ {
		if all[i].LagIsGrowing {
			urgent, growing = i+1, growing+1
		}
	}
	return all[:min(len(all), max(MaxAttention, min(urgent, maxUrgent)))]
}

// worsening returns 1 for a warning about a group whose lag is growing, which becomes critical unless someone acts, and otherwise 0.
func worsening(g *api.GroupFinding) int {
	if g.LagIsGrowing && g.Severity == string(diagnose.Warning) {
		return 1
	}
	return 0
}

// explained returns 1 if a finding about another subject explains the group's finding, and otherwise 0.
func explained(g *api.GroupFinding) int {
	if g.ExplainedBy != nil {
		return 1
	}
	return 0
}

// lost returns the number of messages that the group will never process.
func lost(g *api.GroupFinding) int64 {
	if g.Messages == nil || diagnose.Kind(g.Kind).Problem() != "loss" {
		return 0
	}
	return g.Messages.Value
}

// affected returns the finding's message count. Some findings, such as a crash loop, have none although messages wait.
func affected(g *api.GroupFinding) int64 {
	if g.Messages == nil {
		return g.LagMessages
	}
	return g.Messages.Value
}

// began returns when the problem began. An unknown time sorts last.
func began(g *api.GroupFinding) api.Time { return *cmp.Or(g.Since, new(api.Time(math.MaxInt64))) }

// Unlisted returns the number of groups that are known to have each severity, without those that the first listed entries stand for.
func Unlisted(a *api.Attention, listed int) (critical, warning int) {
	groups, listedCritical := Represented(a.Groups[:listed])
	return max(a.Critical-listedCritical, 0), max(a.Warning-(groups-listedCritical), 0)
}

// attention merges the summaries of two instances, either of which may be nil. counts combines two group counts.
func attention(a, b *api.Attention, counts func(a, b int) int) *api.Attention {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	out := &api.Attention{
		Count: counts(a.Count, b.Count), Critical: counts(a.Critical, b.Critical), Explained: counts(a.Explained, b.Explained),
		Onsets: a.Onsets,
	}
	if isDisjoint := out.Count == a.Count+b.Count; isDisjoint {
		out.Onsets = LargestCohorts(slices.Concat(a.Onsets, b.Onsets))
	} else if b.Count > a.Count {
		out.Onsets = b.Onsets
	}
	out.Groups = MostUrgent(slices.Concat(a.Groups, b.Groups), out.Onsets)
	out.Count = max(out.Count, len(out.Groups))
	out.Warning = min(counts(a.Warning, b.Warning), max(out.Count-out.Critical, 0))
	return out
}

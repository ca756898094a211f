package merge

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/web/api"
)

// OlderFirst orders lags by descending age, then by descending message count. Unknown lag sorts last.
func OlderFirst(a, b *api.Lag) int {
	size := func(l *api.Lag) (age, messages int64) {
		if l.AgeMs == nil || l.Messages == nil {
			return -1, -1
		}
		return *l.AgeMs, *l.Messages
	}
	ageA, messagesA := size(a)
	ageB, messagesB := size(b)
	return cmp.Or(cmp.Compare(ageB, ageA), cmp.Compare(messagesB, messagesA))
}

const maxLagging = 10

// WorstLag returns up to maxLagging of the groups in all, starting with groups that lost messages and then by descending
// lag. Dormant groups sort last: an abandoned group lags more than any active group and would otherwise crowd out the
// active groups.
func WorstLag(all []api.LaggingGroup) []api.LaggingGroup {
	rank := func(g *api.LaggingGroup) int {
		switch {
		case g.Dormant:
			return 2
		case g.Lost == 0:
			return 1
		}
		return 0
	}
	sorting.Func(all, func(a, b api.LaggingGroup) int {
		return cmp.Or(cmp.Compare(rank(&a), rank(&b)), OlderFirst(&a.Lag, &b.Lag), cmp.Compare(a.Group, b.Group))
	})
	all = dedupeGroups(all, func(g api.LaggingGroup) string { return g.Group })
	return api.OrEmpty(all[:min(len(all), maxLagging)])
}

// lagStatus merges the lag status of two instances, either of which may be nil. counts combines two group counts.
func lagStatus(a, b *api.LagStatus, counts func(a, b int) int) *api.LagStatus {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	out := &api.LagStatus{
		States: make(map[string]int), Incomplete: counts(a.Incomplete, b.Incomplete),
		Problem: cmp.Or(a.Problem, b.Problem),
		Worst:   WorstLag(slices.Concat(a.Worst, b.Worst)),
	}
	addTo(out.States, a.States)
	for state, n := range b.States {
		out.States[state] = counts(out.States[state], n)
	}
	return out
}

// LagSpansToAPI converts spans to their API form.
func LagSpansToAPI(spans []lagarchive.Span) []api.LagSpan {
	all := make([]api.LagSpan, len(spans))
	for i, s := range spans {
		all[i] = api.LagSpan{From: api.Time(s.From), Until: api.Time(s.Until), Messages: s.Messages, AgeMs: s.Age}
	}
	return all
}

// LagSpans fills the gaps of each list from the lists that follow it.
func LagSpans(lists ...[]api.LagSpan) []api.LagSpan {
	var all []lagarchive.Span
	for _, list := range lists {
		spans := make([]lagarchive.Span, len(list))
		for i, s := range list {
			spans[i] = lagarchive.Span{From: int64(s.From), Until: int64(s.Until), Messages: s.Messages, Age: s.AgeMs}
		}
		all = lagarchive.Fill(all, spans)
	}
	return LagSpansToAPI(all)
}

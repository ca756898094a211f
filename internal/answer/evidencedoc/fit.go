package evidencedoc

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// These are the values of api.EvidenceReport.MaxWords. The lower one is for a default period in which nothing stands out.
const (
	MaxWords  = 1000
	CalmWords = 100
)

// MaxProblems limits the problems of a document, whose headlines then take about a quarter of it.
const MaxProblems = 10

// candidate is a row with the list that it belongs to, and its position there.
type candidate struct {
	api.EvidenceRow
	list           *[]api.EvidenceRow
	problem, depth int
}

// Finish drops the repeated rows and those that do not fit, and sets the document. It may be called again after rows have been added.
func Finish(e *api.EvidenceReport, clock humanize.Clock) {
	if more := len(e.Problems) - MaxProblems; more > 0 {
		e.Problems, e.MoreProblems = e.Problems[:MaxProblems], e.MoreProblems+more
	}
	if !isCalm(e) {
		e.MaxWords = MaxWords
	}
	all := takeRows(e)
	// The empty document has room for the count of omitted rows.
	e.MoreRows += len(all)
	room := e.MaxWords - Words(layOut(e, clock))
	for _, c := range all {
		if words := wordsIn(partOf(&c.EvidenceRow, clock.TimeOfDay)); words <= room {
			*c.list, room = append(*c.list, c.EvidenceRow), room-words
			e.MoreRows--
		}
	}
	sorting.StableFunc(e.Rows, func(a, b api.EvidenceRow) int { return cmp.Compare(a.At, b.At) })
	e.Document = layOut(e, clock)
}

// takeRows removes all rows from the evidence, and returns each once, in the order in which they get room. The problems take turns, and
// the worse ones get more turns.
func takeRows(e *api.EvidenceReport) (all []candidate) {
	take := func(problem int, list *[]api.EvidenceRow) {
		var rows []api.EvidenceRow
		for _, r := range *list { // a state that was added later is better informed
			rows = append(slices.DeleteFunc(rows, func(old api.EvidenceRow) bool { return old.ID == r.ID && evidence.IsState(r) }), r)
		}
		evidence.Sort(rows)
		for _, r := range rows {
			all = append(all, candidate{EvidenceRow: r, list: list, problem: problem})
		}
		*list = []api.EvidenceRow{}
	}
	for i := range e.Problems {
		take(i, &e.Problems[i].Rows)
	}
	take(len(e.Problems), &e.Rows)
	all = withoutRepeats(all, len(e.Problems))
	for i := 1; i < len(all); i++ {
		if all[i].problem == all[i-1].problem {
			all[i].depth = all[i-1].depth + 1
		}
	}
	// What belongs to no problem may be a problem that no rule knows, so it is treated like the fourth one.
	turn := func(c candidate) int {
		if c.list == &e.Rows {
			return c.depth * (min(c.problem, 3) + 3)
		}
		if hasEnded := e.Problems[c.problem].End != 0; hasEnded && !e.Past {
			return 2 * c.depth * (c.problem + 3)
		}
		return c.depth * (c.problem + 3)
	}
	sorting.StableFunc(all, func(a, b candidate) int { return cmp.Compare(turn(a), turn(b)) })
	return all
}

// withoutRepeats leaves each event with the problem that it matches best. The rows of no problem have the position unattached.
func withoutRepeats(all []candidate, unattached int) (kept []candidate) {
	best := make(map[string]*candidate) // by ID
	for i := range all {
		c, known := &all[i], best[all[i].ID]
		if known == nil || c.problem != unattached && !known.Leads && c.Score > known.Score {
			best[c.ID] = c
		}
	}
	for i := range all {
		if c := &all[i]; best[c.ID] == c || evidence.IsState(c.EvidenceRow) {
			kept = append(kept, *c)
		}
	}
	return kept
}

// isCalm reports whether the evidence has no problem, no signal, and no log line that stands out.
func isCalm(e *api.EvidenceReport) bool {
	return len(e.Problems) == 0 && !slices.ContainsFunc(e.Rows, func(r api.EvidenceRow) bool { return r.Leads || r.Kind == evidence.Signal })
}

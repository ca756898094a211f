// Package evidence ranks observations by how closely their onset and their scope match a problem. A row is always true, whatever the
// problem's cause. Times are Unix milliseconds.
//
// A diagnosis attaches rows to each problem, an incident accumulates them, and package evidencedoc lays them out.
package evidence

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

const (
	second = 1000
	minute = 60 * second
)

// These are the kinds of rows, which api.EvidenceRow describes. Released names are API.
const (
	Facts      = "facts"
	Cause      = "cause"
	Change     = "change"
	Members    = "members"
	Offsets    = "offsets"
	Signal     = "signal"
	Log        = "log"
	Comparison = "comparison"
	Partitions = "partitions"
	Rates      = "rates"
	Group      = "group"
	Pods       = "pods"
	Stack      = "stack"
)

// Row is an api.EvidenceRow while a diagnosis ranks it.
type Row struct {
	api.EvidenceRow
	// Lead is the draft of the row's sentence in a short answer. It is empty unless the row is strong enough to explain the problem there.
	// It has no text from a log, because it may become part of a notification.
	Lead string
}

// Match says how closely the scope of an observation matches a problem. It is a part of the score.
type Match int

// These are the matches.
const (
	Unrelated Match = 0
	// Related is for something that the subject may depend on, and Named for the subject itself, or one of its topics.
	Related Match = 10
	Named   Match = 30
)

// These are the weights of events, by how often an event of that sort causes a problem. A score adds the match and the timing.
const (
	Routine = 0  // a restart, an election or a new topic, which are often effects
	Notable = 10 // a rebalance
	Unusual = 25 // a changed setting, or an abnormal signal
)

// These are the scores of the rows that describe the problem's own state. An event scores at most 95.
const (
	CauseScore      = 110
	FactsScore      = 105
	FoundScore      = 100 // an event that points to a cause without supporting it
	TriggerScore    = 85  // an event that coincides with the onset, and points to no particular cause
	HintScore       = 81  // a state that points to a cause
	ComparisonScore = 80
	ObservedScore   = 79 // a state that points to no particular cause
	StateScore      = 60
)

const (
	// Reach is how long before the onset an event is still listed, because a setting can take effect much later.
	Reach = 60 * minute
	// An event coincides with the onset if it is at most earlyBy earlier, or lateBy later. Onsets are estimated from commits and probes.
	earlyBy, lateBy = 90 * second, 30 * second
)

// Coincides reports whether an event happened when a problem began. onset may be 0.
func Coincides(at, onset int64) bool {
	return onset != 0 && onset-earlyBy <= at && at <= onset+lateBy
}

// Score returns the score of an event. Its timing counts by orders of magnitude, and an earlier event is better than a later one.
func Score(weight int, match Match, at, onset int64) int {
	const best, perDoubling, afterward = 40, 4, 8
	timing := best - perDoubling*math.Log2(1+math.Abs(float64(at-onset))/(15*second))
	if at > onset+lateBy {
		timing -= afterward
	}
	return weight + int(match) + int(max(timing, 0))
}

// Event returns a row about something that happened. Its ID derives from its time and from what, which must identify it.
func Event(kind string, at int64, what, clause string, score int) Row {
	return Row{ID: idOf(kind, at, what), Kind: kind, At: api.Time(at), Text: clause, Score: score}
}

// State returns a row of complete sentences, which may be a draft. A problem has one row per kind and name.
func State(kind, name, sentences string, score int) Row {
	r := Row{ID: idOf(kind, 0, name), Kind: kind, Score: score}
	r.Text, r.Times = shortanswer.ExtractTimes(sentences)
	return r
}

func idOf(kind string, at int64, what string) string {
	hash := fnv.New64a()
	fmt.Fprint(hash, kind, at, what)
	return fmt.Sprintf("%x", hash.Sum64())
}

// Sentence returns the draft of an event's sentence, such as "7 min ago, broker 3 restarted." It stays true later.
func Sentence(r *api.EvidenceRow) string {
	if r.At == 0 {
		return r.Text
	}
	return shortanswer.At(int64(r.At)) + ", " + r.Text + "."
}

// LeadingIf returns the row of an event, which can lead a short answer if a condition holds.
func (r Row) LeadingIf(condition bool) Row {
	if condition {
		r.Lead = Sentence(&r.EvidenceRow)
	}
	return r
}

// Leader returns the row that leads the short answer, or nil.
func Leader(rows []api.EvidenceRow) *api.EvidenceRow {
	if i := slices.IndexFunc(rows, func(r api.EvidenceRow) bool { return r.Leads }); i >= 0 {
		return &rows[i]
	}
	return nil
}

// BestLead returns the row with the highest score among those that can lead, or nil.
func BestLead(rows []Row) (best *Row) {
	for i := range rows {
		if r := &rows[i]; r.Lead != "" && (best == nil || r.Score > best.Score) {
			best = r
		}
	}
	return best
}

// ToAPI returns the rows without their leads.
func ToAPI(rows []Row) (all []api.EvidenceRow) {
	for i := range rows {
		all = append(all, rows[i].EvidenceRow)
	}
	return all
}

// Sort puts the row that leads first among the events, and otherwise the highest score.
func Sort(rows []api.EvidenceRow) {
	score := func(r api.EvidenceRow) int {
		if r.Leads {
			return max(r.Score, FoundScore)
		}
		return r.Score
	}
	sorting.StableFunc(rows, func(a, b api.EvidenceRow) int { return cmp.Or(score(b)-score(a), cmp.Compare(a.At, b.At)) })
}

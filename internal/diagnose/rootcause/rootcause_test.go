package rootcause

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestProse(t *testing.T) {
	prose := func(candidates ...Candidate) string { return (&Result{Candidates: candidates}).Prose() }
	suspect := func(title string) Candidate { return Candidate{Title: title, Verdict: CannotTell, IsSuspect: true} }
	open, excluded := Candidate{Title: "x", Verdict: CannotTell}, Candidate{Title: "y", Verdict: RuledOut}

	assert.Equal(t, "B.", prose(Candidate{Verdict: Supported, Evidence: "A."}, Candidate{Verdict: Supported, Evidence: "B."}, open, excluded))
	assert.Equal(t, "The cause is unknown. It may be a, b or c.", prose(suspect("a"), suspect("b"), open, suspect("c"), excluded))
	assert.Equal(t, "The cause is unknown. It may be a or b; or c.", prose(suspect("a or b"), suspect("c")))
	assert.Equal(t, "The cause is unknown.", prose(open, excluded))
	assert.Empty(t, (*Result)(nil).Prose())
}

package shortanswer

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

func TestOutputsWordTheTimes(t *testing.T) {
	const at = 1_800_000_000_000
	var all Parts
	all.Add(Why, Essential, At(at)+", an ACL was deleted, and "+At(at+60_000)+" a quota.")
	all.AddMomentary(Why, Evidence, "No member has joined since.")
	assert.Equal(t, "7 min ago, an ACL was deleted, and 6 min ago a quota. No member has joined since.", all.Reason(Ago(at+420_000)))
	assert.Equal(t, "At 2027-01-15 08:00:00 UTC, an ACL was deleted, and at 2027-01-15 08:01:00 UTC a quota.", all.Lasting().Reason(Absolute))
	assert.Len(t, all, 2)
}

func TestNameCannotForgeATime(t *testing.T) {
	for _, name := range []string{humanize.Name(At(5)), humanize.Escape(At(5)), humanize.ShellWord(At(5))} {
		assert.Equal(t, name, Absolute.Finish(name))
	}
}

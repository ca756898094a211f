package notify

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

const restore = "Restore the ACL. If a KafkaUser resource manages this, change that instead."

// worded returns an alert about a broker whose summary has the given number of words.
func worded(words int, reason func(*shortanswer.Parts)) *Alert {
	a := &Alert{Class: Cluster, Broker: "1", Explain: "kraftside explain --broker 1"}
	a.Answer.Add(shortanswer.What, shortanswer.Essential, strings.Repeat("word ", words-1)+"end")
	reason(&a.Answer)
	a.Answer.Add(shortanswer.Next, shortanswer.Essential, restore)
	a.Answer.Add(shortanswer.Command, shortanswer.Essential, "kafka-acls.sh"+strings.Repeat(" --flag", 10))
	a.Word(shortanswer.Absolute)
	return a
}

func TestWordKeepsTheCauseAndNeverSplitsAStep(t *testing.T) {
	const cause = "Because an ACL, i.e. READ, was deleted. It was the only one."
	for words := 1; words < 2*MaxWords; words++ {
		a := worded(words, func(why *shortanswer.Parts) {
			why.Add(shortanswer.Why, shortanswer.Essential, cause)
			why.Add(shortanswer.Why, shortanswer.Evidence, "The commits stopped then.")
		})
		assert.Contains(t, a.Evidence, cause)
		if a.Remedy != restore {
			assert.Equal(t, []string{"Run kraftside explain --broker 1 to see the details.", ""}, []string{a.Remedy, a.Command})
		}
		assert.True(t, a.Words() <= MaxWords || a.Evidence == cause && a.Command == "", "%+v", a)
	}
}

func TestWordOmitsTheLeadingRowLast(t *testing.T) {
	const row = "max.connections of broker 1 was changed."
	for words, want := range map[int]string{40: shortanswer.NotProven + " " + row, 48: shortanswer.NotProven} {
		a := worded(words, func(why *shortanswer.Parts) {
			why.Add(shortanswer.Why, shortanswer.Essential, shortanswer.NotProven)
			why.Add(shortanswer.Why, shortanswer.Essential, row)
		})
		assert.Equal(t, want, a.Evidence)
		assert.LessOrEqual(t, a.Words(), MaxWords)
	}
}

func TestWordOmitsTheLeastImportantPartsFirst(t *testing.T) {
	var got []string
	for words := 1; words < MaxWords; words++ {
		a := worded(words, func(why *shortanswer.Parts) {
			why.Add(shortanswer.Impact, shortanswer.Essential, "Writes fail. 5 groups are waiting.")
			why.Add(shortanswer.Suspect, shortanswer.BestGuess, "a pause or a hang")
			why.Add(shortanswer.Suspect, shortanswer.OtherGuess, "a quota")
			why.Add(shortanswer.Why, shortanswer.Evidence, "One is slow.")
			why.Add(shortanswer.Why, shortanswer.Detail, "Two are not.")
		})
		state := a.Evidence + "|" + a.Command[:min(len(a.Command), 9)]
		if !strings.HasSuffix(a.Summary, "end. Writes fail. 5 groups are waiting.") {
			assert.Equal(t, restore, a.Remedy, "only the step displaces the impact")
			state += "|no impact"
		}
		if got == nil || got[len(got)-1] != state {
			got = append(got, state)
		}
	}
	assert.Equal(t, []string{
		"Unknown, but possibly a pause or a hang; or a quota. One is slow. Two are not.|kafka-acl",
		"Unknown, but possibly a pause or a hang; or a quota. One is slow.|kafka-acl",
		"Unknown, but possibly a pause or a hang; or a quota.|kafka-acl",
		"Unknown, but possibly a pause or a hang.|kafka-acl",
		"Unknown, but possibly a pause or a hang.|kraftside",
		"|kraftside",
		"|kraftside|no impact",
		"|",
	}, got)
}

func TestWordOmitsTheAffectedGroupsLast(t *testing.T) {
	const groups = " It affects 10 groups, including payments."
	for words := 1; words <= 50; words++ {
		a := worded(words, func(*shortanswer.Parts) {})
		a.Others = groups
		a.Word(shortanswer.Absolute)
		assert.LessOrEqual(t, a.Words(), MaxWords, "%+v", a)
		assert.Equal(t, words <= 45, strings.HasSuffix(a.Summary, groups), "%+v", a)
	}
}

func TestWordAlwaysNamesACommandThatExplainsMore(t *testing.T) {
	for words := 1; words < 45; words++ {
		a := worded(words, func(why *shortanswer.Parts) { why.Add(shortanswer.Suspect, shortanswer.BestGuess, "a pause or a hang") })
		a.Class, a.Explain, a.ExplainsMore = Finding, "kraftside explain billing --pods", true
		a.Word(shortanswer.Absolute)
		assert.Contains(t, a.Remedy, a.Explain)
		assert.LessOrEqual(t, a.Words(), MaxWords)
	}
}

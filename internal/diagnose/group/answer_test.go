package group

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

func pageOf(d *diagnosis) *notify.Alert {
	s := d.observation().Symptoms[0]
	a := &notify.Alert{Answer: s.Current, Place: s.Place, Explain: "kraftside explain g"}
	a.Word(shortanswer.Ago(d.Now))
	return a
}

func TestRewordingKeepsTheCauseOnThePage(t *testing.T) {
	filler := strings.Repeat("This sentence was added later. ", 12)
	for name, reword := range map[string]func(string) string{
		"an abbreviation":    func(text string) string { return "e.g. " + text },
		"a sentence before":  func(text string) string { return "it changed. Then " + text },
		"many more words":    func(text string) string { return filler + text },
		"a relative time":    func(text string) string { return text + " 3 min ago" },
		"a word for a guess": func(text string) string { return "Unknown, but possibly a, b or " + text },
	} {
		t.Run("hypothesis/"+name, func(t *testing.T) {
			var clause string
			original := *accessLost
			t.Cleanup(func() { *accessLost = original })
			*accessLost = *infer.NewQuestion(infer.MetadataLog, func(q *inquiry) fact {
				f := q.Ask(&original)
				clause = reword(f.Clause)
				f.Clause, f.Text = clause, reword(f.Text)
				return f
			})
			c := accessCases["the topic's ACL is deleted"]
			d := c.play(t)
			c.change(d)
			d.run()
			assert.Contains(t, pageOf(d).Evidence, clause)
			assert.Contains(t, shortanswer.Parts(d.observation().Symptoms[0].Parts).Reason(shortanswer.Absolute), clause)
		})
		t.Run("rule/"+name, func(t *testing.T) {
			d, cause := changeLog{}.play(t), reword("the log was truncated.")
			d.Rule = engine.Kind("aheadOfLog").Rule()
			d.add(engine.Finding{Severity: engine.Critical}, findingText{Summary: "g is ahead", Evidence: cause, Detail: filler, Remedy: filler})
			d.Finish()
			assert.Equal(t, cause, pageOf(d).Evidence)
		})
	}
}

func TestIncidentKeepsAbsoluteTimes(t *testing.T) {
	c := accessCases["the topic's ACL is deleted"]
	d := c.play(t)
	c.change(d)
	d.run()
	require.Regexp(t, `That was .* ago, when the problem began\.`, d.Findings[0].Answer().Why)
	stored := d.observation().Symptoms[0].Finding
	for _, text := range []string{stored.Evidence, shortanswer.Parts(stored.Parts).Reason(shortanswer.Absolute)} {
		assert.Regexp(t, `That was at \d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC, when the problem began\.`, text)
	}
}

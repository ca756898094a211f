package answer

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

func shortText(e *Explanation, o display.Output) string {
	text := display.NewText(&o)
	e.Text(text)
	return string(text.Bytes())
}

func TestSparkline(t *testing.T) {
	l := &api.GroupLag{AsOf: 60 * api.Time(60_000), Messages: new(int64(100))}
	for minutesAgo, messages := range map[api.Time]int64{30: 9000, 5: 0, 4: 300, 2: 700, 1: 400, 0: 350} {
		l.History = append(l.History, api.LagSample{At: l.AsOf - minutesAgo*api.Time(60_000), Messages: &messages})
	}
	e := &Explanation{Now: &api.Group{Lag: l}, Answer: &api.Answer{State: "warning", Impact: "100 messages"}}
	assert.Contains(t, shortText(e, display.Output{Unicode: true}), "  Lag    100 messages   ▁▄·█▅▂ last 6 min\n")
	assert.Contains(t, shortText(e, display.Output{}), "  Lag    100 messages\n")
}

func TestLongAnswerFitsTheScreenAndKeepsItsCommand(t *testing.T) {
	long, command := strings.Repeat("word ", 40)+"end.", "kafka-acls.sh"+strings.Repeat(" --flag", 30)
	g := &api.Group{Diagnosis: &api.Diagnosis{Findings: []api.Finding{{
		Severity: "critical",
		Parts: []api.AnswerPart{
			{Role: "what", Text: long}, {Role: "next", Text: "Restore it."}, {Role: "command", Text: command},
			{Role: "where", Text: "In the cluster."}, {Role: "where", Priority: 3, Text: long},
			{Role: "why", Text: "Because."}, {Role: "why", Priority: 3, Text: long},
		},
	}}}}
	a := describe.Answer(humanize.Clock{}, &describe.AnswerFacts{Now: g})
	a.Owners, a.Also, a.Rebalance = []string{long, long}, []string{long, long}, &api.RebalanceAnswer{Why: long}
	text := shortText(&Explanation{Answer: a, Now: g}, display.Output{})
	assert.LessOrEqual(t, screenRows([]byte(text)), screenLines, text)
	assert.Contains(t, text, "Restore it.\n         "+command+"\n")
}

func TestWatchKeepsTheTopOfAFrameOnASmallTerminal(t *testing.T) {
	w := newWatcher(&display.Output{Size: func() (int, int) { return 4, 4 }})
	assert.Equal(t, "a\nwrapped\n", w.clipped("a\nwrapped\nb\nc\n"))
}

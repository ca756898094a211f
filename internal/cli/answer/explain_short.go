package answer

import (
	"bytes"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// screenLines is the height of a default terminal, which the default output of explain fits.
const screenLines = 24

// maxWaiting limits the lines about the members that delay a rebalance.
const maxWaiting = 2

// SetAnswer selects the short answer from the rest of the explanation.
func (e *Explanation) SetAnswer(clock humanize.Clock) {
	e.Answer = describe.Answer(clock, &describe.AnswerFacts{
		Group: e.Group, Now: e.Now, Unanswered: e.Unanswered, Rebalances: e.Rebalances, Episodes: e.Episodes, Incidents: e.Incidents,
		Gaps: e.Gaps,
	})
	e.addClientLog(clock)
	e.addWorkload()
}

// shortenings remove the least important parts of an answer first, or take their shorter form from short. Only long names and quotes
// make them necessary.
var shortenings = []func(a, short *api.Answer){
	func(a, _ *api.Answer) { a.Owners = a.Owners[:min(len(a.Owners), 1)] },
	func(a, _ *api.Answer) { a.Also = a.Also[:min(len(a.Also), 1)] },
	func(a, short *api.Answer) { a.Where = short.Where },
	func(a, _ *api.Answer) { a.Rebalance = nil },
	func(a, short *api.Answer) { a.Owners, a.Why = nil, short.Why },
	func(a, _ *api.Answer) { a.LogNotes = a.LogNotes[max(0, len(a.LogNotes)-1):] },
	func(a, _ *api.Answer) { a.Quote = a.Quote[:min(len(a.Quote), 1)] },
	func(a, short *api.Answer) { a.NotChecked = short.NotChecked },
}

// short prints the answer on one screen.
func (e *Explanation) short(t *display.Text) {
	a, short, screen := *e.Answer, describe.Shorter(*e.Answer, e.Now, t.Clock), t.Blank()
	if e.Workload != nil {
		names := e.Workload.Names()
		short.Where, short.Why = names.Replace(short.Where), names.Replace(short.Why)
	}
	if e.quoteReplacesSuspects {
		short.Why = a.Why
	}
	e.printAnswer(screen, &a)
	for _, shorten := range shortenings {
		if screenRows(screen.Bytes()) > screenLines {
			shorten(&a, &short)
			screen.Reset()
			e.printAnswer(screen, &a)
		}
	}
	t.Printf("%s", screen.Bytes())
}

// screenRows returns the number of terminal rows that text occupies. A terminal wraps a command, which must stay one line.
func screenRows(text []byte) (n int) {
	for line := range bytes.Lines(text) {
		n += 1 + max(0, display.Width(strings.TrimSuffix(string(line), "\n"))-1)/display.Columns
	}
	return n
}

func (e *Explanation) printAnswer(t *display.Text, a *api.Answer) {
	e.printParts(t, a)
	t.Printf("\n%s\n", t.Dim(e.footer(a)))
}

func (e *Explanation) printParts(t *display.Text, a *api.Answer) {
	extras := document.Extras{Trend: e.sparkline(t, a), Labels: labelsText(e.Labels)}
	if a.Rebalance != nil {
		extras.RebalanceAge = t.Ago(int64(a.Rebalance.At))
	}
	if a.Rebalance != nil && len(e.Rebalances) > 0 {
		waiting := describe.Rebalance(&e.Rebalances[0], t).Waiting
		extras.Waits = waiting[:min(len(waiting), maxWaiting)]
	}
	document.Print(t, document.OfAnswer(a, extras).Sections...)
}

func (e *Explanation) footer(a *api.Answer) string {
	text := "More: -o wide"
	if f := e.Diagnosis.Problem(); e.ClientLog == nil && e.Workload == nil && f != nil && f.Differential != nil && f.Differential.Cause == nil {
		text += "; --pods; --client-log"
	}
	if a.Kind != "" {
		text += "; " + shortanswer.Help(a.Kind)
	}
	if e.PolledMetadata != nil || e.Now != nil && e.Now.Polled != nil {
		text += ". Polling can miss brief changes."
	}
	return text
}

package alerts

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/answer/report"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// TestPageAnswerAndReportAgree checks that the three texts about one problem say the same about what, why and the next step.
func TestPageAnswerAndReportAgree(t *testing.T) {
	for name, c := range map[string]struct {
		fault func(*world)
		why   string
	}{
		"suspects": {func(w *world) { w.Reader("g", "orders", 0) }, "Unknown, but possibly "},
		"a cause": {func(w *world) {
			const setRetention = `ConfigRecord {"resourceType":2,"resourceName":"orders","name":"retention.ms","value":"%d"}`
			reader := w.Reader("g", "orders", 100)
			w.Logs["orders"].Clock = -5 * time.Minute
			w.metadata(fmt.Sprintf(setRetention, 24*3_600_000))
			w.Run(10 * time.Minute)
			w.metadata(fmt.Sprintf(setRetention, 120_000))
			reader.Rate = 0
			w.Run(20 * time.Second)
			w.Logs["orders"].Start = reader.Committed + 100
		}, "retention.ms"},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				w.Topic("orders", 10)
				c.fault(w)
				for range 6 {
					w.Run(time.Minute)
					w.observe()
				}
				page := w.observe().Active[0]
				what := page.Answer.Text(shortanswer.What, shortanswer.Absolute)
				why := page.Answer.UpTo(shortanswer.OtherGuess).Reason(shortanswer.Absolute)
				next := page.Answer.Text(shortanswer.Next, shortanswer.Absolute)
				require.Contains(t, why, c.why)
				require.NotEmpty(t, next)
				for output, text := range map[string]string{
					"page":   strings.Join([]string{page.Summary, page.Evidence, page.Remedy}, " "),
					"answer": w.explain("g"), "report": w.report(page.Group, page.Incident),
				} {
					text = strings.Join(strings.Fields(strings.ReplaceAll(text, "`", "")), " ")
					for _, statement := range []string{what, why, next} {
						assert.Contains(t, text, statement, output)
					}
				}
			})
		})
	}
}

// explain returns what the explain command prints about a group.
func (w *world) explain(id string) string {
	v, clock := w.View(), humanize.Clock{Now: time.Now()}
	g, _ := v.Group(id)
	group := convert.Group(v, g)
	group.Diagnosis = convert.Diagnosis(w.rules.Checker(v, clock.Now).Check(g))
	e, text := &answer.Explanation{Group: id}, display.NewText(&display.Output{Clock: clock})
	e.SetGroup(group)
	e.SetAnswer(clock)
	e.Text(text)
	return string(text.Bytes())
}

// report returns the Markdown report on an incident.
func (w *world) report(group, id string) string {
	f := &report.Facts{Group: []string{group}, IsIncident: true, Timeline: new(api.Timeline), Coverage: new(api.Coverage)}
	for _, i := range w.View().Incidents.Of(group) {
		if i.ID == id {
			f.Incidents = append(f.Incidents, convert.Incident(i, time.Now()))
		}
	}
	return document.Markdown(f.Document())
}

package answer

import (
	"fmt"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/logs/applog"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// addWorkload adds the pods to the answer.
func (e *Explanation) addWorkload() {
	if e.Workload == nil {
		return
	}
	var last *api.Episode
	if len(e.Episodes) > 0 {
		last = &e.Episodes[0]
	}
	e.Workload.Complete(e.Answer, last)
	cause, log := e.Workload.Cause, e.ClientLog
	if cause == nil || log == nil || !log.IsOnlyOfPods {
		return
	}
	if log.Lead != nil {
		return
	}
	if len(log.Quotes) == 0 { // a silent log is no news
		e.Answer.Log = ""
	} else if q := &log.Quotes[0]; q.IsCrash {
		e.Answer.Log = introduceCrash(q, cause.Pod(), log.HasSeveralSources)
	}
}

// introduceCrash returns the line before the quote of a crash, or "" if the quote can follow the sentence that names pod.
// It has no count, because only the last runs were read.
func introduceCrash(q *applog.Quote, pod string, hasSeveralSources bool) string {
	mayBeOfAnotherPod := !q.IsInPod(pod) && (pod != "" || hasSeveralSources)
	if mayBeOfAnotherPod && len(q.Lines) > 0 {
		return "In " + q.Source + ":"
	}
	return ""
}

// workload prints everything that Kubernetes says.
func (e *Explanation) workload(t *display.Text) {
	r := e.Workload
	if r == nil {
		return
	}
	t.Printf("\n%s\n", t.Bold("Pods"))
	p := parts{t: t, begun: true}
	if r.NotUsed != "" {
		p.add("Note", "Not used: "+r.NotUsed+".")
		return
	}
	p.add("Owner", r.Title()+", "+r.Found())
	if r.Cause != nil {
		p.addNew("Why", r.Cause.Why)
	}
	p.addNew("Now", r.State)
	p.add("Note", r.Notes...)
	var pods, events [][]string
	for _, pod := range r.Pods {
		row := []string{
			humanize.Name(pod.Name), pod.Ready, humanize.Name(pod.Status), humanize.Count(pod.Restarts, "restart"),
			humanize.Count(len(pod.Members), "member"),
		}
		if pod.Revision > 0 {
			row = append(row, fmt.Sprint("revision ", pod.Revision))
		}
		pods = append(pods, row)
	}
	for _, event := range r.Events {
		events = append(events, []string{t.Second(int64(event.At)), event.Text})
	}
	t.Fit(strings.Repeat(" ", labelWidth), pods)
	t.Fit("  ", events)
}

// diagnosisIn returns the part of a report that a cause from Kubernetes supersedes, or false if it has none.
func diagnosisIn(r *api.Report) (from, to int, exists bool) {
	if len(r.Incidents) != 1 || r.Diagnosis == nil {
		return 0, 0, false
	}
	from, to = r.Diagnosis.From, r.Diagnosis.To
	return from, to, 0 <= from && from <= to && to <= len(r.Markdown)
}

// AddToReport returns a report's Markdown with what the pods and their logs say. If it describes one incident, e must be about that.
func (e *Explanation) AddToReport(report *api.Report) string {
	markdown := report.Markdown
	var b strings.Builder
	item := func(label, text string) {
		if text != "" {
			fmt.Fprintf(&b, "- **%s:** %s\n", label, humanize.Markdown(text))
		}
	}
	block := func(lines ...string) {
		if text := strings.Join(lines, "\n      "); text != "" {
			fmt.Fprintf(&b, "\n      %s\n\n", text)
		}
	}
	r := e.Workload
	if a := e.Answer; a != nil && a.Kind != "" && r.NotUsed == "" {
		item("Where", a.Where)
		item("Why", a.Why)
		item("Next step", a.Next)
		block(a.Command)
	} else if r.Cause != nil {
		item("Where", "In the application: "+r.Title()+".")
		item("Why", r.Cause.Why)
	}
	if from, to, exists := diagnosisIn(report); exists && b.Len() > 0 {
		markdown = markdown[:from] + b.String() + markdown[to:]
		b.Reset()
	}
	if r.NotUsed != "" {
		item("Not used", r.NotUsed+".")
	} else {
		item("Workload", r.Title()+", "+r.Found()+".")
		item("When this report was written", r.State)
		item("Limits", strings.Join(r.Notes, " "))
	}
	for i := 0; e.ClientLog != nil && i < len(e.ClientLog.Quotes); i++ {
		q := &e.ClientLog.Quotes[i]
		item("Log", describeQuote(humanize.Clock{Zone: time.UTC}, q, e.ClientLog))
		block(q.Lines...)
	}
	for _, event := range r.Events {
		item(time.UnixMilli(int64(event.At)).UTC().Format(time.DateTime+" MST"), event.Text)
	}
	return r.Names().Replace(markdown) + "\n## Kubernetes\n\n" + b.String()
}

package answer

import (
	"fmt"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/document"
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
	t.Fit(strings.Repeat(" ", document.LabelWidth), pods)
	t.Fit("  ", events)
}

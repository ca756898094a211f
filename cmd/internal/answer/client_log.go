package answer

import (
	"fmt"
	"strings"

	"github.com/kraftside/kraftside/cmd/internal/applog"
	"github.com/kraftside/kraftside/internal/clientfacts"
	"github.com/kraftside/kraftside/internal/display"
	"github.com/kraftside/kraftside/internal/human"
)

// addClientLog adds the most telling quote and thread to the answer.
func (e *Explanation) addClientLog(clock human.Clock) {
	a, log := e.Answer, e.ClientLog
	if log == nil {
		return
	}
	switch a.LogNotes = log.Notes; {
	case len(log.Quotes) > 0:
		a.Log, a.Quote = describeQuote(clock, &log.Quotes[0], log), log.Quotes[0].Lines
	case !log.HasLog || len(log.Notes) > 0:
	case a.Kind == "":
		a.Log = "It was not searched for errors, because the group has no problem."
	default:
		a.Log = "No repeating error was found that began with the problem. That excludes nothing."
	}
	if len(log.Threads) > 0 {
		a.Stack = describeThread(&log.Threads[0], log.HasSeveralSources)
	}
}

func describeQuote(clock human.Clock, q *applog.Quote, log *applog.Report) string {
	text := "Once"
	if q.Count > 1 {
		text = human.Count(q.Count, "time")
	}
	switch {
	case q.Since == 0:
	case q.Count == 1:
		text += ", at " + clock.Second(int64(q.Since))
	case q.HasStopped:
		text += " from " + clock.Second(int64(q.Since)) + " to " + clock.Second(int64(q.Last))
	default:
		text += " since " + clock.Second(int64(q.Since))
	}
	if log.HasSeveralSources {
		text += ", in " + q.Source
		if len(q.AlsoIn) > 0 {
			text += " (also logged in " + human.And(human.Limit(q.AlsoIn, 1)) + ")"
		}
	}
	if len(q.Lines) == 0 {
		text += ": an entry of the kind " + string(q.Kind)
	}
	if !log.HasText {
		text += ", which --client-log-quotes would show"
	}
	if !q.IsLinked {
		text += ". It may be unrelated"
	}
	return text + map[bool]string{true: ".", false: ":"}[len(q.Lines) == 0]
}

func describeThread(t *applog.Thread, namesSource bool) string {
	name, frame := "The consumer's thread", t.Frame
	if t.Name != "" {
		name = map[bool]string{true: t.Name, false: "Thread \"" + t.Name + "\""}[strings.HasPrefix(t.Name, "goroutine ")]
	}
	if namesSource {
		name += " in " + t.Source
	}
	if frame == "" && t.Name != "" && t.Callee == "" {
		frame = "a library"
	} else if frame == "" {
		frame = map[bool]string{true: "the application's code", false: t.Callee}[t.Callee == ""]
	} else if t.Callee != "" {
		frame += ", which calls " + t.Callee
	}
	var text string
	switch t.State {
	case clientfacts.Gone:
		return "No thread is polling or in a handler, so the consumer's thread " + map[bool]string{true: "may be", false: "is"}[t.IsUncertain] + " gone."
	case clientfacts.Polling:
		text = name + " is polling."
	case clientfacts.Blocked:
		text = name + " is blocked in " + frame + "."
	default:
		text = name + " is in " + frame + "."
	}
	if t.Similar > 0 {
		text += fmt.Sprintf(" The same goes for %s.", human.Count(t.Similar, "other thread"))
	}
	if t.IsUncertain && t.State != clientfacts.Polling {
		text += " The dump does not show whether the consumer is polling."
	}
	return text
}

// clientLog prints everything that the application's files say.
func (e *Explanation) clientLog(t *display.Text) {
	log := e.ClientLog
	if log == nil {
		return
	}
	t.Printf("\n%s\n", t.Bold("application"))
	p := parts{t: t, begun: true}
	if p.add("Client", log.Library); log.PollRecords > 0 {
		p.add("", fmt.Sprintf("max.poll.records=%d, max.poll.interval.ms=%d", log.PollRecords, log.PollIntervalMs))
	}
	for i := range log.Quotes {
		p.add("Log", describeQuote(t.Clock, &log.Quotes[i], log))
		p.quote(log.Quotes[i].Lines...)
	}
	if len(log.Quotes) == 0 && log.HasLog {
		p.add("Log", "Nothing in it is linked to a problem of the group. That excludes nothing.")
	}
	for i := range log.Threads {
		p.add("Stack", describeThread(&log.Threads[i], log.HasSeveralSources))
	}
	p.add("Note", log.Notes...)
}

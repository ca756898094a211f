package answer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/evidence/applog"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/output/display"
)

// addClientLog adds the most telling quote and thread to the answer.
func (e *Explanation) addClientLog(clock humanize.Clock) {
	a, log := e.Answer, e.ClientLog
	if log == nil {
		return
	}
	switch a.LogNotes = log.Notes; {
	case len(log.Quotes) > 0:
		a.Log, a.Quote = describeQuote(clock, &log.Quotes[0], log), log.Quotes[0].Lines
	case !log.HasLog:
	case !log.HasProblem:
		a.Log = describeNoErrors(log)
	case log.Older != nil:
		a.Log, a.Quote = describeOlder(clock, log), log.Older.Lines
	case len(log.Notes) == 0:
		a.Log = "No repeating error was found that began with the problem. That excludes nothing."
	}
	e.qualifyByLog()
	if len(log.Threads) > 0 {
		a.Stack = describeThread(&log.Threads[0], log.HasSeveralSources)
	}
}

func describeNoErrors(log *applog.Report) string {
	if log.IsOnlyOfPods {
		return "No error or warning was found in the members' recent logs."
	}
	return "No error or warning was found."
}

func describeOlder(clock humanize.Clock, log *applog.Report) string {
	return "No repeating error began with the problem. An older error was logged " + describeQuote(clock, log.Older, log)
}

// logConcerns holds a clause for each concern, which follows a possessive.
var logConcerns = map[applog.Concern]string{
	applog.RepeatedWarnings: "log has repeated warnings",
	applog.RepeatedDrops:    "log reports dropped or skipped messages",
	applog.SomeErrors:       "log has errors",
	applog.OngoingErrors:    "log ends with errors",
	applog.EndedConsumer:    "log has an error that ended a consumer",
	applog.Deadlock:         "thread dump has a deadlock",
}

// concernInLog returns words such as "log has errors" for a group in which the brokers show no problem, or "".
func (e *Explanation) concernInLog() string {
	// The pods can raise a finding to a warning after the log has been read.
	if e.ClientLog == nil || e.ClientLog.Concern == applog.NoConcern || e.Diagnosis.Problem() != nil {
		return ""
	}
	return logConcerns[e.ClientLog.Concern]
}

// qualifyByLog keeps an answer from calling a group healthy while its log has errors. The log shows that something fails, but not
// whether messages are affected, so the state becomes unknown instead of a warning.
func (e *Explanation) qualifyByLog() {
	a, concern := e.Answer, e.concernInLog()
	if concern == "" {
		return
	}
	if a.State == "ok" {
		a.State, a.What = "info", "The brokers show no problem in "+humanize.Name(e.Group)+", but its "+concern+"."
	} else {
		a.What += " The application's " + concern + "."
	}
	if a.Kind != "" || a.State == "deleted" { // neither reads as healthy
		return
	}
	if e.ClientLog.Concern >= applog.OngoingErrors && (a.State == "info" || a.State == "idle") {
		a.State = "unknown"
	}
	a.Next = cmp.Or(a.Next, adviseOnConcern(e.ClientLog.Concern))
}

func adviseOnConcern(c applog.Concern) string {
	switch c {
	case applog.Deadlock:
		return "Check whether that process is still running. A deadlock lasts until the process is restarted."
	case applog.EndedConsumer:
		return "Fix that error, and restart the consumer unless that has been done. Its process may still be running."
	}
	return "Check whether those entries concern messages. The brokers cannot tell a dropped message from a processed one."
}

func describeQuote(clock humanize.Clock, q *applog.Quote, log *applog.Report) string {
	text := "Once"
	if q.Count > 1 {
		text = humanize.Count(q.Count, "time")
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
			text += " (also logged in " + humanize.And(humanize.Limit(q.AlsoIn, 1)) + ")"
		}
	}
	if len(q.Lines) == 0 {
		text += ": an entry of the kind " + string(q.Kind)
	}
	if !log.HasText {
		text += ", which --client-log-quotes would show"
	}
	if !q.IsLinked && log.HasProblem {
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
		text += fmt.Sprintf(" The same goes for %s.", humanize.Count(t.Similar, "other thread"))
	}
	if t.IsUncertain && t.IsDeadlocked {
		text += " It may not be the consumer's thread."
	} else if t.IsUncertain && t.State != clientfacts.Polling {
		text += " The dump does not show whether the consumer is polling."
	}
	return text + describeDeadlock(t)
}

// describeDeadlock returns a sentence that follows the state of a thread, or "".
func describeDeadlock(t *applog.Thread) string {
	const maxNamed = 3
	var names []string
	for _, name := range t.Deadlock {
		names = append(names, `"`+name+`"`)
	}
	deadlock := "a deadlock"
	if len(names) > 1 {
		deadlock += " between " + humanize.And(humanize.Limit(names, maxNamed))
	}
	switch {
	case slices.Contains(t.Deadlock, t.Name), t.IsDeadlocked && len(names) == 0:
		return " The JVM reports " + deadlock + "."
	case t.IsDeadlocked:
		return " It waits for a thread in " + deadlock + "."
	case len(names) > 0:
		return " Other threads are in " + deadlock + "."
	}
	return ""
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
	switch {
	case len(log.Quotes) > 0 || !log.HasLog:
	case log.Older != nil:
		p.add("Log", describeOlder(t.Clock, log))
		p.quote(log.Older.Lines...)
	case log.HasProblem:
		p.add("Log", "Nothing in it is linked to a problem of the group. That excludes nothing.")
	default:
		p.add("Log", describeNoErrors(log))
	}
	for i := range log.Threads {
		p.add("Stack", describeThread(&log.Threads[i], log.HasSeveralSources))
	}
	p.add("Note", log.Notes...)
}

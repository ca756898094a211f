package answer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/applog"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// addClientLog adds the most telling quote and thread to the answer.
func (e *Explanation) addClientLog(clock humanize.Clock) {
	a, log := e.Answer, e.ClientLog
	if log == nil {
		return
	}
	if log.HasLog { // the quote is now the application's
		a.Quote = nil
	}
	switch a.LogNotes = log.Notes; {
	case log.Lead != nil:
		a.Log, a.Quote = introducePattern(clock, log), patternLines(log.Lead)
	case len(log.Quotes) > 0 && e.hasOnlyStrayQuotes():
		a.Log = "No error or warning keeps recurring. -o wide shows the isolated ones."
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
	e.leadWithQuote(clock)
	if len(log.Threads) > 0 {
		a.Stack = describeThread(&log.Threads[0], log.HasSeveralSources)
	}
}

// leadWithQuote drops the suspects if the answer quotes a line that began with the problem.
func (e *Explanation) leadWithQuote(clock humanize.Clock) {
	f, log := e.Diagnosis.Problem(), e.ClientLog
	fits := log.Lead != nil && log.Lead.FitsProblem || log.Lead == nil && len(log.Quotes) > 0 && (log.Quotes[0].IsLinked || log.Quotes[0].FitsProblem)
	if f != nil && fits && describe.HasOnlySuspects(f) && f.ClientEvent == 0 {
		e.Answer.Why = describe.ReasonWith(f, "", clock)
		e.quoteReplacesSuspects = !describe.Parts(f).Has(shortanswer.NotProven)
	}
}

// hasOnlyStrayQuotes reports whether the quotes are like those that any start of a healthy application leaves.
func (e *Explanation) hasOnlyStrayQuotes() bool {
	log := e.ClientLog
	return !log.HasProblem && e.Diagnosis.Problem() == nil && log.Concern == applog.NoConcern && !log.Quotes[0].IsCrash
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
	applog.NewFailures:      "log has new lines that may report failures",
	applog.SomeErrors:       "log has errors",
	applog.OngoingErrors:    "log has errors near its end",
	applog.RecentErrors:     "log has errors that began recently",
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
	// The headline would otherwise begin by saying that no problem was found.
	isDiagnosed := e.Now != nil && e.Diagnosis != nil && len(e.Now.NotCurrent) == 0
	isPartlyChecked := a.State == "unknown" && isDiagnosed && len(e.Diagnosis.UncheckedConditions) > 0
	switch name := humanize.Name(e.Group); {
	case a.State == "ok":
		a.State, a.What = "info", "The brokers show no problem in "+name+", but its "+concern+"."
	case a.State == "idle" && e.ClientLog.Concern >= applog.OngoingErrors:
		a.What = name + " shows no recent progress, and its " + concern + "."
	case isPartlyChecked:
		a.What = name + " could not be fully checked, and its " + concern + "."
	default:
		a.What += " The application's " + concern + "."
	}
	if e.leadsWithBackground() && e.ClientLog.Concern >= applog.OngoingErrors { // the errors matter more than where the group began
		a.State, a.Next = "unknown", adviseOnConcern(e.ClientLog.Concern)
	}
	if a.Kind != "" || a.State == "deleted" { // neither reads as healthy
		return
	}
	if e.ClientLog.Concern >= applog.OngoingErrors && (a.State == "info" || a.State == "idle") {
		a.State = "unknown"
	}
	a.Next = cmp.Or(a.Next, adviseOnConcern(e.ClientLog.Concern))
}

func (e *Explanation) leadsWithBackground() bool {
	isLead := func(f api.Finding) bool { return f.Background && f.Kind == e.Answer.Kind }
	return e.Answer.State == "info" && e.Diagnosis != nil && slices.ContainsFunc(e.Diagnosis.Findings, isLead)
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

// describeOccurrences returns words such as "3 times since 02:59:14". since is 0 if the entries have no timestamps.
func describeOccurrences(clock humanize.Clock, count int64, since, last api.Time, hasStopped bool) string {
	text := "once"
	if count > 1 {
		text = humanize.Count(count, "time")
	}
	switch {
	case since == 0:
		return text
	case count == 1, hasStopped && clock.Second(int64(since)) == clock.Second(int64(last)):
		return text + ", at " + clock.Second(int64(since))
	case hasStopped:
		return text + " from " + clock.Second(int64(since)) + " to " + clock.Second(int64(last))
	}
	return text + " since " + clock.Second(int64(since))
}

func describeQuote(clock humanize.Clock, q *applog.Quote, log *applog.Report) string {
	text := describeOccurrences(clock, q.Count, q.Since, q.Last, q.HasStopped)
	if q.Count == 1 {
		text = "O" + text[1:]
	}
	if log.HasSeveralSources {
		text += ", in " + q.Source
		if len(q.AlsoIn) > 0 {
			text += " (also logged in " + humanize.And(humanize.Limit(q.AlsoIn, 1)) + ")"
		}
	}
	if q.Exception != "" {
		text += ": an entry with " + q.Exception
	} else if len(q.Lines) == 0 {
		text += ": an entry of the kind " + string(q.Kind)
	}
	if !log.HasText {
		text += ", which --client-log-quotes would show"
	}
	if !q.IsLinked && !q.FitsProblem && log.HasProblem {
		text += ". It may be unrelated"
	}
	return text + map[bool]string{true: ".", false: ":"}[len(q.Lines) == 0]
}

// describePattern returns a sentence without its final punctuation.
func describePattern(clock humanize.Clock, p *applog.Pattern, log *applog.Report) string {
	often := describeOccurrences(clock, p.Count, p.Since, p.Last, p.HasStopped)
	if log.HasSeveralSources && p.Sources > 1 {
		often += ", in " + humanize.Count(p.Sources, "log")
	} else if log.HasSeveralSources {
		often += ", in " + p.Source
	}
	switch p.Kind {
	case applog.Surged:
		return "A line far more frequent than usual, " + often
	case applog.NewStatus:
		return "A new status code, " + often
	case applog.Jumped:
		return fmt.Sprintf("A number has jumped more than %d-fold, %s", p.Factor, often)
	case applog.Stopped:
		return "A regular line stopped, after " + often
	case applog.Start:
		return "The log's first line recurs, which suggests restarts, " + often
	case applog.BeforeStart:
		return "The application's last line before a new attempt, " + often
	case applog.LastLine:
		return "The application's last line" + strings.TrimPrefix(often, "once")
	case applog.PerAttempt:
		return "A line about as frequent as new members, " + often
	}
	return "A new line, " + often
}

// introducePattern returns the text before the line that the default answer quotes.
func introducePattern(clock humanize.Clock, log *applog.Report) string {
	text := describePattern(clock, log.Lead, log)
	if !log.HasText {
		return text + ". --client-log-quotes would show it."
	}
	if log.HasProblem && !log.Lead.FitsProblem {
		text += ". It may be unrelated"
	}
	return text + ":"
}

func patternLines(p *applog.Pattern) []string {
	if p.Line == "" {
		return nil
	}
	return []string{p.Line}
}

// logPatterns prints the most telling patterns that no quote shows, and what they were compared with, in at most 7 lines.
func (e *Explanation) logPatterns(p *parts) {
	const maxShown = 3
	log, clock := e.ClientLog, p.t.Clock
	if log == nil || !log.HasLog {
		return
	}
	label, shown := "Lines", 0
	for i := range log.Patterns {
		pattern := &log.Patterns[i]
		isInAnswer := pattern.Line != "" && p.hasSaid("> "+pattern.Line)
		if pattern.IsQuoted || isInAnswer || shown == maxShown {
			continue
		}
		end := "."
		if log.HasText {
			end = ":"
		}
		p.print(document.Quoted(label, describePattern(clock, pattern, log)+end, pattern.Line))
		label = ""
		shown++
	}
	p.add(label, describeBaseline(clock, log, shown == 0))
}

func describeBaseline(clock humanize.Clock, log *applog.Report, isAlone bool) string {
	if log.Baseline == nil && log.HasProblem {
		return "No line can be called new, because too few are dated before the problem."
	}
	if log.Baseline == nil {
		return ""
	}
	period := "the log from " + clock.Second(int64(log.Baseline.From)) + " to " + clock.Second(int64(log.Baseline.Until))
	switch {
	case log.HasTooManyTemplates:
		return "Compared with " + period + ". Its lines vary too much to compare them all."
	case isAlone:
		return "Nothing else stands out against " + period + "."
	}
	return "Compared with " + period + "."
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
	p := parts{t: t, title: "Application"}
	if p.add("Client", log.Library); log.PollRecords > 0 {
		p.add("", fmt.Sprintf("max.poll.records=%d, max.poll.interval.ms=%d", log.PollRecords, log.PollIntervalMs))
	}
	for i := range log.Quotes {
		p.addNewQuote("Log", describeQuote(t.Clock, &log.Quotes[i], log), log.Quotes[i].Lines...)
	}
	switch {
	case len(log.Quotes) > 0 || !log.HasLog:
	case log.Older != nil:
		p.addNewQuote("Log", describeOlder(t.Clock, log), log.Older.Lines...)
	case e.Answer != nil && e.Answer.Log != "" && p.hasSaid(e.Answer.Log):
	case log.HasProblem:
		p.add("Log", "Nothing in it is linked to a problem of the group. That excludes nothing.")
	default:
		p.addNewQuote("Log", describeNoErrors(log))
	}
	e.logPatterns(&p)
	for i := range log.Threads {
		p.addNewQuote("Stack", describeThread(&log.Threads[i], log.HasSeveralSources))
	}
	p.add("Note", slices.DeleteFunc(slices.Clone(log.Notes), p.hasSaid)...)
}

package applog

import (
	"cmp"
	"reflect"
	"regexp"
	"slices"
	"strings"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/secrets"
	"github.com/kraftside/kraftside/web/api"
)

// Report is what the output shows of the files. Its text is masked and escaped.
type Report struct {
	// Library names the client library that wrote the log, with its version if it logs one.
	Library string `json:"library,omitempty"`
	// PollRecords and PollIntervalMs are the max.poll.records and max.poll.interval.ms that the Java client has logged.
	PollRecords    int64 `json:"maxPollRecords,omitempty"`
	PollIntervalMs int64 `json:"maxPollIntervalMs,omitempty"`
	// Quotes holds the entries that may be about the problem, or any errors and warnings if there is none. The most telling is first.
	Quotes  []Quote  `json:"quotes"`
	Threads []Thread `json:"threads"`
	// Patterns holds what has changed among the lines of any level, and what repeats with each attempt. The most telling is first.
	Patterns []Pattern `json:"patterns"`
	// Baseline is the period with which the later lines were compared. It is absent if the log has no timestamps, or does not reach back
	// far enough. No pattern is then new, changed or stopped.
	Baseline *Period `json:"baseline,omitempty"`
	// HasTooManyTemplates is set if rare lines were forgotten to bound the memory, so that a pattern may have been missed.
	HasTooManyTemplates bool `json:"tooManyTemplates,omitempty"`
	// Lead is the pattern that says more than the first quote, or nil.
	Lead *Pattern `json:"-"`
	// HasText is false if quotes are disabled.
	HasText bool `json:"-"`
	// Notes says, in sentences, what the files do not cover.
	Notes []string `json:"notes"`
	// HasLog is set if a log may belong to an affected member. Otherwise there are only thread dumps, or other logs.
	HasLog bool `json:"-"`
	// IsOpaque is set if most of each such log was not understood, so that neither a missing error nor the order of entries means anything.
	IsOpaque bool `json:"-"`
	// HasProblem is set if the quotes were selected for a problem that the brokers show. Otherwise they are any errors and warnings,
	// and Concern rates the first.
	HasProblem bool    `json:"-"`
	Concern    Concern `json:"-"`
	// Older is an error that was recurring before the problem began, and still is. It is nil if there is none.
	Older *Quote `json:"-"`
	// HasSeveralSources is set if there are logs of several processes, so that a quote must name its own.
	HasSeveralSources bool `json:"-"`
	// IsOnlyOfPods is set if the user has passed no file.
	IsOnlyOfPods bool `json:"-"`
}

// Quote stands for similar entries of one process's log.
type Quote struct {
	// Source names the file, and the process if the file has several.
	Source string     `json:"source"`
	Kind   facts.Kind `json:"kind"`
	Count  int64      `json:"count"`
	// Since and Last are the times of the first and the last entry. They are absent if the entries have no timestamps.
	Since api.Time `json:"since,omitzero"`
	Last  api.Time `json:"last,omitzero"`
	// HasStopped is set if the log continues for long after the last entry.
	HasStopped bool `json:"stopped,omitempty"`
	// IsCrash is set if the error ended the process or the consumer's thread.
	IsCrash bool `json:"crash,omitempty"`
	// Lines holds the telling line and, if it is another one, the root exception. It is empty if quotes are disabled.
	Lines []string `json:"lines"`
	// Exception is the class of the root exception, which stands in for Lines if quotes are disabled. It is absent otherwise.
	Exception string `json:"exception,omitempty"`
	// IsLinked is set if the diagnosis uses the entries, or if they name a stalled partition. Otherwise only their timing fits.
	IsLinked bool `json:"linked"`
	// FitsProblem is set if the entries began with the problem, or have ended the process.
	FitsProblem bool `json:"-"`
	// AlsoIn lists the other sources that have the same lines.
	AlsoIn []string `json:"-"`
}

func (q *Quote) isIn(source string) bool {
	return source == q.Source || slices.Contains(q.AlsoIn, source)
}

// IsInPod reports whether a log of the pod has the quoted lines.
func (q *Quote) IsInPod(pod string) bool {
	return slices.ContainsFunc(append([]string{q.Source}, q.AlsoIn...), func(source string) bool {
		name, _, _ := strings.Cut(source, "/") // a container's name may follow
		return name == pod
	})
}

// These limit the lists of a report.
const maxQuotes, maxThreadStates, maxNotes = 5, 3, 5

// Report selects what to show beside a diagnosis, which may be nil. Without withText, the report has no text from the files
// except the classes of exceptions.
func (r *Result) Report(d *api.Diagnosis, clock humanize.Clock, withText bool) *Report {
	var used []int
	for _, f := range cmp.Or(d, new(api.Diagnosis)).Findings {
		if 0 < f.ClientEvent && f.ClientEvent <= len(r.observations) {
			used = append(used, f.ClientEvent)
		}
	}
	return r.report(d, used, clock, withText)
}

// report leads with the events whose numbers are in used.
func (r *Result) report(d *api.Diagnosis, used []int, clock humanize.Clock, withText bool) *Report {
	report := &Report{
		Library: r.library, PollRecords: r.Facts.PollRecords, PollIntervalMs: r.Facts.PollIntervalMs, Quotes: []Quote{}, Threads: []Thread{},
		HasText: withText, HasProblem: r.logs.hasProblem,
	}
	var quoted []uint64 // the hashes of the quotes' templates
	order := slices.Clone(used)
	for i := range r.observations {
		order = append(order, i+1)
	}
	for _, number := range order {
		switch o, isUsed := &r.observations[number-1], slices.Contains(used, number); {
		case o.Kind.IsThreadState():
			o.thread.Source = sourceName(o.stream, withText)
			// A working consumer is in its handler now and then too.
			f := d.Problem()
			mayBeWorking := f == nil || !f.Supports("application") && !o.thread.IsLasting
			if r.logs.isAlone {
				mayBeWorking = !o.thread.IsLasting
			}
			if o.Kind == facts.Blocked && mayBeWorking && !o.IsDeadlocked {
				o.thread.State = facts.Busy
			}
			if o.IsDeadlocked && !report.HasProblem {
				report.Concern = Deadlock
			}
			report.addThread(o.thread, withText)
		case o.cluster != nil && (isUsed || o.score >= 0):
			if report.addQuote(o, isUsed, withText) {
				quoted = append(quoted, o.cluster.template)
			}
			if !report.HasProblem {
				report.Concern = max(report.Concern, o.concern())
			}
		case o.cluster != nil && report.Older == nil && o.isChronic() && slices.Contains([]Concern{OngoingErrors, RecentErrors}, o.concern()):
			report.Older = new(o.quote(withText))
			quoted = append(quoted, o.cluster.template)
		}
	}
	// The answer itself says that the application retries, so the error that it retries is the better quote.
	if q := report.Quotes; len(q) > 1 && q[0].Kind == facts.Seek && q[1].Kind.IsFromApplication() {
		q[0], q[1] = q[1], q[0]
	}
	report.leadWithOngoingError()
	r.addPatterns(report, quoted)
	n := notes{Result: r, clock: clock, withText: withText, zoneFlag: "--client-log-zone"}
	if f := d.Problem(); f != nil && f.Differential != nil {
		n.namesCause = f.ClientEvent != 0 && f.Differential.Cause != nil
	}
	report.IsOnlyOfPods = !slices.ContainsFunc(r.logs.files, func(f *file) bool { return !f.isOfPod })
	own := n.ownLogs()
	report.IsOpaque = len(own) > 0 && !slices.ContainsFunc(own, func(s *stream) bool { return !s.file.isMostlyOpaque() })
	// The notes ask for other files, which would not help with a log that was selected by its pod and its time.
	if report.Notes, report.HasLog = []string{}, r.Facts.HasLog; !report.IsOnlyOfPods {
		report.Notes = n.list()
	}
	report.HasSeveralSources = len(n.ownLogs()) > 1
	return report
}

// leadWithOngoingError puts an error that lasts as long as the problem before a burst that only its timing links to the problem.
func (report *Report) leadWithOngoingError() {
	q := report.Quotes
	ongoing := slices.IndexFunc(q, func(q Quote) bool { return q.Since != 0 && !q.HasStopped && !q.Kind.IsRoutine() })
	isFirstOver := ongoing > 0 && q[0].HasStopped
	if report.HasProblem && isFirstOver && !q[0].IsLinked && !q[0].IsCrash {
		q[0], q[ongoing] = q[ongoing], q[0]
	}
}

func sourceName(s *stream, withText bool) string {
	if s.source == "" || !withText {
		return humanize.Escape(s.file.name)
	}
	if s.file.hasWrapperSources {
		return named(s.source)
	}
	return named(strings.Split(strings.Fields(s.source + " ?")[0], "/")[0])
}

// uuid matches the process ID in the name of a Kafka Streams thread.
var uuid = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

func quoteThread(name string) string { return quote(uuid.ReplaceAllString(name, "...")) }

func (report *Report) addThread(t Thread, withText bool) {
	cycle := t.Deadlock
	t.Name, t.Frame, t.Callee, t.Deadlock = quoteThread(t.Name), quote(t.Frame), quote(t.Callee), nil
	if withText {
		for _, name := range cycle {
			t.Deadlock = append(t.Deadlock, quoteThread(name))
		}
	} else {
		t.Name, t.Frame, t.Callee = "", "", ""
	}
	isListed := slices.ContainsFunc(report.Threads, func(other Thread) bool { return reflect.DeepEqual(other, t) })
	if len(report.Threads) < maxThreadStates && !isListed {
		report.Threads = append(report.Threads, t)
	}
}

func (o *observation) quote(withText bool) Quote {
	s, c := o.stream, o.cluster
	q := Quote{Source: sourceName(s, withText), Kind: o.Kind, Count: o.Count, IsCrash: o.IsCrash, Lines: []string{}}
	if o.Since != 0 {
		q.Since, q.Last, q.HasStopped = api.Time(o.Since), api.Time(o.Last), !o.Repeats || s.now-o.Last > logdigest.RestartPause
	}
	q.FitsProblem = o.IsCrash || s.beganWithProblem(o.Since)
	if !s.hasProblem && o.Since != 0 { // no onset singles out the latest run
		q.Count, q.Since = c.bursts.Total(), api.Time(s.actual(c.bursts.All()[0].First, c.form))
	}
	if withText {
		q.Lines = c.quotes()
	} else {
		q.Exception = cmp.Or(secrets.ExceptionClass(c.root), secrets.ExceptionClass(c.first))
	}
	return q
}

// addQuote reports whether the report now has the observation's quote, or a similar one.
func (report *Report) addQuote(o *observation, isUsed, withText bool) bool {
	if len(report.Quotes) == maxQuotes {
		return false
	}
	q := o.quote(withText)
	q.IsLinked = isUsed || o.Topic != "" && !o.stream.isAlone
	similar := slices.IndexFunc(report.Quotes, func(other Quote) bool {
		return other.Kind == q.Kind && (!q.Kind.IsFromApplication() || !withText || resembles(other.Lines, q.Lines))
	})
	if similar < 0 {
		report.Quotes = append(report.Quotes, q)
	} else if first := &report.Quotes[similar]; withText && slices.Equal(first.Lines, q.Lines) && !first.isIn(q.Source) {
		first.AlsoIn = append(first.AlsoIn, q.Source)
	}
	return true
}

func resembles(a, b []string) bool {
	ofA, ofB := logdigest.WordsOf([]byte(strings.Join(a, " "))), logdigest.WordsOf([]byte(strings.Join(b, " ")))
	return ofA.Resemble(&ofB)
}

// quotes returns the telling line and the root exception. It omits the one that the other repeats, as wrappers do.
func (c *cluster) quotes() []string {
	first, root := quote(c.first), quote(c.root)
	if c.offset >= 0 && (isGeneral(c.kind) || c.kind == facts.DeserializerFailed) {
		first = quoteThrough(c.first, offsetEnd)
	}
	_, reason, _ := strings.Cut(root, ": ")
	switch {
	case root == "" && first == "":
		return []string{}
	case root == "" || strings.Contains(first, root) || len(reason) > 30 && strings.Contains(first, reason[:30]):
		return []string{first}
	case first == "" || c.offset < 0 && strings.HasSuffix(c.first, c.root):
		return []string{root}
	}
	return []string{first, root}
}

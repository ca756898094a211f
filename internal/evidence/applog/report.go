package applog

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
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
	// HasText is false if quotes are disabled.
	HasText bool `json:"-"`
	// Notes says, in sentences, what the files do not cover.
	Notes []string `json:"notes"`
	// HasLog is set if a log may belong to an affected member. Otherwise there are only thread dumps, or other logs.
	HasLog bool `json:"-"`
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
	// IsLinked is set if the diagnosis uses the entries, or if they name a stalled partition. Otherwise only their timing fits.
	IsLinked bool `json:"linked"`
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

// Report selects what to show beside a diagnosis, which may be nil. Without withText, the report has no text from the files.
func (r *Result) Report(d *api.Diagnosis, clock humanize.Clock, withText bool) *Report {
	report := &Report{
		Library: r.library, PollRecords: r.Facts.PollRecords, PollIntervalMs: r.Facts.PollIntervalMs, Quotes: []Quote{}, Threads: []Thread{},
		HasText: withText, HasProblem: r.logs.hasProblem,
	}
	var used []int
	for _, f := range cmp.Or(d, new(api.Diagnosis)).Findings {
		if 0 < f.ClientEvent && f.ClientEvent <= len(r.observations) {
			used = append(used, f.ClientEvent)
		}
	}
	order := slices.Clone(used)
	for i := range r.observations {
		order = append(order, i+1)
	}
	for _, number := range order {
		switch o, isUsed := &r.observations[number-1], slices.Contains(used, number); {
		case o.Kind.IsThreadState():
			o.thread.Source = sourceName(o.stream, withText)
			// A working consumer is in its handler now and then too.
			if f := d.Problem(); o.Kind == facts.Blocked && (f == nil || !f.Supports("application") && !o.thread.IsLasting) {
				o.thread.State = facts.Busy
			}
			report.addThread(o.thread, withText)
		case o.cluster != nil && (isUsed || o.score >= 0):
			report.addQuote(o, isUsed, withText)
			if !report.HasProblem {
				report.Concern = max(report.Concern, o.concern())
			}
		case o.cluster != nil && report.Older == nil && o.isChronic() && o.concern() == OngoingErrors:
			report.Older = new(o.quote(withText))
		}
	}
	// The answer itself says that the application retries, so the error that it retries is the better quote.
	if q := report.Quotes; len(q) > 1 && q[0].Kind == facts.Seek && q[1].Kind.IsFromApplication() {
		q[0], q[1] = q[1], q[0]
	}
	n := notes{Result: r, clock: clock, withText: withText}
	if f := d.Problem(); f != nil && f.Differential != nil {
		n.namesCause = f.ClientEvent != 0 && f.Differential.Cause != nil
	}
	report.IsOnlyOfPods = !slices.ContainsFunc(r.logs.files, func(f *file) bool { return !f.isOfPod })
	// The notes ask for other files, which would not help with a log that was selected by its pod and its time.
	if report.Notes, report.HasLog = []string{}, r.Facts.HasLog; !report.IsOnlyOfPods {
		report.Notes = n.list()
	}
	report.HasSeveralSources = len(n.ownLogs()) > 1
	return report
}

func sourceName(s *stream, withText bool) string {
	if s.source == "" || !withText {
		return humanize.Escape(s.file.name)
	}
	return named(strings.Split(strings.Fields(s.source + " ?")[0], "/")[0])
}

// uuid matches the process ID in the name of a Kafka Streams thread.
var uuid = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

func (report *Report) addThread(t Thread, withText bool) {
	t.Name, t.Frame, t.Callee = quote(uuid.ReplaceAllString(t.Name, "...")), quote(t.Frame), quote(t.Callee)
	if !withText {
		t.Name, t.Frame, t.Callee = "", "", ""
	}
	if len(report.Threads) < maxThreadStates && !slices.Contains(report.Threads, t) {
		report.Threads = append(report.Threads, t)
	}
}

func (o *observation) quote(withText bool) Quote {
	s, c := o.stream, o.cluster
	q := Quote{Source: sourceName(s, withText), Kind: o.Kind, Count: o.Count, IsCrash: o.IsCrash, Lines: []string{}}
	if o.Since != 0 {
		q.Since, q.Last, q.HasStopped = api.Time(o.Since), api.Time(o.Last), !o.Repeats || s.now-o.Last > restartPause
	}
	if !s.hasProblem && o.Since != 0 { // no onset singles out the latest run
		q.Count, q.Since = c.bursts.total(), api.Time(s.actual(c.bursts.list[0].first, c.form))
	}
	if withText {
		q.Lines = c.quotes()
	}
	return q
}

func (report *Report) addQuote(o *observation, isUsed, withText bool) {
	if len(report.Quotes) == maxQuotes {
		return
	}
	q := o.quote(withText)
	q.IsLinked = isUsed || o.Topic != ""
	similar := slices.IndexFunc(report.Quotes, func(other Quote) bool {
		return other.Kind == q.Kind && (!q.Kind.IsFromApplication() || !withText || resembles(other.Lines, q.Lines))
	})
	if similar < 0 {
		report.Quotes = append(report.Quotes, q)
	} else if first := &report.Quotes[similar]; withText && slices.Equal(first.Lines, q.Lines) && !first.isIn(q.Source) {
		first.AlsoIn = append(first.AlsoIn, q.Source)
	}
}

func resembles(a, b []string) bool {
	ofA, ofB := wordsOf([]byte(strings.Join(a, " "))), wordsOf([]byte(strings.Join(b, " ")))
	return ofA.resemble(&ofB)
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

// notes writes Report.Notes.
type notes struct {
	*Result
	clock    humanize.Clock
	withText bool
	// namesCause is set if the files have explained the problem, so that their gaps no longer matter.
	namesCause bool
}

// ownLogs returns the streams that have entries and may be the group's.
func (n *notes) ownLogs() []*stream {
	return slices.DeleteFunc(slices.Clone(n.logs.streams), func(s *stream) bool { return s.isForeign() || s.isOnlyDump() })
}

func (n *notes) list() []string {
	all := []string{}
	for _, f := range n.logs.files {
		all = append(all, n.aboutFile(f))
	}
	for _, s := range n.logs.streams {
		all = append(all, n.aboutDump(s))
	}
	all = append(all, cmp.Or(n.aboutOwner(), n.aboutNewGroup(), n.aboutCoverage()))
	all = slices.Compact(slices.DeleteFunc(all, func(note string) bool { return note == "" }))
	return all[max(0, len(all)-maxNotes):]
}

func (n *notes) aboutFile(f *file) string {
	name, zone := humanize.Escape(f.name), time.UnixMilli(f.savedAt).In(f.zone).Format("UTC-07:00")
	hasEntries := slices.ContainsFunc(n.ownLogs(), func(s *stream) bool { return s.file == f })
	switch basis := n.zones[f]; {
	case f.isBinary:
		return name + " is not text. Pass a log or a thread dump, which may be gzipped."
	case !slices.ContainsFunc(n.logs.streams, func(s *stream) bool { return s.file == f && (s.entries > 0 || s.isReal) }):
		return name + " is empty."
	case hasEntries && basis == zoneOverridesFlag:
		return fmt.Sprintf("--client-log-zone was ignored for %s, whose joins match the cluster's only in %s.", name, zone)
	case hasEntries && basis == zoneIsAssumed:
		return fmt.Sprintf("The times in %s were read as %s. If that is wrong, add --client-log-zone.", name, strings.TrimSuffix(zone, "+00:00"))
	}
	return ""
}

func (n *notes) aboutDump(s *stream) string {
	probable, _ := s.dumpTime()
	switch name := sourceName(s, n.withText); {
	case !s.isReal || s.isForeign():
		return ""
	case s.isForeignDump():
		return fmt.Sprintf("The thread dump in %s was ignored, because it is from %s.", name, n.foreign("group", s.heartbeatGroups[0]))
	case s.isDumpStale():
		return "The thread dump in " + name + " was ignored, because it is older than the problem or than the consumer's last join."
	case probable < n.logs.onset:
		return fmt.Sprintf("The thread dump in %s is dated %s, before the problem began. If its zone is another, add --client-log-zone.", name,
			n.clock.Second(probable))
	case len(s.consumerStates()) == 0:
		return "No consumer's thread was recognized in " + name + "."
	}
	return ""
}

func (n *notes) foreign(noun, name string) string {
	if !n.withText {
		return "another " + noun
	}
	return noun + " " + named(name)
}

// aboutOwner says if no log is the one that is needed. Other groups' logs beside the right one are not worth a note.
func (n *notes) aboutOwner() string {
	l, own := n.logs, n.ownLogs()
	if i := slices.IndexFunc(l.streams, func(s *stream) bool { return s.isForeign() }); i >= 0 && len(own) == 0 {
		s := l.streams[i]
		whose := n.foreign("client", s.otherClient) + ", which is not a member"
		if len(s.others) > 0 {
			whose = n.foreign("group", s.others[0].id)
		}
		return fmt.Sprintf("%s was ignored, because it is from %s. Pass %s.", sourceName(s, n.withText), whose, l.wanted())
	}
	if len(own) > 0 && !slices.ContainsFunc(own, (*stream).mayBeNeeded) {
		return fmt.Sprintf("%s is from %s, which owns none of the affected partitions. Pass %s.", sourceName(own[0], n.withText),
			own[0].currentMembers()[0], l.wanted())
	}
	return ""
}

// aboutNewGroup says if the group has no members, and its log continues with another group.
func (n *notes) aboutNewGroup() string {
	for _, o := range n.observations {
		if o.Kind == facts.OtherGroup && o.Since >= n.logs.from() && !n.logs.hasMembers {
			return fmt.Sprintf("From %s on, the log is about %s.", n.clock.Second(o.Since), n.foreign("group", o.other))
		}
	}
	return ""
}

// aboutCoverage says if no log covers the onset.
func (n *notes) aboutCoverage() string {
	l, own, all := n.logs, n.ownLogs(), span{}
	for _, s := range own {
		if one := s.covered(); one.first != 0 {
			all = span{min(cmp.Or(all.first, one.first), one.first), max(all.last, one.last)}
		}
	}
	if len(own) == 0 || l.onset == 0 || n.namesCause {
		return ""
	}
	name, onset := "The log", n.clock.Second(l.onset)
	hasLaterEntry := slices.ContainsFunc(n.observations, func(o observation) bool { return o.Since == 0 && o.cluster != nil && o.score >= 0 })
	switch {
	case all.first == 0:
		return name + " has no timestamps, so its errors may be old. kubectl logs --timestamps adds them."
	case !l.knowsOnset:
	case all.last < l.from() && !hasLaterEntry:
		return fmt.Sprintf("%s ends at %s, and the problem began at about %s. If it is not current, pass %s.", name,
			n.clock.Second(all.last), onset, l.wanted())
	case all.first > l.onset+lead:
		return fmt.Sprintf("%s begins at %s, but the problem began at about %s.", name, n.clock.Second(all.first), onset)
	}
	return ""
}

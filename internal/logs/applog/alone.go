package applog

import (
	"bytes"
	"regexp"
	"slices"
	"time"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/secrets"
)

// This file reads logs without a cluster. No onset or committed offset selects the entries then, so the end of each log takes the
// place of the present, and the names of groups and topics come from the text. Such facts must not be sent to an instance.

// NewSubjectAlone describes a group of which nothing is known. If group is empty, the entries of all groups count.
func NewSubjectAlone(group string, now time.Time) *Subject {
	s := NewSubject(group, nil, nil, now)
	s.isAlone = true
	return s
}

func (s *Subject) isAnyGroup() bool { return s.isAlone && s.group == "" }

// adoptGroup makes the current entry the subject's, whichever group it names.
func (s *stream) adoptGroup(id []byte) {
	e := &s.entry
	e.owner, s.lastOwn = ofGroup, s.entries
	e.group, e.consumer = s.numberOfGroup(id), keyOf(id)
}

// numberOfGroup returns the position of a group in namedGroups, counted from 1. It returns 0 if the list is full.
func (l *Logs) numberOfGroup(id []byte) int {
	for i, known := range l.namedGroups {
		if known == string(id) {
			return i + 1
		}
	}
	if len(l.namedGroups) == maxNames || len(id) > maxName {
		return 0
	}
	l.namedGroups = append(l.namedGroups, string(id))
	return len(l.namedGroups)
}

// topicMentions holds the ways to name the topic of a message, the most specific first. The first group is the topic.
var topicMentions = []*regexp.Regexp{
	regexp.MustCompile(`partition ([\w.-]+)-\d+\b`),
	regexp.MustCompile(`([\w.-]+?)(?:-\d+@\d|(?:-\d+| ?\[\d+\]) at offset)`),
	regexp.MustCompile(`topic/partition/offset ([\w.-]+)/`),
	regexp.MustCompile(`[Tt]opic(?:=\[?"?|: ?|": ?"| ')([\w.-]+)`),
}

// anyPosition is like findPosition, for any topic. It returns only a complete position.
func (s *stream) anyPosition(line []byte) position {
	none := position{offset: -1}
	if !bytes.Contains(s.folded, []byte("offset")) && !bytes.Contains(line, []byte("@")) {
		return none
	}
	for _, mention := range topicMentions {
		match := mention.FindSubmatch(line)
		if match == nil || len(match[1]) > maxName {
			continue
		}
		found := positionIn(line, string(match[1]))
		s.addNumbers(&found, line)
		if found.topic != "" && found.partition >= 0 && found.offset >= 0 {
			return found
		}
	}
	return none
}

// judgeAlone relates the entries to the end of their log, and rates them.
func (o *observation) judgeAlone() {
	// Nothing else ends a pause, or restarts a consumer whose process lives.
	lastsSilently := o.SparesProcess || o.Kind == facts.Paused
	o.Repeats, o.IsFinal = o.lastsToEnd, o.IsFinal && (o.isNearEnd() || lastsSilently)
	o.score = o.rateWithoutProblem()
	isSpecific := !isGeneral(o.Kind) || o.Offset >= 0 && o.Count > 1
	lasts := o.Repeats || o.IsFinal
	if mayLead := o.IsCrash || isSpecific && lasts; mayLead && o.score >= 0 {
		o.score += aboveConcerns
	}
}

// FactsAlone returns the facts of a subject from NewSubjectAlone. Without withText, they name no topic.
func (r *Result) FactsAlone(withText bool) *facts.Facts {
	all := r.Facts
	all.Events = slices.Clone(all.Events)
	for i := range all.Events {
		e := &all.Events[i]
		e.Topic = clip(secrets.Mask(e.Topic), maxShownName)
		if !withText {
			e.Topic = ""
		}
	}
	return &all
}

// Groups returns the groups that the files name, if the subject has none. If the event with the given number, counted from 1, is about
// one of them, it returns only that group. The names are neither masked nor escaped.
func (r *Result) Groups(event int) []string {
	if event > 0 {
		if c := r.observations[event-1].cluster; c != nil && c.group > 0 {
			return r.logs.namedGroups[c.group-1 : c.group]
		}
	}
	return r.logs.namedGroups
}

// End returns the last timestamp in the subject's logs, or 0.
func (r *Result) End() (last int64) {
	for _, s := range r.logs.streams {
		if !s.isForeign() && !s.isOnlyDump() {
			last = max(last, s.covered().Last)
		}
	}
	return last
}

// ReportAlone is like Report. It leads with the event that has the given number, unless that is 0.
func (r *Result) ReportAlone(event int, clock humanize.Clock, withText bool) *Report {
	var used []int
	if event > 0 {
		used = append(used, event)
	}
	return r.report(nil, used, clock, withText)
}

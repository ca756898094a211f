package applog

import (
	"bytes"
	"cmp"
	"strconv"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/kafka"
)

// stream is the lines of one process, or of all that a file does not tell apart.
type stream struct {
	*Logs
	file   *file
	source string
	// number is the stream's position in Logs.streams. node is the Kafka server that has written it, or kafka.NoNode.
	number int
	node   kafka.NodeID
	clock
	identity
	consumerJoins
	dump
	sequence

	entry entry
	// entries counts the entries so far. lastJoin and lastResume are the numbers of the latest such entries.
	entries, lastJoin, lastResume int64
	// lastConsumerEnd counts the entries before the latest error for which a framework stopped a consumer.
	lastConsumerEnd int64
	// levelled counts the entries that have a level.
	levelled int64

	library clients.Set
	version string
	settings
}

// settings holds the values that the Java consumer has logged, or 0.
type settings struct{ pollRecords, pollIntervalMs int64 }

func (s *stream) take(l *logline.Line) {
	if len(l.Body) == 0 || s.takeDumpLine(l) {
		return
	}
	if !s.continues(l) {
		s.endEntry()
		s.beginEntry(l)
	}
	if !s.isPlain && !logentry.StartsWith(l.Body, "\tat ") {
		s.findMentions(l.Body)
	}
}

// continues adds a line to the current entry if it belongs there.
func (s *stream) continues(l *logline.Line) bool {
	if !s.entry.isOpen {
		return false
	}
	role, text := s.entry.Continue(l)
	if role != logentry.None {
		s.takeContinuation(role, text)
	}
	return role != logentry.None
}

// identifyingEntries is how many entries are searched for the group's names, besides those that start a cluster. An application states
// what it consumes when it starts, and the search is too slow for every line.
const identifyingEntries = 500

func (s *stream) beginEntry(l *logline.Line) {
	e := &s.entry
	if s.entries++; l.Level != logline.NoLevel {
		s.levelled++
	}
	e.begin(l)
	e.IsNotable = e.IsNotable && s.isPlain // the phrases decide that for a consumer
	e.at, e.isBound = s.advance(l.When(), s.now)
	if s.entries <= identifyingEntries {
		s.findNames(l.Body)
		if isLocal := l.Time.Form == logline.Local || l.Time.Form == logline.TimeOfDay; isLocal && l.Collected.Form == logline.Zoned {
			s.file.vote(l.Time, l.Collected.At) // a thread dump has no prefix, and needs the zone
		}
	}
	if s.isPlain {
		s.notePlain(l)
		return
	}
	for end, m := range exactPhrases.find(l.Body) {
		if e.take(m); m.mark&statesVersion != 0 {
			s.version = string(l.Body[end : end+versionLength(l.Body[end:])])
		}
	}
	if l.Level != logline.Info || s.hasProblem { // a dropped message holds nothing up, so it explains no problem
		e.marks &^= dropsAtInfo
	}
	isRoutine := l.Level == logline.Debug || l.Level == logline.Info && e.marks&dropsAtInfo == 0
	if isRoutine && e.best == nil && e.marks == 0 && s.entries > identifyingEntries {
		return
	}
	s.findOwner(l.Body)
	if e.marks&joins != 0 && e.owner != ofOtherGroup {
		s.noteJoin(l.Body)
	}
	if e.marks&hasFailed != 0 { // Kafka Streams joins once more, only to shut down the other instances
		s.lastJoin = min(s.lastJoin, cmp.Or(s.lastConsumerEnd, s.lastJoin))
	}
	if e.marks&resumes != 0 && e.owner != ofOtherGroup {
		s.lastResume = s.entries
	}
	e.IsNotable = e.best != nil || e.marks&dropsAtInfo != 0
	if e.IsTelling() {
		s.readHeader(l)
	}
}

// versionLength returns the length of the prefix of b that is a version number.
func versionLength(b []byte) (n int) {
	for n < min(len(b), len("10.10.10")) && (isDigit(b[n]) || b[n] == '.') {
		n++
	}
	return n
}

// noteJoin relates the stream to a member, and its clock to the cluster's.
func (s *stream) noteJoin(line []byte) {
	s.lastJoin = s.entries
	s.noteJoinOf(s.entry.consumer)
	s.findMember(line)
	generation, found := numberAfter(s.lowercase(line), "generationid", "generation", "epoch")
	at, isRecorded := s.joins[generation]
	if !found || !isRecorded {
		return
	}
	if s.entry.isBound {
		s.floor = logline.Time{At: at, Form: logline.Zoned}
	} else {
		s.file.vote(s.entry.at, at)
	}
}

// takeSetting reads a line such as "\tmax.poll.records = 500".
func (s *stream) takeSetting(line []byte) {
	key, value, _ := bytes.Cut(bytes.TrimSpace(line), []byte(" = "))
	switch e := &s.entry; string(key) {
	case "group.id":
		if string(value) != "null" {
			s.noteGroup(value)
		}
	case "max.poll.records":
		e.pollRecords, _ = strconv.ParseInt(string(value), 10, 32) // 0 means unknown
	case "max.poll.interval.ms":
		e.pollIntervalMs, _ = strconv.ParseInt(string(value), 10, 32)
	}
}

func (s *stream) endEntry() {
	e := &s.entry
	if !e.isOpen {
		return
	}
	if e.isOpen = false; e.owner == ofOtherGroup {
		return
	}
	if s.addToTemplate(); s.isPlain {
		return
	}
	s.library = cmp.Or(e.library, s.library)
	if e.marks&listsSettings != 0 && e.owner == ofGroup {
		s.settings = e.settings
	}
	kind := e.kind()
	if kind == "" {
		return
	}
	if !e.isFailure() || e.marks&(skipsMessage|dropsAtInfo) != 0 { // the message is not holding anything up
		e.position = position{offset: -1}
	}
	key := clusterKey{stream: s, kind: kind, form: e.at.Form, isBound: e.isBound, owner: e.owner, offset: -1}
	if e.marks&(endsConsumer|sparesConsumer) == endsConsumer {
		e.IsCrash, e.EndsThread, s.lastConsumerEnd = true, true, s.entries-1
	}
	key.isCrash, key.isFatal = e.IsCrash, e.IsFatal || e.marks&endsProcess != 0
	key.endsThread, key.consumer, key.group = e.IsCrash && e.EndsThread, e.consumer, e.group
	if e.best != nil && kind == e.best.kind {
		key.code = e.best.code
	}
	if kind == facts.DependencyFailed {
		key.dependency = e.dependency()
	}
	// The same error at ever new offsets is one problem too, so an entry with an offset counts twice.
	if !isGeneral(kind) || e.offset < 0 {
		key.topic, key.partition = e.topic, e.partition
	}
	if !isAboutOffset(kind) && e.offset >= 0 && !s.isAlone { // it only matters that the offset is still waiting, which dates the entry
		key.offset = s.waiting[partition{e.topic, e.partition}].from
	}
	s.add(key, e)
	if key.position = e.position; e.offset >= 0 && isAboutOffset(kind) {
		s.add(key, e)
	}
}

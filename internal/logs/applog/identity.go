package applog

import (
	"bytes"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/internal/protocol/clients"
)

// This file decides whose log a stream is.

// owner says whose consumer wrote an entry.
type owner uint8

const (
	ofStream owner = iota // the entry does not say
	ofGroup
	ofOtherGroup
	// ofNewClient is a client that has never been a member, while the group has none. It may be the one that cannot join.
	ofNewClient
)

// identity holds the names that a stream has mentioned.
type identity struct {
	// lastOwn is the number of the latest entry that a consumer of the group has certainly written, or 0.
	lastOwn int64
	// mentionsGroup is set if the group's ID occurs in any sense, an instance ID, or an error with a committed offset.
	mentionsGroup bool
	// progress holds the stopped partitions whose committed offset the stream has named.
	progress map[partition]progress
	// runsTasks is set for a Kafka Connect worker.
	runsTasks bool
	// others holds the first other groups, and otherClient the first client that is no member.
	others      []otherGroup
	otherClient string
	// joined holds the members whose join the stream has logged, and clientIDs the group's client IDs that it has named.
	joined    []*member
	clientIDs []string
}

// otherGroup is the first mention of another group.
type otherGroup struct {
	id      string
	entry   int64
	at      logline.Time
	isBound bool
}

// These limit the length of a name, the number of names of each kind, and the number of other groups.
const maxName, maxNames, maxOthers = 255, 32, 8

func (i *identity) isForeign() bool {
	return i.lastOwn == 0 && (len(i.others) > 0 || i.otherClient != "" && !i.mentionsGroup)
}

func (i *identity) isIdentified() bool {
	return i.lastOwn > 0 || (i.mentionsGroup || i.endsAtStop()) && len(i.others) == 0
}

// currentMembers returns the current members that the stream may be, or nil if that is not known.
func (s *stream) currentMembers() []*member {
	isFormer := func(m *member) bool { return !m.isCurrent }
	found := slices.DeleteFunc(slices.Clone(s.joined), isFormer)
	for i := 0; len(s.joined) == 0 && i < len(s.clientIDs); i++ {
		found = append(found, slices.DeleteFunc(slices.Clone(s.byClientID[s.clientIDs[i]]), isFormer)...)
	}
	return found
}

// mayBeNeeded reports whether the stream may be from a member whose log would show the problem.
func (s *stream) mayBeNeeded() bool {
	members := s.currentMembers()
	return len(members) == 0 || len(s.needed) == 0 || slices.ContainsFunc(members, func(m *member) bool { return slices.Contains(s.needed, m) })
}

// findOwner reads the context that libraries add to their lines.
func (s *stream) findOwner(line []byte) {
	e := &s.entry
	if e.marks&namesConsumer != 0 {
		if s.noteGroup(valueAfter(line, "groupId=")); e.owner == ofGroup {
			s.noteClient(valueAfter(line, "clientId="))
			s.noteThread(line)
			s.noteSinkClient(valueAfter(line, "clientId="))
		}
		return
	}
	if e.marks&namesTask != 0 {
		s.noteTask(line)
		return
	}
	if end := bytes.Index(line, []byte("#consumer-")); end > 0 { // librdkafka
		s.noteLibrdkafka(line[bytes.LastIndexAny(line[:end], `|[ "`)+1 : end])
		return
	}
	if !bytes.Contains(line, []byte("roup")) && e.marks&ofClient == 0 {
		return
	}
	id := valueAfter(line, consumerGroupKeys...)
	// An application may have groups of its own.
	if mayBeKafkas := e.marks&(ofClient|joins) != 0 || bytes.Contains(line, []byte("topic")) || s.namesTopic(line); id == nil && mayBeKafkas {
		id = valueAfter(line, anyGroupKeys...)
	}
	s.noteGroup(id)
}

var (
	consumerGroupKeys = []string{
		"Failed to join group ", "coordinator for group ", "requesting coordinator for ", "consumer_group=", "consumerGroup=", `"consumer_group":"`,
		`"consumerGroup":"`,
	}
	anyGroupKeys = []string{`"groupId":"`, `"group_id":"`, "groupId=", "group.id=", "group_id=", "oined group ", " group=", `"group":"`}
)

// valueAfter returns the name that follows the first of some keys that a line has, or nil.
func valueAfter(line []byte, keys ...string) []byte {
	for _, key := range keys {
		_, rest, found := bytes.Cut(line, []byte(key))
		if !found {
			continue
		}
		ends := ` ,"]`
		switch {
		case logentry.StartsWith(rest, `"`, "'"):
			ends, rest = string(rest[:1]), rest[1:]
		case strings.HasSuffix(key, `"`):
			ends = `"`
		case strings.HasSuffix(key, "Id="): // the Java client does not quote names
			ends = ",]"
		}
		if end := bytes.IndexAny(rest, ends); end >= 0 {
			rest = rest[:end]
		}
		return bytes.TrimSuffix(rest, []byte(":"))
	}
	return nil
}

func (s *stream) noteGroup(id []byte) {
	e := &s.entry
	// A name with a delimiter has been cut there.
	isCut := len(id) < len(s.group) && strings.HasPrefix(s.group, string(id)) && strings.ContainsAny(s.group[len(id):][:1], ` ,"]':`)
	switch {
	case len(id) == 0 || string(id) == "null":
	case s.isAnyGroup():
		s.adoptGroup(id)
	case string(id) == s.group || isCut:
		e.owner, s.lastOwn = ofGroup, s.entries
	default:
		e.owner, id = ofOtherGroup, id[:min(len(id), maxName)]
		if len(s.others) < maxOthers && !slices.ContainsFunc(s.others, func(o otherGroup) bool { return o.id == string(id) }) {
			s.others = append(s.others, otherGroup{string(id), s.entries, e.at, e.isBound})
		}
	}
}

func (s *stream) noteLibrdkafka(clientID []byte) {
	e := &s.entry
	switch e.take(&meaning{mark: ofClient, library: clients.Librdkafka}); {
	case s.byClientID[string(clientID)] != nil:
		e.owner, s.lastOwn = ofGroup, s.entries
		s.noteClient(clientID)
	case s.isAlone: // only the brokers know the members' client IDs
	case string(clientID) == "rdkafka" && (s.hasDefaultClientID || len(s.members) == 0):
	case s.hasMembers || s.lastOwn > 0:
		if e.owner = ofOtherGroup; s.otherClient == "" {
			s.otherClient = string(clientID[:min(len(clientID), maxName)])
		}
	default:
		e.owner = ofNewClient
	}
}

func (s *stream) noteClient(id []byte) {
	isNew := !slices.ContainsFunc(s.clientIDs, func(known string) bool { return known == string(id) })
	if isNew && s.byClientID[string(id)] != nil && len(s.clientIDs) < maxNames {
		s.clientIDs = append(s.clientIDs, string(id))
	}
}

// noteThread remembers the thread that logs a step which the Java consumer takes on the application's thread.
func (s *stream) noteThread(line []byte) {
	header, message, _ := bytes.Cut(line, []byte("groupId="))
	if len(s.consumerThreads) >= maxNames || !bytes.Contains(message, []byte("Adding newly assigned partitions")) {
		return
	}
	for field := range bytes.SplitSeq(header[:bytes.LastIndexByte(header, '[')+1], []byte("[")) {
		name, _, isField := bytes.Cut(field, []byte("]"))
		name = bytes.TrimSpace(name)
		if _, n := logline.ParseTime(name); isField && n == 0 && len(name) > 0 && len(name) <= maxName && !slices.Contains(s.consumerThreads, string(name)) {
			s.consumerThreads = append(s.consumerThreads, string(name))
		}
	}
}

// isConsumerThread allows for a layout that keeps only the last 15 characters of a name, as Spring Boot's does.
func (l *Logs) isConsumerThread(name string) bool {
	const kept = 15
	return slices.ContainsFunc(l.consumerThreads, func(known string) bool { return name == known || len(known) == kept && strings.HasSuffix(name, known) })
}

func isNotInName(r rune) bool { return r < 0x80 && !isNameByte(byte(r)) }

// findMember looks for the member's own ID in the entry of a join.
func (s *stream) findMember(line []byte) {
	for word := range bytes.FieldsFuncSeq(line[:min(len(line), maxSearched)], isNotInName) {
		if m := s.members[string(word)]; m != nil {
			s.entry.owner, s.lastOwn = ofGroup, s.entries
			if !slices.Contains(s.joined, m) {
				s.joined = append(s.joined, m)
			}
			return
		}
	}
}

// findNames looks for the group's ID. A client ID proves nothing outside a client's context, because frameworks have defaults too.
func (s *stream) findNames(line []byte) {
	if line = line[:min(len(line), maxSearched)]; s.mentionsGroup {
		return
	}
	for word := range bytes.FieldsFuncSeq(line, isNotInName) {
		s.mentionsGroup = s.mentionsGroup || string(word) == s.group
	}
}

func (s *Subject) namesTopic(text []byte) bool {
	return slices.ContainsFunc(s.topics, func(topic string) bool { return positionIn(text, topic).topic != "" })
}

package applog

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/logs/logentry"
)

// This file finds what identifies a log outside a client's own lines: a member ID, an instance ID, or the message at which a partition
// has stopped.

// distinctiveID is the length from which a member ID is searched for anywhere. Brokers and clients generate longer ones, which end with
// a UUID.
const distinctiveID = 16

// indexMember prepares the search for a member's IDs. instanceID may be nil.
func (s *Subject) indexMember(m *member, instanceID *string) {
	if len(m.id) >= distinctiveID {
		if s.memberIDs == nil {
			s.memberIDs = new(index[*member])
		}
		s.memberIDs.add([]byte(m.id[len(m.id)-distinctiveID:]), m)
	}
	if instanceID != nil && isDistinctive(*instanceID) {
		s.instanceIDs[*instanceID] = true
	}
}

// genericWords holds the words of which any application, or its host, may have composed an instance ID.
var genericWords = strings.Fields("app application broker client compute consumer default group host instance internal kafka listener local " +
	"localhost main member node pod pool prod production replica server service static task test thread worker")

// isDistinctive reports whether another application is unlikely to log an instance ID. It must be a UUID, or a numbered name of its own.
func isDistinctive(id string) bool {
	parts := strings.FieldsFunc(strings.ToLower(id), func(r rune) bool { return r < 'a' || r > 'z' })
	isOwnWord := func(word string) bool { return len(word) > len("ip") && !slices.Contains(genericWords, word) }
	isCompound := strings.ContainsAny(id, "-_.") && (strings.ContainsAny(id, "0123456789") || len(parts) > 2)
	return uuid.MatchString(id) || isCompound && slices.ContainsFunc(parts, isOwnWord)
}

// findMentions searches a line of the current entry.
func (s *stream) findMentions(line []byte) {
	e := &s.entry
	if e.owner == ofOtherGroup {
		return
	}
	if s.namesMember(line) {
		e.owner, s.lastOwn = ofGroup, s.entries
	}
	if s.lastOwn > 0 || s.mentionsGroup {
		return
	}
	// The consumers of one process may share an instance ID, so it does not say whose the entry is.
	s.mentionsGroup = s.namesInstance(line)
	s.followOffsets(line)
}

func (s *Subject) namesMember(line []byte) bool {
	if s.memberIDs == nil {
		return false
	}
	for end, m := range s.memberIDs.find(line) {
		before, isWhole := bytes.CutSuffix(line[:end], []byte(m.id))
		isExtended := end < len(line) && logentry.IsAlphanumeric(line[end]) || len(before) > 0 && logentry.IsAlphanumeric(before[len(before)-1])
		if isWhole && !isExtended {
			return true
		}
	}
	return false
}

func (s *Subject) namesInstance(line []byte) bool {
	if len(s.instanceIDs) == 0 {
		return false
	}
	for word := range bytes.FieldsFuncSeq(line, isNotInName) {
		if s.instanceIDs[string(bytes.Trim(word, ".-_"))] {
			return true
		}
	}
	return false
}

// progress is how far a log has come in a partition, relative to the offset at which the group has stopped.
type progress uint8

const (
	atStop progress = iota + 1
	pastStop
)

// followOffsets notes the lines that name a stopped partition. Every other group on the topic also reaches the offset at which this one
// has stopped, but it continues, and does not return.
func (s *stream) followOffsets(line []byte) {
	if len(s.progress) == 0 && !s.hasStoppedOffset(line) {
		return
	}
	if !bytes.Contains(line, []byte("artition")) && !s.hasTopicText(line) {
		return
	}
	line = line[:min(len(line), maxNamesSearched)]
	s.folded = logentry.AppendFolded(s.folded[:0], line)
	stated := s.statedPosition(line)
	isAtBeginning := stated.offset <= 0 // as is any new group
	if stated.partition < 0 || isAtBeginning || bytes.Contains(s.folded, []byte("produce")) {
		return
	}
	if at := s.complete(stated); at.topic != "" {
		p := partition{at.topic, at.partition}
		if s.progress == nil {
			s.progress = make(map[partition]progress)
		}
		s.mentionsGroup = s.progress[p] == pastStop
		s.progress[p] = atStop
		return
	}
	for p := range s.progress {
		isSame := p.number == stated.partition && (stated.topic == "" || stated.topic == p.topic)
		if isSame && stated.offset > s.waiting[p].from {
			s.progress[p] = pastStop
		}
	}
}

// maxNamesSearched limits the part of a line that is searched for a position. Fields may follow a stack trace.
const maxNamesSearched = 16 << 10

func (s *Subject) hasTopicText(line []byte) bool {
	return slices.ContainsFunc(s.topics, func(topic string) bool { return bytes.Contains(line, []byte(topic)) })
}

// hasStoppedOffset reports whether a line has a number at which a partition has stopped.
func (s *Subject) hasStoppedOffset(line []byte) bool {
	if len(s.stoppedAt) <= len(s.fewStops) {
		return logentry.HasAny(line, s.fewStops)
	}
	for at := 0; at < len(line); at++ {
		if !isDigit(line[at]) {
			continue
		}
		number, rest, _ := cutNumber(line[at:], "")
		if s.stoppedAt[number] != nil {
			return true
		}
		at = len(line) - len(rest)
	}
	return false
}

// indexStops prepares hasStoppedOffset, and drops the instance IDs that are also the names of partitions.
func (s *Subject) indexStops() {
	const few = 8
	for offset := range s.stoppedAt {
		if len(s.stoppedAt) <= few {
			s.fewStops = append(s.fewStops, strconv.AppendInt(nil, offset, 10))
		}
	}
	for p := range s.waiting {
		delete(s.instanceIDs, p.topic+"-"+strconv.Itoa(int(p.number)))
	}
}

// endsAtStop reports whether the log has come no further than the group in some stopped partition, and has passed the group in none.
func (i *identity) endsAtStop() bool {
	for _, p := range i.progress {
		if p == pastStop {
			return false
		}
	}
	return len(i.progress) > 0
}

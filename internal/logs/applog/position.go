package applog

import (
	"bytes"

	"github.com/kraftside/kraftside/internal/logs/logentry"
)

// position is a partition of the group that an entry names. topic is empty if there is none, and offset is -1 if the entry names no
// offset that is waiting there.
type position struct {
	topic     string
	partition int32
	offset    int64
}

// statedPosition recognizes orders-0@64, orders/0/64 and orders [0], and the values after the words topic, partition and offset. The
// parts that the line lacks are empty or -1. It requires the folded line.
func (s *stream) statedPosition(line []byte) position {
	none := position{partition: -1, offset: -1}
	found := none
	for i := 0; i < len(s.topics) && found.topic == ""; i++ {
		found = positionIn(line, s.topics[i])
	}
	if found.offset < 0 && (bytes.Contains(s.folded, []byte("offset")) || found.partition < 0 && bytes.Contains(s.folded, []byte("partition"))) {
		// Other topics' names are not known, so a line that has none of the group's must not seem to name one.
		if found.topic == "" && (bytes.Contains(s.folded, []byte("topic")) || hasPartitionName(line)) {
			return none
		}
		s.addNumbers(&found, line)
	}
	return found
}

// findPosition returns the position that a line states, if the group may be waiting there.
func (s *stream) findPosition(line []byte) position {
	if s.isAlone {
		return s.anyPosition(line)
	}
	none, found := position{offset: -1}, s.statedPosition(line)
	// Parsers report offsets too.
	if found.topic == "" && found.partition < 0 && !bytes.Contains(s.folded, []byte("message")) && !bytes.Contains(s.folded, []byte("record")) {
		return none
	}
	if found.topic == "" || found.partition < 0 {
		return s.complete(found)
	}
	if found.offset < 0 && s.entry.marks&ofClient == 0 && !logentry.HasAny(s.folded, kafkaWords) { // the pods of a StatefulSet have such names too
		return none
	}
	waiting, isConsumed := s.waiting[partition{found.topic, found.partition}]
	if !isConsumed {
		return none
	}
	if found.offset < max(waiting.from, 0) || found.offset > waiting.to {
		if found.offset >= 0 && s.entry.best == nil { // it is about a message that has been dealt with
			return none
		}
		found.offset = -1
	}
	return found
}

// addNumbers adds what a position lacks from the values after the words partition and offset.
func (l *Logs) addNumbers(p *position, line []byte) {
	lower := l.lowercase(line)
	if number, ok := numberAfter(lower, "partition"); ok && p.partition < 0 && number < 1<<31 {
		p.partition = int32(number)
	}
	if offset, ok := numberAfter(lower, "offset"); ok && p.offset < 0 {
		p.offset = offset
	}
}

// complete returns the only affected partition whose committed offset fits a position that lacks its topic or its partition.
func (s *Subject) complete(partial position) position {
	found := position{offset: -1}
	if partial.offset < 0 {
		return found
	}
	for _, p := range s.stoppedAt[partial.offset] {
		if (partial.topic == "" || partial.topic == p.topic) && (partial.partition < 0 || partial.partition == p.number) {
			if found.topic != "" {
				return position{offset: -1}
			}
			found = position{p.topic, p.number, partial.offset}
		}
	}
	return found
}

// positionIn returns the position that the first mention of a topic with a partition states, or else only the topic, or nothing.
func positionIn(line []byte, topic string) position {
	found := position{partition: -1, offset: -1}
	for from := 0; ; {
		n := bytes.Index(line[from:], []byte(topic))
		if n < 0 || topic == "" {
			return found
		}
		start := from + n
		from = start + len(topic)
		rest := line[from:]
		if start > 0 && (isNameByte(line[start-1]) || line[start-1] == '/' && logentry.StartsWith(rest, "/")) { // or it is a URL's path
			continue
		}
		number, afterNumber, hasNumber := cutNumber(rest, "-", "/", " [", "[", " [[", ":")
		switch {
		case hasNumber && number < 1<<31 && !continuesName(afterNumber):
			found = position{topic, int32(number), -1}
			if offset, _, ok := cutNumber(afterNumber, "@", "/", ":", "]@", "] @", "]] @", "]:"); ok {
				found.offset = offset
			}
			return found
		case !continuesName(rest):
			found.topic = topic
		}
	}
}

// isNameByte reports whether c can be part of a topic's name.
func isNameByte(c byte) bool { return logentry.IsAlphanumeric(c) || c == '.' || c == '_' || c == '-' }

// continuesName reports whether the name before b continues in b. A period or a dash may also be punctuation.
func continuesName(b []byte) bool {
	isJoined := len(b) > 1 && isNameByte(b[0]) && logentry.IsAlphanumeric(b[1])
	return isJoined || len(b) > 0 && logentry.IsAlphanumeric(b[0])
}

// hasPartitionName reports whether a line has a name such as orders-0 or orders [0] next to the word partition or offset.
func hasPartitionName(line []byte) bool {
	_, rest, _ := bytes.Cut(line, []byte("artition "))
	name, _, _ := bytes.Cut(rest, []byte(" "))
	before, _, isBeforeOffset := bytes.Cut(line, []byte(" at offset"))
	isNumbered := func(word []byte) bool {
		stem := bytes.TrimRight(word, "0123456789]")
		return len(stem) < len(word) && len(stem) > 1 && bytes.ContainsAny(stem[len(stem)-1:], "-[/")
	}
	return isNumbered(bytes.TrimRight(name, ".,:")) || isBeforeOffset && isNumbered(before)
}

// cutNumber removes one of some prefixes and the number that follows it.
func cutNumber(b []byte, prefixes ...string) (number int64, rest []byte, ok bool) {
	const maxDigits = 18
	for _, prefix := range prefixes {
		if len(b) <= len(prefix) || !isDigit(b[len(prefix)]) || string(b[:len(prefix)]) != prefix {
			continue
		}
		n := len(prefix)
		for ; n < len(b) && isDigit(b[n]) && n-len(prefix) < maxDigits; n++ {
			number = 10*number + int64(b[n]-'0')
		}
		return number, b[n:], true
	}
	return 0, b, false
}

// numberAfter returns the first number that follows one of some words, in their order, with only punctuation in between.
func numberAfter(lower []byte, words ...string) (int64, bool) {
	const maxPunctuation = 5
	for _, word := range words {
		for _, rest, found := bytes.Cut(lower, []byte(word)); found; _, rest, found = bytes.Cut(rest, []byte(word)) {
			value := bytes.TrimLeft(bytes.TrimPrefix(rest, []byte("s")), ` =:"'[(#\`)
			if number, after, ok := cutNumber(value, ""); ok && len(rest)-len(value) <= maxPunctuation && !continuesName(after) {
				return number, true
			}
		}
	}
	return 0, false
}

// lowercase returns a copy of a line that the next call overwrites.
func (l *Logs) lowercase(line []byte) []byte {
	l.lower = append(l.lower[:0], line...)
	for i, c := range l.lower {
		if 'A' <= c && c <= 'Z' {
			l.lower[i] |= 0x20
		}
	}
	return l.lower
}

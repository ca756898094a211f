package brokerlog

import (
	"bytes"

	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
)

// timestamp is the time of an entry. If isLocal is set, it has no zone, and at is its wall clock time, read as UTC.
type timestamp struct {
	at      int64
	isLocal bool
}

// entry is one log entry without its layout.
type entry struct {
	timestamp
	message []byte // starts with a marker
	// isComplete is set if no stack trace follows on the next line, because the entry has the exception. thrown is that exception.
	isComplete bool
	thrown     []byte
}

// A message of interest starts with one of these markers, or with one in failures.go. The first also covers [GroupMetadataManager.
var (
	coordinatorMarker = []byte("[Group")
	authorizerMarker  = []byte("Principal = ")
)

// findMarker returns the position of the first marker in a line, or -1.
func findMarker(line []byte) int {
	at := findContext(line)
	if at >= 0 {
		line = line[:at]
	}
	if earlier := bytes.Index(line, authorizerMarker); earlier >= 0 {
		return earlier
	}
	return at
}

// findContext returns the position of the first marker that starts with a bracket, or -1.
func findContext(line []byte) int {
	for at := 0; ; at++ {
		n := bytes.IndexByte(line[at:], '[')
		if n < 0 {
			return -1
		}
		at += n
		if rest := line[at:]; bytes.HasPrefix(rest, coordinatorMarker) || isFetchError(rest) || isFailedAuthentication(rest) {
			return at
		}
	}
}

// maxPrefix is the number of words that a log collector may put before an entry.
const maxPrefix = 64

// parseLayout splits a line that has a marker. A message of another logger yields an empty entry, or false. In a text layout, the
// time and the level precede the message, and the logger's name precedes or follows it:
//
//	[%d] %p %m (%c)             Apache Kafka, Confluent Platform, Bitnami
//	%d %p %m (%c) [%t]          Strimzi with Log4j 1
//	%d %-5p [%t] %c{1}:%L - %m  Strimzi with Log4j 2
//	[%p] %d [%t] %c %M - %m     Confluent for Kubernetes
//	%d [%t] %-5p %c - %m        the examples of Log4j and Logback
func (p *Parser) parseLayout(line []byte) (e entry, ok bool) {
	p.layout.MaxPrefix, p.layout.KeepsColors = maxPrefix, true
	l := p.layout.Parse(p.withoutColors(line))
	if rest, isPrefixed := bytes.CutPrefix(l.Rest, []byte("\t")); isPrefixed && !l.IsObject && logline.LeadingTime(rest).Form != logline.Absent {
		collected := l.When() // the collector has a level of its own
		l = p.layout.Parse(rest)
		l.Collected = collected
	}
	t, marker := l.When(), findMarker(l.Rest)
	e.timestamp, ok = timestamp{t.At, t.Form == logline.Local}, t.Form >= logline.Local
	if l.IsObject {
		if marker != 0 { // another logger has quoted a marker
			return entry{}, true
		}
		e.message, e.isComplete, e.thrown = l.Rest, true, l.Thrown
		return e, ok
	}
	// The level precedes anything that a client has chosen.
	if !ok || l.Level == logline.NoLevel || marker < 0 || findMarker(l.Body[:len(l.Body)-len(l.Rest)]) >= 0 {
		return e, false
	}
	hasLogger, isLayout := readFields(l.Rest[:marker], isLogger)
	if e.message = l.Rest[marker:]; isLayout && !hasLogger {
		e.message, e.thrown, isLayout = cutSuffixes(e.message, isLogger)
		e.isComplete = e.thrown != nil
	}
	return e, isLayout
}

// readFields reports whether the text between the level and a marker is only fields of the layout, such as a thread's name, and whether
// one of them is the logger. Otherwise the marker is in another message, where a client may have put it.
func readFields(b []byte, isLogger func([]byte) bool) (hasLogger, isLayout bool) {
	hasMethod, hasEnded := false, false
	for b = bytes.TrimLeft(b, "]| \t"); len(b) > 0; b = bytes.TrimLeft(b, "| \t") {
		field, _, _ := bytes.Cut(b, []byte(" "))
		isEnclosed := b[0] == '[' || b[0] == '('
		if isEnclosed {
			field = b[:logline.EnclosedLength(b)]
		}
		isPunctuation := len(bytes.Trim(field, "-:0123456789")) == 0
		switch b = b[len(field):]; {
		case hasEnded || isEnclosed && len(field) == 1:
			return false, false
		case isPunctuation:
			hasEnded = hasLogger && !bytes.ContainsAny(field, "0123456789")
		case isEnclosed: // a thread's name has no package
			hasLogger = hasLogger || bytes.Contains(field, []byte(".")) && isLogger(field)
		case !hasLogger && isLogger(field):
			hasLogger, hasEnded = true, bytes.HasSuffix(field, []byte(":"))
		case hasLogger && !hasMethod && bytes.HasPrefix(b, []byte(" - ")):
			hasMethod = true
		default:
			return false, false
		}
	}
	return hasLogger, true
}

// withoutColors removes the colors of a line's header, and the reset that may end the line. The message keeps its own, because a client
// could otherwise spell another group's ID.
func (p *Parser) withoutColors(line []byte) []byte {
	if bytes.IndexByte(line, 0x1b) < 0 {
		return line
	}
	marker := findMarker(line)
	p.plain = append(logline.AppendWithoutColors(p.plain[:0], line[:marker]), bytes.TrimRight(line[marker:], "\r\n")...)
	return bytes.TrimSuffix(bytes.TrimSuffix(p.plain, []byte("\x1b[m")), []byte("\x1b[0m"))
}

// cutSuffixes is like cutLogger, but also accepts the first line of a stack trace after the suffix, which Log4j's %ex{1} adds. A client
// can imitate a suffix both in a message and in an exception, so an entry that can be split in several ways is refused.
func cutSuffixes(b []byte, isLogger func([]byte) bool) (message, thrown []byte, ok bool) {
	message, ok = cutLogger(b, isLogger)
	for at := 1; at < len(b); at++ {
		mayFollowSuffix := b[at] == ' ' && (b[at-1] == ')' || b[at-1] == ']')
		if !mayFollowSuffix || !logentry.IsExceptionLine(b[at+1:]) {
			continue
		}
		from := max(0, at-maxSuffix)
		if rest, isSuffix := cutLogger(b[from:at], isLogger); isSuffix {
			if ok {
				return nil, nil, false
			}
			message, thrown, ok = b[:from+len(rest)], b[at+1:], true
		}
	}
	return message, thrown, ok
}

// maxSuffix limits the length of a logger's and a thread's names, which keeps cutSuffixes linear.
const maxSuffix = 400

// cutLogger removes the suffix " (LOGGER)" or " (LOGGER) [THREAD]". A line without it is only the first part of an entry.
func cutLogger(b []byte, isLogger func([]byte) bool) (message []byte, ok bool) {
	if bytes.HasSuffix(b, []byte("]")) {
		b = b[:bytes.LastIndex(b, []byte(") ["))+1]
	}
	b, isClosed := bytes.CutSuffix(b, []byte(")"))
	open := bytes.LastIndexByte(b, '(')
	if !isClosed || open < 1 {
		return nil, false
	}
	return b[:open-1], isLogger(b[open+1:])
}

// isLogger reports whether a full or abbreviated logger name belongs to a class whose messages are read.
func isLogger(name []byte) bool {
	has := func(part string) bool { return bytes.Contains(name, []byte(part)) }
	isOfCoordinator := has("oordinator") || has("Group") || has("Manager") || has("EventProcessor") || has("EventQueue")
	return !has(" ") && (isOfCoordinator || has("logger") || has("Selector"))
}

package applog

import (
	"bytes"
	"cmp"
	"slices"
	"unicode"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/internal/protocol/clients"
)

// entry is a line of a log, with the stack trace that follows it.
type entry struct {
	isOpen bool
	// isTelling is not set for a routine entry, whose texts are then empty.
	isTelling bool
	level     logline.Level
	at        logline.Time
	isBound   bool // at is only a lower bound
	owner     owner
	// consumer distinguishes the entry's consumer from others with the same owner. It is 0 if the entry names none.
	consumer consumerKey
	group    int // see numberOfGroup

	best    *meaning // the phrase with the highest precedence, or nil
	marks   mark
	library clients.Set
	position
	settings
	// soundsBad is set if an entry below ERROR has the words of a failure, and soundsLossy if it says that something was dropped.
	soundsBad, soundsLossy, isCrash bool
	trace

	// message is the first line without the layout's fields. telling is the line with the position or else the best phrase, and root
	// is the innermost exception. Each is cut at maxKept.
	message, telling, root []byte
	// line is like message, but is set for a routine entry too, and has the fields of an object. header is what precedes it.
	line, header []byte
	// template is the hash of the entry's template, once the entry has ended.
	template uint64
}

const maxKept = 1 << 10

func keep(dst, text []byte) []byte { return append(dst[:0], text[:min(len(text), maxKept)]...) }

func (e *entry) reset(level logline.Level) {
	*e = entry{
		isOpen: true, level: level, offset: -1,
		message: e.message[:0], telling: e.telling[:0], root: e.root[:0], line: e.line[:0], header: e.header[:0],
	}
}

// take adds a phrase's meaning, and reports whether it is the best so far.
func (e *entry) take(m *meaning) bool {
	e.marks, e.library = e.marks|m.mark, cmp.Or(m.library, e.library)
	isBetter := m.rank > 0 && (e.best == nil || m.rank > e.best.rank || m.rank == e.best.rank && e.best.code == 0)
	if isBetter {
		e.best = m
	}
	return isBetter
}

// readHeader reads the first line of an entry that is not routine.
func (s *stream) readHeader(l *logline.Line) {
	e, message, searched := &s.entry, cutFields(l.Rest), l.Body
	if l.IsObject && len(l.Body) > maxSearched { // the position may follow a stack trace
		s.fields = logline.AppendShortFields(s.fields[:0], l.Body)
		searched = s.fields
	}
	if l.IsObject && len(message) == 0 && len(l.Thrown) == 0 {
		message = l.Body
	}
	e.message = keep(e.message, message)
	if bytes.HasPrefix(l.Body, []byte("%")) && l.Level != logline.NoLevel {
		e.take(&meaning{mark: ofClient, library: clients.Librdkafka})
	}
	s.beginTrace(l)
	if s.read(searched, message); !l.IsObject {
		return
	}
	s.nested.MaxPrefix = 1
	for line := range bytes.Lines(l.Thrown) {
		if nested := s.nested.Parse(line); len(nested.Body) > 0 && !s.continues(nested) && len(e.root) == 0 {
			e.root = keep(e.root, nested.Body)
		}
	}
}

// maxSearched limits the part of a line that is searched for phrases and positions. The rest is usually a payload.
const maxSearched = 2 << 10

// read searches a line of the current entry. quoted is the part of it that a quote would show.
func (s *stream) read(line, quoted []byte) {
	e, isTelling := &s.entry, false
	line = line[:min(len(line), maxSearched)]
	s.folded = appendFolded(s.folded[:0], line)
	if e.level != logline.Debug && e.level != logline.Info {
		for _, m := range foldedPhrases.find(s.folded) {
			isTelling = e.take(m) && e.offset < 0 || isTelling
		}
	}
	if e.best != nil && e.best.kind == facts.TooLarge {
		e.best = cmp.Or(protocolMismatch(line), e.best)
	}
	if e.level != logline.Debug && e.level != logline.Info {
		e.marks |= httpMarks(line, s.folded)
		if hasAny(line, socketErrors) {
			e.marks |= aboutCall
		}
	}
	if e.level < logline.Error && !e.soundsBad {
		e.soundsBad, e.soundsLossy = affirms(s.folded, badWords), e.soundsLossy || affirms(s.folded, lossWords)
	}
	if e.best != nil && e.marks&inKafkaContext == 0 && hasAny(s.folded, kafkaWords) {
		e.marks |= inKafkaContext
	}
	if _, topics, found := bytes.Cut(line, []byte(" topics: [")); found && !s.mayConsume(topics) {
		e.marks |= ofProducer // the consumer does not read those
	}
	if e.offset < 0 {
		if found := s.findPosition(line); found.offset >= 0 || found.topic != "" && e.topic == "" {
			e.position, isTelling = found, isTelling || found.offset >= 0
		}
	}
	if isTelling {
		e.telling = keep(e.telling, quoted)
	}
}

// mayConsume reports whether the group may read one of the topics in an authorization error.
func (s *Subject) mayConsume(topics []byte) bool {
	return s.isAlone || startsWith(topics, "Topic authorization") || s.namesTopic(topics)
}

var (
	kafkaWords = bytes.Fields([]byte("kafka broker nodewithid consum topic partition coordinator commit heartbeat poll joingroup groupsession streamthread"))
	badWords   = bytes.Fields([]byte("error fail exception cannot couldnot unableto refused timedout invalid missing isrequired isnotset"))
	lossWords  = bytes.Fields([]byte("dropping dropped discarding discarded"))
)

func hasAny(text []byte, words [][]byte) bool {
	return slices.ContainsFunc(words, func(word []byte) bool { return bytes.Contains(text, word) })
}

// affirms reports whether a folded text has one of some words, other than as in "error=<nil>", "failures: 0" or "no errors".
func affirms(text []byte, words [][]byte) bool {
	for _, word := range words {
		for before, after, found := bytes.Cut(text, word); found; before, after, found = bytes.Cut(after, word) {
			for _, suffix := range []string{"ure", "ed", "s", "count"} {
				after = bytes.TrimPrefix(after, []byte(suffix))
			}
			isDenied := bytes.HasSuffix(before, []byte("no")) || bytes.HasSuffix(before, []byte("without"))
			if !isDenied && !startsWith(after, "nil", "null", "none", "false", "0") {
				return true
			}
		}
	}
	return false
}

// isFailure reports whether the entry says that something has failed, which a warning need not.
func (e *entry) isFailure() bool {
	return e.level >= logline.Error || e.soundsBad || e.isCrash || len(e.root) > 0 || e.marks&(aboutCall|aboutDecoding) != 0 || e.best != nil
}

// reportsLoss reports whether the entry says that the application has skipped or dropped something.
func (e *entry) reportsLoss() bool { return e.soundsLossy || e.marks&skipsMessage != 0 }

// kind returns "" for an entry that reports nothing.
func (e *entry) kind() facts.Kind {
	kind, has := facts.Kind(""), func(m mark) bool { return e.marks&m != 0 }
	if e.best != nil {
		kind = e.best.kind
	}
	// Other clients than Kafka's fail in the same words, and a handler's error names the message that it was processing.
	isAboutConnection := kind == facts.Unreachable || kind == facts.TLSFailed || kind == facts.AuthenticationFailed
	if isOtherSystem := !has(ofClient) && (!has(inKafkaContext) || isAboutConnection && e.offset >= 0); isOtherSystem && kind != "" && kind != facts.Failed {
		if kind = ""; isAboutConnection && e.level != logline.Info && e.level != logline.Debug {
			return facts.DependencyFailed
		}
	}
	isProblem := e.level >= logline.Warn || has(dropsAtInfo) || e.level == logline.NoLevel && (e.isFailure() || e.reportsLoss())
	switch {
	case !e.isTelling || has(isConfigNotice) || kind == "" && !isProblem:
		return ""
	case has(ofProducer): // its errors say nothing certain about the consumer
		return facts.ClientError
	case has(aboutTLS) && (kind == facts.Unreachable || kind == "" && has(ofClient)):
		return facts.TLSFailed
	case kind == facts.DeserializerFailed && has(aboutCall|aboutTLS|aboutHTTP): // a deserializer fetches schemas
		return facts.DependencyFailed
	case kind != "" && kind != facts.Failed:
		return kind
	case kind == "" && has(ofClient) && !has(aboutDecoding):
		return facts.ClientError
	case has(aboutCall | aboutTLS | aboutHTTP):
		return facts.DependencyFailed
	case has(aboutDecoding) && !has(aboutURL):
		return facts.Undecodable
	}
	return facts.Failed
}

// cutFields removes the thread, the logger and similar fields that precede a message, and the logger that may follow it.
func cutFields(b []byte) []byte {
	if rest, found := bytes.CutPrefix(b, []byte(":")); found { // Python's default layout
		if logger, message, found := bytes.Cut(rest, []byte(":")); found && !bytes.Contains(logger, []byte(" ")) {
			return message
		}
	}
	if _, rest, found := bytes.Cut(b[:min(len(b), maxName)], []byte("[thrd:")); found {
		b = b[min(len(b), maxName)-len(rest)-len("[thrd:"):]
	}
	for {
		b = bytes.TrimLeft(b, " \t|:-]\"")
		n := fieldLength(b)
		if n == 0 || n == len(b) {
			break
		}
		b = b[n:]
	}
	if open := bytes.LastIndex(b, []byte(" (")); open > 0 && b[len(b)-1] == ')' && isLoggerName(b[open+2:len(b)-1]) {
		return b[:open]
	}
	return b
}

// fieldLength returns the length of the layout's field that b starts with, or 0 if the message starts there.
func fieldLength(b []byte) int {
	if len(b) > 0 && b[0] == '[' {
		if n := logline.EnclosedLength(b); n > 1 {
			return n
		}
	}
	if n := spanLength(b); n > 0 {
		return n
	}
	word, rest, _ := bytes.Cut(b, []byte(" "))
	rest = bytes.TrimLeft(rest, " ")
	endsHeader := bytes.HasPrefix(rest, []byte("- ")) || bytes.HasPrefix(rest, []byte("--")) || bytes.HasPrefix(rest, []byte(": "))
	if !isExceptionLine(b) && (endsHeader || isLoggerName(bytes.TrimSuffix(word, []byte(":"))) && bytes.HasSuffix(word, []byte(":"))) {
		return len(word)
	}
	return 0
}

// spanLength returns the length of a span of Rust's tracing, such as request{id=7}:, or 0. Another span or a module's path follows it.
func spanLength(b []byte) int {
	name := len(exceptionClass(b))
	if name == 0 || name == len(b) || b[name] != '{' {
		return 0
	}
	end := bytes.Index(b, []byte("}:"))
	if end < 0 || !bytes.Contains(b[end:], []byte("::")) {
		return 0
	}
	return end + len("}:")
}

// isLoggerName reports whether b is a dotted name, which may be followed by a line number, or a Rust module's path.
func isLoggerName(b []byte) bool {
	isOther := func(r rune) bool { return r > 0x7f || folded[r] == 0 && r != '.' && r != '$' && r != '_' && r != ':' }
	isQualified := bytes.Contains(b, []byte(".")) || bytes.Contains(b, []byte("::")) && !bytes.ContainsFunc(b, unicode.IsUpper)
	return isQualified && !isDigit(b[0]) && !bytes.ContainsFunc(b, isOther)
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

package applog

import (
	"bytes"
	"cmp"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/internal/protocol/clients"
)

// entry adds what the phrases and the subject's names say to an entry of a log.
type entry struct {
	logentry.Entry
	isOpen  bool
	at      logline.Time
	isBound bool // at is only a lower bound
	owner   owner
	// consumer distinguishes the entry's consumer from others with the same owner. It is 0 if the entry names none.
	consumer consumerKey
	group    int // see numberOfGroup

	best    *meaning // the phrase with the highest precedence, or nil
	marks   mark
	library clients.Set
	position
	settings
	// soundsBad is set if an entry below ERROR has the words of a failure, and soundsLossy if it says that something was dropped.
	soundsBad, soundsLossy bool

	// message is like Line, without the fields of an object. telling is the line with the position or else the best phrase. Both are
	// empty for a routine entry.
	message, telling []byte
	// template is the hash of the entry's template, once the entry has ended.
	template uint64
}

func (e *entry) begin(l *logline.Line) {
	*e = entry{Entry: e.Entry, isOpen: true, offset: -1, message: e.message[:0], telling: e.telling[:0]}
	e.Begin(l)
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
	e, message, searched := &s.entry, logentry.CutFields(l.Rest), l.Body
	if l.IsObject && len(l.Body) > maxSearched { // the position may follow a stack trace
		s.fields = logline.AppendShortFields(s.fields[:0], l.Body)
		searched = s.fields
	}
	if l.IsObject && len(message) == 0 && len(l.Thrown) == 0 {
		message = l.Body
	}
	e.message = logentry.Keep(e.message, message)
	if bytes.HasPrefix(l.Body, []byte("%")) && l.Level != logline.NoLevel {
		e.take(&meaning{mark: ofClient, library: clients.Librdkafka})
	}
	if logentry.StartsWith(l.Body, logentry.Traceback) {
		e.soundsBad, e.message = true, e.message[:0]
	}
	if e.EndsThread {
		e.IsCrash = s.isConsumerThread(string(e.Thread)) || isNamedLikeConsumer(string(e.Thread))
	}
	s.read(searched, message)
	e.IsNotable = e.IsNotable || e.soundsBad || e.best != nil
	e.ContinueObject(l.Thrown, &s.nested, s.takeContinuation)
}

// takeContinuation reads a further line of the current entry.
func (s *stream) takeContinuation(role logentry.Role, text []byte) {
	switch e := &s.entry; {
	case e.marks&listsSettings != 0:
		s.takeSetting(text)
	case !e.IsTelling() || s.isPlain:
	case role == logentry.Exception:
		s.read(text, text)
	case role == logentry.Message:
		e.message = logentry.Keep(e.message, text)
		s.read(text, text)
	case role == logentry.Thread:
		e.IsCrash = isNamedLikeConsumer(string(e.Thread))
	case role == logentry.Frame:
		e.takeFrame(text)
	}
}

func (e *entry) takeFrame(frame []byte) {
	if e.marks&endsProcess != 0 {
		e.takeReceiveFrame(frame)
	}
	if e.EndsThread && !e.IsCrash {
		e.IsCrash = bytes.Contains(frame, []byte("kafka"))
	} else if bytes.HasSuffix(frame, []byte(", in _deserialize")) && bytes.Contains(frame, []byte("kafka/")) {
		e.take(deserializerFrame)
	}
}

// maxSearched limits the part of a line that is searched for phrases and positions. The rest is usually a payload.
const maxSearched = 2 << 10

// read searches a line of the current entry. quoted is the part of it that a quote would show.
func (s *stream) read(line, quoted []byte) {
	e, isTelling := &s.entry, false
	line = line[:min(len(line), maxSearched)]
	s.folded = logentry.AppendFolded(s.folded[:0], line)
	if e.Level != logline.Debug && e.Level != logline.Info {
		for _, m := range foldedPhrases.find(s.folded) {
			isTelling = e.take(m) && e.offset < 0 || isTelling
		}
	}
	if e.best != nil && e.best.kind == facts.TooLarge {
		e.best = cmp.Or(protocolMismatch(line), e.best)
	}
	if e.Level != logline.Debug && e.Level != logline.Info {
		e.marks |= httpMarks(line, s.folded)
		if logentry.HasAny(line, socketErrors) {
			e.marks |= aboutCall
		}
	}
	if e.Level < logline.Error && !e.soundsBad {
		e.soundsBad, e.soundsLossy = logentry.Affirms(s.folded, logentry.BadWords), e.soundsLossy || logentry.Affirms(s.folded, logentry.LossWords)
	}
	if e.best != nil && e.marks&inKafkaContext == 0 && logentry.HasAny(s.folded, kafkaWords) {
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
		e.telling = logentry.Keep(e.telling, quoted)
	}
}

// mayConsume reports whether the group may read one of the topics in an authorization error.
func (s *Subject) mayConsume(topics []byte) bool {
	return s.isAlone || logentry.StartsWith(topics, "Topic authorization") || s.namesTopic(topics)
}

var (
	kafkaWords = bytes.Fields([]byte("kafka broker nodewithid consum topic partition coordinator commit heartbeat poll joingroup groupsession streamthread"))
)

// isFailure reports whether the entry says that something has failed, which a warning need not.
func (e *entry) isFailure() bool {
	isError := e.Level >= logline.Error || e.IsCrash || len(e.Root) > 0
	return isError || e.soundsBad || e.marks&(aboutCall|aboutDecoding) != 0 || e.best != nil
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
		kind = ""
		if isAboutConnection && e.Level != logline.Info && e.Level != logline.Debug {
			return facts.DependencyFailed
		}
	}
	isProblem := e.Level >= logline.Warn || has(dropsAtInfo) || e.Level == logline.NoLevel && (e.isFailure() || e.reportsLoss())
	switch {
	case !e.IsTelling() || has(isConfigNotice) || kind == "" && !isProblem:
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

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

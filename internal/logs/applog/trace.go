package applog

import (
	"bytes"
	"slices"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

// This file folds the stack traces of Java, Python, Go, Node.js and .NET into their entries.

// trace is the state of an entry's stack trace.
type trace struct {
	// continuations counts the lines after the first.
	continuations int
	// inTraceback is set between the start of a Python traceback and its exception, and expectsTraceback before a chained one.
	isPython, inTraceback, expectsTraceback bool
	// endsThread is set for an uncaught exception in another thread than the main one.
	endsThread bool
	// isFatal is set if only the entry's level suggests a crash, and mayCrash for a traceback until its first frame shows whether it does.
	isFatal, mayCrash bool
}

const traceback = "Traceback (most recent call last):"

func startsWith(b []byte, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return len(b) >= len(prefix) && string(b[:len(prefix)]) == prefix })
}

// beginTrace recognizes the first line of an uncaught error.
func (s *stream) beginTrace(l *logline.Line) {
	e := &s.entry
	switch rest, isUncaught := bytes.CutPrefix(l.Body, []byte("Exception in thread ")); {
	case isUncaught:
		name, exception, isJava := bytes.Cut(bytes.TrimPrefix(rest, []byte(`"`)), []byte(`" `))
		e.endsThread, e.expectsTraceback = string(name) != "main", !isJava
		e.isCrash = string(name) == "main" || s.isConsumerThread(string(name)) || isNamedLikeConsumer(string(name))
		e.root = keep(e.root, exception)
	case startsWith(l.Body, traceback):
		e.mayCrash, e.soundsBad, e.isPython, e.inTraceback, e.message = true, true, true, true, e.message[:0]
	case startsWith(l.Body, "panic: ", "fatal error: ", "Unhandled exception. "):
		e.isCrash = true
	case l.Level == logline.Fatal: // applications continue after CRITICAL
		e.isFatal = !bytes.Contains(s.lowercase(l.Body[:len(l.Body)-len(l.Rest)]), []byte("crit")) && !bytes.Contains(l.Body, []byte(`"CRIT`))
	}
}

// continues adds a line to the current entry if it belongs there.
func (s *stream) continues(l *logline.Line) bool {
	e, b := &s.entry, l.Body
	isIndented := b[0] == '\t' || b[0] == ' ' && (startsWith(b, "   ") || l.Level == logline.NoLevel && l.Time.Form == logline.Absent)
	// An error that follows a routine entry was printed by itself.
	hasRoom := e.isTelling && e.continuations == 0 && (e.level != logline.NoLevel || e.soundsBad || e.best != nil)
	switch {
	case isIndented:
		s.takeIndented(bytes.TrimLeft(b, " \t"))
	case l.Time.Form != logline.Absent || l.IsObject:
		return false
	case startsWith(b, traceback):
		if !e.expectsTraceback && (!hasRoom || e.level == logline.Info) {
			return false
		}
		e.mayCrash = e.level < logline.Error && !e.endsThread
		e.isPython, e.inTraceback, e.expectsTraceback = true, true, false
	case hasRoom && startsWith(b, "future: <Task finished "): // asyncio reports the uncaught exception of a task
		task, _, _ := bytes.Cut(b, []byte("() done"))
		e.endsThread, e.expectsTraceback, e.isCrash = true, true, isNamedLikeConsumer(string(task))
	case e.inTraceback || startsWith(b, "Caused by: ") || hasRoom && isExceptionLine(b):
		s.takeException(bytes.TrimPrefix(b, []byte("Caused by: ")))
	case e.isPython && startsWith(b, "During handling of the above exception", "The above exception was the direct cause"):
		e.expectsTraceback = true
	case startsWith(b, "Node.js v"): // it ends the report of an uncaught error
		e.isCrash = e.isTelling
	case e.isCrash && (b[len(b)-1] == ')' && l.Level == logline.NoLevel || startsWith(b, "goroutine ", "created by ", "[signal ", "exit status ")):
	case e.isTelling && l.Level == logline.NoLevel && bytes.IndexByte(b, ' ') < 0 && !isExceptionLine(b): // a frame of zap, or a closing brace
	default:
		return false
	}
	e.continuations++
	return true
}

func (s *stream) takeIndented(text []byte) {
	e := &s.entry
	if e.marks&endsProcess != 0 {
		e.takeReceiveFrame(text)
	}
	switch isFrame := e.inTraceback || startsWith(text, "at ", "... ", "/", "--- End of"); {
	case e.marks&listsSettings != 0:
		s.takeSetting(text)
	case !e.isTelling && e.continuations == 0 && !isFrame && isCategory(e.line):
		e.line = keep(e.line, text)
	case !e.isTelling:
	case e.mayCrash: // only an uncaught exception has unwound the whole stack
		e.isCrash, e.mayCrash = e.isCrash || bytes.HasSuffix(text, []byte("in <module>")) || bytes.Contains(text, []byte("runpy")), false
	case isFrame && e.endsThread && !e.isCrash:
		e.isCrash = bytes.Contains(text, []byte("kafka"))
	case e.inTraceback && bytes.HasSuffix(text, []byte(", in _deserialize")) && bytes.Contains(text, []byte("kafka/")):
		e.take(deserializerFrame)
	case isFrame:
	case startsWith(text, "Caused by: ", "---> ", "[cause]: "):
		_, exception, _ := bytes.Cut(text[len("---"):], []byte(" "))
		s.takeException(bytes.TrimPrefix(exception, []byte("by: ")))
	case isExceptionLine(text):
		s.takeException(text)
	case e.continuations == 0: // .NET's console logger prints the message below the category
		e.message = keep(e.message, text)
		if isCategory(e.line) {
			e.line = keep(e.line, text)
		}
		s.read(text, text)
	}
}

// isCategory reports whether a message is only a logger's name with an event ID, as in Shop.Worker[0].
func isCategory(message []byte) bool {
	return bytes.HasSuffix(message, []byte("]")) && bytes.IndexByte(message, ' ') < 0
}

// takeException reads the line that names an exception. Python prints the innermost one first, and other languages last.
func (s *stream) takeException(text []byte) {
	e := &s.entry
	if e.inTraceback = false; !e.isTelling {
		return
	}
	if !e.isPython || len(e.root) == 0 {
		e.root = keep(e.root, text)
	}
	if _, cause, found := bytes.Cut(text, []byte(" stacktrace=")); found { // Kafka Streams
		e.root = keep(e.root, cause)
	}
	s.read(text, text)
}

// isExceptionLine reports whether b starts with the name of an exception's class.
func isExceptionLine(b []byte) bool {
	class := exceptionClass(b)
	rest := b[len(class):]
	isThrowable := bytes.HasSuffix(class, []byte("Exception")) || bytes.HasSuffix(class, []byte("Error"))
	isKafkas := startsWith(class, "org.apache.kafka.common.errors.") // some lack the suffix
	return (isThrowable || isKafkas) && (len(rest) == 0 || startsWith(rest, ":", " [", " ("))
}

func exceptionClass(b []byte) []byte {
	n := 0
	for n < len(b) && (folded[b[n]] != 0 || b[n] == '.' || b[n] == '$' || b[n] == '_') {
		n++
	}
	return b[:n]
}

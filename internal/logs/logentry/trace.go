package logentry

import (
	"bytes"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

// Traceback starts a stack trace of Python.
const Traceback = "Traceback (most recent call last):"

// trace is the state of an entry's stack trace.
type trace struct {
	// continuations counts the lines after the first.
	continuations int
	// inTraceback is set between the start of a Python traceback and its exception, and expectsTraceback before a chained one.
	isPython, inTraceback, expectsTraceback bool
	// mayCrash is set for a traceback until its first frame shows whether it ends the process.
	mayCrash bool
}

// Role is what a line is in the entry before it.
type Role uint8

// These are the roles.
const (
	// None is the role of a line that begins another entry.
	None Role = iota
	// Exception names the exception, or one of its causes.
	Exception
	Frame
	// Message is the entry's message, which .NET's console logger prints below the logger's name.
	Message
	// Thread has set Entry.Thread.
	Thread
	Other
)

// HasTrace reports whether the entry has an exception, or a part of a stack trace.
func (e *Entry) HasTrace() bool { return e.IsCrash || e.isPython || len(e.Root) > 0 }

// beginTrace recognizes the first line of an uncaught error.
func (e *Entry) beginTrace(l *logline.Line) {
	switch rest, isUncaught := bytes.CutPrefix(l.Body, []byte("Exception in thread ")); {
	case isUncaught:
		name, exception, isJava := bytes.Cut(bytes.TrimPrefix(rest, []byte(`"`)), []byte(`" `))
		e.IsCrash = string(name) == "main"
		e.EndsThread, e.expectsTraceback = !e.IsCrash, !isJava
		e.Thread, e.Root = Keep(e.Thread, name), Keep(e.Root, exception)
	case StartsWith(l.Body, Traceback):
		e.mayCrash, e.isPython, e.inTraceback = true, true, true
	case StartsWith(l.Body, "Terminating due to "): // the JVM's own ExitOnOutOfMemoryError
		e.IsCrash, e.Root = true, Keep(e.Root, l.Body[len("Terminating due to "):])
	case StartsWith(l.Body, "panic: ", "fatal error: ", "Unhandled exception. "):
		e.IsCrash = true
	case l.Level == logline.Fatal: // applications continue after CRITICAL
		header := bytes.ToLower(l.Body[:max(0, len(l.Body)-len(l.Rest))])
		e.IsFatal = !bytes.Contains(header, []byte("crit")) && !bytes.Contains(l.Body, []byte(`"CRIT`))
	}
}

// awaitsTrace reports whether an exception on the next line is the entry's. One that follows a routine entry was printed by itself.
func (e *Entry) awaitsTrace() bool {
	if !e.IsTelling() || e.continuations > 0 {
		return false
	}
	var folded [MaxKept]byte
	return e.Level != logline.NoLevel || e.IsNotable || Affirms(AppendFolded(folded[:0], e.Line), BadWords)
}

// Continue adds a line that is not empty to the entry if it belongs there. text is the line without its indentation and "Caused by".
func (e *Entry) Continue(l *logline.Line) (role Role, text []byte) {
	b := l.Body
	role, text = Other, b
	isIndented := b[0] == '\t' || b[0] == ' ' && (StartsWith(b, "   ") || l.Level == logline.NoLevel && l.Time.Form == logline.Absent)
	switch {
	case isIndented:
		role, text = e.takeIndented(bytes.TrimLeft(b, " \t"))
	case l.Time.Form != logline.Absent || l.IsObject:
		return None, nil
	case StartsWith(b, Traceback):
		if !e.expectsTraceback && (e.Level == logline.Info || !e.awaitsTrace()) {
			return None, nil
		}
		e.mayCrash = e.Level < logline.Error && !e.EndsThread
		e.isPython, e.inTraceback, e.expectsTraceback = true, true, false
	case StartsWith(b, "future: <Task finished ") && e.awaitsTrace(): // asyncio reports the uncaught exception of a task
		task, _, _ := bytes.Cut(b, []byte("() done"))
		role, e.Thread = Thread, Keep(e.Thread, task)
		e.EndsThread, e.expectsTraceback = true, true
	case e.inTraceback || StartsWith(b, "Caused by: ") || IsExceptionLine(b) && e.awaitsTrace():
		role, text = e.takeException(bytes.TrimPrefix(b, []byte("Caused by: ")))
	case e.isPython && StartsWith(b, "During handling of the above exception", "The above exception was the direct cause"):
		e.expectsTraceback = true
	case StartsWith(b, "Node.js v"): // it ends the report of an uncaught error
		e.IsCrash = e.IsTelling()
	case e.IsCrash && (b[len(b)-1] == ')' && l.Level == logline.NoLevel || StartsWith(b, "goroutine ", "created by ", "[signal ", "exit status ")):
	case e.IsTelling() && l.Level == logline.NoLevel && bytes.IndexByte(b, ' ') < 0 && !IsExceptionLine(b): // a frame of zap, or a closing brace
	default:
		return None, nil
	}
	e.continuations++
	return role, text
}

// ContinueObject takes the exception that an entry in JSON has in its fields, and passes each of its lines to take.
func (e *Entry) ContinueObject(thrown []byte, parser *logline.Parser, take func(Role, []byte)) {
	parser.MaxPrefix = 1
	for line := range bytes.Lines(thrown) {
		nested := parser.Parse(line)
		if len(nested.Body) == 0 {
			continue
		}
		if role, text := e.Continue(nested); role != None {
			take(role, text)
		} else if len(e.Root) == 0 {
			e.Root = Keep(e.Root, nested.Body)
		}
	}
}

func (e *Entry) takeIndented(text []byte) (Role, []byte) {
	isFrame := e.inTraceback || StartsWith(text, "at ", "... ", "/", "--- End of")
	switch {
	case e.mayCrash: // only an uncaught exception has unwound the whole stack
		e.IsCrash = e.IsCrash || bytes.HasSuffix(text, []byte("in <module>")) || bytes.Contains(text, []byte("runpy"))
		e.mayCrash = false
		return Frame, text
	case isFrame:
		return Frame, text
	case e.IsTelling() && StartsWith(text, "Caused by: ", "---> ", "[cause]: "):
		_, exception, _ := bytes.Cut(text[len("---"):], []byte(" "))
		return e.takeException(bytes.TrimPrefix(exception, []byte("by: ")))
	case e.IsTelling() && IsExceptionLine(text):
		return e.takeException(text)
	case e.continuations == 0:
		if isCategory(e.Line) {
			e.Line = Keep(e.Line, text)
		}
		return Message, text
	}
	return Other, text
}

// isCategory reports whether a message is only a logger's name with an event ID, as in Shop.Worker[0].
func isCategory(message []byte) bool {
	return bytes.HasSuffix(message, []byte("]")) && bytes.IndexByte(message, ' ') < 0
}

// takeException reads the line that names an exception. Python prints the innermost one first, and other languages last.
func (e *Entry) takeException(text []byte) (Role, []byte) {
	e.inTraceback = false
	if !e.IsTelling() {
		return Other, text
	}
	if !e.isPython || len(e.Root) == 0 {
		e.Root = Keep(e.Root, text)
	}
	if _, cause, found := bytes.Cut(text, []byte(" stacktrace=")); found { // Kafka Streams
		e.Root = Keep(e.Root, cause)
	}
	return Exception, text
}

// IsExceptionLine reports whether b starts with the name of an exception's class.
func IsExceptionLine(b []byte) bool {
	class := LeadingName(b)
	rest := b[len(class):]
	isThrowable := bytes.HasSuffix(class, []byte("Exception")) || bytes.HasSuffix(class, []byte("Error"))
	isKafkas := StartsWith(class, "org.apache.kafka.common.errors.") // some lack the suffix
	return (isThrowable || isKafkas) && (len(rest) == 0 || StartsWith(rest, ":", " [", " ("))
}

// LeadingName returns the name of a class with which b starts, including its package.
func LeadingName(b []byte) []byte {
	n := 0
	for n < len(b) && (IsAlphanumeric(b[n]) || b[n] == '.' || b[n] == '$' || b[n] == '_') {
		n++
	}
	return b[:n]
}

// Package logentry folds the lines of any log into entries: a message with its level, its logger and its innermost exception. It knows
// the layouts of logging libraries and the stack traces of Java, Python, Go, Node.js and .NET, but no program's messages.
package logentry

import (
	"bytes"
	"slices"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

const (
	// MaxKept is the length in bytes at which an entry's texts are cut.
	MaxKept = 1 << 10
	// maxHeader is the same for the fields that precede the message.
	maxHeader = 255
)

// Entry is a line of a log, with the stack trace that follows it. Begin reuses its memory.
type Entry struct {
	Level logline.Level
	// Line is the message without the layout's fields, followed by the fields of a JSON object. Header is what precedes it.
	Line, Header []byte
	// Logger is the name of the logger, which may be abbreviated. It is empty if the layout has none, and for a JSON object.
	Logger []byte
	// Root is the first line of the innermost exception.
	Root []byte

	// IsNotable makes the entry take a stack trace, whatever its level. A reader that knows the message may change it.
	IsNotable bool
	// IsCrash is set for an uncaught error that ends the process. A reader may also set it for one that ends an important thread.
	IsCrash bool
	// EndsThread is set for an uncaught exception in another thread than the main one, and Thread is that thread's name.
	EndsThread bool
	Thread     []byte
	// IsFatal is set if only the entry's level suggests a crash.
	IsFatal bool
	trace
}

// Keep replaces the content of dst with the start of a text.
func Keep(dst, text []byte) []byte { return append(dst[:0], text[:min(len(text), MaxKept)]...) }

// Begin starts the next entry.
func (e *Entry) Begin(l *logline.Line) {
	*e = Entry{Level: l.Level, Line: e.Line[:0], Header: e.Header[:0], Logger: e.Logger[:0], Root: e.Root[:0], Thread: e.Thread[:0]}
	if l.IsObject {
		e.Line = append(Keep(e.Line, l.Rest), l.Fields...)
		if thrown, _, _ := bytes.Cut(l.Thrown, []byte("\n")); len(thrown) > 0 {
			e.Line = append(append(e.Line, " error="...), thrown[:min(len(thrown), MaxKept)]...)
		}
		e.Line = e.Line[:min(len(e.Line), MaxKept)]
	} else {
		logger, rest := cutPrefix(l.Rest)
		e.Header = Keep(e.Header, l.Body[:min(max(0, len(l.Body)-len(rest)), maxHeader)])
		message, lateLogger, thrown := cutSuffix(rest, logger == nil)
		if lateLogger != nil {
			logger = lateLogger
		}
		e.Line, e.Logger, e.Root = Keep(e.Line, message), Keep(e.Logger, logger), Keep(e.Root, thrown)
	}
	e.IsNotable = bytes.HasSuffix(e.Line, []byte(":")) // it announces an exception
	if e.IsTelling() {
		e.beginTrace(l)
	}
}

// IsTelling reports whether the entry is more than routine.
func (e *Entry) IsTelling() bool {
	return e.IsNotable || e.Level != logline.Debug && e.Level != logline.Info
}

// Text returns the line that stands for the entry.
func (e *Entry) Text() []byte {
	if StartsWith(e.Line, Traceback) {
		return e.Root
	}
	return e.Line
}

// StartsWith reports whether b has one of some prefixes.
func StartsWith(b []byte, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return len(b) >= len(prefix) && string(b[:len(prefix)]) == prefix })
}

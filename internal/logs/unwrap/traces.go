package unwrap

import (
	"bytes"
	"math"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

// The lines of a stack trace have no time, or all have the same. In an input that starts with its newest entry, they are either reversed
// too, or were kept in their order. Only the traces themselves show which.

// look is what a line is in a stack trace.
type look uint8

const (
	// plain is an exception, an error that may have a stack trace, or anything else without a timestamp.
	plain look = iota
	// routine is an entry that has no stack trace.
	routine
	// whole is an entry with several lines.
	whole
	// frame is a line of the JVM, Node.js or .NET that starts with "at".
	frame
	// opening is followed by indented lines, as the start of a Python traceback or of the Java client's settings is.
	opening
	// goroutine starts a stack of Go, in which a function follows.
	goroutine
	indented
	blank
)

const tracebackStart = "Traceback (most recent call last):"

func isIndented(b []byte) bool { return hasAnyPrefix(b, "\t", " ") }

func isGoroutine(b []byte) bool {
	return hasAnyPrefix(b, "goroutine ") && bytes.HasSuffix(b, []byte("]:"))
}

func lookOf(l *logline.Line) look {
	switch {
	case len(l.Body) == 0:
		return blank
	case isIndented(l.Body) && hasAnyPrefix(bytes.TrimLeft(l.Body, " \t"), "at ", "... "):
		return frame
	case isIndented(l.Body):
		return indented
	case isGoroutine(l.Body):
		return goroutine
	case hasAnyPrefix(l.Body, tracebackStart) || bytes.HasSuffix(l.Body, []byte("Config values:")):
		return opening
	case l.Level == logline.Info || l.Level == logline.Debug:
		return routine
	}
	return plain
}

// direction sums the evidence on whether the lines that their keys do not order are forward, if positive, or reversed.
type direction struct {
	// certain counts the openings of traces. probable also counts frames, which an error can follow as well as precede.
	certain, probable int
}

// add weighs two adjacent lines, with the sign 1 if a comes first in the input, and -1 if b does.
func (d *direction) add(a, b *entry, sign int) {
	switch {
	case a.look == opening && b.look == indented, a.look == goroutine && b.look == plain:
		d.certain += sign
		d.probable += sign
	case a.look == plain && b.look == frame, a.ownTime != 0 && a.ownTime < b.ownTime:
		d.probable += sign
	}
}

func (s *sorter) findDirection() (d direction) {
	latest := make([]*entry, len(s.names))
	for i := range s.entries {
		e := &s.entries[i]
		previous := latest[e.source]
		latest[e.source] = e
		if previous == nil {
			continue
		}
		areOrderedByKey := e.keyForm != logline.Absent && previous.keyForm != logline.Absent && e.key != previous.key
		if !areOrderedByKey {
			d.add(previous, e, 1)
			d.add(e, previous, -1)
		}
	}
	return d
}

// dateLooseEntries gives a key to the entries without a timestamp in an input that starts with its newest entry. Such an entry, an uncaught
// error for example, is older than the routine entry above it. Below any other entry, it may be that entry's stack trace.
func (s *sorter) dateLooseEntries() {
	above := make([]*entry, len(s.names))
	for i := range s.entries {
		e := &s.entries[i]
		previous := above[e.source]
		isLoose := e.keyForm == logline.Absent && (e.look == plain || e.look == opening || e.look == goroutine)
		switch {
		case isLoose && previous == nil:
			e.key, e.keyForm = math.MaxInt64, logline.Zoned
		case isLoose && previous.look == routine:
			e.key, e.keyForm = previous.key-1, previous.keyForm
		}
		if e.keyForm != logline.Absent {
			above[e.source] = e
		}
	}
}

package applog

import (
	"bytes"
	"cmp"

	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/internal/logs/unwrap"
)

// This file combines a line with what its wrapper said about it, and counts the lines that were not understood.

// wrapping holds what is known about the form of a file.
type wrapping struct {
	// hasWrapperSources is set if the streams are named by fields or by a detected prefix, in which any word may be the pod.
	hasWrapperSources bool
	// A wrapper's times may have no zone, and be in another one than the application's. wrapperOffset is how far they are ahead of the
	// application's times, which have the form ownForm. It is Absent until a line has had both.
	wrapperOffset int64
	ownForm       logline.Form
	// stepsBack is set if a stream's time has stepped back by more than concurrent logging explains.
	stepsBack bool

	// These count the lines that are not empty and their bytes, in all and for those that were not understood.
	lines, opaqueLines int64
	size, opaqueSize   int64
	opaqueSample       string
}

func (l *Logs) takeLine(f *file, line *unwrap.Line) {
	parsed := l.parser.Parse(line.Text)
	if len(parsed.Source) == 0 && len(line.Source) > 0 {
		parsed.Source, f.hasWrapperSources = line.Source, true
	}
	if line.Time.Form != logline.Absent {
		parsed.Collected = cmp.Or(parsed.Collected, f.inOwnZone(line.Time, parsed.Time))
	}
	s := l.streamOf(f, parsed.Source)
	if line.Level != logline.NoLevel && s.lacksLevel(parsed) {
		parsed.Level = line.Level
	}
	entries, floor := s.entries, s.floor
	s.take(parsed)
	if s.floor.Form == floor.Form && s.floor.At < floor.At-reordering {
		f.stepsBack = true
	}
	if len(parsed.Body) > 0 {
		f.count(parsed, s.isOpaque(parsed, s.entries > entries))
	}
}

// inOwnZone converts a wrapper's time that has no zone to the application's clock. own is the time in the line itself.
func (w *wrapping) inOwnZone(wrapper, own logline.Time) logline.Time {
	if wrapper.Form != logline.Local {
		return wrapper
	}
	if own.Form == logline.TimeOfDay {
		own = logline.Time{At: nearestWithTimeOfDay(own.At, wrapper.At), Form: logline.Local}
	}
	if own.Form >= logline.Local {
		if offset, isZone := logline.Offset(wrapper.At, own.At); isZone {
			w.wrapperOffset, w.ownForm = offset, own.Form
		}
	}
	return logline.Time{At: wrapper.At - w.wrapperOffset, Form: cmp.Or(w.ownForm, logline.Local)}
}

// lacksLevel reports whether a line is the message of an entry whose level a log service has moved to a field. A service also assigns a
// level to lines that never had one, such as an uncaught error's lines, by the stream that they were written to.
func (s *stream) lacksLevel(l *logline.Line) bool {
	hasHeader := l.Level != logline.NoLevel || l.Time.Form != logline.Absent
	isInCrashOrDump := s.entry.isOpen && s.entry.IsCrash || s.current != nil
	isTrace := logentry.IsExceptionLine(l.Body) || logentry.StartsWith(l.Body, " ", "\t", logentry.Traceback, "Exception in thread ", "panic: ", "fatal error: ", "Unhandled exception. ")
	return !hasHeader && !isInCrashOrDump && !isTrace
}

// isOpaque reports whether the line that the stream has just taken was not understood. An indented line is as opaque as its entry, unless
// it is part of a stack trace, so that an indented document does not pass for one entry.
func (s *stream) isOpaque(l *logline.Line, beginsEntry bool) bool {
	e := &s.entry
	isTrace := e.HasTrace() || logentry.IsExceptionLine(l.Body) || logentry.StartsWith(bytes.TrimSpace(l.Body), "at ")
	isDump := s.isReal || s.hasHeading
	if isTrace || isDump {
		return false
	}
	if !beginsEntry {
		return e.Level == logline.NoLevel && e.isBound
	}
	lacksMessage := l.IsObject && len(l.Rest) == 0
	return l.Level == logline.NoLevel && (e.isBound || lacksMessage)
}

func (w *wrapping) count(l *logline.Line, isOpaque bool) {
	w.lines++
	w.size += int64(len(l.Body))
	if !isOpaque {
		return
	}
	w.opaqueLines++
	w.opaqueSize += int64(len(l.Body))
	const tellingLength = 40 // a lone bracket says little
	if len(w.opaqueSample) < tellingLength && len(l.Body) > len(w.opaqueSample) {
		w.opaqueSample = string(l.Body[:min(len(l.Body), logentry.MaxKept)])
	}
}

// isMostlyOpaque weighs lines by their length, so that a banner does not count for much, but a document on one line does.
func (w *wrapping) isMostlyOpaque() bool { return 2*w.opaqueSize > w.size }

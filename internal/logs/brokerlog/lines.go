package brokerlog

import (
	"bytes"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

// Lines is an io.Writer that passes each line to a Parser. It holds at most MaxLine bytes.
type Lines struct {
	*Parser
	partial  []byte // the start of a line that has not ended yet
	discards bool
}

// Write implements io.Writer, and never fails.
func (l *Lines) Write(b []byte) (int, error) {
	for line := range bytes.Lines(b) {
		isComplete := line[len(line)-1] == '\n'
		if l.discards {
			l.discards = !isComplete
			continue
		}
		if isComplete && len(l.partial) == 0 {
			l.Parse(line)
			continue
		}
		l.partial = append(l.partial, line[:min(len(line), MaxLine+1-len(l.partial))]...)
		if isComplete {
			l.endLine()
		}
	}
	return len(b), nil
}

// Flush ends the current line and entry.
func (l *Lines) Flush() {
	l.endLine()
	l.EndEntry()
}

func (l *Lines) endLine() {
	l.Parse(l.partial)
	l.partial = l.partial[:0]
}

// Discard skips everything up to the next line, for a reader that has jumped into the middle of one.
func (l *Lines) Discard() {
	l.EndEntry()
	l.partial, l.discards = l.partial[:0], true
}

// LastLocalTime returns the time of the last entry in a part of a log, and false if there is none or if it has a zone.
func LastLocalTime(part []byte) (at int64, found bool) {
	for line := range bytes.Lines(part) {
		if t := logline.LeadingTime(line); t.Form != logline.Absent {
			at, found = t.At, t.Form == logline.Local
		}
	}
	return at, found
}

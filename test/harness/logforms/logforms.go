// Package logforms writes a log again in the forms in which people receive one. README.md has the source of each layout.
package logforms

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Line is a line of a log, and the time at which it was collected.
type Line struct {
	At   time.Time
	Text string
}

// Form is one way to save a log.
type Form struct {
	Name string
	// HasTimes is set if the form keeps the time of collection, which dates the lines that have no timestamp.
	HasTimes bool
	Write    func(lines []Line) []byte
}

// IsOnlyReversed reports whether the form starts with the newest entry, and adds nothing that shows it.
func (f Form) IsOnlyReversed() bool { return f.Name == "tac.log" || f.Name == "newest-entry-first.log" }

// All returns every form.
func All() []Form { return slices.Concat(exports, texts, files()) }

// ParseStamped reads the output of kubectl logs --timestamps.
func ParseStamped(log []byte) (lines []Line, _ error) {
	for line := range bytes.Lines(log) {
		stamp, text, _ := strings.Cut(strings.TrimRight(string(line), "\r\n"), " ")
		at, err := time.Parse(time.RFC3339Nano, stamp)
		if err != nil {
			return nil, err
		}
		lines = append(lines, Line{at.UTC(), text})
	}
	return lines, nil
}

// Plain returns the lines as the application printed them.
func Plain(lines []Line) []byte { return join(lines, func(l Line) string { return l.Text }) }

// Stamped returns the lines as kubectl logs --timestamps prints them.
func Stamped(lines []Line) []byte {
	return join(lines, func(l Line) string { return l.At.Format(time.RFC3339Nano) + " " + l.Text })
}

func join(lines []Line, format func(Line) string) (text []byte) {
	for _, l := range lines {
		text = append(append(text, format(l)...), '\n')
	}
	return text
}

func newestFirst(lines []Line) []Line {
	lines = slices.Clone(lines)
	slices.Reverse(lines)
	return lines
}

// newestFirstStable keeps the order of lines with the same millisecond, as Elasticsearch does.
func newestFirstStable(lines []Line) []Line {
	lines = slices.Clone(lines)
	slices.SortStableFunc(lines, func(a, b Line) int { return int(b.At.UnixMilli() - a.At.UnixMilli()) })
	return lines
}

var continuation = regexp.MustCompile(`^(\s|Caused by: |[\w.$]+(Exception|Error)\b|created by |\S+\(.*\)$|$)`)

// multiline joins each stack trace with its entry, as a collector's multiline filter does.
func multiline(lines []Line) (entries []Line) {
	for _, l := range lines {
		if len(entries) > 0 && continuation.MatchString(l.Text) {
			entries[len(entries)-1].Text += "\n" + l.Text
		} else {
			entries = append(entries, l)
		}
	}
	return entries
}

// These name the process in all forms.
const namespace, pod, container, logStream = "shop", "app-0", "consumer", "ecs/consumer/0a1b2c3d"

const isoMillis, insightsTime = "2006-01-02T15:04:05.000Z", "2006-01-02 15:04:05.000"

func check(err error) {
	if err != nil {
		panic(err) // all writers write to memory
	}
}

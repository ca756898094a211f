// Package logline finds the timestamp, the level and the message in a line of a log, whatever its layout. It does not allocate.
package logline

import "bytes"

// Level is the severity of a line.
type Level uint8

// These are the levels. Debug includes TRACE, and Fatal includes CRITICAL and PANIC.
const (
	NoLevel Level = iota
	Debug
	Info
	Warn
	Error
	Fatal
)

// Line is a line that has been split. Its slices are valid until the next call of Parse.
type Line struct {
	// Source is the pod, service or unit that a collector's prefix names.
	Source []byte
	// Collected is the time at the very start of the line if it has a zone or is in a collector's prefix. Time is any later one.
	Collected, Time Time
	Level           Level
	// Body is the line without colors and without a collector's prefix or wrapper. Rest is the end of Body that follows the time
	// and the level, or the message of a JSON object.
	Body, Rest []byte
	// IsObject is set if Body is a JSON object. Thrown then holds its error or exception, starting with the class if it has one.
	IsObject bool
	Thrown   []byte
	// Fields holds the short fields of an object that describe the event, each as " KEY=VALUE". It requires Parser.KeepsFields.
	Fields []byte
}

// When returns the most complete time of the line.
func (l *Line) When() Time {
	if l.Time.Form == Local && l.Collected.Form == Zoned { // the line's own time is the more exact
		if offset, isZone := Offset(l.Time.At, l.Collected.At); isZone {
			return Time{At: l.Time.At - offset, Form: Zoned}
		}
	}
	if l.Collected.Form > l.Time.Form {
		return l.Collected
	}
	return l.Time
}

// Parser splits lines. It is not safe for concurrent use.
type Parser struct {
	// MaxPrefix is the number of words that may precede the time and the level, besides the prefixes of known collectors. The default
	// suits logs in which some lines have neither, because their messages can quote both.
	MaxPrefix int

	// KeepsColors is for a caller that must see control sequences in a message as they are.
	KeepsColors bool
	// KeepsFields enables Line.Fields.
	KeepsFields bool

	line Line
	// These hold the line without colors, the line in a wrapper, and the unescaped fields of an object.
	plain, wrapped, message, thrown, fields []byte
}

// maxGap is the default of Parser.MaxPrefix. maxFields is the number of words that may separate a level from the time before it.
const maxGap, maxFields = 3, 8

// Parse splits a line, which may end with a line break. The next call overwrites the result.
func (p *Parser) Parse(b []byte) *Line {
	l := &p.line
	*l = Line{}
	p.split(bytes.TrimPrefix(b, []byte("\ufeff")))
	if !l.IsObject {
		return l
	}
	// Docker, journald and cloud collectors wrap a whole line. Any other message may quote one, but does not start with it.
	isWrapped := l.Level == NoLevel && isWrapper(l.Body)
	if isWrapped || LeadingTime(l.Rest).Form != Absent {
		outer := *l
		p.wrapped = append(p.wrapped[:0], l.Rest...)
		*l = Line{Source: l.Source, Collected: l.When()}
		if p.split(p.wrapped); !isWrapped && l.Level == NoLevel {
			*l = outer
		}
	}
	return l
}

// LeadingTime returns the time with which a line starts, at most after its level. It ignores a time without a full date.
func LeadingTime(line []byte) Time {
	if t, _ := ParseTime(bytes.TrimLeft(line, "[INFO WARN ERROR]")); t.Form >= Local {
		return t
	}
	return Time{}
}

func (p *Parser) split(b []byte) {
	for len(b) > 0 && (b[len(b)-1] == '\n' || b[len(b)-1] == '\r' || b[len(b)-1] == ' ' || b[len(b)-1] == '\t') {
		b = b[:len(b)-1]
	}
	if !p.KeepsColors && bytes.IndexByte(b, escape) >= 0 {
		p.plain = AppendWithoutColors(p.plain[:0], b)
		b = p.plain
	}
	l := &p.line
	l.Body = l.cutCollector(b)
	l.Rest = l.Body
	if isFrame := bytes.HasPrefix(l.Body, []byte("\tat ")); !isFrame && !p.parseObject(l.Body) && !l.parseFixedHeader() {
		p.parseHeader()
	}
}

const escape = 0x1b

// AppendWithoutColors removes the control sequences of a terminal. dst may be b[:0].
func AppendWithoutColors(dst, b []byte) []byte {
	for {
		before, after, found := bytes.Cut(b, []byte{escape, '['})
		if dst = append(dst, before...); !found {
			return dst
		}
		for len(after) > 0 && (isDigit(after[0]) || after[0] == ';') {
			after = after[1:]
		}
		b = after[min(1, len(after)):]
	}
}

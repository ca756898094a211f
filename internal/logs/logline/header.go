package logline

import (
	"bytes"
	"cmp"
)

// parseFixedHeader handles the layouts that start with a level of one character: librdkafka's "%3|1798846089.774|" and klog's
// "E0102 15:04:05.000000".
func (l *Line) parseFixedHeader() bool {
	b := l.Body
	if hasShape(b, "%0|") && b[1] < '8' {
		t, n := parseEpoch(b[3:])
		// librdkafka uses the levels of syslog. Its fatal errors end the client, and not the process.
		l.Time, l.Level, l.Rest = t, [...]Level{Error, Error, Error, Error, Warn, Info, Info, Debug}[b[1]-'0'], b[3+n:]
		return true
	}
	if !hasShape(b, "?0000 00:") {
		return false
	}
	level := bytes.IndexByte([]byte("IWEF"), b[0])
	t, n := parseClock(b, len("E0102 "), 1972, number(b[1:3]), number(b[3:5]), NoYear)
	if level < 0 || n == 0 {
		return false
	}
	l.Time, l.Level, l.Rest = t, Info+Level(level), b[n:]
	return true
}

// maxHeader limits the length of what precedes a message: the layout's fields, and the prefixes of unknown collectors.
const maxHeader = 512

// parseHeader looks for the time and the level among the first fields. A field in brackets, such as a thread's name, is not a word.
func (p *Parser) parseHeader() {
	l := &p.line
	b, words, limit := l.Body, 0, cmp.Or(p.MaxPrefix, maxGap)
	for at := 0; at < min(len(b), maxHeader) && words <= limit && (l.Level == NoLevel || l.Time.Form == Absent); {
		if isSeparator[b[at]] {
			at++
			continue
		}
		if b[at] == '{' && p.parseObject(b[at:]) {
			return
		}
		field, isEnclosed := at, b[at] == '[' || b[at] == '('
		if isEnclosed {
			field++
		}
		key := keyLength(b[field:])
		field += key
		// A message may have a time too, so only a level may follow the first one at a distance.
		if t, n := parseFieldTime(b[field:], key > 0 || words <= 1 && l.Level == NoLevel); n > 0 && (l.Time.Form == Absent || words <= 1 || p.MaxPrefix > 0) {
			if l.Time.Form == Zoned {
				l.Collected = l.Time
			}
			at, words, limit = field+n, 0, max(limit, maxFields)
			l.Time, l.Rest = t, b[at:]
		} else if level, n := parseLevel(b[field:], isEnclosed || key > 0, words == 0); n > 0 && l.Level == NoLevel {
			// A late level may be a word of the message, or follow it in logfmt.
			if l.Level = level; words == 0 || key == 0 && words <= maxGap {
				l.Rest = b[field+n:]
			}
			at, words, limit = field+n, 0, 0
		} else if isEnclosed {
			at += EnclosedLength(b[at:])
		} else {
			at, words = at+wordLength(b[at:]), words+1
		}
	}
	if l.Level == NoLevel && l.Time.Form != Absent { // logfmt has no fixed order
		if _, value, found := bytes.Cut(l.Rest, []byte(" level=")); found {
			l.Level, _ = parseLevel(value, true, false)
		}
	}
}

// wordLength returns the length of the word that b starts with. The colon after a file's name in the output of grep ends a word too.
func wordLength(b []byte) (n int) {
	for n < len(b) && b[n] != ' ' && b[n] != '\t' && b[n] != '|' {
		if n++; b[n-1] == ':' && n < len(b) && (b[n] == '[' || b[n] == '{' || startsWithDate(b[n:])) {
			break
		}
	}
	return n
}

var isSeparator = [256]bool{' ': true, '\t': true, '|': true, ',': true, ':': true, '-': true, '"': true, ']': true, ')': true, '>': true}

// EnclosedLength returns the length of the brackets or parentheses that b starts with, or 1 if they are not closed soon.
func EnclosedLength(b []byte) int {
	open, closing, depth := b[0], byte(']'), 0
	if open == '(' {
		closing = ')'
	}
	for i, c := range b[:min(len(b), maxHeader)] {
		if c == open {
			depth++
		} else if c == closing {
			if depth--; depth == 0 {
				return i + 1
			}
		}
	}
	return 1
}

// keyLength returns the length of a logfmt key for the time or the level, with its equals sign and an opening quote, or 0.
func keyLength(b []byte) int {
	if len(b) == 0 || b[0] != 't' && b[0] != 'l' && b[0] != 's' {
		return 0
	}
	n := nameLength(b[:min(len(b), len("timestamp"))])
	if !hasShape(b[n:], "=") {
		return 0
	}
	switch string(b[:n]) {
	case "time", "ts", "t", "timestamp", "level", "lvl", "severity":
		if hasShape(b[n:], `="`) {
			n++
		}
		return n + 1
	}
	return 0
}

func parseFieldTime(b []byte, mayBeEpoch bool) (Time, int) {
	t, n := ParseTime(b)
	if n == 0 && mayBeEpoch && len(b) > 0 && b[0] == '1' {
		return parseEpoch(b)
	}
	return t, n
}

// parseLevel parses a prefix of b, and returns its length, or 0. A level in lowercase is also an ordinary word, so it counts only if
// it is marked as a field, or if it comes first and is followed by a colon or a tab.
func parseLevel(b []byte, isMarked, isFirst bool) (Level, int) {
	n := 0
	for n < len(b) && 'a' <= b[n]|0x20 && b[n]|0x20 <= 'z' {
		n++
	}
	if n < 3 || n < len(b) && (!isSeparator[b[n]] && b[n] != '[' && b[n] != '/' || b[n] == '-' && isMarked) {
		return NoLevel, 0
	}
	isUpper, isLower := b[n-1] <= 'Z', b[0] > 'Z'
	isLabel := isFirst && isLower && (hasShape(b[n:], ":") || hasShape(b[n:], "\t"))
	if level := levelNamed(b[:n]); level != NoLevel && (isUpper || isMarked || isLabel) {
		return level, n
	}
	return NoLevel, 0
}

// IsLevel reports whether a word is the name of a level, in uppercase.
func IsLevel(word []byte) bool { return levelNamed(word) != NoLevel && word[len(word)-1] <= 'Z' }

// levelNamed ignores case.
func levelNamed(name []byte) Level {
	var lower [len("information")]byte
	if len(name) > len(lower) {
		return NoLevel
	}
	for i, c := range name {
		lower[i] = c | 0x20
	}
	switch string(lower[:len(name)]) {
	case "trace", "debug", "dbg", "dbug", "debu", "trce", "fine", "verbose":
		return Debug
	case "info", "inf", "notice", "information":
		return Info
	case "warn", "warning", "wrn":
		return Warn
	case "error", "err", "erro", "severe", "fail":
		return Error
	case "fatal", "ftl", "fata", "critical", "crit", "panic":
		return Fatal
	}
	return NoLevel
}

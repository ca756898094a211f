package logentry

import (
	"bytes"
	"strings"
	"unicode"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

// This file separates a message from the fields that a layout puts around it.

// CutFields returns the message in what follows a line's time and level.
func CutFields(b []byte) []byte {
	_, rest := cutPrefix(b)
	message, _, _ := cutSuffix(rest, false)
	return message
}

// cutPrefix removes the thread, the logger and similar fields that precede a message.
func cutPrefix(b []byte) (logger, rest []byte) {
	if rest, found := bytes.CutPrefix(b, []byte(":")); found { // Python's default layout
		if logger, message, found := bytes.Cut(rest, []byte(":")); found && !bytes.Contains(logger, []byte(" ")) {
			return logger, message
		}
	}
	if at := bytes.Index(b[:min(len(b), maxHeader)], []byte("[thrd:")); at >= 0 {
		b = b[at:]
	}
	for {
		b = bytes.TrimLeft(b, " \t|:-]\"")
		n := fieldLength(b)
		if n == 0 || n == len(b) {
			return logger, b
		}
		if logger == nil && IsAlphanumeric(b[0]) && !isDigit(b[0]) {
			logger = LeadingName(b)
		}
		b = b[n:]
	}
}

// fieldLength returns the length of the layout's field that b starts with, or 0 if the message starts there.
func fieldLength(b []byte) int {
	if len(b) > 0 && b[0] == '[' {
		if n := logline.EnclosedLength(b); n > 1 {
			return n
		}
	}
	if n := spanLength(b); n > 0 {
		return n
	}
	word, rest, _ := bytes.Cut(b, []byte(" "))
	rest = bytes.TrimLeft(rest, " ")
	endsHeader := StartsWith(rest, "- ", "--", ": ")
	name, hasColon := bytes.CutSuffix(word, []byte(":"))
	if (endsHeader || hasColon && isLoggerName(name)) && !IsExceptionLine(b) {
		return len(word)
	}
	// Confluent's layout puts the method between the logger and the dash.
	if method := LeadingName(rest); len(method) > 0 && StartsWith(rest[len(method):], " - ") && isLoggerName(word) {
		return len(b) - len(rest) + len(method)
	}
	return 0
}

// spanLength returns the length of a span of Rust's tracing, such as request{id=7}:, or 0. Another span or a module's path follows it.
func spanLength(b []byte) int {
	name := len(LeadingName(b))
	if name == 0 || name == len(b) || b[name] != '{' {
		return 0
	}
	end := bytes.Index(b, []byte("}:"))
	if end < 0 || !bytes.Contains(b[end:], []byte("::")) {
		return 0
	}
	return end + len("}:")
}

// cutSuffix removes the " (LOGGER)" that Kafka's layouts put after a message. A thread may follow that, and an exception if mayThrow is
// set. A client can imitate a suffix both in a message and in an exception, so a line that can be split in several ways is left whole.
func cutSuffix(b []byte, mayThrow bool) (message, logger, thrown []byte) {
	message = b
	for at := 0; ; {
		open := bytes.Index(b[at:], []byte(" ("))
		if open < 0 {
			return message, logger, thrown
		}
		open += at
		at = open + len(" (")
		name := LeadingName(b[at:])
		rest, isClosed := bytes.CutPrefix(b[at+len(name):], []byte(")"))
		if !isClosed || open == 0 || !isLoggerName(name) {
			continue
		}
		if rest = bytes.TrimLeft(rest, " "); StartsWith(rest, "[") {
			rest = bytes.TrimLeft(rest[logline.EnclosedLength(rest):], " ")
		}
		switch isSuffix := len(rest) == 0 || mayThrow && IsExceptionLine(rest); {
		case isSuffix && logger != nil:
			return b, nil, nil
		case isSuffix:
			message, logger, thrown = b[:open], name, rest
		}
	}
}

// isLoggerName reports whether b is a dotted name, which may be followed by a line number, or a Rust module's path.
func isLoggerName(b []byte) bool {
	isOther := func(r rune) bool {
		return r > 0x7f || !IsAlphanumeric(byte(r)) && !strings.ContainsRune(".$_:", r)
	}
	isQualified := bytes.Contains(b, []byte(".")) || bytes.Contains(b, []byte("::")) && !bytes.ContainsFunc(b, unicode.IsUpper)
	return isQualified && !isDigit(b[0]) && !bytes.ContainsFunc(b, isOther)
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

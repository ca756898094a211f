package logline

import "bytes"

// ParseValue parses a column or a field that holds only a time, which may be a count since 1970. The result's form is Absent for any
// other value.
func ParseValue(b []byte) Time {
	b = bytes.TrimSpace(b)
	t, n := parseFieldTime(b, true)
	// A spreadsheet turns a count into 1.79894E+12, which is hours off.
	isRounded := len(b) < len("1.798941295E+12") && bytes.Contains(b, []byte("E+"))
	if n < len(b) || isRounded {
		return Time{}
	}
	return t
}

// ParseLevel parses a column or a field that holds only a level, in any case.
func ParseLevel(b []byte) Level { return parseJSONLevel(b) }

// StartsWithTime reports whether b starts with a timestamp, which may be in brackets, follow a logfmt key, or be part of the fixed header
// of librdkafka or klog.
func StartsWithTime(b []byte) bool {
	l := Line{Body: b}
	if l.parseFixedHeader() {
		return true
	}
	b = bytes.TrimPrefix(b, []byte("["))
	key := keyLength(b)
	_, n := parseFieldTime(b[key:], key > 0)
	return n > 0
}

// StartsWithLevel reports whether b starts with a level in uppercase, which may be in brackets, or with a logfmt field for the level.
func StartsWithLevel(b []byte) bool {
	b = bytes.TrimPrefix(b, []byte("["))
	key := keyLength(b)
	_, n := parseLevel(b[key:], key > 0, false)
	return n > 0
}

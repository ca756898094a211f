package humanize

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// This file parses durations as people type them.

// spans maps duration unit names to their lengths. The short names are Go's units, plus "d" for days and "w" for weeks.
var spans = map[string]time.Duration{
	"ns": time.Nanosecond, "us": time.Microsecond, "µs": time.Microsecond, "μs": time.Microsecond,
	"ms": time.Millisecond, "msec": time.Millisecond, "millisecond": time.Millisecond,
	"s": time.Second, "sec": time.Second, "second": time.Second,
	"m": time.Minute, "min": time.Minute, "minute": time.Minute,
	"h": time.Hour, "hr": time.Hour, "hour": time.Hour,
	"d": 24 * time.Hour, "day": 24 * time.Hour,
	"w": 7 * 24 * time.Hour, "week": 7 * 24 * time.Hour,
}

var (
	spanPart = regexp.MustCompile(`^\s*([0-9]+(?:\.[0-9]*)?|\.[0-9]+)\s*(\p{L}+)\s*`)
	// ErrMonth rejects the unit M, which some tools use for months.
	ErrMonth = errors.New("the unit M could mean minutes or months; use min or days")
)

// ParseDuration parses a non-negative duration, such as 90s, 1h30m, 5 min or 30d. Error messages do not quote the
// input.
func ParseDuration(text string) (time.Duration, error) {
	if d, err := time.ParseDuration(strings.TrimSpace(text)); err == nil && d >= 0 {
		return d, nil
	}
	total := time.Duration(0)
	for rest := text; ; {
		part := spanPart.FindStringSubmatch(rest)
		if part == nil {
			return 0, errDuration
		}
		if part[2] == "M" {
			return 0, ErrMonth
		}
		unit, known := unitOf(part[2])
		d, ok := times(part[1], unit)
		if !known || !ok || total+d < total {
			return 0, errDuration
		}
		total += d
		if rest = rest[len(part[0]):]; rest == "" {
			return total, nil
		}
	}
}

var errDuration = errors.New("expected a duration such as 90s, 5 min, 1h30m or 30d")

// unitOf returns the unit that a word names, ignoring case and a plural s.
func unitOf(word string) (unit time.Duration, known bool) {
	word = strings.ToLower(word)
	if unit, known = spans[word]; !known && len(word) > len("ms") {
		unit, known = spans[strings.TrimSuffix(word, "s")]
	}
	return unit, known
}

// times multiplies a unit by a number, and reports whether the result fits in a Duration.
func times(number string, unit time.Duration) (time.Duration, bool) {
	if n, err := strconv.ParseInt(number, 10, 64); err == nil {
		d := time.Duration(n) * unit
		return d, unit == 0 || d/max(1, unit) == time.Duration(n)
	}
	f, err := strconv.ParseFloat(number, 64)
	f *= float64(unit)
	return time.Duration(f), err == nil && f < 1<<63
}

package logline

import (
	"bytes"
	"strconv"
	"time"
)

// Form says how much of an instant a timestamp states.
type Form uint8

// These are the forms, from the least complete to the most.
const (
	Absent    Form = iota
	TimeOfDay      // Time.At counts from midnight
	NoYear         // Time.At is in 1972, which is a leap year
	Numeric        // Time.At counts from midnight, and the order of the date's numbers is not known
	Local          // Time.At is the wall clock time, read as UTC
	Zoned
)

// Time is a timestamp. At is in Unix milliseconds.
type Time struct {
	At   int64
	Form Form
	// date holds the three numbers of a Numeric date.
	date [3]uint16
}

// Day is the length of a day in milliseconds.
const Day = 24 * 60 * 60 * 1000

// Complete resolves a timestamp that lacks its year, or whose date has several readings. It returns the latest reading that is not after
// the wall clock time latest, or the zero value.
func (t Time) Complete(latest int64) Time {
	if t.Form != NoYear && t.Form != Numeric {
		return t
	}
	a, b, c := int(t.date[0]), int(t.date[1]), int(t.date[2])
	readings := [...][3]int{{c, a, b}, {c, b, a}, {a, b, c}}
	if t.Form == NoYear {
		_, month, day := time.UnixMilli(t.At).UTC().Date()
		year := time.UnixMilli(latest).UTC().Year()
		readings = [...][3]int{{year, int(month), day}, {year - 1, int(month), day}, {}}
	}
	var best Time
	for _, r := range readings {
		if r[0] < 100 {
			r[0] += 2000
		}
		at := time.Date(r[0], time.Month(r[1]), r[2], 0, 0, 0, 0, time.UTC).UnixMilli() + t.At%Day
		if isDate := 1 <= r[1] && r[1] <= 12 && 1 <= r[2] && r[2] <= 31; isDate && best.At < at && at <= latest {
			best = Time{At: at, Form: Local}
		}
	}
	return best
}

// ParseTime parses a prefix of b, and returns its length, or 0. It accepts these shapes, with optional fractions and zones:
//
//	2027-01-02T15:04:05   also with slashes, or a space in place of the T
//	02 Jan 2027 15:04:05  also with dashes or slashes
//	Jan 02, 2027 3:04:05 PM
//	Jan 2, 2027 @ 15:04:05
//	Jan  2 15:04:05
//	02/01/2027 15:04:05   also with periods or dashes, a short year, or in another order
//	15:04:05
func ParseTime(b []byte) (t Time, n int) {
	year, month, day, form := 1970, 1, 1, Local
	switch {
	case len(b) < len("00:00:00") || !isDigit(b[1]) && !mayStartWithMonth(b):
		return t, 0
	case startsWithDate(b):
		year, month, day, n = 100*twoDigits(b)+twoDigits(b[2:]), twoDigits(b[5:]), twoDigits(b[8:]), 11
	case startsWithClock(b):
		form = TimeOfDay
	case hasShape(b, "00?????0000?") && monthAt(b[3:]) > 0:
		year, month, day, n = number(b[7:11]), monthAt(b[3:]), number(b[:2]), 12
	case hasShape(b, "??? 00, 0000 ") && monthAt(b) > 0:
		year, month, day, n = number(b[8:12]), monthAt(b), number(b[4:6]), 13
	case hasShape(b, "??? 0, 0000 ") && monthAt(b) > 0:
		year, month, day, n = number(b[7:11]), monthAt(b), number(b[4:5]), 12
	case (hasShape(b, "??? 00 ") || hasShape(b, "???  0 ")) && monthAt(b) > 0:
		year, month, day, n, form = 1972, monthAt(b), number(bytes.TrimSpace(b[4:6])), 7, NoYear
	case hasShape(b, "00?00?00") && b[2] == b[5] && (b[2] == '/' || b[2] == '.' || b[2] == '-'):
		last := b[6:8]
		if hasShape(b[6:], "0000") {
			last = b[6:10]
		}
		if n = 6 + len(last); !hasShape(b[n:], " ") {
			return Time{}, 0
		}
		t, n = parseClock(b, n+1, year, month, day, Numeric)
		if n > 0 {
			t.date = [3]uint16{uint16(twoDigits(b)), uint16(twoDigits(b[3:])), uint16(number(last))}
		}
		return t, n
	default:
		return t, 0
	}
	if hasShape(b[n:], "@ ") { // Kibana
		n += len("@ ")
	}
	return parseClock(b, n, year, month, day, form)
}

// mayStartWithMonth reports whether b, which has at least six bytes, may start with "Jan 02", "Jan  2" or "Jan 2,".
func mayStartWithMonth(b []byte) bool { return b[3] == ' ' && (isDigit(b[5]) || b[5] == ',') }

// startsWithDate and startsWithClock are hasShape for the most frequent shapes, without a loop.
func startsWithDate(b []byte) bool {
	isSeparated := len(b) > 10 && b[4] == b[7] && (b[4] == '-' || b[4] == '/') && (b[10] == ' ' || b[10] == 'T')
	return isSeparated && areDigits(b) && areDigits(b[2:]) && areDigits(b[5:]) && areDigits(b[8:])
}

func startsWithClock(b []byte) bool {
	return len(b) >= 8 && b[2] == ':' && b[5] == ':' && areDigits(b) && areDigits(b[3:]) && areDigits(b[6:])
}

func areDigits(b []byte) bool { return isDigit(b[0]) && isDigit(b[1]) }
func twoDigits(b []byte) int  { return 10*int(b[0]-'0') + int(b[1]-'0') }

// parseClock parses the part of a timestamp that follows its date, which ends at b[from].
func parseClock(b []byte, from, year, month, day int, form Form) (t Time, n int) {
	n = from + len("00")
	if !startsWithClock(b[from:]) {
		if n--; !hasShape(b[from:], "0:00:00") {
			return t, 0
		}
	}
	hour, minute, second, ms := number(b[from:n]), twoDigits(b[n+1:]), twoDigits(b[n+4:]), 0
	if n += len(":00:00"); n+1 < len(b) && (b[n] == ',' || b[n] == '.' || b[n] == ':') && isDigit(b[n+1]) {
		n++
		for unit := 100; n < len(b) && isDigit(b[n]); n, unit = n+1, unit/10 {
			ms += int(b[n]-'0') * unit
		}
	}
	if n+2 < len(b) && b[n+2] == 'M' && (hasShape(b[n:], " AM") || hasShape(b[n:], " PM")) {
		if hour %= 12; b[n+1] == 'P' {
			hour += 12
		}
		n += len(" AM")
	}
	if month < 1 || month > 12 || day < 1 || day > 31 || hour > 23 || minute > 59 || second > 60 {
		return t, 0
	}
	t = Time{At: time.Date(year, time.Month(month), day, hour, minute, second, 0, time.UTC).UnixMilli() + int64(ms), Form: form}
	offset, length := parseZone(b[n:])
	if length > 0 && form == Local {
		t = Time{At: t.At - offset, Form: Zoned}
	}
	return t, n + length
}

// hasShape reports whether b starts with shape, in which 0 stands for a digit and ? for any byte.
func hasShape(b []byte, shape string) bool {
	if len(b) < len(shape) {
		return false
	}
	for i := range len(shape) {
		if want := shape[i]; b[i] != want && want != '?' && (want != '0' || !isDigit(b[i])) {
			return false
		}
	}
	return true
}

// monthAt returns the number of the month whose abbreviation b starts with, or 0.
func monthAt(b []byte) int {
	if at := bytes.Index([]byte("JanFebMarAprMayJunJulAugSepOctNovDec"), b[:3]); at >= 0 && at%3 == 0 {
		return at/3 + 1
	}
	return 0
}

// parseZone parses a prefix of b that is Z, +hh, +hhmm or +hh:mm, or a space and UTC, +hhmm or +hh:mm. It returns the length of the
// prefix, or 0.
func parseZone(b []byte) (offset int64, n int) {
	switch {
	case len(b) == 0 || b[0] == ' ' && len(b) > 1 && b[1] != 'U' && b[1] != '+' && b[1] != '-':
		return 0, 0
	case b[0] == 'Z':
		return 0, 1
	case hasShape(b, " UTC"):
		return 0, 4
	case hasShape(b, " ?0000") || hasShape(b, " ?00:00"):
		n = 1
	}
	sign := n
	if !hasShape(b[n:], "+00") && !hasShape(b[n:], "-00") {
		return 0, 0
	}
	minutes := 60 * number(b[n+1:n+3])
	if n += 3; hasShape(b[n:], ":00") {
		n++
	}
	if hasShape(b[n:], "00") {
		minutes, n = minutes+number(b[n:n+2]), n+2
	}
	if b[sign] == '-' {
		minutes = -minutes
	}
	return int64(minutes) * time.Minute.Milliseconds(), n
}

// parseEpoch parses a prefix of b that counts seconds, milliseconds, microseconds or nanoseconds. Only one unit gives a time in
// this century.
func parseEpoch(b []byte) (t Time, n int) {
	for n < len(b) && n < 32 && (isDigit(b[n]) || b[n] == '.' || n > 0 && (b[n] == 'e' || b[n] == 'E' || b[n] == '+')) {
		n++
	}
	if n < len("1000000000") {
		return t, 0
	}
	value, err := strconv.ParseFloat(string(b[:n]), 64)
	const from, until = 946_684_800_000, 4_102_444_800_000
	for _, ms := range [...]float64{value * 1e3, value, value / 1e3, value / 1e6} {
		if err == nil && from <= ms && ms < until {
			return Time{At: int64(ms + 0.001), Form: Zoned}, n // a float cannot hold the milliseconds exactly
		}
	}
	return t, 0
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func number(digits []byte) (n int) {
	for _, c := range digits {
		n = 10*n + int(c-'0')
	}
	return n
}

const (
	// zoneStep divides the offset of every time zone, and no offset exceeds MaxZone.
	zoneStep = 15 * 60 * 1000
	MaxZone  = 14 * 60 * 60 * 1000
	// zoneError is how far apart two times of the same event may be, such as a line's and its record's.
	zoneError = 10_000
)

// Offset returns the offset of the time zone in which the wall clock showed local at about the time actual, and whether there
// is such a zone. Subtracting it from a local time yields the actual time.
func Offset(local, actual int64) (int64, bool) { return OffsetWithin(local, actual, zoneError) }

// OffsetWithin is like Offset, for two times that may be tolerance milliseconds apart.
func OffsetWithin(local, actual, tolerance int64) (int64, bool) {
	offset := (time.Duration(local-actual) * time.Millisecond).Round(zoneStep * time.Millisecond).Milliseconds()
	residue := local - actual - offset
	return offset, max(offset, -offset) <= MaxZone && max(residue, -residue) <= tolerance
}

// InZone converts a wall clock time to the actual time, unless it is 0.
func InZone(local int64, zone *time.Location) int64 {
	if local == 0 {
		return 0
	}
	t := time.UnixMilli(local).UTC()
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), zone).UnixMilli()
}

// FixedZone returns the zone with an offset in milliseconds.
func FixedZone(offset int64) *time.Location { return time.FixedZone("", int(offset/1000)) }

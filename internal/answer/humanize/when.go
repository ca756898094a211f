package humanize

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// This file parses durations and times as people type them, and as kraftside, Kafka and journalctl print them.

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
	// Some tools use a capital M for months.
	errMonth = errors.New("the unit M could mean minutes or months; use min or days")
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
			return 0, errMonth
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

// Parse parses a time in the user's time zone. It accepts the output of Format and Minute, kraftside's JSON times, RFC 3339, Unix
// times, the formats of Kafka's logs, date and journalctl, a 12-hour clock, and a time of day with "today" or "yesterday". A time
// without a date means its most recent occurrence. If the data ends on an earlier day, that day counts as today. For a relative time
// such as "15m", "now-15m" or "2 days ago", it returns the duration in ago instead of setting at.
func (c Clock) Parse(text string) (at time.Time, ago time.Duration, err error) {
	text = strings.Join(strings.Fields(strings.TrimRight(strings.Trim(strings.TrimSpace(text), "[]()*"), ".,:")), " ")
	if ago, err = ParseDuration(Length(text)); err == nil || errors.Is(err, errMonth) {
		return time.Time{}, ago, err
	}
	if strings.EqualFold(text, "now") {
		return c.Now.In(c.zone()), 0, nil
	}
	if unix := unixTime.FindStringSubmatch(text); unix != nil {
		ms, _ := strconv.ParseInt(unix[1]+(unix[2] + unix[3] + "000")[:3], 10, 64) // 13 digits
		return time.UnixMilli(ms), 0, nil
	}
	at, err = c.parse(to24Hours(strings.ToUpper(text)))
	return at, 0, err
}

// Length returns the duration in a relative time, such as 15m in "15m ago", "-15m" or "now-15m".
func Length(text string) string { return strings.TrimSpace(relativeMarks.ReplaceAllString(text, "")) }

// IsTimeOfDay reports whether a time names no day.
func IsTimeOfDay(text string) bool {
	text = to24Hours(strings.ToUpper(strings.TrimSpace(text)))
	return startsWithHour.MatchString(text) && !dayWord.MatchString(text)
}

var (
	errTime = errors.New("expected a duration such as 15m or 2d, or a time such as 14:07, yesterday 11pm or 2006-01-02 15:04:05")
	dates   = []string{"2006-01-02", "2006/01/02", "2 Jan 2006", "Jan 2 2006"}
	hours   = []string{" 15:04:05", " 15:04", "T15:04:05", "T15:04"} // a fraction may follow the seconds, after a dot or a comma
	zones   = []string{"", "Z07:00", " Z07:00", "Z0700", " -0700", " MST"}

	relativeMarks  = regexp.MustCompile(`(?i)^\s*(now\s*)?-| ago\s*$`)
	unixTime       = regexp.MustCompile(`^@?(\d{10})(?:(\d{3})|\.(\d+))?$`) // seconds, then milliseconds or a fraction
	startsWithHour = regexp.MustCompile(`^\d\d?:`)
	twelveHour     = regexp.MustCompile(`(^| )(0?[1-9]|1[0-2])((?::\d\d){0,2}) ?([AP])\.?M\b\.?`)
	dayWord        = regexp.MustCompile(`^(TODAY|YESTERDAY)\b,?(?: AT\b)?| (TODAY|YESTERDAY)$`)
	weekday        = regexp.MustCompile(`^(MON|TUE|WED|THU|FRI|SAT|SUN),? `)
	// monthAndDay matches a date that has a month's name, and whose year is absent or follows the time.
	monthAndDay = regexp.MustCompile(`^([A-Z]{3} \d\d?|\d\d? [A-Z]{3})( \d\d?:.*?)( \d{4})?$`)
)

// to24Hours rewrites a 12-hour time in uppercase text.
func to24Hours(text string) string {
	return twelveHour.ReplaceAllStringFunc(text, func(match string) string {
		part := twelveHour.FindStringSubmatch(match)
		hour, _ := strconv.Atoi(part[2]) // at most two digits
		if hour %= 12; part[4] == "P" {
			hour += 12
		}
		return fmt.Sprintf("%s%02d%s", part[1], hour, cmp.Or(part[3], ":00"))
	})
}

// today returns an instant of the day that counts as today, and the latest time that a time without a date can mean. People round
// the end of a log up, so that may be somewhat later than End.
func (c Clock) today() (day, latest time.Time) {
	if c.End.IsZero() || c.End.In(c.zone()).Format(time.DateOnly) >= c.Now.In(c.zone()).Format(time.DateOnly) {
		return c.Now, c.Now
	}
	if latest = c.End.Add(12 * time.Hour); latest.After(c.Now) {
		latest = c.Now
	}
	return c.End, latest
}

func (c Clock) parse(text string) (time.Time, error) {
	day, latest := c.today()
	if word := dayWord.FindString(text); word != "" {
		at, err := c.parseOn(day, strings.Replace(text, word, "", 1))
		if strings.Contains(word, "YESTERDAY") {
			at = at.AddDate(0, 0, -1)
		}
		return at, err
	}
	dated := weekday.ReplaceAllString(text, "") // the date determines the weekday
	if part := monthAndDay.FindStringSubmatch(dated); part != nil {
		at, err := c.parseDated(part[1] + cmp.Or(part[3], day.In(c.zone()).Format(" 2006")) + part[2])
		if err == nil && part[3] == "" && at.After(latest) {
			at = at.AddDate(-1, 0, 0)
		}
		return at, err
	}
	if at, err := c.parseDated(dated); err != errTime || text == "" {
		return at, err
	}
	at, err := c.parseOn(day, text)
	if err == nil && at.After(latest) {
		at = at.AddDate(0, 0, -1)
	}
	return at, err
}

// parseOn parses a time of day, or "" for midnight, on the date that an instant has in that time's zone. The date must be part of
// what is parsed, because a zone's name can depend on the season.
func (c Clock) parseOn(day time.Time, text string) (time.Time, error) {
	on := func(zone *time.Location) (time.Time, error) {
		return c.parseDated(strings.TrimSpace(day.In(zone).Format(time.DateOnly) + " " + strings.TrimSpace(text)))
	}
	at, err := on(c.zone())
	if err != nil {
		return at, err
	}
	return on(at.Location())
}

func (c Clock) parseDated(text string) (time.Time, error) {
	for _, date := range dates {
		if at, err := time.ParseInLocation(date, text, c.zone()); err == nil {
			return at, nil
		}
		for _, hour := range hours {
			for _, zone := range zones {
				if at, err := time.ParseInLocation(date+hour+zone, text, c.zone()); err == nil {
					return at, c.checkZone(at)
				}
			}
		}
	}
	return time.Time{}, errTime
}

// checkZone rejects time zone abbreviations other than the user's own. Several zones share an abbreviation, and package
// time treats an unknown abbreviation as UTC.
func (c Clock) checkZone(at time.Time) error {
	name, offset := at.Zone()
	isMisread := strings.HasPrefix(name, "GMT") && offset != 0 // package time ignores the offset of GMT+2
	if name == "" || name == "GMT" || offset != 0 && !isMisread || at.Location() == c.zone() || at.Location() == time.UTC {
		return nil
	}
	here, _ := c.Now.In(c.zone()).Zone()
	return fmt.Errorf("time zone %s is not the local zone (%s); use UTC or an offset such as +02:00", name, here)
}

func (c Clock) zone() *time.Location {
	if c.Zone == nil {
		return time.UTC
	}
	return c.Zone
}

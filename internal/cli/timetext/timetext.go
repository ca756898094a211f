// Package timetext parses times as people type them, and as they paste them from logs, dashboards and chats. It rejects
// text that could mean two different times.
package timetext

import (
	"cmp"
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

var errTime = errors.New("expected a duration such as 15m or 2d, or a time such as 14:07, yesterday 11pm or 2006-01-02 15:04:05")

// unixTime matches seconds, followed by a fraction with or without a point. Slack's links have the prefix p.
var unixTime = regexp.MustCompile(`^[@p]?(\d{10})(?:((?:\d{3}){1,3})|\.(\d+))?$`)

// Parse parses a time, which is in c's time zone unless it names another. A time without a full date means its most recent
// occurrence. If the data ends on an earlier day, that day counts as today. For a relative time such as "15m", "now-15m" or
// "an hour ago", Parse returns the duration in ago instead of setting at.
func Parse(c humanize.Clock, text string) (at time.Time, ago time.Duration, err error) {
	c.Zone = cmp.Or(c.Zone, time.UTC)
	text = trim(text)
	if ago, err = humanize.ParseDuration(Length(text)); err == nil || errors.Is(err, humanize.ErrMonth) {
		return time.Time{}, ago, err
	}
	if strings.EqualFold(text, "now") {
		return c.Now.In(c.Zone), 0, nil
	}
	if unix := unixTime.FindStringSubmatch(text); unix != nil {
		ms, _ := strconv.ParseInt(unix[1]+(unix[2] + unix[3] + "000")[:3], 10, 64) // 13 digits
		return time.UnixMilli(ms), 0, nil
	}
	f, err := split(text)
	if err != nil {
		return time.Time{}, 0, err
	}
	at, err = f.resolve(c)
	return at, 0, err
}

// IsTimeOfDay reports whether a time names no day.
func IsTimeOfDay(text string) bool {
	f, err := split(trim(text))
	return err == nil && f.day == "" && f.date == ""
}

// trim removes the punctuation that is copied along with a time, and normalizes spaces.
func trim(text string) string {
	const enclosing = "[]()*`\"'“” \t\r\n"
	return strings.Join(strings.Fields(strings.TrimRight(strings.TrimLeft(text, enclosing), enclosing+".,:")), " ")
}

// today returns an instant of the day that counts as today, and the latest time that a time without a date can mean. People round
// the end of a log up, so that may be somewhat later than End.
func today(c humanize.Clock) (day, latest time.Time) {
	if c.End.IsZero() || c.End.In(c.Zone).Format(time.DateOnly) >= c.Now.In(c.Zone).Format(time.DateOnly) {
		return c.Now, c.Now
	}
	if latest = c.End.Add(12 * time.Hour); latest.After(c.Now) {
		latest = c.Now
	}
	return c.End, latest
}

// resolve returns the time that the fields describe.
func (f fields) resolve(c humanize.Clock) (time.Time, error) {
	day, latest := today(c)
	zone, region, err := f.location(day.In(c.Zone))
	if err != nil {
		return time.Time{}, err
	}
	at, err := f.in(day.In(zone), latest)
	if err != nil {
		return time.Time{}, err
	}
	return at, checkSeason(at, region)
}

// in returns the time that the fields describe in the zone of day, which counts as today.
func (f fields) in(day, latest time.Time) (time.Time, error) {
	on := func(year int, month time.Month, dayOfMonth int) time.Time {
		return time.Date(year, month, dayOfMonth, f.clock.Hour(), f.clock.Minute(), f.clock.Second(), f.clock.Nanosecond(), day.Location())
	}
	before := func(days int) time.Time { return on(day.Year(), day.Month(), day.Day()-days) }
	if f.date != "" {
		date, hasYear, err := parseDate(f.date, day.Year())
		if err == nil && !hasYear && on(date.Date()).After(latest) {
			date, _, err = parseDate(f.date, day.Year()-1)
		}
		return on(date.Date()), err
	}
	isMorning := f.clock.Hour() < 12
	if weekday, ok := weekdays[f.day]; ok {
		days := int(day.Weekday()-weekday+7) % 7
		if days == 0 && (f.isLast || before(0).After(latest)) {
			days = 7
		}
		return before(days), nil
	}
	switch {
	case f.day == "MORNING" && !isMorning:
		return time.Time{}, errTime
	case f.day == "YESTERDAY", f.day == "NIGHT" && !isMorning, f.day == "" && before(0).After(latest):
		return before(1), nil
	}
	return before(0), nil
}

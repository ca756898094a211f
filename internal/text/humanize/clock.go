package humanize

import (
	"strconv"
	"time"
)

// Clock formats and parses times in one user's time zone. The zero Clock uses UTC and always includes the date.
type Clock struct {
	// Now decides which day is today.
	Now time.Time
	// Zone is the reader's time zone; nil means UTC.
	Zone *time.Location
	// End is the time at which the data ends, if it comes from log files or a recording. It is zero for a live cluster.
	End time.Time
}

// Reference returns the time that ages are measured from: End if it is set, and Now otherwise.
func (c Clock) Reference() time.Time {
	if c.End.IsZero() {
		return c.Now
	}
	return c.End
}

// Format formats a time, given in Unix milliseconds, with its time zone. It includes the date unless the date is today.
// The value -1, which Kafka uses for a missing timestamp, becomes "-".
func (c Clock) Format(ms int64) string { return c.format(ms, "15:04:05.000 MST") }

// Second is like Format, but omits the milliseconds.
func (c Clock) Second(ms int64) string { return c.format(ms, "15:04:05 MST") }

// Minute is like Format, but omits the seconds, for use in a sentence.
func (c Clock) Minute(ms int64) string { return c.format(ms, "15:04 MST") }

// TimeOfDay is like Second, for a text that names the zone elsewhere. It also omits the date of the day on which the data ends.
func (c Clock) TimeOfDay(ms int64) string {
	c.Now = c.Reference()
	return c.format(ms, time.TimeOnly)
}

func (c Clock) format(ms int64, layout string) string {
	if ms < 0 {
		return "-"
	}
	t, now := time.UnixMilli(ms).In(c.zone()), c.Now.In(c.zone())
	if t.YearDay() != now.YearDay() || t.Year() != now.Year() {
		layout = "2006-01-02 " + layout
	}
	return t.Format(layout)
}

// Time is a time in Unix milliseconds. In JSON it is RFC 3339 in UTC with milliseconds, or null if it is negative.
type Time int64

// MarshalJSON implements json.Marshaler.
func (t Time) MarshalJSON() ([]byte, error) {
	if t < 0 {
		return []byte("null"), nil
	}
	return strconv.AppendQuote(nil, time.UnixMilli(int64(t)).UTC().Format("2006-01-02T15:04:05.000Z")), nil
}

// Elapsed returns the duration from a time in Unix milliseconds to the reference time. It returns "" for a later time,
// which means that the clock that wrote it is ahead.
func (c Clock) Elapsed(ms int64) string {
	d := c.Reference().Sub(time.UnixMilli(ms))
	if d < 0 {
		return ""
	}
	return Duration(d)
}

// Ago returns the age of a time in Unix milliseconds as a phrase, or "" if the time is after the reference time.
func (c Clock) Ago(ms int64) string {
	switch elapsed := c.Elapsed(ms); {
	case elapsed == "":
		return ""
	case c.End.IsZero():
		return elapsed + " ago"
	default:
		return elapsed + " before the end of the log"
	}
}

// InTheLast returns a phrase for the period of the given length, such as "hour", that ends at the reference time.
func (c Clock) InTheLast(length string) string {
	if c.End.IsZero() {
		return "in the last " + length
	}
	return "in the last " + length + " of the log"
}

func (c Clock) zone() *time.Location {
	if c.Zone == nil {
		return time.UTC
	}
	return c.Zone
}

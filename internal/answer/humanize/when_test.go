package humanize

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestParseDuration(t *testing.T) {
	const day = 24 * time.Hour
	for in, want := range map[string]time.Duration{
		"0": 0, "90s": 90 * time.Second, "1h30m": 90 * time.Minute, "5 min": 5 * time.Minute, "5min": 5 * time.Minute, "30d": 30 * day,
		"2 weeks": 14 * day, "1 Day": day, "1.5 h": 90 * time.Minute, "3 min 2 s": 182 * time.Second, "2 d 3 h": 51 * time.Hour,
		" 15m ": 15 * time.Minute, "10 Minutes": 10 * time.Minute, "2hrs": 2 * time.Hour, "317 ms": 317 * time.Millisecond, "1D": day,
	} {
		got, err := ParseDuration(in)
		require.NoError(t, err, in)
		require.Equal(t, want, got, in)
	}
	for _, in := range []string{"", "15", "-5m", "soon", "5 parsecs", "1h 5", "m", "99999999999999 weeks", "5m-", "9e9h", "1s s"} {
		_, err := ParseDuration(in)
		require.Equal(t, errDuration, err, in)
	}
	_, err := ParseDuration("5M")
	require.EqualError(t, err, "the unit M could mean minutes or months; use min or days")
}

func TestParseTime(t *testing.T) {
	paris, err := time.LoadLocation("Europe/Paris")
	require.NoError(t, err)
	c := Clock{Now: time.Date(2026, 7, 2, 8, 30, 0, 0, paris), Zone: paris}
	at := func(month time.Month, day, hour, minute, second int) time.Time {
		return time.Date(2026, month, day, hour, minute, second, 0, paris)
	}
	for in, want := range map[string]time.Time{
		"now": c.Now, "today": at(7, 2, 0, 0, 0), "Yesterday": at(7, 1, 0, 0, 0),
		"2026-06-30": at(6, 30, 0, 0, 0), "2026/06/30": at(6, 30, 0, 0, 0), "2026-01-30 04:58": at(1, 30, 4, 58, 0),
		"2026-06-30T04:58:13": at(6, 30, 4, 58, 13), "2026-06-30t02:58:13z": at(6, 30, 4, 58, 13), "2026-06-30 02:58:13 UTC": at(6, 30, 4, 58, 13),
		"2026-06-30T01:58:13-01:00": at(6, 30, 4, 58, 13), "2026-06-30 08:28:13 +0530": at(6, 30, 4, 58, 13), "2026-06-30 02:58:13 GMT": at(6, 30, 4, 58, 13),
		"2026-01-30 04:58 CET": at(1, 30, 4, 58, 0), "2026-06-30  04:58 CEST": at(6, 30, 4, 58, 0), "[2026-06-30 04:58:13,000]": at(6, 30, 4, 58, 13),
		"08:30": c.Now, "8:29:59 CEST": at(7, 2, 8, 29, 59), "08:31": at(7, 1, 8, 31, 0), "06:29 UTC": at(7, 2, 8, 29, 0), "1782788293000": at(6, 30, 4, 58, 13),
		"1782788293": at(6, 30, 4, 58, 13), "@1782788293.000": at(6, 30, 4, 58, 13),
		"yesterday 23:00": at(7, 1, 23, 0, 0), "yesterday 03:00": at(7, 1, 3, 0, 0), "Yesterday at 11pm": at(7, 1, 23, 0, 0),
		"11 p.m. yesterday": at(7, 1, 23, 0, 0), "today 3:10am": at(7, 2, 3, 10, 0), "today 01:10 UTC": at(7, 2, 3, 10, 0),
		"3:10am": at(7, 2, 3, 10, 0), "11pm": at(7, 1, 23, 0, 0), "12am": at(7, 2, 0, 0, 0), "12:05:07 PM": at(7, 1, 12, 5, 7),
		"2026-06-30 4:58 PM": at(6, 30, 16, 58, 0), "**2026-06-30 02:58:13 UTC:**": at(6, 30, 4, 58, 13),
		// These are date in the C, en_US and en_GB locales, date -R, and journalctl.
		"Tue Jun 30 02:58:13 UTC 2026": at(6, 30, 4, 58, 13), "Wed Jul  1 04:58:13 PM CEST 2026": at(7, 1, 16, 58, 13),
		"Wed 01 Jul 2026 04:58:13 PM CEST": at(7, 1, 16, 58, 13), "Wed  1 Jul 16:58:13 CEST 2026": at(7, 1, 16, 58, 13),
		"Wed, 01 Jul 2026 15:58:13 +0100": at(7, 1, 16, 58, 13), "Jul 01 16:58:13": at(7, 1, 16, 58, 13),
		"Wed, 01 Jul 2026 14:58:13 +0000": at(7, 1, 16, 58, 13), "yesterday 23:00 -0800": at(7, 1, 9, 0, 0),
		"Dec 31 23:00:00": at(12, 31, 23, 0, 0).AddDate(-1, 0, 0),
	} {
		got, ago, err := c.Parse(in)
		require.NoError(t, err, in)
		require.Zero(t, ago, in)
		require.True(t, want.Equal(got), "%s is %v", in, got)
	}
	for in, want := range map[string]time.Duration{
		"15m": 15 * time.Minute, "-1h": time.Hour, "2 days ago": 48 * time.Hour, "3 min 2 s ago": 182 * time.Second,
		"now-3m": 3 * time.Minute, "now - 1h": time.Hour,
	} {
		got, ago, err := c.Parse(in)
		require.NoError(t, err, in)
		require.Zero(t, got, in)
		require.Equal(t, want, ago, in)
	}
	for in, want := range map[string]string{
		"": errTime.Error(), "soon": errTime.Error(), "01/02/2026": errTime.Error(), "2026-13-01": errTime.Error(), "25:00": errTime.Error(), "5M": errMonth.Error(),
		"Thu 23:00": errTime.Error(), "2026-06-30 04:58 GMT+2": "time zone GMT+2 is not the local zone (CEST); use UTC or an offset such as +02:00",
		"13pm": errTime.Error(), "yesterday 25:00": errTime.Error(), "now+3m": errTime.Error(), "17827882": errTime.Error(),
		"Tue Jun 30 02:58:13 PDT 2026": "time zone PDT is not the local zone (CEST); use UTC or an offset such as +02:00",
		"2026-06-30 04:58 PST":         "time zone PST is not the local zone (CEST); use UTC or an offset such as +02:00",
	} {
		_, _, err := c.Parse(in)
		require.EqualError(t, err, want, in)
	}
}

// Every printed timestamp can be parsed back.
func TestParsePrinted(t *testing.T) {
	for _, name := range []string{"UTC", "Europe/Berlin", "America/Sao_Paulo", "Asia/Kolkata", "Asia/Kathmandu", "America/St_Johns"} {
		zone, err := time.LoadLocation(name)
		require.NoError(t, err)
		c := Clock{Now: time.Date(2026, 10, 25, 12, 0, 0, 317e6, zone), Zone: zone}
		for _, before := range []time.Duration{0, time.Minute, 11 * time.Hour, 30 * 24 * time.Hour, 200 * 24 * time.Hour} {
			want := c.Now.Add(-before)
			printed := []string{c.Format(want.UnixMilli()), want.Format(time.RFC3339Nano)}
			inJSON, err := json.Marshal(Time(want.UnixMilli()))
			require.NoError(t, err)
			for _, text := range append(printed, string(inJSON[1:len(inJSON)-1])) {
				got, _, err := c.Parse(text)
				require.NoError(t, err, text)
				require.True(t, want.Equal(got), "%s is %v", text, got)
			}
			got, _, err := c.Parse(c.Minute(want.UnixMilli()))
			require.NoError(t, err)
			require.True(t, want.Truncate(time.Minute).Equal(got), "%s is %v", c.Minute(want.UnixMilli()), got)
		}
	}
}

func FuzzParseTime(f *testing.F) {
	for _, seed := range []string{"yesterday at 11pm", "Wed Jul  1 04:58:13 PM UTC 2026", "@1782788293.5", "now-3m"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		at, ago, err := Clock{Now: time.Unix(1782788293, 0)}.Parse(text)
		require.True(t, err != nil || ago == 0 || ago > 0 && at.IsZero())
	})
}

package timetext

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

func TestParseTime(t *testing.T) {
	paris, err := time.LoadLocation("Europe/Paris")
	require.NoError(t, err)
	c := humanize.Clock{Now: time.Date(2026, 7, 2, 8, 30, 0, 0, paris), Zone: paris}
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
		// Today is a Thursday.
		"Sunday 02:03": at(6, 28, 2, 3, 0), "tues": at(6, 30, 0, 0, 0), "2am on Monday": at(6, 29, 2, 0, 0), "Thu 08:00": at(7, 2, 8, 0, 0),
		"Thu 23:00": at(6, 25, 23, 0, 0), "last Thursday at 8am": at(6, 25, 8, 0, 0), "last Wed 8am": at(7, 1, 8, 0, 0),
		"noon": at(7, 1, 12, 0, 0), "midnight": at(7, 2, 0, 0, 0), "last night at 11pm": at(7, 1, 23, 0, 0),
		"2:03 last night": at(7, 2, 2, 3, 0), "this morning at 3:10": at(7, 2, 3, 10, 0), "June 30": at(6, 30, 0, 0, 0),
		// Time zones.
		"2026-06-30 04:58 GMT+2": at(6, 30, 4, 58, 0), "03:03 UTC-3": at(7, 2, 8, 3, 0), "11:00 UTC+5:30": at(7, 2, 7, 30, 0),
		"Tue Jun 30 02:58:13 PDT 2026": at(6, 30, 11, 58, 13), "2026-01-30 04:58 EST": at(1, 30, 10, 58, 0), "2am ET": at(7, 2, 8, 0, 0),
		"09:00 JST": at(7, 2, 2, 0, 0), "01:00 America/New_York": at(7, 2, 7, 0, 0), "03:03 (UTC)": at(7, 2, 5, 3, 0),
		"01:00 america/new_york": at(7, 2, 7, 0, 0), "03:03 Europe/berlin": at(7, 2, 3, 3, 0),
		// Kibana, Slack, Grafana and Loki.
		"Jun 30, 2026 @ 04:58:13.000": at(6, 30, 4, 58, 13), "June 30th 2026, 04:58:13.000": at(6, 30, 4, 58, 13),
		"Tuesday, June 30th at 4:58:13\u202fAM": at(6, 30, 4, 58, 13), "[4:58 AM]": at(7, 2, 4, 58, 0), "p1782788293000000": at(6, 30, 4, 58, 13),
		"1782788293000000000": at(6, 30, 4, 58, 13), `"2026-06-30T02:58:13.000Z",`: at(6, 30, 4, 58, 13),
		// Logs and programming languages.
		"[2026-06-30 04:58:13,000] INFO": at(6, 30, 4, 58, 13), "2026-06-30_04:58:13": at(6, 30, 4, 58, 13),
		"[30/Jun/2026:02:58:13 +0000]": at(6, 30, 4, 58, 13), "30-Jun-2026 04:58:13.000": at(6, 30, 4, 58, 13),
		"E0630 04:58:13.000000": at(6, 30, 4, 58, 13), "20260630T025813Z": at(6, 30, 4, 58, 13), "2026-06-30 03:58:13+01": at(6, 30, 4, 58, 13),
		"2026-06-30 10:58:13 +0800 CST": at(6, 30, 4, 58, 13), "2026-06-30T03:58:13+01:00[Europe/London]": at(6, 30, 4, 58, 13),
		"Tue Jun 30 2026 03:58:13 GMT+0100 (British Summer Time)": at(6, 30, 4, 58, 13), "30.06.2026, 04:58": at(6, 30, 4, 58, 0),
		"6/30/2026, 4:58:13 AM": at(6, 30, 4, 58, 13), "30/06/2026 04:58": at(6, 30, 4, 58, 0), "6/6/2026": at(6, 6, 0, 0, 0),
	} {
		got, ago, err := Parse(c, in)
		require.NoError(t, err, in)
		require.Zero(t, ago, in)
		require.True(t, want.Equal(got), "%s is %v", in, got)
	}
	for in, want := range map[string]time.Duration{
		"15m": 15 * time.Minute, "-1h": time.Hour, "2 days ago": 48 * time.Hour, "3 min 2 s ago": 182 * time.Second,
		"now-3m": 3 * time.Minute, "now - 1h": time.Hour, "an hour ago": time.Hour, "Half an hour ago": 30 * time.Minute,
		"about two days ago": 48 * time.Hour, "Last 15 minutes": 15 * time.Minute, "the past hour": time.Hour, "PT1H30M": 90 * time.Minute,
		"a couple of hours ago": 2 * time.Hour, "P1D": 24 * time.Hour, "1 hour and 5 minutes ago": 65 * time.Minute, "an hour and a half ago": 90 * time.Minute,
	} {
		got, ago, err := Parse(c, in)
		require.NoError(t, err, in)
		require.Zero(t, got, in)
		require.Equal(t, want, ago, in)
	}
	for _, in := range []string{"", "soon", "2026-13-01", "2026-02-30", "25:00", "12:60", "13pm", "yesterday 25:00", "now+3m", "17827882",
		"last", "last night", "tomorrow", "next Monday", "Monday Tuesday", "yesterday June 3", "03:03 04:04", "03:03 +25:00", "P1M", "an",
		"this morning 11pm", "yesterday midnight", "a few minutes ago", "now-1d/d", "03:03 UTC CET", "at"} {
		_, _, err := Parse(c, in)
		require.Equal(t, errTime, err, in)
	}
	for in, want := range map[string]string{
		"5M":                   "minutes or months",
		"01/02/2026":           "the date could be January 2 or February 1; write it as 2026-01-02 or 2026-02-01",
		"03:03 IST":            "time zone IST is ambiguous: it is used in India (+05:30), Ireland (+01:00) and Israel (+02:00); specify the offset instead",
		"2026-06-30 04:58 PST": "time zone PST is ambiguous on that date, when America/Los_Angeles uses PDT; specify PDT, or the offset -08:00",
		"03:03 XYZT":           "unknown time zone XYZT",
		"03:03 Europe/Nowhere": "unknown time zone Europe/Nowhere",
	} {
		_, _, err := Parse(c, in)
		require.ErrorContains(t, err, want, in)
	}
}

func TestLocalAbbreviationIsNotAmbiguous(t *testing.T) {
	for name, want := range map[string]string{"Asia/Shanghai": "2027-01-04T19:03:00Z", "America/Chicago": "2027-01-05T09:03:00Z"} {
		zone, err := time.LoadLocation(name)
		require.NoError(t, err)
		got, _, err := Parse(humanize.Clock{Now: time.Date(2027, 1, 5, 12, 0, 0, 0, time.UTC), Zone: zone}, "03:03 CST")
		require.NoError(t, err)
		require.Equal(t, want, got.UTC().Format(time.RFC3339))
	}
}

func TestAbbreviationsMatchTheirRegions(t *testing.T) {
	for name, a := range abbreviations {
		if a.region == "" {
			continue
		}
		region, err := time.LoadLocation(a.region)
		require.NoError(t, err)
		offsets := make(map[string]int)
		for _, month := range []time.Month{time.January, time.July} {
			used, offset := time.Date(2026, month, 15, 0, 0, 0, 0, region).Zone()
			offsets[used] = offset
		}
		require.Contains(t, offsets, name)
		require.Equal(t, int(a.hours*3600), offsets[name], name)
	}
}

func TestIsTimeOfDay(t *testing.T) {
	for in, want := range map[string]bool{
		"22:00": true, "6am CET": true, "noon": true, "22:00 Sunday": false, "11pm yesterday": false, "2h": false, "04:58 Jun 30": false,
	} {
		require.Equal(t, want, IsTimeOfDay(in), in)
	}
}

// Every printed timestamp can be parsed back.
func TestParsePrinted(t *testing.T) {
	for _, name := range []string{"UTC", "Europe/Berlin", "America/Sao_Paulo", "Asia/Kolkata", "Asia/Kathmandu", "America/St_Johns"} {
		zone, err := time.LoadLocation(name)
		require.NoError(t, err)
		c := humanize.Clock{Now: time.Date(2026, 10, 25, 12, 0, 0, 317e6, zone), Zone: zone}
		for _, before := range []time.Duration{0, time.Minute, 11 * time.Hour, 30 * 24 * time.Hour, 200 * 24 * time.Hour} {
			want := c.Now.Add(-before)
			printed := []string{c.Format(want.UnixMilli()), want.Format(time.RFC3339Nano)}
			inJSON, err := json.Marshal(humanize.Time(want.UnixMilli()))
			require.NoError(t, err)
			for _, text := range append(printed, string(inJSON[1:len(inJSON)-1])) {
				got, _, err := Parse(c, text)
				require.NoError(t, err, text)
				require.True(t, want.Equal(got), "%s is %v", text, got)
			}
			got, _, err := Parse(c, c.Minute(want.UnixMilli()))
			require.NoError(t, err)
			require.True(t, want.Truncate(time.Minute).Equal(got), "%s is %v", c.Minute(want.UnixMilli()), got)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"yesterday at 11pm", "Wed Jul  1 04:58:13 PM UTC 2026", "@1782788293.5", "now-3m", "an hour ago",
		"last Sunday 02:03 CET", "Jun 30, 2026 @ 04:58:13.000", "6/30/2026 4:58 GMT+2", "PT1H", "01:00 Europe/Paris"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c := humanize.Clock{Now: time.Unix(1782788293, 0)}
		at, ago, err := Parse(c, text)
		require.True(t, err != nil || ago == 0 || ago > 0 && at.IsZero())
		if err == nil && IsTimeOfDay(text) {
			require.WithinRange(t, at, c.Now.Add(-25*time.Hour), c.Now)
		}
	})
}

package logline

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// layouts maps a line to its source, time, level and the text that follows them.
var layouts = map[string]string{
	"[2027-01-02 03:04:05,678] ERROR boom (a.B)":                      "|local 2027-01-02 03:04:05.678|4| boom (a.B)",
	"2027-01-02 03:04:05,678 [pool-1 ERROR] WARN  a.B - boom":         "|local 2027-01-02 03:04:05.678|3|  a.B - boom",
	"03:04:05.678 [main] INFO a.B -- boom":                            "|day 1970-01-01 03:04:05.678|2| a.B -- boom",
	"2027-01-02T03:04:05.678+01:00  WARN 1 --- [main] a.B : boom":     "|zoned 2027-01-02 02:04:05.678|3| 1 --- [main] a.B : boom",
	"[main] ERROR a.B - boom at 2020-01-01 00:00:00":                  "|none|4| a.B - boom at 2020-01-01 00:00:00",
	"02-Jan-2027 03:04:05.678 SEVERE [main] boom":                     "|local 2027-01-02 03:04:05.678|4| [main] boom",
	"Jan 02, 2027 3:04:05 PM a.B run":                                 "|local 2027-01-02 15:04:05|0| a.B run",
	"27/01/02 03:04:05 WARN Executor: boom":                           "|numeric 1970-01-01 03:04:05|3| Executor: boom",
	"app.log:2027-01-02 03:04:05 WARN boom":                           "|local 2027-01-02 03:04:05|3| boom",
	"2027-01-02 03:04:05 shop eu prod a1 b2 INFO errors=0":            "|local 2027-01-02 03:04:05|2| shop eu prod a1 b2 INFO errors=0",
	"2027/01/02 03:04:05 job due at 2020-01-01 00:00:00":              "|local 2027-01-02 03:04:05|0| job due at 2020-01-01 00:00:00",
	`{"log":{"level":"INFO"},"message":"boom"}`:                       "|none|2|boom",
	`{"severity":"INFO","message":"[2027-01-02 03:04:05] WARN boom"}`: "|local 2027-01-02 03:04:05|3| boom",
	`{"message":"bad ID [2027-01-02 03:04:05] WARN boom"}`:            "|none|0|bad ID [2027-01-02 03:04:05] WARN boom",
	"WARNING:kafka.conn:boom":                                         "|none|3|:kafka.conn:boom",
	"2027-01-02 03:04:05,678 - billing - CRITICAL - boom":             "|local 2027-01-02 03:04:05.678|5| - boom",
	"2027-01-02 03:04:05.678 | ERROR    | app:run:7 - boom":           "|local 2027-01-02 03:04:05.678|4|    | app:run:7 - boom",
	"2027-01-02T03:04:05.678Z\terror\tapp/main.go:7\tboom":            "|zoned 2027-01-02 03:04:05.678|4|\tapp/main.go:7\tboom",
	"2027/01/02 03:04:05 error reading the file":                      "|local 2027-01-02 03:04:05|0| error reading the file",
	"[sarama] 2027/01/02 03:04:05 boom":                               "|local 2027-01-02 03:04:05|0| boom",
	`time="2027-01-02T03:04:05Z" level=warning msg=boom`:              "|zoned 2027-01-02 03:04:05|3| msg=boom",
	"level=error ts=2027-01-02T03:04:05.678Z msg=boom":                "|zoned 2027-01-02 03:04:05.678|4| msg=boom",
	"ts=2027-01-02T03:04:05Z a=1 b=2 c=3 d=4 e=5 level=info msg=boom": "|zoned 2027-01-02 03:04:05|2| a=1 b=2 c=3 d=4 e=5 level=info msg=boom",
	"E0102 03:04:05.678901 1 main.go:7] boom":                         "|year 1972-01-02 03:04:05.678|4| 1 main.go:7] boom",
	"%4|1798859045.678|MAXPOLL|rdkafka#consumer-1| boom":              "|zoned 2027-01-02 03:04:05.678|3||MAXPOLL|rdkafka#consumer-1| boom",
	"[03:04:05 ERR] boom":                                             "|day 1970-01-01 03:04:05|4|] boom",
	"fail: Shop.Worker[0]":                                            "|none|4|: Shop.Worker[0]",
	"E, [2027-01-02T03:04:05.678901 #7] ERROR -- : boom":              "|local 2027-01-02 03:04:05.678|4| -- : boom",
	"\x1b[2m2027-01-02 03:04:05\x1b[0m \x1b[31mERROR\x1b[0m boom\r\n": "|local 2027-01-02 03:04:05|4| boom",
	"Error: boom": "|none|0|Error: boom",
	"the order of 2027 had no errors at 03:04:05":                        "|none|0|the order of 2027 had no errors at 03:04:05",
	"[pod/shop-1/app] 2027-01-02T02:04:06.1Z 03:04:05.678 ERROR boom":    "shop-1/app|zoned 2027-01-02 02:04:06.1|4| boom",
	"2027-01-02T02:04:06.1Z stderr F 2027-01-02 03:04:05,678 INFO boom":  "|zoned 2027-01-02 02:04:05.678|2| boom",
	"2027-01-02T03:04:05Z \tat a.B.run(B.java:7)":                        "|zoned 2027-01-02 03:04:05|0|\tat a.B.run(B.java:7)",
	"shop-1  | ERROR:root:boom":                                          "shop-1|none|4|:root:boom",
	"shop-7d9f8-x2k4p app \tat a.B.run(B.java:7)":                        "shop-7d9f8-x2k4p app|none|0|\tat a.B.run(B.java:7)",
	"Jan  2 03:04:05 host1 shop[812]: WARN boom":                         "host1 shop|year 1972-01-02 03:04:05|3| boom",
	`{"level":"error","ts":1798859045.678,"msg":"a \"b\""}`:              `|zoned 2027-01-02 03:04:05.678|4|a "b"`,
	`{"level":50,"time":1798859045678,"msg":"boom"}`:                     "|zoned 2027-01-02 03:04:05.678|4|boom",
	`{"instant":{"epochSecond":1798859045},"level":"WARN","message":"b`:  "|zoned 2027-01-02 03:04:05|3|",
	`{"log":"\tat a.B.run(B.java:7)\n","time":"2027-01-02T03:04:05.6Z"}`: "|zoned 2027-01-02 03:04:05.6|0|\tat a.B.run(B.java:7)",
	`{"log":"{\"level\":\"warn\",\"msg\":\"boom\"}\n"}`:                  "|none|3|boom",
}

func describe(l *Line) string {
	t, when := l.When(), "none"
	if t.Form != Absent {
		when = []string{"", "day", "year", "numeric", "local", "zoned"}[t.Form] + time.UnixMilli(t.At).UTC().Format(" 2006-01-02 15:04:05.999")
	}
	return fmt.Sprintf("%s|%s|%d|%s", l.Source, when, l.Level, l.Rest)
}

func TestLayouts(t *testing.T) {
	var p Parser
	for text, want := range layouts {
		line := []byte(text)
		assert.Equal(t, want, describe(p.Parse(line)), text)
		assert.Zero(t, testing.AllocsPerRun(1, func() { p.Parse(line) }), text)
	}
}

func TestThrown(t *testing.T) {
	l := new(Parser).Parse([]byte(`{"level":"ERROR","thrown":{"name":"a.Outer","message":"x","cause":{"name":"a.Inner","message":"y"}}}`))
	assert.Equal(t, "a.Outer: x\nCaused by: a.Inner: y\n", string(l.Thrown))
}

func TestUnitOfAJSONTime(t *testing.T) {
	timeOf := func(value string) Time { return new(Parser).Parse([]byte(`{"time":` + value + `}`)).When() }
	for _, value := range []string{"1798712044", "1798712044000", "1798712044000000", "1798712044000000000", `{"epochSecond":1798712044}`} {
		assert.Equal(t, Time{At: 1798712044000, Form: Zoned}, timeOf(value), value)
	}
	for _, value := range []string{"0", "-1798712044", "179871204400", `{"seconds":1798712044}`} {
		assert.Zero(t, timeOf(value), value)
	}
}

func TestComplete(t *testing.T) {
	now := time.Date(2027, 1, 3, 0, 0, 0, 0, time.UTC).UnixMilli()
	for text, want := range map[string]string{
		"Dec 31": "2026-12-31", "Jan 01": "2027-01-01", "02/01/2027": "2027-01-02", "01/02/2027": "2027-01-02", "27/01/02": "2027-01-02",
		"13.12.2026": "2026-12-13", "12/13/26": "2026-12-13", "05/05/2027": "1970-01-01",
	} {
		parsed, _ := ParseTime([]byte(text + " 23:00:00"))
		assert.Equal(t, want, time.UnixMilli(parsed.Complete(now).At).UTC().Format(time.DateOnly), text)
	}
}

func FuzzParse(f *testing.F) {
	for text := range layouts {
		f.Add([]byte(text))
	}
	var reused Parser
	f.Fuzz(func(t *testing.T, line []byte) {
		before := string(line)
		require.Equal(t, describe(new(Parser).Parse(line)), describe(reused.Parse(line)), "an earlier line must not matter")
		require.Equal(t, before, string(line))
	})
}

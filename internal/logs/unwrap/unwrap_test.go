package unwrap

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/logforms"
)

// Package applog checks every form of test/harness/logforms. These tests cover what those forms do not.

// unwrapped returns each line after its source, if it has one.
func unwrapped(r io.Reader) (lines []string, _ Summary, _ error) {
	summary, err := new(Reader).Read(r, func(l *Line) {
		text := strings.TrimRight(string(l.Text), "\r\n")
		if len(l.Source) > 0 {
			text = string(l.Source) + "> " + text
		}
		lines = append(lines, text)
	})
	return lines, summary, err
}

func linesOf(t *testing.T, lines ...string) []string {
	got, _, err := unwrapped(strings.NewReader(strings.Join(lines, "\n")))
	require.NoError(t, err)
	return got
}

func TestApplicationsOwnLayoutsStayAsTheyAre(t *testing.T) {
	for name, lines := range map[string][]string{
		"thread first":             {"[main] 2027-01-03 02:00:00 INFO a", "[pool-1] 2027-01-03 02:00:01 ERROR b", "x.AException: c", "\tat x.Y.z(Y.java:1)"},
		"thread before level":      {"02:00:00.100 main INFO a", "02:00:00.200 pool-1 WARN b", "02:00:00.300 main INFO c"},
		"slf4j-simple":             {"[main] INFO a", "[pool-1] WARN b", "[main] INFO c"},
		"times in messages":        {"Request failed at 02:00:00 for a", "Request failed at 02:00:01 for b", "Request failed at 02:00:02 for c"},
		"JSON lines":               {`{"level":"info","msg":"a","user":"u"}`, `{"level":"error","msg":"b","errors":[{"message":"c"}]}`},
		"a field like an export's": {`{"asctime":"2027-01-03 02:00:00","levelname":"INFO","message":"a","resource":"r","index":"i"}`},
		"a field called line":      {`{"timestamp":"2027-01-03T02:00:00Z","level":"info","event":"a","line":"12"}`},
		"a list of texts":          {`{"@t":"2027-01-03T02:00:00Z","@m":"a"}`, `{"@t":"2027-01-03T02:00:01Z","@m":"b","Items":[{"Text":"c"}]}`},
		"a table in the log":       {"2027-01-03 02:00:00 INFO columns:", "id,date,text", "2027-01-03 02:00:01 ERROR a"},
		"Ruby":                     {"W, [2027-01-03T02:00:00.100 #1]  WARN -- : a", "I, [2027-01-03T02:00:01.100 #1]  INFO -- : b"},
		"logger first":             {"x.Worker 2027-01-03 02:00:00 WARN a", "x.Fetcher 2027-01-03 02:00:01 INFO b"},
		"logfmt, time later":       {"logger=a ts=2027-01-03T02:00:00Z level=warn msg=a", "logger=b ts=2027-01-03T02:00:01Z level=info msg=b"},
		"one line per hour":        {"10:00:00 INFO a", "11:00:00 INFO b", "12:00:00 INFO c"},
		"a word like a column":     {"log", "rotated"},
		"a date in a payload":      {"2027-01-03 02:00:00 INFO a", "2027-01-03 02:00:01 INFO b", "2020-05-05 10:00:00 is the order's date", "2027-01-03 02:00:02 INFO c"},
		"concurrent threads":       {"2027-01-03 02:00:00.200 INFO a", "2027-01-03 02:00:00.100 INFO b", "panic: c"},
		"midnight":                 {"23:59:58 INFO a", "23:59:59 INFO b", "00:00:01 INFO c"},
		"end of summer time":       {"2026-10-25 02:59:00 INFO a", "2026-10-25 02:59:50 INFO b", "2026-10-25 02:00:05 INFO c", "2026-10-25 02:00:30 INFO d"},
		"a dump in other zone":     {"2027-01-03 02:00:00 INFO a", "2027-01-03 02:00:01 INFO b", "2027-01-02 21:05:00", "Full thread dump"},
	} {
		assert.Equal(t, lines, linesOf(t, lines...), name)
	}
}

func TestRequestIDsNameNoProcess(t *testing.T) {
	var lines []string
	for i := range 40 {
		lines = append(lines, fmt.Sprintf("req-%d 2027-01-03 02:00:%02d INFO a", i/3, i))
	}
	assert.Equal(t, lines, linesOf(t, lines...))
}

func TestPrefixesKeepProcessesApart(t *testing.T) {
	assert.Equal(t, []string{
		"a-0 app> 2027-01-03 02:00:00 INFO a", "a-10 app> 2027-01-03 02:00:01 INFO b", "a-0 app> Traceback (most recent call last):",
		"a-10 app> [sarama] 2027/01/03 02:00:02 c", `a-0 app>   File "x.py", line 1`, "a-0 app> KeyError: 'x'",
	}, linesOf(t,
		"a-0  app 2027-01-03 02:00:00 INFO a", "a-10 app 2027-01-03 02:00:01 INFO b", "a-0  app Traceback (most recent call last):",
		"a-10 app [sarama] 2027/01/03 02:00:02 c", `a-0  app   File "x.py", line 1`, "a-0  app", "a-0  app KeyError: 'x'",
	))
}

func TestLineNumbersAreCutFromAnyLayout(t *testing.T) {
	assert.Equal(t, []string{"[ main] Support INFO a", "b"}, linesOf(t, "     9\t[ main] Support INFO a", "    10\tb"))
}

func TestTracebacksSurviveTheirWrapping(t *testing.T) {
	want := []string{"2027-01-03 02:00:00 INFO a", tracebackStart, `  File "x.py", line 1`, "KeyError: 'x'"}
	for name, lines := range map[string][]string{
		"grep -n -A":  {"9:" + want[0], "--", "14:" + want[1], "15-" + want[2], "16-" + want[3]},
		"grep -Hn -A": {"a-1.log:9:" + want[0], "--", "a-1.log:14:" + want[1], "a-1.log-15-" + want[2], "a-1.log-16-" + want[3]},
		"Markdown": {
			"| 2027-01-03 02:00:00.001 | " + want[0] + " |", "| 2027-01-03 02:00:00.002 | " + want[1] + " |",
			"| 2027-01-03 02:00:00.003 | " + want[2] + " |", "| 2027-01-03 02:00:00.004 | " + want[3] + " |",
		},
		"Azure ContainerLog": {"TimeGenerated [UTC],LogEntry", "," + want[0], "," + want[1], "," + want[2], "," + want[3]},
	} {
		var got []string
		for _, line := range linesOf(t, lines...) {
			got = append(got, strings.TrimRight(strings.TrimPrefix(line, "a-1.log> "), " "))
		}
		assert.Equal(t, want, got, name)
	}
}

func TestRecordsNameTheirProcess(t *testing.T) {
	for export, want := range map[string]string{
		`[{"host":"node-1","service":"app","message":"a","tags":["env:prod","pod_name:app-0"]}]`:           "app-0 app> a",
		`[{"host":{"name":"node-1"},"kubernetes":{"pod":{"name":"app-0"}},"message":"a","tags":["x"]}]`:    "app-0> a",
		`{"result":[{"stream":{"pod":"app-0","container":"app"},"values":[["1798941600000000000","a"]]}]}`: "app-0 app> a",
	} {
		assert.Equal(t, []string{want}, linesOf(t, export))
	}
}

func TestNewestFirstAcrossMidnight(t *testing.T) {
	want := []string{"23:59:58 INFO a", "23:59:59 ERROR b", "\tat x.Y.z(Y.java:1)", "00:00:01 INFO c"}
	assert.Equal(t, want, linesOf(t, want[3], want[2], want[1], want[0]), "reversed by line")
	assert.Equal(t, want, linesOf(t, want[3], want[1], want[2], want[0]), "reversed by entry")
}

func TestExportsAsPeopleSaveThem(t *testing.T) {
	want := []string{"2027-01-03 02:00:00 INFO a, b", "2027-01-03 02:00:01 INFO c", "2027-01-03 02:00:02 INFO d"}
	for name, rows := range map[string][]string{
		"title and empty rows": {"Exported logs,,", "", "Date , Message,", "2027-01-03T02:00:00Z,\"" + want[0] + "\",", ",,", "," + want[1], "," + want[2]},
		"spaces":               {"time, message", `1798941600000, "` + want[0] + `"`, "1798941601000, " + want[1], "1798941602000, " + want[2]},
		"JSON in a fence":      {"$ aws logs get-log-events", "```json", `["` + strings.Join(want, `", "`) + `"]`, "```"},
		"unquoted":             {"time,message", "1798941600000," + want[0], "1798941601000," + want[1], "1798941602000," + want[2]},
		"rounded times":        {"timestamp\tmessage", "1.79894E+12\t" + want[2], "1.79894E+12\t" + want[1], "1.79894E+12\t" + want[0]},
		"only messages":        {"@message", `"` + want[2] + `"`, want[1], `"` + want[0] + `"`},
	} {
		assert.Equal(t, want, linesOf(t, rows...), name)
	}
}

func TestBrokenExportsYieldWhatTheyHave(t *testing.T) {
	const first = `{"log":"a\n","time":"2027-01-03T02:00:00Z"}`
	assert.Equal(t, []string{"a", "not JSON", first}, linesOf(t, first, "not JSON", first))
	assert.Len(t, linesOf(t, first, "[2027-01-03 02:00:00] INFO b"), 2)
	failure := errors.New("the disk has failed")
	for want, input := range map[error]io.Reader{
		errIncompleteJSON: strings.NewReader("[" + first + `,{"log":"b`),
		errDeepJSON:       strings.NewReader("[" + first + "," + strings.Repeat("[", 2*maxSkippedDepth) + strings.Repeat("1,", maxToken)),
		errUnclosedQuote:  strings.NewReader("time,message\n,a\n,\""),
		failure:           io.MultiReader(strings.NewReader("a\n"), iotest.ErrReader(failure)),
	} {
		lines, _, err := unwrapped(input)
		assert.ErrorIs(t, err, want)
		assert.Equal(t, []string{"a"}, lines[:min(len(lines), 2)], want)
	}
}

func TestSpacedCellsKeepTheirTabs(t *testing.T) {
	assert.Equal(t, []string{"a", "\tat x.Y.z(Y.java:1)"}, linesOf(t, "time, message", ", a", ", \tat x.Y.z(Y.java:1)"))
}

func TestTableWithCarriageReturnsIsRejected(t *testing.T) {
	_, summary, err := unwrapped(strings.NewReader("time,message\r,\"a\nb\"\r,c\r"))
	require.NoError(t, err)
	assert.True(t, summary.IsBinary)
}

// timedLines yields lines of 1 KiB whose times differ by a step.
type timedLines struct {
	left    int
	at      time.Time
	step    time.Duration
	pending bytes.Buffer
}

func (l *timedLines) Read(b []byte) (int, error) {
	if l.pending.Len() == 0 && l.left > 0 {
		l.left--
		l.at = l.at.Add(l.step)
		fmt.Fprintf(&l.pending, "%s INFO %-998d\n", l.at.Format(time.DateTime), l.left)
	}
	return l.pending.Read(b)
}

func TestInputPastTheSortLimit(t *testing.T) {
	const total = maxSorted>>10 + 1000
	start := time.Date(2027, 1, 3, 2, 0, 0, 0, time.UTC)
	lines, summary, err := unwrapped(&timedLines{left: total, at: start, step: time.Second})
	require.NoError(t, err)
	assert.Equal(t, Summary{IsUnsorted: true}, summary)
	assert.Len(t, lines, total)
	assert.IsIncreasing(t, lines)

	lines, summary, err = unwrapped(&timedLines{left: total, at: start, step: -time.Second})
	require.NoError(t, err)
	assert.Equal(t, Summary{IsCut: true}, summary)
	assert.Greater(t, len(lines), total*8/10)
	assert.Contains(t, lines[len(lines)-1], "2027-01-03 01:59:59", "the newest lines are kept")
	assert.IsIncreasing(t, lines)
}

func sampleLines() []logforms.Line {
	at := time.Date(2027, 1, 3, 2, 0, 0, 0, time.UTC)
	return []logforms.Line{
		{At: at, Text: "2027-01-03 02:00:00,000 INFO started"}, {At: at.Add(time.Second), Text: `{"level":"warn","msg":"slow","topic":"t"}`},
		{At: at.Add(time.Minute), Text: "2027-01-03 02:01:00,000 ERROR failed"}, {At: at.Add(time.Minute), Text: "\tat x.Y.z(Y.java:1)"},
	}
}

func FuzzUnwrap(f *testing.F) {
	for _, form := range logforms.All() {
		f.Add(form.Write(sampleLines()))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		var r Reader
		_ = Walk(Input{Reader: bytes.NewReader(content)}, func(_ string, text io.Reader) error { // most inputs are invalid
			_, err := r.Read(io.LimitReader(text, 1<<20), func(l *Line) {
				require.LessOrEqual(t, len(l.Text), MaxLine)
				require.NotContains(t, string(bytes.TrimSuffix(l.Text, []byte("\n"))), "\n")
			})
			return err
		})
	})
}

func BenchmarkRead(b *testing.B) {
	var lines []logforms.Line
	for i := range 5000 {
		for _, l := range sampleLines() {
			lines = append(lines, logforms.Line{At: l.At.Add(time.Duration(i) * time.Hour), Text: l.Text})
		}
	}
	for _, form := range logforms.All() {
		if form.Name != "gcloud.json" && form.Name != "datadog.csv" && form.Name != "stern-timestamps.log" {
			continue
		}
		b.Run(form.Name, func(b *testing.B) {
			content := form.Write(lines)
			b.SetBytes(int64(len(content)))
			b.ReportAllocs()
			var r Reader
			for b.Loop() {
				_, err := r.Read(bytes.NewReader(content), func(*Line) {})
				require.NoError(b, err)
			}
		})
	}
}

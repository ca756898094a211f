package applog

import (
	"bytes"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/internal/logs/unwrap"
	"github.com/kraftside/kraftside/test/harness/logforms"
)

// collect dates each line by its own timestamp, or else by the one before it. All lines of a stack trace then have the same time.
func collect(t *testing.T, path string) (lines []logforms.Line) {
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	var at time.Time
	for text := range bytes.Lines(content) {
		if own, n := logline.ParseTime(text); n > 0 {
			at = time.UnixMilli(own.At).UTC()
		}
		lines = append(lines, logforms.Line{At: at, Text: strings.TrimSuffix(string(text), "\n")})
	}
	return lines
}

// analyze reads a file for the group of testdata/faults. It returns the facts, and the report without the names of the sources.
func analyze(t *testing.T, content []byte) (facts.Facts, *Report) {
	stalledAt := time.Date(2027, 1, 3, 2, 0, 23, 0, time.UTC)
	group := stalledGroup("billing", "invoices", 0, 84, stalledAt.UnixMilli())
	logs := New(NewSubject("billing", group, nil, stalledAt.Add(5*time.Minute)))
	require.NoError(t, unwrap.Walk(unwrap.Input{Reader: bytes.NewReader(content)}, func(name string, text io.Reader) error {
		return logs.Read(name, text, time.Time{})
	}))
	result := logs.Finish(time.UTC)
	report := result.Report(nil, utc, true)
	for i := range report.Quotes {
		report.Quotes[i].Source = ""
	}
	for i := range report.Patterns {
		report.Patterns[i].Source = ""
	}
	return result.Facts, report
}

// TestFormsGiveTheSameAnswer checks three faults in every form. test/replay/scenarios does the same with the logs of real applications.
func TestFormsGiveTheSameAnswer(t *testing.T) {
	for name, want := range map[string]facts.Kind{"undecodable": facts.DeserializerFailed, "poll-timeout": facts.PollTimeout, "crash": facts.Failed} {
		lines := collect(t, "testdata/faults/"+name+".log")
		for _, form := range logforms.All() {
			control := logforms.Plain
			if form.HasTimes {
				control = logforms.Stamped
			}
			wantFacts, wantReport := analyze(t, control(lines))
			require.Equal(t, want, wantReport.Quotes[0].Kind, name)
			gotFacts, gotReport := analyze(t, form.Write(lines))
			assert.Equal(t, wantFacts, gotFacts, "%s as %s", name, form.Name)
			assert.Equal(t, wantReport, gotReport, "%s as %s", name, form.Name)
		}
	}
}

func TestStructuredRecordsKeepTheirFields(t *testing.T) {
	const at, stack = `"2027-01-03T02:05:00Z"`, `"com.shop.LedgerException: closed\n\tat com.shop.Ledger.book(Ledger.java:7)"`
	const position = `"topic":"invoices","partition":0,"offset":84`
	for name, export := range map[string]string{
		"Google Cloud": `[{"timestamp":` + at + `,"severity":"ERROR","jsonPayload":{"message":"cannot book",` + position + `,"stack_trace":` + stack + `}}]`,
		"Datadog": `{"data":[{"attributes":{"timestamp":` + at + `,"status":"error","message":"cannot book",` +
			`"attributes":{` + position + `,"error":{"stack":` + stack + `}}}}]}`,
		"Elasticsearch": `{"hits":{"hits":[{"_source":{"@timestamp":` + at + `,"log":{"level":"ERROR","offset":5},"message":"cannot book",` +
			position + `,"error":{"type":"com.shop.LedgerException","message":"closed"}}}]}}`,
		"Kibana": "@timestamp,log.level,message,topic,partition,offset,error.stack_trace\n" +
			`"Jan 3, 2027 @ 02:05:00.000",ERROR,cannot book,invoices,0,84,com.shop.LedgerException: closed`,
	} {
		got, report := analyze(t, []byte(export))
		if assert.NotEmpty(t, report.Quotes, name) {
			assert.EqualValues(t, 84, got.Events[0].Offset, name)
			assert.Equal(t, []string{"cannot book", "LedgerException: closed"}, report.Quotes[0].Lines, name)
		}
	}
}

func TestWrapperInAnotherZoneDatesTheLinesWithoutATime(t *testing.T) {
	lines := collect(t, "testdata/faults/crash.log")
	table := "@timestamp,message\n"
	for _, l := range lines {
		table += l.At.Add(time.Hour).Format(`"Jan 2, 2006 @ 15:04:05.000","`) + strings.ReplaceAll(l.Text, `"`, `""`) + "\"\n"
	}
	want, _ := analyze(t, logforms.Stamped(lines))
	got, _ := analyze(t, []byte(table))
	assert.Equal(t, want, got)
}

func TestUnknownFormsAreReported(t *testing.T) {
	const note = "Errors in app.log may have been missed: no timestamp or level was recognized in "
	for log, want := range map[string]string{
		"Zeit;Zeile\n3 Uhr;Fehler bei orders-1 im Verbraucher mit token=abc123\n": "2 of its 2 lines, such as: 3 Uhr;Fehler bei orders-1 im Verbraucher mit token=***",
		"[\n  {\n    \"when\": 5,\n    \"what\": \"a failure\"\n  }\n]\n":         `6 of its 6 lines, such as: "what": "a failure"`,
		`{"time":"2027-01-02T00:03:00Z","payload":"a failure"}`:                   `1 of its 1 line, such as: {"time":"2027-01-02T00:03:00Z","payload":"a failure"}`,
		"---\ninsertId: x0\nseverity: ERROR\ntextPayload: the consumer has stopped\ntimestamp: '2027-01-02T00:03:00Z'\n": "4 of its 5 lines, " +
			"such as: textPayload: the consumer has stopped",
	} {
		assert.Contains(t, report(t, log).Notes, note+want)
	}
	assert.Contains(t, report(t, "Date,Host\n2027-01-02T00:03:00Z,a\n").Notes[0], "is a table without a column such as message")
	withBanner := strings.Repeat(" =====|_|======\n", 5) + started + every(joinedAt, now, "INFO GET /health 200")
	assert.Empty(t, report(t, withBanner).Notes)
	assert.NotContains(t, read(t, billing(), "secret text\n").Finish(nil).Report(nil, utc, false).Notes[0], "secret")
}

func TestOtherFilesBesideALogAreNotSampled(t *testing.T) {
	logs := New(billing())
	require.NoError(t, logs.Read("all.zip:app.log", strings.NewReader(started), time.Time{}))
	require.NoError(t, logs.Read("all.zip:.pgpass", strings.NewReader("db:5432:shop:billing:hunter2\n"), time.Time{}))
	notes := strings.Join(logs.Finish(nil).Report(nil, utc, true).Notes, "\n")
	assert.Contains(t, notes, "Errors in all.zip:.pgpass may have been missed")
	assert.NotContains(t, notes, "hunter2")
}

func TestLogsThatAreTooLargeToSortAreReported(t *testing.T) {
	padding := "INFO " + strings.Repeat("x", 60<<10)
	large := every(now.Add(-3*time.Hour), now, padding)
	assert.Empty(t, report(t, large).Notes)
	assert.Contains(t, report(t, large+started).Notes[0], "app.log is not in order of time, and is too large to sort")
	lines := strings.SplitAfter(large, "\n")
	slices.Reverse(lines)
	assert.Regexp(t, `^app.log starts with its newest line, .* its first \d+ lines were read`, report(t, strings.Join(lines, "")).Notes[0])
}

func TestJoinInTheNextRotatedFileEndsAnError(t *testing.T) {
	timeout := started + once(onset, "WARN [Consumer clientId=billing-1, groupId=billing] consumer poll timeout has expired.")
	rejoin := once(onset.Add(time.Minute), joinOf("1", "billing"))
	for names, isFinal := range map[[2]string]bool{
		{"a.zip:app.log.1.gz", "a.zip:app.log"}: false, {"app-2027-01-01.3.log", "app.log"}: false, {"app-0.log", "app-1.log"}: true,
	} {
		logs := New(billing())
		require.NoError(t, logs.Read(names[1], strings.NewReader(rejoin), time.Time{}))
		require.NoError(t, logs.Read(names[0], strings.NewReader(timeout), time.Time{}))
		assert.Equal(t, isFinal, logs.Finish(nil).Facts.Events[0].IsFinal, names)
	}
}

func TestFilesShareTheNoteAboutTheirZone(t *testing.T) {
	logs := New(billing())
	for _, name := range []string{"a.log", "b.log"} {
		require.NoError(t, logs.Read(name, strings.NewReader(onset.Format(time.DateTime)+" INFO started"), time.Time{}))
	}
	notes := logs.Finish(nil).Report(nil, utc, true).Notes
	require.Len(t, notes, 1)
	assert.Contains(t, notes[0], "The times in a.log and b.log were read as ")
}

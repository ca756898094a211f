package applog

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/convert"
	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// The scenarios in test/replay/scenarios have the output of real applications. These tests cover what those do not.

// billing has been stalled at offset 90 of orders-1 since onset. Its members joined generation 7 at joinedAt.
var (
	now      = time.Date(2027, 1, 2, 0, 4, 0, 0, time.UTC)
	onset    = now.Add(-6 * time.Minute)
	joinedAt = now.Add(-time.Hour)
	utc      = humanize.Clock{Now: now, Zone: time.UTC}
)

func stalledGroup(id, topic string, partition int32, offset, since int64) *api.Group {
	return &api.Group{
		Group: id, SubscribedTopics: []string{topic},
		Members: []api.Member{{MemberID: "m-1", ClientID: "billing-1", ClientHost: "/10.0.0.1"}, {MemberID: "m-2", ClientID: "billing-2", ClientHost: "/10.0.0.2"}},
		Lag:     &api.GroupLag{Partitions: []api.PartitionLag{{Topic: topic, Partition: partition, CommittedOffset: offset, Members: []string{"m-1"}}}},
		Diagnosis: &api.Diagnosis{Findings: []api.Finding{
			{Kind: "stuck", Severity: "critical", Since: new(api.Time(since)), Partitions: api.Assignment{topic: {partition}}},
		}},
	}
}

func billing() *Subject {
	g := stalledGroup("billing", "orders", 1, 90, onset.UnixMilli())
	g.Lag.Partitions = append(g.Lag.Partitions, api.PartitionLag{Topic: "orders", Partition: 0, CommittedOffset: 300, Members: []string{"m-2"}})
	return NewSubject("billing", g, []api.Rebalance{{Epoch: 7, StartedAt: api.Time(joinedAt.UnixMilli())}}, now)
}

func read(t testing.TB, s *Subject, texts ...string) *Logs {
	logs := New(s)
	for _, text := range texts {
		require.NoError(t, logs.Read("app.log", strings.NewReader(text), time.Time{}))
	}
	return logs
}

func report(t *testing.T, texts ...string) *Report {
	return read(t, billing(), texts...).Finish(nil).Report(nil, utc, true)
}

// every returns an entry for every 10 s in a period. A # in the text is replaced by a counter.
func every(from, until time.Time, text string) string {
	var log strings.Builder
	for i, at := 0, from; !at.After(until); i, at = i+1, at.Add(10*time.Second) {
		fmt.Fprintln(&log, at.Format("2006-01-02T15:04:05.000Z"), strings.ReplaceAll(text, "#", fmt.Sprint(i)))
	}
	return log.String()
}

func once(at time.Time, text string) string { return every(at, at, text) }

func joinOf(member, group string) string {
	return fmt.Sprintf("INFO [Consumer clientId=billing-%s, groupId=%s] Successfully joined group with generation Generation{generationId=7, "+
		"memberId='m-%[1]s', protocol='range'}", member, group)
}

var started = once(joinedAt, joinOf("1", "billing"))

func TestOngoingErrorPrecedesABurst(t *testing.T) {
	const disconnect = "INFO [Consumer clientId=c, groupId=billing] Cancelled in-flight API_VERSIONS request due to node 1 being disconnected"
	burst := strings.Repeat(once(onset, disconnect), 6)
	quotes := report(t, started+burst+every(onset.Add(10*time.Second), now, "ERROR a.Committer - Failed to commit offsets")).Quotes
	require.Len(t, quotes, 2)
	assert.Contains(t, quotes[0].Lines[0], "Failed to commit offsets")
}

func TestWhatIsQuoted(t *testing.T) {
	const failure = "ERROR a.Store - request # failed for customer c#"
	chatter := every(joinedAt, now, "INFO GET /health 200")
	for name, c := range map[string]struct {
		log   string
		count int64
	}{
		"from the onset":       {every(onset, now, failure), 37},
		"after an old run":     {every(joinedAt, joinedAt.Add(time.Minute), failure) + every(onset, now, failure), 37},
		"out of order":         {every(onset.Add(3*time.Minute), now, failure) + every(onset, onset.Add(170*time.Second), failure), 37},
		"all along":            {every(joinedAt, now, failure), 0},
		"stopped before":       {every(joinedAt, onset.Add(-5*time.Minute), failure), 0},
		"stopped since":        {every(onset, onset.Add(time.Minute), failure), 0},
		"only once":            {once(onset, failure), 0},
		"routine":              {every(onset, now, "INFO no error occurred"), 0},
		"in another partition": {every(onset, now, "WARN Not authorized to read from partition orders-0."), 0},
		"of another group":     {every(onset, now, "WARN [Consumer clientId=c, groupId=audit] Not authorized to read from partition orders-1."), 0},
		"at the offset, once":  {once(onset, "WARN cannot handle orders-1@90"), 1},
	} {
		quotes := report(t, started+c.log+chatter).Quotes
		if c.count == 0 {
			assert.Empty(t, quotes, name)
		} else if assert.Len(t, quotes, 1, name) {
			assert.Equal(t, []int64{c.count, onset.UnixMilli()}, []int64{quotes[0].Count, int64(quotes[0].Since)}, name)
		}
	}
}

func TestPositions(t *testing.T) {
	exact, inPartition, none := position{"orders", 1, 90}, position{"orders", 1, -1}, position{offset: -1}
	s := read(t, billing(), "x").streams[0]
	for line, want := range map[string]position{
		"for partition orders-1 at offset 90. If": exact, "orders-1@90": exact, "orders/1/90: x": exact, "orders [1] at offset 90": exact,
		"orders[1]@90": exact, `{"topic":"orders","partition":1,"offset":"90"}`: exact, "Topic=orders Partition=1 Offset=90": exact,
		"offset 90 of partition 1": exact, "record at offset 90": exact, "Seeking to offset 90 for partition orders-1": exact,
		"while consuming orders/1: EOF": inPartition,
		"orders-1@89":                   none, "orders-7@90": none, "orders-1-retry at offset 90": none, "all-orders-1@90": none, "orders.dlq-1@90": none,
		"for partition payments-1 at offset 90": none, "payments [1] at offset 90": none, "topic=payments partition=1 offset=90": none,
		"record at offset 91": none, "90 orders failed": none, "cache node orders-1 is slow": none, "GET http://orders:1/x failed": none, "GET /orders/1 failed": none, "malformed JSON at byte offset 90": none,
	} {
		s.folded = logentry.AppendFolded(nil, []byte(line))
		assert.Equal(t, want, s.findPosition([]byte(line)), line)
	}
}

// TestWhatIsNotAFact has lines that resemble an error of the consumer, a failure at the stalled offset, or a crash.
func TestWhatIsNotAFact(t *testing.T) {
	for _, text := range []string{
		"ERROR LoggingProducerListener - Exception thrown when sending\norg.apache.kafka.common.errors.TopicAuthorizationException: x",
		"ERROR kafka: TopicAuthorizationException: Not authorized to access topics: [audit]",
		"ERROR delivery failed: KafkaError{code=TOPIC_AUTHORIZATION_FAILED}", "WARN GET /list?offset=900: offset out of range",
		"ERROR unable to decompress invoice.zip", "WARN image too large or too small", "INFO Pausing partitions maintenance job",
		"ERROR redis: failed to dial after 5 attempts", "ERROR SSL handshake failed with audit.example.com:443", "WARN invalid group id 17",
		"ERROR unsupported version 3 of the event in topic orders", "ERROR Task exception was never retrieved\nfuture: <Task finished coro=<refresh() done>",
		"processed topic=orders partition=1 offset=90 error=<nil>", "shop eu prod a1 b2 INFO done orders-1@90 errors=0",
		"WARN customer has no phone number topic=orders partition=1 offset=90", "ERROR failed to parse orders-1@95 consumer_group=audit",
		"WARN Skipping record due to RecordDeserializationException in partition orders-1 at offset 95", "CRITICAL disk usage 91%",
		"WARNING retrying\nTraceback (most recent call last):\n  File \"a.py\", line 1, in fetch\nKeyError: 'id'",
		"Exception in thread \"http-request-handler-3\" java.lang.IllegalStateException: x",
	} {
		for _, e := range read(t, billing(), started+every(onset, now, text)).Finish(nil).Facts.Events {
			isHarmless := isGeneral(e.Kind) || e.Kind == facts.DeserializerFailed || e.Kind == facts.OtherGroup
			assert.True(t, isHarmless && e.Topic == "" && !e.IsCrash, "%s: %+v", text, e)
		}
	}
}

func TestFacts(t *testing.T) {
	const atLaterOffset = "ERROR failed to parse orders-1@95"
	longTrace := strings.Repeat(`\n\tat a.B.run(B.java:7)`, 200)
	for log, want := range map[string]string{
		started + every(onset, now, atLaterOffset):                                                  "undecodable 95",
		every(onset, now, atLaterOffset):                                                            "undecodable 95 anonymous",
		every(onset, now, "ERROR failed to parse orders-1@90"):                                      "undecodable 90",
		started + once(joinedAt, joinOf("1", "audit")) + started + every(onset, now, atLaterOffset): "undecodable 95 anonymous",
		started + every(onset, now, "ERROR orders-1@90: SSL handshake failed"):                      "dependencyFailed 90",
		started + once(onset, "ERROR Application run failed"):                                       "failed -1 crash",
		started + once(onset, "FATAL no database"):                                                  "failed -1 crash",
		started + once(onset, "FATAL no cache") + once(now, "INFO x"):                               "failed -1",
		"INFO billing \x00\x00\n" + strings.Repeat(started, 3) + once(onset, `{"level":"ERROR","stack":"a.BException: x`+longTrace+`","topic":"orders","partition":1,"offset":90}`): "failed 90",
	} {
		e := read(t, billing(), log).Finish(nil).Facts.Events[0]
		assert.Equal(t, want, fmt.Sprint(e.Kind, " ", e.Offset, map[bool]string{true: " anonymous"}[e.IsAnonymous], map[bool]string{true: " crash"}[e.IsCrash]), "%.300s", log)
	}
}

func TestTraces(t *testing.T) {
	for name, c := range map[string]struct {
		text    string
		kind    facts.Kind
		lines   []string
		isCrash bool
	}{
		"Java": {"ERROR a.B - cannot store\njava.lang.IllegalStateException: x\n\tat a.B.run(B.java:7)\n" +
			"Caused by: java.net.ConnectException: ERROR: Connection refused\n\t... 3 more",
			facts.DependencyFailed, []string{"cannot store", "ConnectException: ERROR: Connection refused"}, false},
		"Python": {"ERROR:root:cannot store\nTraceback (most recent call last):\n  File \"a.py\", line 1, in f\n    log.error(x)\nKeyError: 'id'\n\n" +
			"During handling of the above exception, another exception occurred:\n\nTraceback (most recent call last):\n  File \"a.py\"\nValueError: y",
			facts.Failed, []string{"cannot store", "KeyError: 'id'"}, false},
		"JSON": {`{"level":"ERROR","message":"cannot store","stack_trace":"a.b.OuterException: x\n\tat a.B.run(B.java:7)\nCaused by: a.b.InnerException: y"}`,
			facts.Failed, []string{"cannot store", "InnerException: y"}, false},
		".NET": {"fail: Shop.Worker[0]\n      cannot store\n      System.IO.IOException: x\n         at Shop.Worker.Run()",
			facts.Failed, []string{"cannot store", "System.IO.IOException: x"}, false},
		"Go panic": {"panic: no database\n\ngoroutine 1 [running]:\nmain.main()\n\t/app/main.go:7 +0x1d\nexit status 2",
			facts.Failed, []string{"no database"}, true},
		"Node.js": {"Error: no database\n    at main (/app/a.js:7:1) {\n  code: 1\n}\n\nNode.js v22.1.0", facts.Failed, []string{"Error: no database"}, true},
		"another thread": {"Exception in thread \"timer\" java.lang.IllegalStateException: x\n\tat a.B.run(B.java:7)",
			facts.Failed, []string{`Exception in thread "timer" IllegalStateException: x`}, false},
		"schema registry": {"ERROR x\norg.apache.kafka.common.errors.RecordDeserializationException: Error deserializing VALUE for partition " +
			"orders-1 at offset 90\nCaused by: java.net.ConnectException: Connection refused", facts.DependencyFailed,
			[]string{"RecordDeserializationException: Error deserializing VALUE for partition orders-1 at offset 90", "ConnectException: Connection refused"}, false},
	} {
		log := started
		for at := onset; at.Before(now); at = at.Add(30 * time.Second) { // with the prefixes of kubectl, and between the lines of another pod
			for line := range strings.Lines(c.text) {
				log += "[pod/a/app] " + once(at, strings.TrimSuffix(line, "\n")) + "[pod/b/app] " + once(at, "INFO chatter")
			}
		}
		result := read(t, billing(), log).Finish(nil)
		quotes := result.Report(nil, utc, true).Quotes
		if assert.Len(t, quotes, 1, name) {
			assert.Equal(t, []any{c.kind, c.lines, int64(12), "a", c.isCrash},
				[]any{quotes[0].Kind, quotes[0].Lines, quotes[0].Count, quotes[0].Source, result.Facts.Events[0].IsCrash}, name)
		}
	}
}

func TestZoneIsDerivedFromAJoin(t *testing.T) {
	for _, offset := range []time.Duration{-8 * time.Hour, 0, 330 * time.Minute, 13 * time.Hour} {
		for _, layout := range []string{"2006-01-02 15:04:05,000", "15:04:05.000", "Jan _2 15:04:05"} {
			zone := time.FixedZone("", int(offset.Seconds()))
			log := fmt.Sprintln(joinedAt.Add(3*time.Second).In(zone).Format(layout), joinOf("1", "billing"))
			for at := onset; at.Before(now); at = at.Add(time.Minute) { // UTC passes midnight
				log += fmt.Sprintln(at.In(zone).Format(layout), "ERROR cannot store")
			}
			for _, given := range []*time.Location{nil, zone, time.FixedZone("", 3600)} {
				got := read(t, billing(), log).Finish(given).Report(nil, utc, true)
				require.Len(t, got.Quotes, 1, log)
				assert.Equal(t, api.Time(onset.UnixMilli()), got.Quotes[0].Since, log)
				assert.Equal(t, given != nil && given != zone, len(got.Notes) > 0, "%s%v", log, got.Notes)
			}
		}
	}
}

func TestNotes(t *testing.T) {
	defer func(zone *time.Location) { time.Local = zone }(time.Local)
	time.Local = time.UTC
	const wanted = "the log of billing-1 (10.0.0.1)."
	const isNotText = "app.log is not UTF-8 text with LF or CRLF line endings. Pass a log or a thread dump, " +
		"which may be gzipped or in a zip or tar archive."
	for log, want := range map[string]string{
		"":                                "app.log is empty.",
		"PK\x03\x04\x00\x00\x00":          isNotText,
		"INFO a\rINFO b\r":                isNotText,
		once(now, joinOf("1", "audit")):   "app.log was ignored, because it is from group audit. Pass " + wanted,
		once(now, joinOf("2", "billing")): "app.log is from billing-2 (10.0.0.2), which owns none of the affected partitions. Pass " + wanted,
		"%3|1798848000.000|FAIL|audit#consumer-1| x": "app.log was ignored, because it is from client audit, which is not a member. Pass " + wanted,
		started:             "The log ends at 2027-01-01 23:04:00 UTC, and the problem began at about 2027-01-01 23:58:00 UTC. If it is not current, pass " + wanted,
		once(now, "INFO x"): "The log begins at 00:04:00 UTC, but the problem began at about 2027-01-01 23:58:00 UTC.",
		"INFO:root:x":       "The log has no timestamps, so its errors may be old. kubectl logs --timestamps adds them.",
		"2027-01-02 01:50:00 INFO x\n2027-01-02 02:03:50 INFO x": "The times in app.log were read as UTC+02:00. If that is wrong, add --client-log-zone.",
	} {
		assert.Equal(t, []string{want}, report(t, log).Notes, log)
	}
	assert.Empty(t, report(t, started+once(now, "INFO x"), once(now, joinOf("1", "audit"))).Notes)
}

func TestJavaSettings(t *testing.T) {
	values := "INFO ConsumerConfig values: \n\tgroup.id = %s\n\tmax.poll.interval.ms = 300000\n\tmax.poll.records = %d\n (a.B)"
	got := report(t, once(joinedAt, fmt.Sprintf(values, "billing", 500))+once(joinedAt, "INFO Kafka version: 3.9.1")+once(joinedAt, fmt.Sprintf(values, "audit", 1)))
	assert.Equal(t, []any{"Java 3.9.1", int64(500), int64(300000)}, []any{got.Library, got.PollRecords, got.PollIntervalMs})
}

func TestPastProblem(t *testing.T) {
	s, from := billing(), joinedAt.Add(10*time.Minute)
	s.During(api.Time(from.UnixMilli()), api.Time(from.Add(5*time.Minute).UnixMilli()))
	const failure = "ERROR disk full at orders-1@12"
	log := started + every(from, from.Add(5*time.Minute), failure) + every(onset, now, failure) + every(onset, now, "ERROR other")
	quotes := read(t, s, log).Finish(nil).Report(nil, utc, true).Quotes
	require.Len(t, quotes, 1)
	assert.Equal(t, []any{int64(31), []string{failure[6:]}, true}, []any{quotes[0].Count, quotes[0].Lines, quotes[0].IsLinked})
}

func TestQuotesAreMaskedAndEscaped(t *testing.T) {
	for _, line := range []string{
		"password=hunter2 x", `"apiKey": "hunter2"`, `{\"client_secret\":\"hunter2\"}`, "postgres://app:hunter2@db/shop", "redis://:hunter2@db",
		"amqp://app:p@ss/hunter2@db", "app:hunter2@tcp(db:3306)/shop", "Authorization: Bearer hunter2", "Authorization: [Basic hunter2]",
		`required username="a" password="hunter 2 hunter2";`, "sasl.password = hunter2", "'token': 'hunter2'", "--db-password hunter2",
		"?sig=hunter2&x=1", "eyJhbGciOiJIUzI1NiJ9.hunter2.c2ln", "-----BEGIN PRIVATE KEY----- hunter2", "ghp_hunter2aaaaaaaaaaaaaaaa",
		"key hunter2Qm9vazEyMzQ1Njc4OTBhYmNkZWZnaGlqaw==", "DB_PASS=hunter2", "PWD=hunter2;", "Cookie: session=hunter2",
		"[('Authorization', b'hunter2'), ('api-key', 'hunter2')]", "<password>hunter2</password>", "jdbc:oracle:thin:scott/hunter2@db",
		"https://hunter2@example.com", "curl -u admin:hunter2", "Basic YWRhunter2", "/a?key=hunter2&auth=hunter2", "passwd%3Dhunter2",
		"Cookie: a=b; session=hunter2", "InvalidTokenException: password=hunter2",
		strings.Repeat("x ", 502) + "amqp://app:hunter2andmore@db",
	} {
		assert.NotContains(t, quote(line[:min(len(line), logentry.MaxKept)]), "hunter2", line)
	}
	for _, line := range []string{
		"Authentication failed: Invalid username or password", "KeyError: 'DATABASE_URL'", "Unexpected token '<'", "A.b (SecretStore.java:7)",
		"TopicAuthorizationException: Not authorized", "TOPIC_AUTHORIZATION_FAILED: Not authorized", "https://example.com/a/@b",
	} {
		assert.Equal(t, line, quote(line))
	}
	assert.NotContains(t, quote("a\x1b]0;b\x07\u202e\U000e0041"), "\x1b")
	assert.Equal(t, strings.Repeat("word ", 15)+"..."+strings.Repeat(" word", 10), quote(strings.Repeat("word ", 200)))
}

// Only the names that the cluster has supplied may reach a sidecar, and only an exception's class may be shown without quotes.
func TestNoTextLeaves(t *testing.T) {
	dump, err := os.ReadFile("testdata/jstack.txt")
	require.NoError(t, err)
	log := "[pod/private/app] " + once(now, joinOf("1", "private")) + started + every(onset, now, "ERROR private orders-1@90\nprivate.LedgerException: private")
	result := read(t, billing(), log, strings.ReplaceAll(string(dump), "Ledger", "Private")).Finish(nil)
	require.Contains(t, fmt.Sprint(result.Report(nil, utc, true)), "Private.")
	facts, err := json.Marshal(convert.ClientFacts(&result.Facts))
	require.NoError(t, err)
	assert.NotRegexp(t, "(?i)private|LedgerException", string(facts))
	report, err := json.Marshal(result.Report(nil, utc, false))
	require.NoError(t, err)
	assert.NotRegexp(t, "(?i)private", string(report))
	assert.Contains(t, string(report), `"exception":"LedgerException"`)
}

// hostile yields an endless variety of sources, errors, groups and threads, in long lines.
type hostile struct {
	n       int
	pending []byte
}

func (h *hostile) Read(b []byte) (int, error) {
	if h.n++; len(h.pending) == 0 {
		word := strings.Map(func(r rune) rune { return r - '0' + 'a' }, fmt.Sprint(h.n))
		h.pending = fmt.Appendf(nil, "[pod/p%d/app] ERROR %s %s\n[pod/p%[1]d/app] a.%[2]sException: %[3]s\n"+
			"[pod/p%[1]d/app] \"%[2]s%[3]s\" #1 prio=5\n[pod/p%[1]d/app] \tat a.%[3]s(%[3]s)\n[pod/p%[1]d/app] INFO [Consumer clientId=c, groupId=%[2]s%[3]s]\n",
			h.n%5000, word, strings.Repeat("x", 1100))
	}
	n := copy(b, h.pending)
	h.pending = h.pending[n:]
	return n, nil
}

func TestMemoryIsBounded(t *testing.T) {
	logs := New(billing())
	require.NoError(t, logs.Read("app.log", io.LimitReader(new(hostile), 60<<20), time.Time{}))
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	assert.Less(t, stats.HeapAlloc, uint64(18<<20))
	assert.LessOrEqual(t, len(logs.Finish(nil).Facts.Events), facts.MaxEvents)
}

func FuzzRead(f *testing.F) {
	paths, err := filepath.Glob("testdata/*/*.log")
	require.NoError(f, err)
	for _, path := range append(paths, "testdata/jstack.txt", "testdata/py-spy.txt", "testdata/goroutines.txt") {
		content, err := os.ReadFile(path)
		require.NoError(f, err)
		f.Add(string(content[:min(len(content), 1500)]))
	}
	f.Add("\"a\" #1\n\tat a.B.c(B.java:1)\n\t- waiting to lock <0x1>\nFound one Java-level deadlock:\n\"a\":\n  which is held by \"a\"\nFound 1 deadlock.")
	f.Add(started + every(now.Add(-30*time.Second), now, "ERROR orders-1@90 password=x"))
	f.Add(once(earlier, "INFO took 5ms, status 200") + every(now.Add(-30*time.Second), now, `INFO took 1m3s, status 401 "a b"`))
	f.Fuzz(func(t *testing.T, text string) {
		got := report(t, text)
		alone := read(t, NewSubjectAlone("", now), text).Finish(nil).ReportAlone(0, utc, true)
		got.Quotes, got.Threads = append(got.Quotes, alone.Quotes...), append(got.Threads, alone.Threads...)
		lines := append(got.Notes, alone.Notes...)
		for _, q := range got.Quotes {
			lines = append(append(lines, q.Source), q.Lines...)
		}
		for _, p := range append(got.Patterns, alone.Patterns...) {
			lines = append(lines, p.Source, p.Line)
		}
		for _, thread := range got.Threads {
			lines = append(append(lines, thread.Name, thread.Frame, thread.Callee), thread.Deadlock...)
		}
		for _, line := range lines {
			require.False(t, humanize.ActsOnTerminal(line), "%q", line)
		}
	})
}

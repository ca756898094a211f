package applog

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

var (
	earlier      = onset.Add(-10 * time.Minute)
	beforeOnset  = onset.Add(-10 * time.Second)
	healthChecks = every(earlier, now, "INFO GET /health served in #ms")
)

// sorted merges logs whose entries have one line each.
func sorted(logs ...string) string {
	lines := slices.Collect(strings.Lines(strings.Join(logs, "")))
	const stamp = len("2006-01-02T15:04:05.000Z")
	slices.SortStableFunc(lines, func(a, b string) int { return strings.Compare(a[:stamp], b[:stamp]) })
	return strings.Join(lines, "")
}

// changing returns a line for every 10 s, whose text changes at the onset.
func changing(before, after string) string {
	return every(earlier, beforeOnset, before) + every(onset, now, after)
}

func summaryOf(p *Pattern) string {
	if p == nil {
		return ""
	}
	return fmt.Sprintf("%s %d: %s", p.Kind, p.Count, p.Line)
}

// withNames replaces each @ with another name that has no digit.
func withNames(log string) string {
	var out strings.Builder
	for i, part := range strings.Split(log, "@") {
		if i > 0 {
			out.WriteString(strings.Map(func(r rune) rune { return r - '0' + 'a' }, fmt.Sprint(i*7919)))
		}
		out.WriteString(part)
	}
	return out.String()
}

func TestLeadingPattern(t *testing.T) {
	const client = "INFO [Consumer clientId=billing-1, groupId=billing] "
	const object = `{"level":"info","msg":"request completed","pid":#,"res":{"statusCode":%d}}`
	joining := every(onset, now, client+"(Re-)joining group") + every(onset, now, "INFO partitions were revoked")
	for name, c := range map[string]struct{ log, want string }{
		"a new line at INFO":   {every(onset, now, "INFO waiting for lock #"), "new 37: waiting for lock 36"},
		"one failure":          {once(onset, "INFO the refresh has failed"), "new 1: the refresh has failed"},
		"without a level":      {every(onset, now, "waiting for lock #"), "new 37: waiting for lock 36"},
		"at DEBUG":             {every(onset, now, "DEBUG waiting for lock #"), "new 37: waiting for lock 36"},
		"in logfmt":            {changing(`level=info msg="stored" user="a #"`, `level=info msg="lock is busy" user="b #"`), `new 37: msg="lock is busy" user="b 36"`},
		"amid a client's":      {joining + every(onset.Add(5*time.Minute), now, "INFO pool is empty"), "new 7: pool is empty"},
		"a status":             {changing("INFO POST /v1/events/# -> 200", "INFO POST /v1/events/# -> 401"), "newStatus 37: POST /v1/events/0 -> 401"},
		"a status in a field":  {changing(fmt.Sprintf(object, 204), fmt.Sprintf(object, 401)), `newStatus 37: request completed res={"statusCode":401}`},
		"a status with a word": {changing("INFO sink returned 200 OK", "INFO sink returned 401 Unauthorized"), "new 37: sink returned 401 Unauthorized"},
		"a quoted status":      {changing(`INFO sent code="200"`, `INFO sent code="503"`), `newStatus 37: sent code="503"`},
		"a status line":        {changing(`INFO POST /a "HTTP/1.1 200 OK"`, `INFO POST /a "HTTP/1.1 401 Unauthorized"`), `new 37: POST /a "HTTP/1.1 401 Unauthorized"`},
		"seconds":              {changing("INFO took 1 seconds", "INFO took 54 seconds"), "jumped 37: took 54 seconds"},
		"a fraction":           {changing("INFO done elapsed=0.2#", "INFO done elapsed=53.579"), "jumped 37: done elapsed=53.579"},
		"a duration":           {every(earlier, now, "INFO batch # took 2#ms") + once(onset, "INFO batch 7 took 53579ms"), "jumped 1: batch 7 took 53579ms"},
		"a duration in Go":     {changing("INFO stored in 1#.5ms", "INFO stored in 1m3.5s"), "jumped 37: stored in 1m3.5s"},
		"a size":               {changing("INFO read 1# bytes", "INFO read 9000000 bytes"), "jumped 37: read 9000000 bytes"},
		"a hanging handler":    {every(earlier, onset, "INFO calling the ledger for order #"), "last 1: calling the ledger for order 60"},

		"only a client's":       {joining, ""},
		"only other values":     {changing(`INFO user "ann" at 10.0.0.#:80 got /a/b`, `INFO user "bob lee" at [::1]:45102 got /c`), ""},
		"only other names":      {withNames(every(earlier, now, "INFO user @ has logged in")), ""},
		"an old status":         {every(earlier, now, "INFO sent, status 200") + every(earlier, now, "INFO sent, status 404"), ""},
		"a size like a status":  {changing("INFO read 20# bytes", "INFO read 401 bytes"), ""},
		"an old outlier":        {changing("INFO took #ms", "INFO took 9000ms") + once(earlier, "INFO took 8000ms"), ""},
		"an ID":                 {changing("INFO served by pid 7", "INFO served by pid 30949"), ""},
		"an error that is over": {every(onset.Add(-time.Minute), onset.Add(-20*time.Second), "ERROR the database is down"), ""},
		"a late, single error":  {once(onset.Add(3*time.Minute), "ERROR a client has hung up"), ""},
		"another group's":       {every(onset, now, "INFO [Consumer clientId=c, groupId=audit] waiting for lock"), ""},
	} {
		assert.Equal(t, c.want, summaryOf(report(t, sorted(started, c.log, heartbeatUnless(c.want))).Lead), name)
	}
}

// heartbeatUnless returns lines that continue throughout, except for an application that is expected to fall silent.
func heartbeatUnless(want string) string {
	if strings.HasPrefix(want, string(LastLine)) {
		return ""
	}
	return healthChecks
}

func TestJumpIsNotOverstated(t *testing.T) {
	lead := report(t, changing("INFO took 511ms", "INFO took 16800ms")).Lead
	require.NotNil(t, lead)
	assert.Equal(t, []any{int64(10), api.Time(onset.UnixMilli()), api.Time(now.UnixMilli())}, []any{lead.Factor, lead.Since, lead.Last})
}

func TestStoppedLine(t *testing.T) {
	got := report(t, sorted(healthChecks, every(earlier, onset, "INFO stored order #"), every(earlier, earlier.Add(time.Minute), "INFO warming up")))
	require.Len(t, got.Patterns, 1)
	assert.Equal(t, "stopped 61: stored order 60", summaryOf(&got.Patterns[0]))
	assert.Nil(t, got.Lead, "the stall itself says as much")
}

func TestNothingIsNewWithoutABaseline(t *testing.T) {
	for _, log := range []string{
		every(onset.Add(-30*time.Second), now, "INFO a") + every(onset.Add(time.Minute), now, "INFO waiting for lock"),
		"INFO a\n" + strings.Repeat("INFO waiting for lock\n", 40),
	} {
		got := report(t, log)
		assert.Nil(t, got.Baseline)
		assert.Empty(t, got.Patterns)
	}
}

func TestLineThatAnotherPodHadEarlierIsNotNew(t *testing.T) {
	const line = "INFO waiting for lock"
	lead := func(other string) string {
		return summaryOf(report(t, sorted(healthChecks, other), every(onset, now, line)).Lead)
	}
	assert.Equal(t, "new 37: waiting for lock", lead(""))
	assert.Equal(t, "surged 37: waiting for lock", lead(once(earlier, line)))
	assert.Empty(t, lead(every(earlier, beforeOnset, line)))
}

// crashLoop returns 40 silent runs since the onset, and a subject whose group has had a new member for each.
func crashLoop() (string, *Subject) {
	var log string
	var rebalances []api.Rebalance
	for i := range 40 {
		at := onset.Add(time.Duration(i) * 9 * time.Second)
		log += once(at, "INFO shop 2.1 is up") + once(at, "INFO cache loaded") + once(at.Add(time.Second), "INFO handling orders-1@90")
		joined := api.Rebalance{StartedAt: api.Time(at.UnixMilli()), Members: []api.RebalanceMember{{MemberID: fmt.Sprint("new-", i)}}}
		rebalances = slices.Insert(rebalances, 0, joined)
	}
	return log, NewSubject("billing", stalledGroup("billing", "orders", 1, 90, onset.UnixMilli()), rebalances, now)
}

func TestSilentRestarts(t *testing.T) {
	loop, withMembers := crashLoop()
	start := once(earlier, "INFO shop 2.0 is up") + once(earlier, "INFO cache loaded")
	work := every(earlier, beforeOnset, "INFO handling orders-1@#")
	for name, c := range map[string]struct {
		log     string
		subject *Subject
		want    []string
	}{
		"from the start":       {start + work + loop, billing(), []string{"beforeStart 40: handling orders-1@90", "start 40: shop 2.1 is up"}},
		"from the middle":      {work + loop, withMembers, []string{"beforeStart 40: handling orders-1@90", "perAttempt 40: shop 2.1 is up"}},
		"from the onset":       {loop, withMembers, []string{"beforeStart 39: handling orders-1@90", "perAttempt 40: shop 2.1 is up"}},
		"without any evidence": {loop, billing(), nil},
		"a retry":              {once(earlier, "INFO connecting") + work + every(onset, now, "INFO connecting"), billing(), []string{"surged 37: connecting", "stopped 60: handling orders-1@59"}},
	} {
		var got []string
		for _, p := range read(t, c.subject, c.log).Finish(nil).Report(nil, utc, true).Patterns {
			got = append(got, summaryOf(&p))
		}
		assert.Equal(t, c.want, got[:min(len(got), 2)], name)
	}
}

func TestLastLineOfAnEarlierRun(t *testing.T) {
	logs := New(billing())
	logs.ReadOfPod("billing-0", strings.NewReader(once(onset, "INFO shop is up")+once(now.Add(-time.Minute), "INFO resizing image 7")), true, nil)
	logs.ReadOfPod("billing-0", strings.NewReader(once(now, "INFO shop is up")), true, nil)
	assert.Equal(t, "last 1: resizing image 7", summaryOf(logs.Finish(nil).Report(nil, utc, true).Lead))
}

func TestRecentFailuresOfAHealthyGroup(t *testing.T) {
	busy := strings.Repeat(every(earlier, now, "INFO GET /items status=200"), 50)
	const old = "ERROR the rates are not available"
	const span = `ERROR sink{kind="sink" id=siem}:request{id=#}: vector::sinks::retries: `
	for name, c := range map[string]struct {
		log, line string
		concern   Concern
	}{
		"a status at INFO":  {changing("INFO sink: 200", "INFO sink: 401"), "sink: 401", NewFailures},
		"a failure at INFO": {every(onset, now, "INFO upload failed"), "upload failed", NewFailures},
		"an error among old ones": {
			strings.Repeat(every(earlier, now, old), 3) + every(onset, now, span+"Events dropped") + every(onset, now, span+"Http status: 401"),
			"Http status: 401", RecentErrors,
		},
		"a status among old errors": {every(earlier, now, old) + changing("INFO sink: 200", "INFO sink: 401"), "sink: 401", OngoingErrors},
		"an old error":              {every(earlier, now, old), old[len("ERROR "):], OngoingErrors},
		"a rare status":             {busy + every(onset, now, "INFO GET /items status=404"), "", NoConcern},
		"a harmless line":           {every(onset, now, "INFO cache refreshed"), "", NoConcern},
		"a failure that ends":       {every(onset, onset.Add(time.Minute), "INFO upload failed"), "", NoConcern},
	} {
		got := read(t, NewSubject("billing", nil, nil, now), sorted(healthChecks, c.log)).Finish(nil).Report(nil, utc, true)
		line := ""
		if got.Lead != nil {
			line = got.Lead.Line
		} else if len(got.Quotes) > 0 {
			line = got.Quotes[0].Lines[0]
		}
		assert.Equal(t, []any{c.concern, c.line}, []any{got.Concern, line}, name)
	}
}

func TestForgottenLineIsNotNew(t *testing.T) {
	const rare = "INFO the nightly export has begun"
	flood := withNames(strings.Repeat(once(earlier, "INFO @ @ @ @"), 20000))
	got := report(t, once(earlier, rare)+flood+sorted(every(onset, now, rare), every(onset, now, "INFO waiting for lock")))
	assert.True(t, got.HasTooManyTemplates)
	assert.False(t, slices.ContainsFunc(got.Patterns[1:], func(p Pattern) bool { return p.Kind == NewLine }))
	assert.Equal(t, "new 37: waiting for lock", summaryOf(got.Lead))
}

func TestPatternsAreMaskedAndEscaped(t *testing.T) {
	for _, line := range []string{
		"INFO retrying with password=hunter2 \a\u202e", `{"level":"info","msg":"retrying","apiKey":"hunter2"}`,
		`{"level":"info","msg":"retrying","db":{"password":"hunter2"}}`,
	} {
		log := sorted(healthChecks, every(onset, now, line))
		lead := report(t, log).Lead
		require.NotNil(t, lead, line)
		assert.Contains(t, lead.Line, "retrying")
		assert.NotRegexp(t, "hunter2|[\a\u202e]", lead.Line)
		assert.Empty(t, read(t, billing(), log).Finish(nil).Report(nil, utc, false).Lead.Line)
	}
}

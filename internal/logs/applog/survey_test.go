package applog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/web/api"
)

func TestLogIsSearchedWithoutProblem(t *testing.T) {
	const dropped = "ERROR cannot store event #, dropping it"
	healthy, remarked := stalledGroup("billing", "orders", 1, 90, 0), stalledGroup("billing", "orders", 1, 90, onset.UnixMilli())
	healthy.Diagnosis.Findings, remarked.Diagnosis.Findings[0].Severity = nil, "info"
	chatter := every(joinedAt, now, "INFO GET /health 200")
	for name, c := range map[string]struct {
		log     string
		count   int64
		concern Concern
	}{
		"errors all along":         {every(joinedAt, now, dropped), 361, OngoingErrors},
		"rare errors":              {once(joinedAt, dropped) + once(now, dropped), 2, OngoingErrors},
		"drops at WARN":            {every(joinedAt, now, "WARN dropped event #"), 361, OngoingErrors},
		"drops without a level":    {every(joinedAt, now, "discarding event #"), 361, OngoingErrors},
		"drops at INFO":            {every(joinedAt, now, "INFO Dropping event #: unknown currency"), 361, RepeatedDrops},
		"statistics at INFO":       {every(joinedAt, now, "INFO dropped events: 0, messages skipped: 0"), 0, NoConcern},
		"errors among warnings":    {every(joinedAt, now, "WARN slow query #") + every(onset, now, dropped), 37, RecentErrors},
		"errors that have ended":   {every(joinedAt, joinedAt.Add(time.Minute), dropped), 7, SomeErrors},
		"one recent error":         {once(now, dropped), 1, SomeErrors},
		"warnings":                 {every(joinedAt, now, "WARN slow query #"), 361, RepeatedWarnings},
		"one old error":            {once(joinedAt, dropped), 1, NoConcern},
		"statistics":               {every(joinedAt, now, "stored=# dropped=0 errors=0"), 0, NoConcern},
		"another group's errors":   {every(onset, now, "ERROR [Consumer clientId=c, groupId=audit] failed"), 0, NoConcern},
		"the client's own routine": {once(onset, "INFO [Consumer clientId=billing-1, groupId=billing] Seeking to offset 7"), 0, NoConcern},
	} {
		for _, g := range []*api.Group{healthy, remarked, nil} {
			got := read(t, NewSubject("billing", g, nil, now), started+c.log+chatter).Finish(nil).Report(nil, utc, true)
			assert.Equal(t, c.concern, got.Concern, name)
			if c.count == 0 {
				assert.Empty(t, got.Quotes, name)
			} else if assert.NotEmpty(t, got.Quotes, name) {
				assert.Equal(t, c.count, got.Quotes[0].Count, name)
			}
		}
	}
}

func TestOlderErrorIsKeptApartFromTheProblem(t *testing.T) {
	got := report(t, started+every(joinedAt, now, "ERROR dropping the event"))
	assert.Empty(t, got.Quotes)
	if assert.NotNil(t, got.Older) {
		assert.Equal(t, []any{int64(361), []string{"dropping the event"}}, []any{got.Older.Count, got.Older.Lines})
	}
}

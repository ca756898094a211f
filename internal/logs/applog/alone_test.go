package applog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/logs/logentry"
)

func TestPositionsWithoutACluster(t *testing.T) {
	exact, none := position{"shop.orders-v2", 1, 90}, position{offset: -1}
	s := read(t, NewSubjectAlone("", now), "x").streams[0]
	for line, want := range map[string]position{
		"for partition shop.orders-v2-1 at offset 90. If": exact, "failed: shop.orders-v2-1@90": exact, "shop.orders-v2 [1] at offset 90": exact,
		`{"topic":"shop.orders-v2","partition":1,"offset":"90"}`: exact, "topic=[shop.orders-v2] partition=[1] offset=[90]": exact,
		"in topic 'shop.orders-v2' partition 1 at offset 90": exact, "Seeking to offset 90 for partition shop.orders-v2-1": exact,
		"at topic/partition/offset shop.orders-v2/1/90: x": exact,

		"offset 90 of partition 1": none, "topic=orders offset=90": none, "malformed JSON at byte offset 90": none, "mail to a-1@example.com": none,
	} {
		s.folded = logentry.AppendFolded(nil, []byte(line))
		assert.Equal(t, want, s.findPosition([]byte(line)), line)
	}
}

func TestTheEndOfALogStandsInForThePresent(t *testing.T) {
	const refused = "WARN [Consumer clientId=c, groupId=billing] Connection to node 1 could not be established. Node may not be available."
	const denied = "ERROR [Consumer clientId=c, groupId=billing] Not authorized to access topics: [orders]"
	chatter := every(onset, now.Add(time.Hour), "INFO x")
	for name, c := range map[string]struct {
		log              string
		repeats, isFinal bool
	}{
		"retried until the end":     {every(onset, now, refused), true, true},
		"retried earlier":           {every(joinedAt, onset, refused) + chatter, false, false},
		"once, at the end":          {once(now, denied), false, true},
		"once, earlier":             {once(onset, denied) + chatter, false, false},
		"once, before a join":       {once(onset, denied) + once(now, joinOf("1", "billing")), false, false},
		"before another's join":     {once(onset, denied) + once(now, joinOf("1", "audit")), false, true},
		"a consumer's end, earlier": {once(onset, "ERROR Stopping container due to an Error") + chatter, false, true},
	} {
		events := read(t, NewSubjectAlone("", now.Add(48*time.Hour)), c.log).Finish(nil).Facts.Events
		require.Len(t, events, 1, name)
		assert.Equal(t, []bool{c.repeats, c.isFinal}, []bool{events[0].Repeats, events[0].IsFinal}, name)
	}
}

func TestGroupOfTheLeadingEvent(t *testing.T) {
	log := once(onset, joinOf("1", "audit")) + once(now, "ERROR [Consumer clientId=c, groupId=billing] Not authorized to access group: billing")
	result := read(t, NewSubjectAlone("", now), log).Finish(nil)
	assert.Equal(t, []string{"audit", "billing"}, result.Groups(0))
	assert.Equal(t, []string{"billing"}, result.Groups(1))
}

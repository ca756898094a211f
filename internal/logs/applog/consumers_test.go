package applog

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
)

// The logs in testdata/ends are from real applications against Kafka 4.3.1, without most routine entries and stack frames. Each consumer
// failed once between 03:20 and 03:23, and its process continued.
var (
	failuresBegan = time.Date(2027, 1, 5, 3, 20, 50, 0, time.UTC)
	hourLater     = failuresBegan.Add(time.Hour)
)

// readEnd reads such a log, and an hour of routine entries, for a group that has stalled with the failure.
func readEnd(t *testing.T, file, group, later string) *Result {
	content, err := os.ReadFile("testdata/ends/" + file + ".log")
	require.NoError(t, err)
	chatter := every(failuresBegan.Add(3*time.Minute), hourLater, "INFO GET /health 200")
	subject := NewSubject(group, stalledGroup(group, "orders", 0, 0, failuresBegan.UnixMilli()), nil, hourLater)
	return read(t, subject, string(content)+later+chatter).Finish(time.UTC)
}

func finalEnds(r *Result) (found []facts.Event) {
	for _, e := range r.Facts.Events {
		if e.IsCrash && e.SparesProcess && e.IsFinal {
			found = append(found, e)
		}
	}
	return found
}

func TestConsumerEndsWhileItsProcessLives(t *testing.T) {
	for _, c := range []struct{ file, group, quote string }{
		{"connect", "connect-ledger", "no rate for XTS"}, {"connect", "connect-json", "JsonParseException"},
		{"streams", "totals-application", "no rate for XTS"}, {"spring", "billing-stop", "no rate for XTS"},
		{"kafkajs", "billing-js-crash", "is not valid JSON"}, {"asyncio", "billing-aio", "KeyError: 'XTS'"},
	} {
		result := readEnd(t, c.file, c.group, "")
		require.NotEmpty(t, finalEnds(result), c.group)
		assert.False(t, finalEnds(result)[0].IsAnonymous, c.group)
		quotes := result.Report(nil, utc, true).Quotes
		require.NotEmpty(t, quotes, c.group)
		assert.Contains(t, strings.Join(quotes[0].Lines, "\n"), c.quote)
	}
}

func TestOnlyItsOwnJoinRevivesAConsumer(t *testing.T) {
	joinOf := func(task, group string) string {
		return once(failuresBegan.Add(150*time.Second), fmt.Sprintf(
			"INFO [Consumer clientId=connector-consumer-%s, groupId=%s] Successfully joined group with generation 3", task, group))
	}
	assert.Empty(t, finalEnds(readEnd(t, "connect", "connect-audit", "")), "its task has only retried")
	assert.Empty(t, finalEnds(readEnd(t, "connect", "connect-ledger", joinOf("ledger-0", "connect-ledger"))))
	assert.NotEmpty(t, finalEnds(readEnd(t, "connect", "connect-ledger", joinOf("ledger-1", "connect-ledger"))))
	withNewSink := readEnd(t, "connect", "connect-ledger", joinOf("new-0", "connect-new"))
	assert.NotEmpty(t, finalEnds(withNewSink))
	for _, e := range withNewSink.Facts.Events {
		assert.NotEqual(t, facts.OtherGroup, e.Kind, "a new connector is not a changed group ID")
	}
}

func TestEndOfAnotherConsumerIsNotTheGroups(t *testing.T) {
	source := once(onset, "ERROR WorkerSourceTask{id=billing-0} Task threw an uncaught and unrecoverable exception")
	assert.Empty(t, finalEnds(read(t, billing(), started+source).Finish(nil)))
	// Spring Kafka does not say which of several listeners has stopped.
	ends := finalEnds(read(t, billing(), once(joinedAt, joinOf("1", "audit"))+started+once(onset, "ERROR Stopping container due to an Error")).Finish(nil))
	require.Len(t, ends, 1)
	assert.True(t, ends[0].IsAnonymous)
}

package connect

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/leaks"
)

func status(state, trace string) []byte {
	return fmt.Appendf(nil, `{"state":%q,"trace":%q,"worker_id":"w:8083","generation":3}`, state, trace)
}

func TestStatuses(t *testing.T) {
	s := new(Statuses)
	apply := func(key string, value []byte, at int64) *Connector {
		require.NoError(t, s.Apply("status", []byte(key), value, at))
		s.CaughtUp("status", at)
		c, _ := s.Lookup("a-1", at)
		return c
	}
	apply("status-connector-a-1", status(Paused, ""), 1)
	apply("status-connector-a-1", status(Running, ""), 2)
	c := apply("status-connector-a-1", status(Running, ""), 3)
	require.Equal(t, Status{State: Running, Worker: "w:8083", Since: 2, Previous: Paused, generation: 3}, c.Status)

	failed := apply("status-task-a-1-7", status(Failed, "ConnectException: no\r\n\tat Secret.java"), 4)
	require.Equal(t, "ConnectException", failed.Tasks[7].Exception)
	require.Empty(t, c.Tasks, "an earlier result does not change")

	for _, ignored := range []string{"status-topic-orders:connector-a-1", "status-task-a-1-x", "status-task-7"} {
		require.Len(t, apply(ignored, status(Failed, ""), 6).Tasks, 1)
	}
	require.Equal(t, Running, apply("status-connector-a-1", []byte("{"), 7).State)

	c, problem := s.Lookup("a-1", 8+outdatedAfter)
	require.Nil(t, c)
	require.Contains(t, problem, "recently")

	apply("status-task-a-1-7", nil, 8)
	require.Nil(t, apply("status-connector-a-1", nil, 9))
	require.Zero(t, s.topics["status"].count)
}

func TestOnlyTheClassesOfExceptionsAreKept(t *testing.T) {
	const wrapper = "org.apache.kafka.connect.errors.ConnectException: Exiting WorkerSinkTask\r\n\tat X.java\n"
	for trace, want := range map[string]string{
		wrapper: "ConnectException",
		wrapper + "Caused by: a.b.RetriableException\nCaused by: java.sql.SQLException: PIN=hunter2": "ConnectException, caused by SQLException",
		wrapper + "Caused by: hunter2":   "ConnectException",
		"java.lang.OutOfMemoryError\r\n": "OutOfMemoryError",
		"mysql -phunter2":                "",
		strings.Repeat("é", 10_000):      "",
	} {
		got, _ := parseValue(status(Failed, trace), 1)
		require.Equal(t, want, got.Exception)
	}
	// Every output takes its text from the status.
	for _, text := range leaks.UnmaskedSecrets {
		for _, trace := range []string{text, "a.B_Exception: " + text, wrapper + "Caused by: a.SQLException: " + text, wrapper + "Caused by: " + text} {
			got, _ := parseValue(status(Failed, trace), 1)
			require.NotContains(t, fmt.Sprintf("%+v", got), "hunter2")
		}
	}
}

func TestLimits(t *testing.T) {
	s := new(Statuses)
	require.ErrorIs(t, s.Apply("t", []byte("connector-a"), []byte(`{"properties":{}}`), 1), ErrNoStatusTopic)
	for i := range maxStatuses {
		require.NoError(t, s.Apply("t", fmt.Append(nil, "status-connector-", i), status(Running, ""), 1))
	}
	require.ErrorIs(t, s.Apply("t", []byte("status-connector-x"), status(Running, ""), 1), ErrTooMany)
}

func FuzzApply(f *testing.F) {
	f.Add([]byte("status-task-a-0"), status(Failed, "x\ny"))
	f.Fuzz(func(t *testing.T, key, value []byte) {
		s := new(Statuses)
		if s.Apply("t", key, value, 1) == nil && s.Apply("t", key, nil, 2) == nil && s.topics["t"] != nil {
			require.Empty(t, s.topics["t"].connectors, "a tombstone removes the status")
		}
	})
}

func TestStaleUnassigned(t *testing.T) {
	for _, c := range []struct {
		worker     string
		generation int
		want       string
	}{{"old", 6, Running}, {"old", 7, Running}, {"old", 8, Unassigned}, {"new", 7, Unassigned}} {
		s, key := new(Statuses), []byte("status-task-a-0")
		const value = `{"state":%q,"trace":null,"worker_id":%q,"generation":%d}`
		require.NoError(t, s.Apply("t", key, fmt.Appendf(nil, value, Running, "new", 7), 1))
		require.NoError(t, s.Apply("t", key, fmt.Appendf(nil, value, Unassigned, c.worker, c.generation), 2))
		require.Equal(t, c.want, s.topics["t"].connectors["a"].Tasks[0].State, c)
	}
}

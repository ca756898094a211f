package mcpserver

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
)

type object = map[string]any

func structuredOf(t *testing.T, value any, keepsLast bool) (e envelope, result string) {
	t.Helper()
	encoded, err := (&Result{Value: value}).structured(keepsLast)
	require.NoError(t, err)
	require.LessOrEqual(t, len(encoded), maxSize)
	var raw json.RawMessage
	e.Result = &raw
	require.NoError(t, json.Unmarshal(encoded, &e))
	return e, string(raw)
}

func TestResultStatesTimeZoneAndCompleteness(t *testing.T) {
	r := Result{Value: object{}, Code: cli.Incomplete, At: time.Unix(0, 0).In(time.FixedZone("CET", 3600))}
	require.Contains(t, r.framed(), "The time zone is CET (UTC+01:00), and it is now 1970-01-01 01:00:00.")
	encoded, err := r.structured(false)
	require.NoError(t, err)
	require.Contains(t, string(encoded), `"timeZone":"CET (UTC+01:00)","now":"1970-01-01T01:00:00+01:00","complete":false`)
}

func TestStructuredEscapesNamesAndKeepsNumbers(t *testing.T) {
	e, result := structuredOf(t, object{"a\u200b": []any{"b\x1b", int64(1<<62 + 1)}}, false)
	require.False(t, e.Truncated)
	require.Equal(t, `{"a\\u200B":["b\\u001B",4611686018427387905]}`, result)
}

func TestStructuredShortensLists(t *testing.T) {
	events := slices.Concat([]string{"first"}, slices.Repeat([]string{"event"}, 10_000), []string{"last"})
	for keepsLast, want := range map[bool]string{false: "first", true: "last"} {
		e, result := structuredOf(t, object{"events": events}, keepsLast)
		require.True(t, e.Truncated)
		require.Contains(t, result, want)
	}
}

func TestStructuredKeepsEveryAnswer(t *testing.T) {
	bulk := object{}
	for _, key := range "abcdefghijklmnop" {
		bulk[string(key)] = strings.Repeat("x", 10_000)
	}
	explanation := object{"answer": object{"why": []string{"one", "two"}}, "bulk": bulk}
	const kept = `{"answer":{"why":["one","two"]}}`
	e, result := structuredOf(t, explanation, false)
	require.True(t, e.Truncated)
	require.Equal(t, kept, result)

	_, result = structuredOf(t, object{"clusters": slices.Repeat([]object{{"target": "t", "result": explanation}}, 3)}, false)
	require.Equal(t, 3, strings.Count(result, `{"result":`+kept+`,"target":"t"}`))

	e, result = structuredOf(t, bulk, false)
	require.True(t, e.Truncated)
	require.Empty(t, result)
}

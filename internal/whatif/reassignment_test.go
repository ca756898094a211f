package whatif

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
)

func TestParseReassignment(t *testing.T) {
	r, err := ParseReassignment([]byte(`{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2,1],"log_dirs":["any","/d"]}],"other":7}`))
	require.NoError(t, err)
	require.Len(t, r.Partitions, 1)
	for content, want := range map[string]string{
		``:                                     "line 1, column 1: the plan is empty; expected JSON",
		"{\"version\":1,\n}":                   `line 2, column 1: unexpected comma before '}'`,
		"{\"version\":1,\n\"p":                 "line 2, column 3: the JSON is incomplete",
		"{\"version\":1,\n  \"partitions\":[}": "line 2, column 17: invalid JSON: unexpected character '}'",
		"{\"version\":1,\n\"partitions\":[{\"partition\":\"x\"}]}": "line 2, column 30: partitions[0].partition must be a 32-bit integer",
		`[]`:                         "line 1, column 1: the plan must be a JSON object",
		"\n\n []":                    "line 3, column 2: the plan must be a JSON object",
		"topic,partition,replicas\n": "line 1, column 2: expected a JSON plan in the format of kafka-reassign-partitions.sh",
		`{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1]}]} x`: "line 1, column 73: unexpected text after the end of the plan",
		`{"version":2,"partitions":[]}`:                                             "unsupported plan version 2; expected 1",
		`{“version”:1}`:                                                             "line 1, column 2: unexpected character '“'; use ASCII quotes and spaces",
		"{\u00a0\"version\":1}":                                                     `line 1, column 2: unexpected character '\u00a0'; use ASCII quotes and spaces`,
		"Proposed partition reassignment configuration\n{]":                         "line 2, column 2: invalid JSON: unexpected character ']'",
		`{"topics":[{"topic":"t"}],"version":1}`:                                    "this is a topic list for --topics-to-move-json-file, not a plan; use the plan that kafka-reassign-partitions.sh --generate prints for it",
		`{"version":1}`:                                                             "the plan has no partitions",
		`{"version":1,"partitions":[{}]}`:                                           "partitions[0]: the topic field is missing",
		`{"version":1,"partitions":[{"topic":"t"}]}`:                                `partitions[0]: topic "t": the partition field is missing`,
		`{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1],"log_dirs":["a","b"]}]}`: `partitions[0]: partition 0 of topic "t": replicas and log_dirs must have the same length, but have 1 and 2 entries`,
	} {
		_, err := ParseReassignment([]byte(content))
		require.ErrorIs(t, err, ErrInvalid, content)
		assert.Equal(t, want, err.Error(), content)
	}
}

// Both the input and the output of kafka-reassign-partitions are accepted.
func TestParsePrinted(t *testing.T) {
	const (
		now      = `{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1],"log_dirs":["/d"]}]}`
		proposed = `{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2],"log_dirs":["any"]}]}`
	)
	for name, c := range map[string]struct {
		content string
		replica kafka.NodeID
	}{
		"without a version": {`{"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}`, 2},
		"--generate": {"Current partition replica assignment\n" + now +
			"\n\nProposed partition reassignment configuration\n" + proposed + "\n", 2},
		"notes": {"1. Proposed partition reassignment configuration\n```json\n" + proposed + "\n```\n", 2},
		"--execute": {"Current partition replica assignment\n\n" + now +
			"\n\nSave this to use as the --reassignment-json-file option during rollback\nSuccessfully started partition reassignment for t-0\n", 1},
	} {
		r, err := ParseReassignment([]byte(c.content))
		require.NoError(t, err, name)
		require.Equal(t, 1, *r.Version, name)
		require.Equal(t, []kafka.NodeID{c.replica}, r.Partitions[0].Replicas, name)
	}
}

// FuzzParseReassignment checks that any input is either rejected with ErrInvalid or parsed into a non-empty plan.
func FuzzParseReassignment(f *testing.F) {
	f.Add([]byte(`{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2,1]}]}`))
	f.Add([]byte("{\n\"version\":1,\"partitions\":[{\"replicas\":[1e9]}]}"))
	f.Add([]byte("Current partition replica assignment\n{“}"))
	f.Fuzz(func(t *testing.T, content []byte) {
		r, err := ParseReassignment(content)
		if err != nil {
			require.ErrorIs(t, err, ErrInvalid)
			return
		}
		require.NotEmpty(t, r.Partitions)
		for i := range r.Partitions {
			require.NotEmpty(t, r.Partitions[i].Replicas)
		}
	})
}

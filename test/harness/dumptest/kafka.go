// Package dumptest compares the output of `dump -o json --show-secrets` with the output of Kafka's DumpLogSegments for
// the same files.
package dumptest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/protocol/recordgen/vectors"
)

// line is one record in the output of kraftside dump.
type line struct {
	Offset    *int64          `json:"offset"`
	Timestamp *int64          `json:"timestamp"`
	Control   string          `json:"control"`
	Data      json.RawMessage `json:"data"`
	Key       json.RawMessage `json:"key"`
	Value     json.RawMessage `json:"value"`
	Payload   json.RawMessage `json:"payload"`
	Error     string          `json:"error"`
}

// toolLine matches a record line of DumpLogSegments. It captures the offset, the timestamp and the decoder's output.
var toolLine = regexp.MustCompile(`^\| offset: (\d+) \w+Time: (-?\d+) keySize: .*? headerKeys: \[.*?\] ?(.*)$`)

// RequireSame fails the test unless the dumps from Kafka's tool and from kraftside contain the same records. Payloads,
// keys and values must be the same JSON, including field order, and control records must match. A record that Kafka's
// tool cannot decode must also be an error in kraftside's dump. It returns the number of records.
func RequireSame(tb testing.TB, kafka []string, ours []byte) (records int) {
	tb.Helper()
	var lines [][]byte
	if len(ours) > 0 {
		lines = bytes.Split(bytes.TrimSuffix(ours, []byte("\n")), []byte("\n"))
	}
	for _, text := range kafka {
		m := toolLine.FindStringSubmatch(text)
		if m == nil {
			continue // a batch or file header
		}
		require.Greater(tb, len(lines), records, "only Kafka's dump contains %s", text)
		var l line
		require.NoError(tb, json.Unmarshal(lines[records], &l), "%s", lines[records])
		if l.Offset != nil {
			require.Equal(tb, m[1], fmt.Sprint(*l.Offset), "offset of %s", text)
		}
		if l.Timestamp != nil {
			require.Equal(tb, m[2], fmt.Sprint(*l.Timestamp), "timestamp of %s", text)
		}
		l.requireSame(tb, m[3])
		records++
	}
	require.Len(tb, lines, records, "records that only kraftside's dump contains")
	return records
}

// requireSame compares l with the output of Kafka's decoder.
func (l *line) requireSame(tb testing.TB, decoded string) {
	tb.Helper()
	payload, hasPayload := strings.CutPrefix(decoded, "payload: ")
	key, hasKey := strings.CutPrefix(decoded, "key: ")
	switch {
	case hasPayload && strings.HasPrefix(payload, "{"):
		vectors.RequireSameJSON(tb, []byte(payload), l.Payload, decoded)
	case hasKey && strings.HasPrefix(key, "{"):
		l.requireSameKey(tb, key)
	case hasPayload, hasKey, decoded == "":
		require.NotEmpty(tb, l.Error, "Kafka's output: %s", decoded)
	default:
		l.requireSameControl(tb, decoded)
	}
}

func (l *line) requireSameKey(tb testing.TB, decoded string) {
	tb.Helper()
	var key json.RawMessage
	d := json.NewDecoder(strings.NewReader(decoded))
	require.NoError(tb, d.Decode(&key), decoded)
	vectors.RequireSameJSON(tb, key, l.Key, decoded)
	value := strings.TrimPrefix(decoded[d.InputOffset():], " payload: ")
	if value == "<DELETE>" {
		value = "null"
	}
	vectors.RequireSameJSON(tb, []byte(value), l.Value, decoded)
}

// controlNames maps the control record names that DumpLogSegments prints to the names that kraftside prints.
var controlNames = map[string]string{
	"LeaderChange":   "LEADER_CHANGE",
	"SnapshotHeader": "SNAPSHOT_HEADER",
	"SnapshotFooter": "SNAPSHOT_FOOTER",
	"KRaftVersion":   "KRAFT_VERSION",
	"KRaftVoters":    "KRAFT_VOTERS",
}

func (l *line) requireSameControl(tb testing.TB, decoded string) {
	tb.Helper()
	if marker, ok := strings.CutPrefix(decoded, "endTxnMarker: "); ok {
		var data struct{ CoordinatorEpoch int }
		require.NoError(tb, json.Unmarshal(l.Data, &data))
		require.Equal(tb, marker, fmt.Sprintf("%s coordinatorEpoch: %d", l.Control, data.CoordinatorEpoch))
		return
	}
	if control, ok := strings.CutPrefix(decoded, "controlType: "); ok { // 4.0 prints only the type of most control records
		name, _, _ := strings.Cut(control, "(")
		require.Equal(tb, name, l.Control, decoded)
		return
	}
	word, data, _ := strings.Cut(decoded, " ")
	name, known := controlNames[strings.TrimSuffix(word, ":")]
	require.True(tb, known, "Kafka's output: %s", decoded)
	require.Equal(tb, name, l.Control, decoded)
	vectors.RequireSameJSON(tb, []byte(data), l.Data, decoded)
}

package incident

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// The types spell out the rows that releases have written, so that a change to api.Finding cannot change the store unnoticed.
type storedFinding struct {
	Kind, Severity, Confidence, Summary string
	Evidence, Remedy, Place, Cause      string
	ExplainedBy                         subject.Finding
	Answer                              *shortanswer.Answer `cbor:",omitempty"`
}

type storedIncident struct {
	ID, Group string
	Peak      storedFinding
	Phases    []Phase
}

func TestStoredFinding(t *testing.T) {
	old := storedIncident{ID: "1", Group: "g", Phases: make([]Phase, 1), Peak: storedFinding{
		Kind: "stuck", Severity: critical, Confidence: "likely", Summary: "s", Evidence: "e", Remedy: "r", Place: "cluster", Cause: "quota",
		ExplainedBy: subject.Finding{Subject: subject.OfBroker(3), Kind: "brokerDown"},
		Answer:      &shortanswer.Answer{What: "g is stalled", Why: "Because of a quota. It is new."},
	}}
	var l Log
	l.Restore("incident/1", rowvalue.Encode(old))
	require.Len(t, l.Of("g"), 1)
	restored := l.Of("g")[0]
	assert.Equal(t, []api.AnswerPart{
		{Role: "what", Text: "g is stalled"}, {Role: "why", Text: old.Peak.Answer.Why + " " + relativeTimes},
	}, restored.Peak.Parts)

	var again storedIncident
	require.NoError(t, rowvalue.Decode(rowvalue.Encode(restored), &again))
	old.Peak.Answer = nil
	assert.Equal(t, old, again)

	var keys struct{ Peak map[string]any }
	require.NoError(t, rowvalue.Decode(rowvalue.Encode(restored), &keys))
	assert.ElementsMatch(t, strings.Fields("Kind Severity Confidence Summary Evidence Remedy Place Cause ExplainedBy Parts"),
		slices.Collect(maps.Keys(keys.Peak)))
}

package manybrokers

import (
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/evidencedoc"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/web/api"
)

func TestEvidenceOfHundredBrokers(t *testing.T) {
	sampling.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 100, "offsetsTopic", latency)
		evidence := func() (e api.EvidenceReport, words int) {
			require.NoError(t, json.Unmarshal([]byte(c.get("/v1/evidence?markdown=true")), &e))
			words = evidencedoc.Words(e.Document)
			t.Logf("%d words:\n%s", words, e.Markdown)
			return e, words
		}
		c.startSidecar(time.Minute)
		healthy, words := evidence()
		require.Empty(t, healthy.Problems)
		require.LessOrEqual(t, words, evidencedoc.CalmWords)

		c.stalled = name(1)
		for range 3 * time.Minute / step {
			c.advance()
		}
		stalled, words := evidence()
		require.Contains(t, stalled.Markdown, c.stalled)
		require.LessOrEqual(t, words, evidencedoc.MaxWords)
	})
}

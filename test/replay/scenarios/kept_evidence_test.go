//go:build unix

package scenarios

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/test/replay/score"
)

func TestEvidenceOutlivesThePod(t *testing.T) {
	sampling.Skip(t)
	outputs := score.EvidenceAfterLostPod(t, recordingOf("blind-4-brokers"), "catalog-feed", smallDiskBroker)
	require.Len(t, outputs, 2)
	for _, output := range outputs {
		t.Log(output)
		assert.Regexp(t, `> .*No\s+(>\s+)?space\s+(>\s+)?left`, output)
	}
}

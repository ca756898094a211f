package groupfilter

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/topichash"
)

// Every verdict except "match" and "none" counts as needing attention.
func TestDisagreeing(t *testing.T) {
	require.Equal(t, []topichash.Verdict{topichash.Pending, topichash.Stale, topichash.Unknown, topichash.Drift}, Disagreeing().Verdicts)
}

package rules

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryKindHasAPastTense(t *testing.T) {
	require.Equal(t, Kinds(), slices.Sorted(maps.Keys(pastTense)))
	require.Equal(t, "was stalled for 6 min", Kind("stuck").Was("6 min"))
	require.Equal(t, "had a problem", Kind("fromALaterRelease").Was(""))
}

package diagnose

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryKindHasAPastTense(t *testing.T) {
	listed := slices.DeleteFunc(Kinds(), func(k Kind) bool { return defined[k].Was != "" })
	require.Equal(t, listed, slices.Sorted(maps.Keys(pastTense)))
	require.Equal(t, "was stalled for 6 min", Kind("stuck").Was("6 min"))
	require.Equal(t, "had a problem", Kind("fromALaterRelease").Was(""))
}

package command

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEmptyTargetDiscardsNoOtherTarget(t *testing.T) {
	var targets targetList
	require.NoError(t, targets.Set(""))
	require.NoError(t, targets.Set("prod"))
	require.ErrorContains(t, targets.Set(""), "empty")
	require.Equal(t, targetList{"prod"}, targets)
}

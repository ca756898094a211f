package command

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/store/storetest"
)

// TestStoredLater opens the stores of TestStored after a newer kraftside version has added data to them, as after a
// rollback.
func TestStoredLater(t *testing.T) {
	eachReleased(t, func(t *testing.T, commit string) {
		dir := unpackStored(t, commit)
		require.NoError(t, storetest.AddAsLater(dir))
		compare(t, commit, openStored(t, dir))
	})
}

package store

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/fields"
)

// Every field of a row's struct survives a round trip.
func TestStoredFields(t *testing.T) {
	isStored(t, (*PartitionOffset).append, readPartitionOffset)
}

func isStored[T comparable](t *testing.T, write func(*T, []byte) []byte, read func([]byte) (T, error)) {
	require.Empty(t, fields.Forgotten(func() *T { return new(T) }, func(full, other *T) bool {
		got, err := read(write(other, nil))
		require.NoError(t, err)
		require.Equal(t, *other, got)
		return got == *full
	}), "fields that are not stored")
}

package rebalance

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/store/storetest"
	"github.com/kraftside/kraftside/test/harness/fields"
)

// Every stored field has an explicit on-disk name and survives a round trip.
func TestStoredFields(t *testing.T) {
	isStored[head](t)
	isStored[whole](t)
	isStored[Member](t)
	isStored[memory](t)
	isStored[gap](t)
}

func isStored[T any](t *testing.T) {
	require.Empty(t, fields.Unnamed(reflect.TypeFor[T](), "cbor"), "fields without an on-disk name: give each a cbor tag")
	read := func(v *T) *T {
		into := new(T)
		require.NoError(t, rowvalue.Decode(rowvalue.Encode(v), into))
		return into
	}
	notStored := []string{"Rebalance.ID", "head.Rebalance.Members", "whole.Rebalance.Members", "Rebalance.Replaced"}
	require.Empty(t, fields.Forgotten(func() *T { return new(T) }, func(full, other *T) bool {
		require.Equal(t, other, read(other))
		return reflect.DeepEqual(read(full), read(other))
	}, notStored...), "fields that are not stored")
}

// Field names written by earlier kraftside versions can still be read.
func TestReleasedNames(t *testing.T) {
	known := func(commit string, value []byte, into any) {
		require.NoError(t, rowvalue.Decode(value, into))
		require.Subset(t, fields.Names(rowvalue.Encode(into)), fields.Names(value), "field names that %s stored and this version ignores", commit)
	}
	require.NoError(t, storetest.Released("../test/replay/released/testdata", func(commit string, key, value []byte) {
		switch {
		case key[0] == 'X' && value[0] == 3:
			known(commit, value[1:], new(whole))
		case key[0] != 'R':
		case key[5] == rebalanceRow && len(key) == 14:
			known(commit, value, new(head))
		case key[5] == rebalanceRow:
			known(commit, value, new(Member))
		case key[5] == memoryRow:
			known(commit, value, new(memory))
		}
	}))
}

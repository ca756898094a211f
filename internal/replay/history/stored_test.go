package history

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/store/storetest"
	"github.com/kraftside/kraftside/test/harness/fields"
)

// Every stored field has an explicit on-disk name and survives a round trip.
func TestStoredFields(t *testing.T) {
	require.Empty(t, fields.Unnamed(reflect.TypeFor[Entry](), "cbor"), "fields without an on-disk name: give each a cbor tag")
	read := func(e *Entry) *Entry {
		e.Offset = 1000
		got, err := parse(e.Place(), e.row())
		require.NoError(t, err)
		require.Equal(t, e, got)
		return got
	}
	require.Empty(t, fields.Forgotten(func() *Entry { return new(Entry) }, func(full, other *Entry) bool {
		return reflect.DeepEqual(read(full), read(other))
	}, "Entry.Offset"), "fields that are not stored")
	isStored[pastBase](t)
	isStored[pastChange](t)
}

func isStored[T any](t *testing.T) {
	require.Empty(t, fields.Unnamed(reflect.TypeFor[T](), "cbor"), "fields without an on-disk name: give each a cbor tag")
	again := func(v *T) *T {
		into := new(T)
		require.NoError(t, rowvalue.Decode(rowvalue.Encode(v), into))
		return into
	}
	require.Empty(t, fields.Forgotten(func() *T { return new(T) }, func(full, other *T) bool {
		require.Equal(t, other, again(other))
		return reflect.DeepEqual(again(full), again(other))
	}), "fields that are not stored")
}

// Every field of a stored change is restored into the Past.
func TestStoredPast(t *testing.T) {
	later := delta.New(image.Empty()).Apply(image.Provenance{Offset: 1000})
	restored := func(c *pastChange) changesByImage {
		r := restoring{past: NewPast(later, DefaultPast)}
		require.NoError(t, r.change(1000, c))
		return r.past.changesByImage()
	}
	require.Empty(t, fields.Forgotten(func() *pastChange { return new(pastChange) }, func(full, other *pastChange) bool {
		return reflect.DeepEqual(restored(full), restored(other))
		// Named applies only to topics with touches, and the generated names differ. TestPastRoundTrip covers it.
	}, ".Point", ".Undo", ".Named"), "fields that are not restored")
}

// Field names written by earlier kraftside versions can still be read.
func TestReleasedNames(t *testing.T) {
	known := func(commit string, value []byte, into any) {
		require.NoError(t, rowvalue.Decode(value, into))
		require.Subset(t, fields.Names(rowvalue.Encode(into)), fields.Names(value), "field names that %s stored and this version ignores", commit)
	}
	require.NoError(t, storetest.Released("../../../test/replay/released/testdata", func(commit string, key, value []byte) {
		switch {
		case key[0] == 'L':
			known(commit, value, new(Entry))
		case key[0] == 'R' && key[5] == baseRow:
			known(commit, value, new(pastBase))
		case key[0] == 'R' && key[5] == changeRow:
			known(commit, value, new(pastChange))
		}
	}))
}

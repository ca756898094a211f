package vectors

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// Coordinator is the record codec for a coordinator's log. Each coordinator's codec is generated from the same template
// but has its own types.
type Coordinator[T recordType, K key[T], V value[T]] struct {
	NewDecoder        func() Decoder[T, K, V]
	AppendKey         func([]byte, K) ([]byte, error)
	AppendValue       func([]byte, V, int16) ([]byte, error)
	ErrUnknownVersion error
}

// Decoder is the decoder of a generated codec.
type Decoder[T, K, V any] interface {
	Key(b []byte) (K, error)
	Value(t T, b []byte) (V, int16, error)
}

type recordType interface {
	~int16
	HighestVersion() int16
}

type key[T any] interface {
	Type() T
	AppendJSON(b []byte) []byte
}

type value[T any] interface {
	Type() T
	AppendJSON(b []byte, version int16) []byte
}

// RequireVectors checks that every record encoded by Kafka's classes decodes, re-encodes to the same bytes, and prints
// as Kafka prints it. A single decoder processes all of them, forward and then backward, to detect state that leaks
// from one record to the next.
func (c Coordinator[T, K, V]) RequireVectors(t *testing.T, kind string, count int) {
	all := Load(t, kind)
	require.Len(t, all, count)
	d := c.NewDecoder()
	for i := range all {
		c.check(t, d, &all[i])
	}
	for i := range slices.Backward(all) {
		c.check(t, d, &all[i])
	}
}

func (c Coordinator[T, K, V]) check(t *testing.T, d Decoder[T, K, V], v *Vector) {
	key, err := d.Key(v.KeyBytes)
	require.NoError(t, err, v)
	require.Equal(t, T(v.APIKey), key.Type(), v)
	again, err := c.AppendKey(nil, key)
	require.NoError(t, err, v)
	require.Equal(t, []byte(v.KeyBytes), again, v)
	RequireSameJSON(t, v.Key, key.AppendJSON(nil), v.String())
	if v.Bytes == nil {
		require.Equal(t, "tombstone", v.Instance)
		return
	}

	value, version, err := d.Value(key.Type(), v.Bytes)
	require.NoError(t, err, v)
	require.Equal(t, v.Version, version, v)
	require.Equal(t, key.Type(), value.Type(), v)
	again, err = c.AppendValue(nil, value, version)
	require.NoError(t, err, v)
	require.Equal(t, []byte(v.Bytes), again, v)
	RequireSameJSON(t, v.JSON, value.AppendJSON(nil, version), v.String())

	_, err = c.AppendValue(nil, value, value.Type().HighestVersion()+1)
	require.ErrorIs(t, err, c.ErrUnknownVersion)
}

// RequireHarmless replaces each length in each record with a huge value, and checks that decoding does not panic and
// allocates only in proportion to the input.
func (c Coordinator[T, K, V]) RequireHarmless(t *testing.T, kind string) {
	d := c.NewDecoder()
	for _, v := range Load(t, kind) {
		RequireSmall(t, HostileLimit(v.KeyBytes)+HostileLimit(v.Bytes), v.String(), func() {
			for hostile := range Hostile(v.KeyBytes) {
				_, _ = d.Key(hostile)
			}
			for hostile := range Hostile(v.Bytes) {
				_, _, _ = d.Value(T(v.APIKey), hostile)
			}
		})
	}
}

// Fuzz decodes, encodes and decodes again, and checks that both decoded records have the same encoding.
func (c Coordinator[T, K, V]) Fuzz(f *testing.F, kind string) {
	for _, v := range Load(f, kind) {
		f.Add([]byte(v.KeyBytes), []byte(v.Bytes))
	}
	f.Fuzz(func(t *testing.T, keyBytes, valueBytes []byte) {
		first, second := c.NewDecoder(), c.NewDecoder()
		key, err := first.Key(keyBytes)
		if err != nil {
			return
		}
		encoded, err := c.AppendKey(nil, key)
		require.NoError(t, err)
		require.Equal(t, append([]byte{}, keyBytes...), encoded, "a key has one encoding")
		value, version, err := first.Value(key.Type(), valueBytes)
		if err != nil {
			return
		}
		encoded, err = c.AppendValue(nil, value, version)
		require.NoError(t, err)
		again, version, err := second.Value(key.Type(), encoded)
		require.NoError(t, err)
		encodedAgain, err := c.AppendValue(nil, again, version)
		require.NoError(t, err)
		require.Equal(t, encoded, encodedAgain)
	})
}

package wire

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// A Reader with a cached list decodes the next list exactly as a new Reader does, even if the caller modified earlier
// results.
func TestRepeatedListMatchesFreshReader(t *testing.T) {
	g := rand.New(rand.NewPCG(1, 1))
	var used Reader
	var got []string
	for range 5000 {
		b, n := slices.Repeat([]byte{3, 'a', 'b'}, longList+2), longList-1+g.IntN(3)
		if g.IntN(3) == 0 {
			b[g.IntN(len(b))] ^= 1 << g.IntN(8)
		}
		b = b[:len(b)-g.IntN(9)]
		used.Reset(b)
		fresh := NewReader(b)
		got = used.CompactStrings(got, n)
		require.Equal(t, fresh.eachCompactString(nil, n), got)
		require.Equal(t, fresh.Err(), used.Err())
		require.Equal(t, fresh.Pos(), used.Pos())
		got[0], b[1] = "changed", 'c'
	}
}

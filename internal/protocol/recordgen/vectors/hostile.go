package vectors

import (
	"iter"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// hostileLengths holds the maximum value of each length encoding (compact, int32 and int16), and a compact length small
// enough that a careless reader could allocate it.
var hostileLengths = [][]byte{
	{0xff, 0xff, 0xff, 0xff, 0x0f},
	{0x7f, 0xff, 0xff, 0xff},
	{0x7f, 0xff},
	{0x80, 0x80, 0x80, 0x10},
}

// Hostile yields copies of b with a huge length at each byte position in turn, so that every real length field is hit.
// Each comes in two variants: one overwrites as many bytes as the length occupies, and the other replaces a single
// byte. A yielded slice is valid until the next iteration.
func Hostile(b []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for i := range b {
			for _, length := range hostileLengths {
				over := slices.Concat(b[:i], length, b[min(len(b), i+len(length)):])
				inserted := slices.Concat(b[:i], length, b[i+1:])
				if !yield(over) || !yield(inserted) {
					return
				}
			}
		}
	}
}

// HostileLimit returns how many bytes may be allocated to decode everything that Hostile(b) yields. Each input is
// allowed a few errors and structs, plus a multiple of its own size.
func HostileLimit(b []byte) uint64 {
	inputs := 2 * len(hostileLengths) * len(b)
	return uint64(inputs) * uint64(2048+16*len(b))
}

// RequireSmall fails the test if f allocates more than limit bytes.
func RequireSmall(tb testing.TB, limit uint64, what string, f func()) {
	tb.Helper()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	require.Less(tb, after.TotalAlloc-before.TotalAlloc, limit, what)
}

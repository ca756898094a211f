package measure

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFormat(t *testing.T) {
	for want, v := range map[string]Value{
		"2 messages": Exact(2), "0 messages": Exact(-2), "at least 1 message": AtLeast(1),
		"at least 2 messages": Between(2, 9), "up to 9 messages": Between(0, 9), "3 messages": Between(3, 5).Within(2),
	} {
		require.Equal(t, want, v.Count("message"))
	}
	require.Equal(t, "at least 5 s", AtLeast(5000).Within(9000).Seconds())
}

// Whatever the true quantities are, a result must contain their result, and decide a threshold only if they do.
func TestBoundsHold(t *testing.T) {
	type quantity struct {
		Value
		truth int64
	}
	var all []quantity
	for n := range int64(4) {
		all = append(all, quantity{Exact(n), n}, quantity{Value{}, n}, quantity{AtLeast(n), n + 9},
			quantity{Between(n, n+2), n}, quantity{Between(n, n+2), n + 2})
	}
	for _, a := range all {
		for _, b := range all {
			for _, q := range []quantity{
				{a.Plus(b.Value), a.truth + b.truth}, {a.Min(b.Value), min(a.truth, b.truth)}, {a.Max(b.Value), max(a.truth, b.truth)},
			} {
				require.False(t, q.Reaches(q.truth+1) || q.IsBelow(q.truth), "%v from %v and %v", q, a, b)
				require.True(t, q.IsExact() || !a.IsExact() || !b.IsExact(), "%v from %v and %v", q, a, b)
			}
		}
	}
	require.Equal(t, Exact(3), AtLeast(5).Min(Exact(3)))
}

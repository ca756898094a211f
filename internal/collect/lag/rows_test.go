package lag

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTruncatedLossesKeepTheRestOfTheRow(t *testing.T) {
	l := &log{Partition: Partition{"orders", 0}, ends: timeline{{at: 1000, end: 500}}}
	first, second := &loss{messages: 7, last: Loss{Backdated: -5, KnowsTimestamps: true}}, &loss{messages: 300, until: mark{900, 400}}
	samples := l.row()
	withFirst := first.appendTo(slices.Clone(samples), "a")
	whole := second.appendTo(slices.Clone(withFirst), "b")
	for n := len(samples); n <= len(whole); n++ {
		var want map[string]*loss
		if n >= len(withFirst) {
			want = map[string]*loss{"a": first}
		}
		if n == len(whole) {
			want["b"] = second
		}
		read, ok := readLog(l.key(), whole[:n])
		require.True(t, ok)
		require.Equal(t, l.ends, read.ends)
		require.Equal(t, want, read.storedLosses)
	}
}

package lag

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// No matter how many points are dropped, the reported span contains each offset's true write time, and the timeline
// survives a round trip through its row.
func TestTimelineKeepsBounds(t *testing.T) {
	for seed := range uint64(30) {
		random, now, most := rand.New(rand.NewPCG(seed, 0)), int64(hour), 1
		var written []int64
		l := log{Partition: Partition{"orders", 3}, ends: timeline{}.add(now, 0)}
		for range 2000 {
			if random.IntN(20) == 0 {
				most = []int{1, 1, 2, 30}[random.IntN(4)]
			}
			for range random.IntN(most) {
				now += random.Int64N(100)
				written = append(written, now)
			}
			now += 1 + random.Int64N(2*second)
			l.ends = l.ends.add(now, int64(len(written)))
		}
		require.Len(t, l.ends, maxPoints)
		for offset, at := range written {
			if s := l.ends.when(int64(offset)); at < s.earliest || at > s.latest {
				t.Fatalf("seed %d: offset %d was written at %d, not within %+v", seed, offset, at, s)
			}
		}
		for range 200 {
			from := hour + random.Int64N(now-hour)
			to := from + random.Int64N(now-from)
			first, _ := slices.BinarySearch(written, from)
			end, _ := slices.BinarySearch(written, to+1)
			require.LessOrEqual(t, l.ends.writtenAtLeast(from, to), int64(end-first), "seed %d: %d to %d", seed, from, to)
		}
		back, ok := readLog(l.key(), append(l.row(), "what a later program adds"...))
		require.True(t, ok)
		require.Equal(t, []any{l.Partition, l.ends}, []any{back.Partition, back.ends})
	}
}

func TestBurstNextToAPauseIsNotCounted(t *testing.T) {
	ends := timeline{}.add(1000, 0).add(3000, 500).add(5000, 507).add(7000, 900)
	require.Equal(t, int64(7), ends.writtenAtLeast(2000, 6000))
	require.Equal(t, int64(7), ends.writtenAtLeast(3000, 5000))
	require.Zero(t, ends.writtenAtLeast(1500, 2500))
}

func FuzzRow(f *testing.F) {
	l := log{Partition: Partition{"orders", 3}, ends: timeline{}.add(1000, 0).add(3000, 7).add(9000, 7)}
	f.Add(l.key(), l.row())
	f.Fuzz(func(t *testing.T, key string, row []byte) {
		l, ok := readLog(key, row)
		if !ok {
			return
		}
		back, ok := readLog(l.key(), l.row())
		require.True(t, ok)
		require.Equal(t, l, back)
		last := l.ends.last()
		require.Equal(t, last.at+1, l.ends.add(last.at+1, last.end+1).when(last.end).latest)
	})
}

package recordbatch

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

func TestKeylessIsAny(t *testing.T) {
	g, taken := rand.New(rand.NewPCG(1, 1)), map[bool]int{}
	number := func(bits int) int64 { return g.Int64N(1<<g.IntN(bits)+2) - 1 }
	for range 20_000 {
		written := Record{Value: make([]byte, 1+number(15))}
		if g.IntN(10) == 0 {
			written.Key, written.Value = written.Value, nil
		}
		body := appendRecord(nil, &written, number(24), number(24))
		data := append(append(wire.AppendVarint(nil, int32(len(body))), body...), make([]byte, g.IntN(20))...)
		if g.IntN(3) == 0 {
			data[g.IntN(min(len(data), 30))] ^= 1 << g.IntN(8)
		}
		fast := Decoder{data: data[:len(data)-g.IntN(3)], last: int32(number(3)), index: g.Int32N(10)}
		fast.header = Header{BaseOffset: 5, BaseTimestamp: 7, MaxTimestamp: 9, Count: 9, LastOffsetDelta: 1 << 19}
		if g.IntN(10) == 0 {
			fast.header.Attributes = LogAppendTime
		}
		slow := fast
		var got, want Record
		ok := fast.nextKeyless(&got)
		if taken[ok]++; ok {
			require.True(t, slow.nextAny(&want))
		}
		require.Equal(t, want, got)
		require.Equal(t, slow, fast)
	}
	require.Greater(t, min(taken[true], taken[false]), 1000, "both code paths are tested")
}

package lagarchive

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	start = 1_800_000_000_000
	hour  = 60 * minute
	week  = 7 * 24 * hour
)

// disk holds saved rows, and counts their writes.
type disk struct {
	rows   map[string][]byte
	writes map[string]int
}

func newDisk() *disk { return &disk{make(map[string][]byte), make(map[string]int)} }

func (d *disk) put(name string, row []byte) { d.rows[name], d.writes[name] = row, d.writes[name]+1 }

func (d *disk) open() *Archive {
	a := New(1 << 20)
	a.Restore(d.rows)
	return a
}

func steady(a *Archive, group string, from, until int64) {
	for at := from; at < until; at += 5 * second {
		a.Add(group, Span{at, at + 5*second, 100, 5 * second})
	}
}

// Whatever is coarsened, stored or lost in a crash, each span has the true peak of its period, and covers only measured time.
func TestSpansAreTrue(t *testing.T) {
	const step = 20 * second
	for seed := range uint64(4) {
		random, d, measured := rand.New(rand.NewPCG(seed, 1)), newDisk(), make(map[int64]Span)
		a, level := d.open(), int64(1)
		for at := int64(start); at < start+week; at += step {
			a.Add("other", Span{From: at, Until: at + step})
			switch n := random.IntN(5000); {
			case n == 0:
				a = d.open()
			case n < 4:
				continue
			case n < 4+300*int(seed):
				level = 1 << random.IntN(14)
			}
			measured[at] = Span{at, at + step, 100*level + random.Int64N(50), level * second}
			if a.Add("g", measured[at]); at%(5*minute) == 0 {
				a.Save(false, d.put)
			}
		}
		spans, covered := a.Of("g"), int64(0)
		for _, s := range spans {
			want := Span{From: s.From}
			for at := s.From; at < s.Until; at += step {
				require.NotZero(t, measured[at].Until, "seed %d: %v covers a gap", seed, s)
				want = want.join(measured[at])
			}
			require.Equal(t, want, s, "seed %d", seed)
			covered += s.Until - s.From
		}
		assert.Greater(t, covered, int64(week*98/100))
		assert.Less(t, len(d.rows["lag/g"]), maxSeriesBytes+32)
	}
}

func TestResolutionCoarsensWithAge(t *testing.T) {
	a, random, perDay := New(1<<20), rand.New(rand.NewPCG(1, 1)), make([]int, 7)
	for at := int64(start); at < start+week; at += minute {
		level := int64(1) << random.IntN(12)
		a.Add("g", Span{at, at + minute, 100*level + random.Int64N(100*level), level * second})
	}
	for _, s := range a.Of("g") {
		perDay[(s.From-start)/(24*hour)]++
	}
	t.Log("spans per day:", perDay)
	assert.GreaterOrEqual(t, slices.Min(perDay), 3)
	assert.Greater(t, perDay[6], 100)
}

func TestSteadyGroupIsWrittenOnce(t *testing.T) {
	d := newDisk()
	a := d.open()
	for at := int64(start); at < start+24*hour; at += 5 * minute {
		steady(a, "g", at, at+5*minute)
		a.Save(false, d.put)
	}
	a.EndMinute()
	a.Save(false, d.put)
	assert.Equal(t, 1, d.writes["lag/g"])
	at := int64(start + 24*hour)
	assert.Zero(t, testing.AllocsPerRun(100, func() { at += minute; steady(a, "g", at-minute, at) }))

	a = d.open()
	steady(a, "other", start+30*hour, start+31*hour)
	a.Save(false, d.put)
	assert.Equal(t, []Span{{start, start + 24*hour, 100, 5 * second}}, d.open().Of("g"), "the downtime stays a gap")
}

func TestFill(t *testing.T) {
	assert.Equal(t, []Span{{1, 3, 9, 0}, {3, 5, 1, 0}, {5, 6, 9, 0}, {6, 12, 2, 0}, {12, 13, 8, 0}, {20, 21, 3, 0}},
		Fill([]Span{{3, 5, 1, 0}, {6, 12, 2, 0}, {20, 21, 3, 0}}, []Span{{1, 8, 9, 0}, {8, 10, 7, 0}, {10, 13, 8, 0}}))
}

func TestExpire(t *testing.T) {
	a, d := New(1<<20), newDisk()
	for i := range int64(maxRemoved + 3) {
		a.Add(strconv.FormatInt(i, 10), Span{From: start + i*minute, Until: start + i*minute + second})
	}
	a.Expire(start+minute, func(group string) bool { return group == "1" }, d.put)
	assert.Equal(t, map[string][]byte{"lag/0": nil, "lag/2": nil}, d.rows)
}

func TestClockIsSetBack(t *testing.T) {
	a := New(1 << 20)
	steady(a, "g", start+week, start+week+hour)
	steady(a, "g", start, start+10*second)
	assert.Equal(t, []Span{{start, start + 10*second, 100, 5 * second}}, a.Of("g"))
}

// Spans that end past the limit are rejected, because dropping older ones would leave a first gap that cannot be read.
func TestSpansEndAtTheTimeLimit(t *testing.T) {
	const late = (maxValue - 20) * second
	var spans []Span
	for i := range int64(40) {
		spans = append(spans, Span{From: late + 2*i*second, Until: late + (2*i+1)*second})
	}
	a := New(1)
	a.Adopt("g", pack(spans).bytes)
	assert.Equal(t, spans[:10], a.Of("g"))
}

func FuzzRestore(f *testing.F) {
	f.Add(append([]byte{1}, pack([]Span{{start, start + hour, 5, second}}).bytes...), []byte{9})
	f.Fuzz(func(t *testing.T, row, clock []byte) {
		a := New(1)
		a.Restore(map[string][]byte{"lag/g": row, clockRow: clock})
		a.Adopt("g", row)
		steady(a, "g", start, start+2*minute)
		var end int64
		for _, s := range a.Of("g") {
			require.True(t, end <= s.From && s.From <= s.Until, "%v after %d", s, end)
			end = s.Until
		}
	})
}

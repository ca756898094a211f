package brokerlog

import (
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/sampling"
)

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestFloodOfDenials(t *testing.T) {
	sampling.Skip(t)
	l := NewLog(nil)
	p := Parser{Emit: l.Add}
	p.Parse([]byte(apache(expired)))
	before := liveHeap()
	for i := 1; i <= 300_000; i++ {
		if p.Parse([]byte(apache(denial(strconv.Itoa(i))))); i%100_000 == 0 {
			grown := liveHeap() - before
			t.Logf("after denials of %d groups, the heap has grown by %d KiB", i, grown>>10)
			assert.Less(t, grown, int64(2*maxRepeatBytes))
		}
	}
	assert.Len(t, l.Of("g"), 1, "denials evict nothing else")
	assert.Len(t, l.Of("300000"), 1)
	line := []byte(apache(denial("same")))
	assert.Zero(t, testing.AllocsPerRun(100, func() { p.Parse(line) }))
}

func TestRepeatsAreMerged(t *testing.T) {
	l := NewLog(nil)
	for _, at := range []int64{2000, 1000, 3000, 4000 + pauseBetweenRepeats} {
		l.Add(&Event{Kind: Denied, Topic: "orders", At: at, Line: "at " + strconv.Itoa(int(at))})
	}
	events := l.Of("g", "orders")
	require.Len(t, events, 2)
	assert.Equal(t, Event{Kind: Denied, Topic: "orders", Since: 1000, At: 3000, Line: "at 3000"}, events[0])
	assert.Empty(t, l.Of("orders"))
}

func TestRepeatsWithLongerLinesStayWithinTheBudget(t *testing.T) {
	l := NewLog(nil)
	for _, line := range []string{"short", strings.Repeat("x", maxText)} {
		for group := range maxRepeatBytes / overhead * 9 / 10 {
			l.Add(&Event{Kind: Denied, Group: strconv.Itoa(group), At: 1000, Line: line})
			require.LessOrEqual(t, l.repeats.bytes, maxRepeatBytes)
		}
	}
}

func TestOneGroupKeepsItsLatestEvents(t *testing.T) {
	l := NewLog(nil)
	for at := range int64(maxEventsPerGroup + 5) {
		l.Add(&Event{Kind: MemberLeft, Group: "g", At: at})
	}
	require.Len(t, l.Of("g"), maxEventsPerGroup)
	assert.EqualValues(t, 5, l.Of("g")[0].At)
}

package logtail

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/logs/brokerlog"
)

// distinctLines returns lines of about 150 bytes that each have a template of their own.
func distinctLines(random *rand.Rand, count int) (text []byte) {
	stamp := time.Now().UTC().Format(time.RFC3339)
	for range count {
		text = fmt.Appendf(text, "[%s] %s [ReplicaManager broker=1]", stamp, []string{"INFO", "WARN", "ERROR"}[random.IntN(3)])
		for range 6 + random.IntN(8) {
			text = append(text, ' ')
			for range 6 {
				text = append(text, byte('a'+random.IntN(26)))
			}
		}
		text = append(text, " (kafka.server.ReplicaManager)\n"...)
	}
	return text
}

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestEndlessTemplatesTakeBoundedMemory(t *testing.T) {
	before, tail, random := liveHeap(), New(), rand.New(rand.NewPCG(1, 2))
	lines := brokerlog.Lines{Parser: &tail.newInput("server.log").Parser}
	for range 200 {
		_, _ = lines.Write(distinctLines(random, 1000))
	}
	assert.Less(t, liveHeap()-before, int64(4<<20))
	assert.NotNil(t, tail.Log.Templates.Unusual(time.Now().UnixMilli()), "the errors at the end of the log stand out")
}

// BenchmarkDistinctTemplates reports the time per line.
func BenchmarkDistinctTemplates(b *testing.B) {
	const count = 100_000
	text, lines := distinctLines(rand.New(rand.NewPCG(1, 2)), count), brokerlog.Lines{Parser: &New().newInput("server.log").Parser}
	for b.Loop() {
		_, _ = lines.Write(text)
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*count), "ns/line")
}

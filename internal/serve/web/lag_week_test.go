package web

import (
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
)

// weekOf returns a workload's peak lag in one minute, in messages and seconds. noise is between 0 and 1.
type weekOf func(minute int, noise float64) (messages, seconds float64)

var (
	idleWeek   weekOf = func(int, float64) (float64, float64) { return 0, 0 }
	steadyWeek weekOf = func(_ int, noise float64) (float64, float64) { return 400 + 200*noise, 4 + 2*noise }
	dailyWeek  weekOf = func(minute int, noise float64) (float64, float64) {
		return (5500 + 4500*math.Sin(float64(minute)*math.Pi/720)) * (0.8 + 0.4*noise), 4 + 2*noise
	}
	hourlyWeek weekOf = func(minute int, _ float64) (float64, float64) {
		return float64(minute%60) * 600, float64(minute%60) * 60
	}
	erraticWeek weekOf = func(_ int, noise float64) (float64, float64) { return math.Pow(10, 2+4*noise), math.Pow(10, 3*noise) }
)

// BenchmarkLagWeek stores the lag of 10,000 groups for 7 simulated days, and then measures a query for a whole week. It needs Linux,
// which counts the written bytes.
func BenchmarkLagWeek(b *testing.B) {
	of := func(count int, w weekOf) []weekOf { return slices.Repeat([]weekOf{w}, count) }
	for name, workloads := range map[string][]weekOf{
		"steady":  slices.Concat(of(5000, steadyWeek), of(5000, idleWeek)),
		"mixed":   slices.Concat(of(200, erraticWeek), of(300, hourlyWeek), of(1500, dailyWeek), of(5000, steadyWeek), of(3000, idleWeek)),
		"erratic": of(10_000, erraticWeek), // writes tens of GiB
	} {
		b.Run(name, func(b *testing.B) {
			st, _, err := store.Open(b.TempDir(), store.Options{})
			require.NoError(b, err)
			defer st.Close()
			c := newScenario(b).add(kafka.NoNode, pipeline.Options{Scope: pipeline.All, Store: st}, nil)
			groups, random, before, peak := make([]string, len(workloads)), rand.New(rand.NewPCG(1, 2)), writtenBytes(b), int64(0)
			for i := range groups {
				groups[i] = fmt.Sprint("some-team.some-service-", i)
			}
			for minute := range 7 * 24 * 60 {
				c.Wait(time.Minute)
				now, archive := c.Now().UnixMilli(), c.View().LagArchive
				for i, workload := range workloads {
					messages, seconds := workload(minute+i, random.Float64())
					archive.Add(groups[i], lagarchive.Span{From: now - 60_000, Until: now, Messages: int64(messages), Age: int64(seconds) * 1000})
				}
				if minute%5 == 4 {
					c.KeepLag()
					require.NoError(b, c.Flush())
					peak = max(peak, st.Status().Bytes)
				}
			}
			written, rows := writtenBytes(b)-before, 0
			c.View().LagArchive.Save(true, func(name string, row []byte) { rows += len(name) + len(row) })
			for b.Loop() {
				w := httptest.NewRecorder()
				c.server.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/v1/lag?group="+groups[0], nil))
				require.Contains(b, w.Body.String(), "ageMs")
			}
			b.ReportMetric(float64(rows)/(1<<20), "MiB-rows")
			b.ReportMetric(float64(peak)/(1<<20), "MiB-peak-store")
			b.ReportMetric(float64(written)/7/(1<<20), "MiB-written/day")
		})
	}
}

func writtenBytes(b *testing.B) (written int64) {
	counters, err := os.ReadFile("/proc/self/io")
	require.NoError(b, err)
	_, err = fmt.Sscanf(string(counters), "rchar: %d\nwchar: %d", new(int64), &written)
	require.NoError(b, err)
	return written
}

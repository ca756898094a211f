//go:build linux

package manygroups

import (
	"flag"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var numGroups = flag.Int("groups", 0, "measure an outage of this `number` of groups")

// TestCost logs the figures that docs/cost.md quotes. It is not a benchmark function, because it needs simulated time.
// The peak RSS belongs to the process, so run one subtest at a time.
func TestCost(t *testing.T) {
	if *numGroups == 0 {
		t.Skip("it needs -groups")
	}
	for name, stop := range map[string]func(*fleet){"ACL": (*fleet).denyOrders, "unknown": func(f *fleet) { setRate(f.victims, 0) }} {
		t.Run(name, func(t *testing.T) {
			simulate(t, *numGroups, 1, nil, func(f *fleet) {
				f.interval = 20 * time.Second
				f.watch(f.interval)
				healthy, healthyPeak := liveHeapMiB(), usage(t).Maxrss
				stop(f)
				var sent []message
				for range 7 {
					sent = append(sent, f.watch(time.Minute)...)
					t.Logf("status: %v, evaluation: %v, heap: %d MiB more than %d MiB",
						cpuTime(t, func() { f.get("/v1/status", new(any)) }), cpuTime(t, func() { f.evaluate(f.sidecars[0]) }),
						liveHeapMiB()-healthy, healthy)
				}
				require.Equal(t, onePage, outline(sent))
				t.Logf("incidents: %v", cpuTime(t, func() { f.incidents() }))
				t.Logf("peak RSS: %d MiB, and %d MiB before the outage", usage(t).Maxrss>>10, healthyPeak>>10)
			})
		})
	}
}

func liveHeapMiB() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc >> 20)
}

func usage(t *testing.T) (u syscall.Rusage) {
	require.NoError(t, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return u
}

func cpuTime(t *testing.T, run func()) time.Duration {
	used := func() time.Duration {
		u := usage(t)
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	runtime.GC() // the simulation's garbage is not the sidecar's
	before := used()
	run()
	return (used() - before).Round(time.Millisecond)
}

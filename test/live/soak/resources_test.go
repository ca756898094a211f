//go:build e2e && linux

package soak

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"
)

// gauges are the survivor's metrics that must level off. growth is the permitted ratio between the medians of the last
// and the middle third of a run.
var gauges = []struct {
	title, metric string
	unit, growth  float64
}{
	{"heap (MiB)", "go_memstats_heap_alloc_bytes", 1 << 20, 1.25},
	{"heap goal (MiB)", "go_memstats_next_gc_bytes", 1 << 20, 1.15},
	{"RSS (MiB)", "process_resident_memory_bytes", 1 << 20, 1.15},
	{"goroutines", "go_goroutines", 1, 1.25},
	{"file descriptors", "process_open_fds", 1, 1.25},
}

// warmUp is how long the workload takes to reach the history limits.
const warmUp = 15 * time.Minute

// resources holds samples of the resource usage of the sidecar that is never killed.
type resources struct {
	samples  []usage
	profiled bool
}

type usage struct {
	at     time.Duration // since the first fault
	values map[string]float64
}

func (r *resources) sample(s *soak) {
	text, err := s.sidecars[survivor].request("/metrics", "")
	if err != nil {
		return // the sidecar is frozen
	}
	u := usage{time.Since(s.began), map[string]float64{}}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		u.values[name], _ = strconv.ParseFloat(value, 64) // the gauges have no labels, and other lines do not matter
	}
	r.samples = append(r.samples, u)
	if !r.profiled && u.at > min(warmUp, *duration/4) {
		r.profiled = true
		s.profile()
	}
}

// profile has the survivor write a heap profile.
func (s *soak) profile() {
	assert.NoError(s.t, s.sidecars[survivor].process.Signal(syscall.SIGUSR1))
}

// median returns the median and maximum of a metric during a period, or zeros if there are no samples.
func (r *resources) median(metric string, from, to time.Duration) (median, highest float64) {
	var values []float64
	for _, u := range r.samples {
		if u.at >= from && u.at < to {
			values = append(values, u.values[metric])
		}
	}
	if slices.Sort(values); len(values) == 0 {
		return 0, 0
	}
	return values[len(values)/2], values[len(values)-1]
}

// report prints the usage in 5-minute periods. If the run is long enough, it checks that the usage has leveled off.
func (r *resources) report(s *soak) {
	const period = 5 * time.Minute
	rows := []string{"minutes"}
	for _, g := range gauges {
		rows[0] += "\t" + g.title
		middle, _ := r.median(g.metric, *duration/3, *duration*2/3)
		last, _ := r.median(g.metric, *duration*2/3, *duration+period)
		if assert.Positive(s.t, last, g.title) && *duration/3 >= warmUp {
			assert.LessOrEqual(s.t, last, middle*g.growth, "%s keeps growing", g.title)
		}
	}
	for from := time.Duration(0); from < *duration; from += period {
		row := fmt.Sprintf("%.0f-%.0f", from.Minutes(), min(from+period, *duration).Minutes())
		for _, g := range gauges {
			median, highest := r.median(g.metric, from, from+period)
			row += fmt.Sprintf("\t%.3g (%.3g)", median/g.unit, highest/g.unit)
		}
		rows = append(rows, row)
	}
	s.logf("sidecar %d, median (maximum):\n%s", survivor, table(rows))
}

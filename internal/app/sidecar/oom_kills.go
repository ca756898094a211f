package sidecar

import (
	"bytes"
	"context"
	"os"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
)

const (
	oomKillsInterval = 2 * time.Second
	maxOOMKills      = 16
)

// When the kernel kills a process on the broker's host for lack of memory, that leaves no line in the broker's log. A container sees
// neither the broker's cgroup nor the kernel's log, but it sees a counter, from Linux 4.13 on.
var _ = declare("the OOM kill check", withSources, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.node == kafka.NoNode {
		return nil
	}
	since, before := time.Now().UnixMilli(), readOOMKills()
	if before == "" {
		return nil
	}
	var times []int64
	take := func(context.Context) {
		count := readOOMKills()
		if count == "" || count == before {
			return
		}
		before = count
		if len(times) == maxOOMKills {
			since, times = times[0]+1, times[1:]
		}
		times = slices.Concat(times, []int64{time.Now().UnixMilli()})
		s.readings.Update(s.node, func(n *readings.Node) { n.OOMKills = &readings.OOMKills{Times: times, Since: since} })
	}
	return &schedule.Measurement{Every: schedule.Fixed(oomKillsInterval), IsDelayed: true, Take: take}
})

// readOOMKills returns the counter of the whole host as text, or "".
func readOOMKills() string {
	all, _ := os.ReadFile("/proc/vmstat") // other systems lack it
	_, rest, _ := bytes.Cut(all, []byte("\noom_kill "))
	count, _, _ := bytes.Cut(rest, []byte("\n"))
	return string(count)
}

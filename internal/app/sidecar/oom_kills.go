package sidecar

import (
	"bytes"
	"context"
	"os"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/platform/pause"
)

const (
	oomKillsInterval = 2 * time.Second
	maxOOMKills      = 16
)

// watchOOMKills notes when the kernel kills a process on the broker's host for lack of memory, which leaves no line in the broker's log.
// A container sees neither the broker's cgroup nor the kernel's log. It ends if the counter is missing, as it is before Linux 4.13.
func (s *Sidecar) watchOOMKills(ctx context.Context) {
	var times []int64
	since := time.Now().UnixMilli()
	for before := readOOMKills(); before != "" && pause.For(ctx, oomKillsInterval) == nil; {
		count := readOOMKills()
		if count == "" || count == before {
			continue
		}
		before = count
		if len(times) == maxOOMKills {
			since, times = times[0]+1, times[1:]
		}
		times = slices.Concat(times, []int64{time.Now().UnixMilli()})
		s.readings.Update(s.node, func(n *readings.Node) { n.OOMKills = &readings.OOMKills{Times: times, Since: since} })
	}
}

// readOOMKills returns the counter of the whole host as text, or "".
func readOOMKills() string {
	all, _ := os.ReadFile("/proc/vmstat") // other systems lack it
	_, rest, _ := bytes.Cut(all, []byte("\noom_kill "))
	count, _, _ := bytes.Cut(rest, []byte("\n"))
	return string(count)
}

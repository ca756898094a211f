// Package hostwatch measures the signals that a Linux kernel has about the local broker: its log volumes, its connections and, if its
// process is visible, its open files and its CPU throttling. It sends nothing to Kafka, and omits a signal that it cannot read.
//
// Every signal comes from the kernel's counters, so a sidecar that is starved or paused measures less often, but not differently.
package hostwatch

import (
	"context"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// hostRoot is the directory that has proc and sys.
	hostRoot = "/"
	interval = 15 * time.Second
	// The broker's process is sought in every round at first, and then every lookupInterval, because in a pod it is never found.
	eagerLookups   = 20
	lookupInterval = 5 * time.Minute
	lookupPatience = 100 * time.Millisecond
)

// Watcher publishes the signals of one broker as readings.
type Watcher struct {
	Node kafka.NodeID
	// Dirs lists the broker's log directories that are mounted.
	Dirs     []string
	View     func() *pipeline.View
	Readings *readings.Registry

	volumes volumes
	sockets sockets
	process *process // nil unless it is visible

	lookups       inflight.Set[struct{}]
	failedLookups int
	lookedUpAt    time.Time
}

// Measurement returns the periodic reading.
func (w *Watcher) Measurement() *schedule.Measurement {
	return &schedule.Measurement{Every: schedule.Fixed(interval), Take: func(context.Context) { w.read(time.Now()) }}
}

func (w *Watcher) read(now time.Time) {
	w.lookUp(now)
	ofProcess := w.process.read(now)
	if w.process != nil && ofProcess == nil { // the broker has exited
		w.process, w.failedLookups = nil, 0
	}
	values := slices.Concat(w.volumes.read(hostRoot, now), w.sockets.read(listenersOf(w.View(), w.Node), now), ofProcess)
	w.Readings.Publish(w.Node, signals.Reading{Origin: signals.Host, At: now.UnixMilli(), Values: values})
}

// lookUp finds the directories' devices and the broker's process. It runs in the background, because a volume may hang.
func (w *Watcher) lookUp(now time.Time) {
	isDue := w.failedLookups < eagerLookups || now.Sub(w.lookedUpAt) >= lookupInterval
	if w.process == nil && isDue {
		w.lookups.Start(struct{}{}, func() func() {
			devices, found := findDevices(w.Dirs), findProcess(hostRoot, w.Dirs)
			return func() {
				w.volumes.devices, w.process, w.lookedUpAt = devices, found, now
				w.failedLookups++
			}
		})
	}
	w.lookups.Collect(lookupPatience)
}

// Package diskwatch reads how full the brokers' disks are, and publishes that with its forecast as readings. A sidecar reads its
// broker's directories, which also works while the broker is down. Directories that are not mounted are read with DescribeLogDirs.
//
// The usage history stays in memory, on the instance that reads the disk. A forecast needs two estimates to agree: the trend of the
// usage's peaks, and the topics' write rates up to their retention limits. The second needs the size of every topic, which is
// expensive, so it runs only once the first shows a trend.
package diskwatch

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/facts/diskforecast"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/platform/volume"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// interval is the time between two readings of the local directories. The controller takes 9 s to fence a broker that has crashed,
	// so its disk has been read by then.
	interval = 5 * time.Second
	// patience is how long a round waits for its readings. Later ones are applied in a later round.
	patience = time.Second
)

// Config configures a Watcher.
type Config struct {
	// Node is the local broker, or kafka.NoNode to watch all brokers.
	Node kafka.NodeID
	// Dirs lists the local broker's log directories, of which MetadataDir has the metadata log.
	Dirs        []string
	MetadataDir string
	Volumes     volume.Reader
	// Broker returns the Requestor for a broker. It is nil if there is no connection to the brokers.
	Broker   func(kafka.NodeID) kmsg.Requestor
	View     func() *pipeline.View
	Readings *readings.Registry
}

// Watcher reads disks. Its methods must not be called concurrently.
type Watcher struct {
	Config
	local   []*localDir
	brokers map[kafka.NodeID]*broker
	// deniedUntil suspends all requests, until a time in Unix milliseconds.
	deniedUntil atomic.Int64
	// readings runs at most one reading per directory or broker, so a hung volume holds one goroutine. Nothing ever waits for it.
	reads inflight.Set[target]
}

// target is a local directory, or a broker if dir is empty.
type target struct {
	dir    string
	broker kafka.NodeID
}

// directory is the state of one log directory.
type directory struct {
	readings.Disk
	tracker diskforecast.Tracker
	// isDuplicate is set if an earlier directory of the broker is on the same file system, and has the forecast for both.
	isDuplicate bool
}

// New returns a Watcher.
func New(c Config) *Watcher {
	w := &Watcher{Config: c, brokers: make(map[kafka.NodeID]*broker)}
	for _, dir := range c.Dirs {
		d := &localDir{}
		d.Dir = dir
		d.HasMetadata = dir == c.MetadataDir
		w.local = append(w.local, d)
	}
	return w
}

// Measurement returns the periodic reading of the disks.
func (w *Watcher) Measurement() *schedule.Measurement {
	return &schedule.Measurement{Every: schedule.Fixed(interval), Take: w.round}
}

// Look reads the disks for a one-shot query, and lists those that are nearly full.
func (w *Watcher) Look(ctx context.Context) {
	w.round(ctx)
	w.round(ctx)
}

func (w *Watcher) round(ctx context.Context) {
	v := w.View()
	for _, d := range w.local {
		w.readLocal(ctx, v, d)
	}
	w.queryBrokers(ctx, v)
	w.reads.Collect(patience)
	w.publishLocal()
}

// observe takes a reading of a directory, and its listing, which may be nil.
func (d *directory) observe(at time.Time, reading readings.Disk, listing *diskforecast.Listing) {
	reading.Dir = d.Dir
	reading.HasMetadata = d.HasMetadata
	if reading.ID == (kafka.UUID{}) {
		reading.ID = d.ID
	}
	if reading.Fault != "" {
		reading.FaultSince = d.FaultSince
		if d.Fault == "" {
			reading.FaultSince = at.UnixMilli()
		}
	}
	d.Disk = d.tracker.Observe(at.UnixMilli(), reading)
	if listing != nil && reading.Total > 0 {
		d.tracker.List(listing)
		d.Filling = d.tracker.Filling()
	}
	if d.isDuplicate {
		d.Filling = nil
	}
}

func (d *directory) wantsListing(now time.Time) bool {
	return !d.isDuplicate && d.Total > 0 && d.tracker.WantsListing(now.UnixMilli())
}

// publishLocal publishes the local directories, followed by the local broker's other directories.
func (w *Watcher) publishLocal() {
	disks := &readings.Disks{At: time.Now().UnixMilli()}
	for _, d := range w.local {
		d.checkHung()
		if d.Total > 0 || d.Fault != "" {
			disks.Dirs = append(disks.Dirs, d.Disk)
		}
	}
	if len(disks.Dirs) == 0 {
		return
	}
	if b := w.brokers[w.Node]; b != nil {
		for _, d := range b.dirs {
			if !slices.ContainsFunc(disks.Dirs, func(local readings.Disk) bool { return local.Dir == d.Dir }) {
				disks.Dirs = append(disks.Dirs, d.Disk)
			}
		}
	}
	w.publish(w.Node, disks)
}

func (w *Watcher) publish(id kafka.NodeID, disks *readings.Disks) {
	w.Readings.Update(id, func(n *readings.Node) { n.Disks = disks })
}

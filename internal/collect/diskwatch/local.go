package diskwatch

import (
	"context"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/facts/diskforecast"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/platform/volume"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// A directory is hung if its reading has not returned after hungAfter, or after hungListingAfter if it includes a listing.
	hungAfter        = 30 * time.Second
	hungListingAfter = 5 * time.Minute
	// listingRest is the ratio of the pause after a listing to its duration, which leaves the disk to the broker.
	listingRest = 50
)

// localDir is a log directory that is mounted.
type localDir struct {
	directory
	device uint64
	// hasWorked is set once the directory has been readable. Before that, an error may be this process's own.
	hasWorked bool
	// isRead is set once a reading has returned.
	isRead bool
	// hungAt is when the reading in progress will count as hung, or zero.
	hungAt      time.Time
	nextListing time.Time
}

func (w *Watcher) readLocal(ctx context.Context, v *pipeline.View, d *localDir) {
	now := time.Now()
	var toList []string
	if d.wantsListing(now) && now.After(d.nextListing) && v.MetadataKnown() {
		for _, other := range w.local {
			if other == d || other.sharesDeviceWith(d) {
				toList = append(toList, other.Dir)
			}
		}
	}
	path, lister := d.Dir, w.listerOf(v, w.Node)
	isStarted := w.reads.Start(target{dir: path}, func() func() {
		contents := w.contentsOf(toList)
		space := w.Volumes.Space(path)
		at := time.Now()
		var listing *diskforecast.Listing
		if len(toList) > 0 && !contents.IsPartial {
			listing = lister.list(ctx, contents.Partitions)
			listing.Unowned = contents.Deleted + space.Reserved
			listing.Stray = contents.Stray
		}
		return func() {
			if len(toList) > 0 {
				d.nextListing = at.Add(max(time.Minute-interval, listingRest*at.Sub(now)))
			}
			w.takeLocal(d, at, space, listing)
		}
	})
	switch {
	case isStarted && len(toList) > 0:
		d.hungAt = now.Add(hungListingAfter)
	case isStarted:
		d.hungAt = now.Add(hungAfter)
	}
}

func (w *Watcher) contentsOf(dirs []string) (all volume.Contents) {
	for _, dir := range dirs {
		c := w.Volumes.Contents(dir)
		all.Partitions = append(all.Partitions, c.Partitions...)
		all.Deleted += c.Deleted
		all.Stray += c.Stray
		all.IsPartial = all.IsPartial || c.IsPartial
	}
	return all
}

func (w *Watcher) takeLocal(d *localDir, at time.Time, space volume.Space, listing *diskforecast.Listing) {
	d.hungAt = time.Time{}
	d.isRead = true
	d.hasWorked = d.hasWorked || space.Fault == ""
	if space.Fault == volume.Missing || space.Fault == volume.Denied {
		space = volume.Space{Fault: space.Fault} // the sizes may describe the file system under a mount point
		if !d.hasWorked {
			space.Fault = ""
		}
	}
	d.device = space.Device
	d.isDuplicate = slices.ContainsFunc(w.local[:slices.Index(w.local, d)], d.sharesDeviceWith)
	d.observe(at, readings.Disk{
		ID: space.DirectoryID, Total: space.Total, Available: space.Available, Inodes: space.Inodes, FreeInodes: space.FreeInodes,
		Fault: string(space.Fault),
	}, listing)
}

func (d *localDir) sharesDeviceWith(other *localDir) bool {
	return d.device != 0 && d.device == other.device && d.Fault == "" && other.Fault == ""
}

func (d *localDir) checkHung() {
	if !d.hungAt.IsZero() && time.Now().After(d.hungAt) {
		d.observe(time.Now(), readings.Disk{Fault: readings.DiskHung}, nil)
	}
}

// readsAll reports whether the local directories include all of those that the local broker has registered.
func (w *Watcher) readsAll(registered []kafka.UUID) bool {
	readable := 0
	for _, d := range w.local {
		if d.hasWorked {
			readable++
		}
	}
	return readable >= max(1, len(registered))
}

func (w *Watcher) hasLocalReading() bool {
	return slices.ContainsFunc(w.local, func(d *localDir) bool { return d.Total > 0 || d.Fault != "" })
}

// Package diskforecast determines when a broker's disk will be full, and what fills it.
//
// Two estimates must agree. The trend of the peaks ignores the sawtooth of retention, and needs only the free space. The sizes and
// retention settings of the topics show which growth will level off. They are more expensive, so they are only requested once there is
// a trend. Times are Unix milliseconds.
package diskforecast

import (
	"math"

	"github.com/kraftside/kraftside/internal/facts/readings"
)

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute
	day    = 24 * hour

	// retentionCycle is the longest time for which an expired segment stays on the disk, with the defaults of
	// log.retention.check.interval.ms and file.delete.delay.ms.
	retentionCycle = 6 * minute
)

// never is the time until a disk is full that will not fill up.
var never = math.Inf(1)

// Tracker follows one log directory. The zero value is ready. It is not safe for concurrent use.
type Tracker struct {
	bytes, inodes gauge
	survey        survey
	last          readings.Disk
	lastAt        int64
}

// Observe takes a reading of the disk's size, and returns it with its history and its forecast. It expects one at least every minute.
func (t *Tracker) Observe(now int64, d readings.Disk) readings.Disk {
	d.LastFull = t.last.LastFull
	if d.IsFull() {
		d.LastFull = now
	}
	if d.Total <= 0 {
		// A broker does not report the size of a directory that has filled up and gone offline.
		hasFilled := t.last.Rate > 0 && t.last.Rate*(now-t.lastAt)/second >= t.last.Available
		if d.Fault == readings.DiskOffline && hasFilled {
			d.LastFull = now
		}
		t.last.LastFull = d.LastFull
		t.last.Rate = 0
		return d
	}
	if t.lastAt != 0 && now > t.lastAt {
		d.Rate = max(0, t.last.Available-d.Available) * second / (now - t.lastAt)
	}
	t.last = d
	t.lastAt = now
	t.bytes.observe(now, d.Total, d.Available, &t.survey)
	if d.Inodes > 0 {
		t.inodes.observe(now, d.Inodes, d.FreeInodes, nil)
	}
	t.survey.plan(now, t.bytes.isRacing, t.bytes.hasTrend || t.worst().level() != calm)
	d.Filling, d.TrendFullAt = t.Filling(), t.bytes.trendFullAt()
	return d
}

// Filling returns the current outlook, or nil if the disk needs no attention.
func (t *Tracker) Filling() *readings.Filling {
	g := t.worst()
	if g.level() == calm {
		return nil
	}
	f := &readings.Filling{IsUrgent: g.level() == urgent, OfInodes: g == &t.inodes, Since: g.since, FullAt: g.fullAt, Peak: int(100 * g.peak)}
	if f.OfInodes {
		f.Filler = t.survey.mostFiles()
	} else {
		f.Filler = t.survey.filler(&t.last, max(g.fullAt-t.lastAt, 0))
	}
	return f
}

func (t *Tracker) worst() *gauge {
	if t.inodes.level() > t.bytes.level() {
		return &t.inodes
	}
	return &t.bytes
}

// WantsListing reports whether the caller should list the disk's topics now, and pass them to List.
func (t *Tracker) WantsListing(now int64) bool { return t.survey.isDue(now) }

// List takes the contents of the disk at the time of the last reading.
func (t *Tracker) List(l *Listing) { t.survey.add(t.lastAt, l, &t.last) }

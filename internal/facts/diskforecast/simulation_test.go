package diskforecast_test

import (
	"fmt"
	"math"
	"math/rand/v2"

	"github.com/kraftside/kraftside/internal/facts/diskforecast"
)

// This file simulates a broker's disk: producers append to segments, and retention deletes whole segments every 5 minutes.

const (
	minute = int64(60_000)
	hour   = 60 * minute
	day    = 24 * hour
	step   = minute / 2
	gib    = 1 << 30
	// start is an arbitrary time at which the sidecar starts.
	start = 20_000 * day
)

type segment struct {
	bytes  float64
	closed int64
}

// cohort is a set of a topic's partitions that roll their segments together. Its sizes are per partition.
type cohort struct {
	closed        []segment
	active, bytes float64
	opened        int64
}

type topic struct {
	diskforecast.Topic
	cohorts []cohort
	// rate is the usual traffic in bytes per millisecond. daily and weekly are the amplitudes of its cycles.
	rate, daily, weekly float64
	// extra is additional traffic between two times.
	extra                 float64
	extraFrom, extraUntil int64
	// retentionFailsAt is when retention stops deleting, or 0.
	retentionFailsAt int64
	// copySize is the size of a replica that is being copied at the rate extra.
	copySize float64
}

func (t *topic) size() (sum float64) {
	for i := range t.cohorts {
		sum += t.cohorts[i].bytes
	}
	return sum * float64(t.Replicas) / float64(len(t.cohorts))
}

// write appends bytes to the topic's partitions.
func (t *topic) write(now int64, bytes float64) {
	for i := range t.cohorts {
		c := &t.cohorts[i]
		c.active += bytes / float64(t.Replicas)
		c.bytes += bytes / float64(t.Replicas)
		for c.active >= float64(t.SegmentBytes) || c.active > 0 && now-c.opened >= t.SegmentMs {
			full := min(c.active, float64(t.SegmentBytes))
			c.closed = append(c.closed, segment{full, now})
			c.active -= full
			c.opened = now
		}
	}
}

// expire runs retention, and returns the size of the segments that it has renamed for deletion.
func (t *topic) expire(now int64) float64 {
	if t.retentionFailsAt != 0 && now >= t.retentionFailsAt {
		return 0
	}
	before := t.size()
	for i := range t.cohorts {
		c := &t.cohorts[i]
		for len(c.closed) > 0 {
			isOld := t.RetentionMs >= 0 && now-c.closed[0].closed > t.RetentionMs
			isExcess := t.RetentionBytes >= 0 && c.bytes-c.closed[0].bytes >= float64(t.RetentionBytes)
			if !isOld && !isExcess {
				break
			}
			c.bytes -= c.closed[0].bytes
			c.closed = c.closed[1:]
		}
	}
	return before - t.size()
}

// disk is a simulated file system. Its size is chosen afterward, from the usage that its scenario produces.
type disk struct {
	*rand.Rand
	topics []*topic
	// foreign returns the size of the files that are not Kafka's.
	foreign func(now int64) float64
	deleted float64
}

// nominal is the rough size of a disk's ordinary contents.
const nominal = 400 * gib

func (d *disk) between(low, high float64) float64 { return low + d.Float64()*(high-low) }

// spread returns a duration whose logarithm is uniformly distributed.
func (d *disk) spread(low, high int64) int64 {
	return int64(math.Exp(d.between(math.Log(float64(low)), math.Log(float64(high)))))
}

// addTopic adds a topic that holds about the given number of bytes in its steady state.
func (d *disk) addTopic(name string, bytes float64, retention int64) *topic {
	t := &topic{rate: bytes / float64(retention), cohorts: make([]cohort, 1+d.IntN(3))}
	t.Topic = diskforecast.Topic{
		Name: name, Replicas: 3 + d.Int64N(15), RetentionMs: retention, RetentionBytes: -1, SegmentMs: 7 * day, SegmentBytes: gib,
	}
	for i := 1; i < len(t.cohorts); i++ {
		t.cohorts[i].active = d.between(0, gib)
		t.cohorts[i].bytes = t.cohorts[i].active
	}
	d.topics = append(d.topics, t)
	return t
}

// addOrdinaryTopics adds three topics, of which some are limited by size.
func (d *disk) addOrdinaryTopics(shortest, longest int64, daily, weekly float64) {
	for i := range 3 {
		t := d.addTopic(fmt.Sprint("ordinary-", i), nominal*d.between(0.1, 0.55), d.spread(shortest, longest))
		t.daily = daily
		t.weekly = weekly
		if d.IntN(4) == 0 {
			t.RetentionBytes = int64(t.rate*float64(t.RetentionMs)) / t.Replicas
			t.RetentionMs = 7 * day
		}
	}
}

// advance simulates the time until now, and returns the bytes in use.
func (d *disk) advance(now, elapsed int64) float64 {
	const noise = 0.2
	if now%(5*minute) >= minute || elapsed >= minute { // file.delete.delay.ms has passed
		d.deleted = 0
	}
	ofDay := math.Sin(2 * math.Pi * float64(now%day) / float64(day))
	isWeekend := now/day%7 >= 5
	used := d.foreign(now)
	for _, t := range d.topics {
		rate := t.rate * (1 + t.daily*ofDay)
		if isWeekend {
			rate *= 1 - t.weekly
		}
		isActive := now >= t.extraFrom && now < t.extraUntil
		t.IsCopying = isActive && t.size() < t.copySize
		if isActive && (t.copySize == 0 || t.IsCopying) {
			rate += t.extra
		}
		t.write(now, rate*float64(elapsed)*d.between(1-noise, 1+noise))
		if now%(5*minute) == 0 {
			d.deleted += t.expire(now)
		}
		used += t.size()
	}
	return used + d.deleted
}

func (d *disk) list() *diskforecast.Listing {
	l := &diskforecast.Listing{Unowned: int64(d.deleted)}
	for _, t := range d.topics {
		listed := t.Topic
		listed.Bytes = int64(t.size())
		if t.IsCopying {
			listed.ToCopy = max(0, int64(t.copySize)-listed.Bytes)
		}
		if listed.Bytes > 0 {
			l.Topics = append(l.Topics, listed)
		}
	}
	return l
}

package pipeline

import (
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// isrJoins records when each in-sync replica of each __consumer_offsets partition joined the ISR. The time is zero for
// a replica that has been in sync since the partition was first seen.
type isrJoins map[int32]map[kafka.NodeID]time.Time

// isrChangeTime estimates the local time of an ISR change. The controller's clock may be skewed, so the record's
// timestamp is clamped to the time at which the record is read, which is at most a second past the last tick. Records
// of the initial replay keep an earlier timestamp, because old ISR changes would otherwise delay every startup.
func (s *state) isrChangeTime(at image.Provenance) time.Time {
	written, latest := time.UnixMilli(at.AppendTime), s.now.Add(time.Second)
	progress := &s.metadata.progress
	tailing := !progress.Replaying && progress.HighWatermark != kafka.UnknownOffset
	switch {
	case !s.now.IsZero() && written.After(latest):
		return latest
	case tailing && written.Before(s.now):
		return s.now
	}
	return written
}

// after returns the join times as of image m, in which replicas that are new to an ISR joined at the given time.
func (j isrJoins) after(m *image.MetadataImage, at time.Time) isrJoins {
	next := make(isrJoins, len(j))
	for number, p := range offsetsPartitions(m) {
		before, known := j[number]
		next[number] = make(map[kafka.NodeID]time.Time, len(p.Isr))
		for _, replica := range p.Isr {
			joined, wasInSync := before[replica]
			if known && !wasInSync {
				joined = at
			}
			next[number][replica] = joined
		}
	}
	return next
}

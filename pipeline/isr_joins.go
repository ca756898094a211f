package pipeline

import (
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
)

// isrJoins records when each in-sync replica of each __consumer_offsets partition joined the ISR. The time is zero for
// a replica that has been in sync since the partition was first seen.
type isrJoins map[int32]map[kafka.NodeID]time.Time

// after returns the join times as of image m. lastTick is zero before the first call to Pipeline.Tick.
func (j isrJoins) after(m *image.MetadataImage, lastTick time.Time) isrJoins {
	at := time.UnixMilli(m.Provenance().AppendTime)
	// The controller's clock may be ahead. The local time is at most a second past the last tick.
	if latest := lastTick.Add(time.Second); !lastTick.IsZero() && at.After(latest) {
		at = latest
	}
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

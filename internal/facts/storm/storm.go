// Package storm learns how fast a cluster normally creates producer IDs, topics and partitions, and detects sustained creation far
// above that rate. It reads only the metadata, so it gives the same result live, while catching up, and offline. Times are Unix
// milliseconds, on the controllers' clock.
//
// A job that is as large as a storm is reported until it has recurred. A loop that deletes its topics as fast as it creates them is
// not a storm, because nothing accumulates.
//
// The writer does the counting, and stores the counts with the image. While producer IDs surge, package stormwatch reads the newest
// batch headers to find the topics that the producers write to.
package storm

import (
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
)

const (
	// blockSize is the number of producer IDs that a broker takes at a time (ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE).
	blockSize = 1000
	// HeapPerID is the heap, in bytes, that a replica needs for each producer ID. It was measured with 200,000 IDs on Kafka 4.4.
	HeapPerID = 300
	// noOpInterval is how often the active controller appends a NoOpRecord (metadata.max.idle.interval.ms).
	noOpInterval = 500
	// peakToMean is the assumed ratio of a cluster's busiest hour to its average hour.
	peakToMean = 2
)

var (
	// A day of 20,000 IDs per hour takes 144 MB, or a seventh of Kafka's default heap. Restarting every producer of a large
	// deployment takes fewer than 50,000 IDs.
	producerIDPolicy = policy{harmlessRate: 20_000, harmlessExcess: 50_000, minDuration: minute, recurrences: 2, expires: true}
	// A short loop looks like a bulk import, so both are storms, and two imports do not yet make a normal.
	topicPolicy = policy{harmlessRate: 30, harmlessExcess: 500, recurrences: 3}
	// A few large topics are deliberate, so only sustained creation counts.
	partitionPolicy = policy{harmlessRate: 300, harmlessExcess: 5000, minDuration: minute, recurrences: 3}
)

// Meters holds a cluster's meters. A copy is not affected by later updates.
type Meters struct {
	ProducerIDs Meter `cbor:"1,keyasint"`
	Topics      Meter `cbor:"2,keyasint"`
	Partitions  Meter `cbor:"3,keyasint"`
	// FirstID is the first producer ID that was allocated during the surge in ProducerIDs.
	FirstID int64 `cbor:"4,keyasint,omitempty"`
	// Starts is the number of broker starts whose first block of IDs is still expected. That block does not show that IDs were used up.
	Starts int64 `cbor:"5,keyasint,omitempty"`

	isUnsaved, hasUnsavedHours bool
}

// Follow applies a metadata update.
func (m *Meters) Follow(d *delta.Delta) {
	base, next := d.Base(), d.Image()
	switch {
	case next.Provenance().Offset < base.Provenance().Offset: // the log is read again, and would be counted twice
		*m = Meters{isUnsaved: true, hasUnsavedHours: true}
	case !d.RestartsHistory(): // a snapshot does not show when anything was created
		m.countStarts(base.Cluster(), next.Cluster())
		m.countProducerIDs(base, next)
		m.countTopics(d)
	}
}

func (m *Meters) countStarts(before, after *image.ClusterImage) {
	if before == after {
		return
	}
	for b := range after.Brokers() {
		if was, existed := before.Broker(b.ID); !existed || was.IncarnationID != b.IncarnationID {
			m.Starts = min(m.Starts+1, int64(after.NumBrokers()))
			m.isUnsaved = true
		}
	}
}

func (m *Meters) countProducerIDs(base, next *image.MetadataImage) {
	first := max(0, base.NextProducerID())
	ids := next.NextProducerID() - first
	if ids <= 0 {
		return
	}
	at := next.Provenance().AppendTime
	// Without a history, the IDs allocated so far give the normal. The log's length is an upper bound on the cluster's age.
	if age := int64(base.Provenance().Offset) * noOpInterval; m.ProducerIDs.At == 0 && age >= day {
		m.ProducerIDs.assume(&producerIDPolicy, at, first/(age/hour)*peakToMean)
	}
	firstBlocks := min(m.Starts, ids/blockSize)
	m.Starts -= firstBlocks
	// Clients spread their requests evenly, so all brokers may need their next block at the same time.
	tolerance := int64(next.Cluster().NumBrokers()) * blockSize
	since := m.ProducerIDs.Surge.Since
	m.add(&m.ProducerIDs, &producerIDPolicy, at, ids-firstBlocks*blockSize, 0, tolerance)
	if m.ProducerIDs.Surge.Since != since {
		m.FirstID = first
	}
}

func (m *Meters) countTopics(d *delta.Delta) {
	before, after := d.Base().Topics(), d.Image().Topics()
	var deletedPartitions int64
	for _, deleted := range d.DeletedTopics() {
		if t, existed := before.ByID(deleted.ID); existed {
			deletedPartitions += int64(t.NumPartitions())
		}
	}
	deletedTopics := int64(len(d.DeletedTopics()))
	topics := int64(after.NumTopics()-before.NumTopics()) + deletedTopics
	partitions := int64(after.NumPartitions()-before.NumPartitions()) + deletedPartitions
	if topics > 0 || partitions > 0 || deletedTopics > 0 {
		at := d.Image().Provenance().AppendTime
		m.add(&m.Topics, &topicPolicy, at, topics, deletedTopics, 0)
		m.add(&m.Partitions, &partitionPolicy, at, partitions, deletedPartitions, 0)
	}
}

func (m *Meters) add(to *Meter, p *policy, at, created, deleted, tolerance int64) {
	m.isUnsaved = true
	m.hasUnsavedHours = m.hasUnsavedHours || at/hour != to.At/hour
	to.add(p, at, created, deleted, tolerance)
}

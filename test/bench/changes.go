package main

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/topichash"
)

// hash computes the hash of every topic.
func (b *bench) hash() error {
	h, racks := topichash.NewHasher(), topichash.RacksOf(b.image.Cluster())
	var replicas []kafka.NodeID
	var times []time.Duration
	for range b.runs {
		b.HashXor = 0
		start := time.Now()
		for t := range b.image.Topics().All() {
			hash, err := topichash.HashTopic(h, topichash.Kafka, racks, t, &replicas)
			if err != nil {
				return err
			}
			b.HashXor ^= hash
		}
		times = append(times, time.Since(start))
	}
	b.HashNsPerTopic = float64(median(times).Nanoseconds()) / float64(b.Topics)
	return nil
}

// isrChange is a pointer-free PartitionChangeRecord, so that the garbage collector need not scan a million of them. The
// first ISR member is the leader.
type isrChange struct {
	topic     kafka.TopicID
	partition int32
	isr       [2]int32
	inSync    int32
}

// fill copies c into r. The caller must have called Reset on r at least once.
func (c *isrChange) fill(r *record.PartitionChangeRecord) {
	r.TopicID, r.PartitionID, r.Isr, r.Leader = c.topic, c.partition, c.isr[:c.inSync], c.isr[0]
}

// apply applies changes to base as one delta and returns the new image.
func (b *bench) apply(base *image.MetadataImage, changes []isrChange) (*image.MetadataImage, error) {
	d := delta.New(base)
	for i := range changes {
		changes[i].fill(&b.change)
		if err := d.Replay(&b.change); err != nil {
			return nil, err
		}
	}
	return d.Apply(image.Provenance{Offset: b.id.EndOffset}), nil
}

// outages measures the time to apply the failure of one broker, and the failure of a third of the brokers.
func (b *bench) outages() (err error) {
	if _, b.OutageApplyMs, err = b.outage(1, b.runs); err == nil {
		b.StormRecords, b.StormMs, err = b.outage(b.image.Cluster().NumBrokers()/3, 1)
	}
	return err
}

// outage measures the time to apply the changes that remove the given number of brokers, all in one rack, from every
// ISR. A new metadata image is built after each broker.
func (b *bench) outage(brokers, runs int) (records int, ms float64, err error) {
	changes := b.leaving(brokers)
	var times []time.Duration
	for range runs {
		start, now := time.Now(), b.image
		for _, ofBroker := range changes {
			if now, err = b.apply(now, ofBroker); err != nil {
				return 0, 0, err
			}
			records += len(ofBroker)
		}
		times = append(times, time.Since(start))
	}
	return records / runs, milliseconds(median(times)), nil
}

// topics returns the topics sorted by ID, an order that is unrelated to their memory layout.
func (b *bench) topics() []image.Topic {
	return slices.SortedFunc(b.image.Topics().All(), func(t, u image.Topic) int {
		x, y := t.ID(), u.ID()
		return bytes.Compare(x[:], y[:])
	})
}

// leaving returns, for each of brokers 0, 3, 6 and so on, the changes that remove it from every ISR.
func (b *bench) leaving(brokers int) [][]isrChange {
	changes := make([][]isrChange, brokers)
	for _, t := range b.topics() {
		for number, p := range t.Partitions() {
			for _, broker := range p.Isr {
				if broker%3 == 0 && int(broker/3) < brokers {
					changes[broker/3] = append(changes[broker/3], without(t, number, p.Isr, broker))
				}
			}
		}
	}
	return changes
}

func without(t image.Topic, number int32, isr []kafka.NodeID, broker kafka.NodeID) isrChange {
	c := isrChange{topic: t.ID(), partition: number, isr: [2]int32{int32(kafka.NoNode)}}
	for _, id := range isr {
		if id != broker {
			c.isr[c.inSync] = int32(id)
			c.inSync++
		}
	}
	return c
}

// shrink returns a change that shrinks a partition's ISR to one replica.
func shrink(t image.Topic, number int) isrChange {
	var p image.Partition
	t.Partition(int32(number), &p)
	return without(t, int32(number), p.Isr[:1], kafka.NoNode)
}

// singleChange measures the best time for applying one change, always to the same base image.
func (b *bench) singleChange() error {
	first, _ := b.image.Topics().At(0)
	change := []isrChange{shrink(first, first.NumPartitions()/2)}
	const times = 3000
	best := time.Hour
	for range times {
		start := time.Now()
		if _, err := b.apply(b.image, change); err != nil {
			return err
		}
		best = min(best, time.Since(start))
	}
	b.SingleChangeNs = float64(best.Nanoseconds())
	return nil
}

// randomChanges returns n changes to random partitions. All topics in a snapshot have the same partition count.
func (b *bench) randomChanges(n int) []isrChange {
	topics, r := b.image.Topics(), rand.New(rand.NewPCG(1, 2))
	changes := make([]isrChange, n)
	for i := range changes {
		t, _ := topics.At(image.TopicRef(r.IntN(topics.NumTopics())))
		changes[i] = shrink(t, r.IntN(topics.NumPartitions()/topics.NumTopics()))
	}
	return changes
}

// manyChanges measures a million consecutive random changes, each of which produces a new image. The time includes
// garbage collection.
func (b *bench) manyChanges() (err error) {
	const n = 1_000_000
	changes := b.randomChanges(n)
	start := time.Now()
	for i := range changes {
		if b.image, err = b.apply(b.image, changes[i:i+1]); err != nil {
			return err
		}
	}
	b.ChangeNs = float64(time.Since(start).Nanoseconds()) / n
	b.change.Isr = nil // it points into changes
	b.HeapAfterChanges = liveHeap()
	return nil
}

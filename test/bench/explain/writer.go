package main

import (
	"errors"
	"math"
	"math/rand/v2"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/kafka"
	metarecord "github.com/kraftside/kraftside/metadatalog/record"
)

// mix describes the contents of a generated __consumer_offsets partition.
type mix struct {
	name    string
	records int
	groups  int
	largest int // members of the largest group
	// ofGroups is the fraction of group records after the compacted head of the log. The rest are offset commits.
	ofGroups float64
}

// writer simulates a group coordinator. It generates both logs deterministically for a given mix.
type writer struct {
	*rand.Rand
	mix
	offsets, meta *segment
	hashes        hashes
	groups        []*group
	committers    []committer
	busy          []*group // groups that are rebalancing
	grouped       int      // number of group records written
	batch         int      // target size of the open batch, in records
	clock         int64    // Unix milliseconds
	err           error
}

// committer is a member that commits offsets. All members are equally likely to commit next.
type committer struct {
	group  *group
	member *member
}

// begin is the timestamp of the first record, in Unix milliseconds.
const begin = 1_750_000_000_000

// The directory names of the generated logs.
const (
	offsetsPartition  = kafka.OffsetsTopic + "-0"
	metadataPartition = kafka.MetadataTopic + "-0"
)

// write writes both logs into a directory.
func write(dir string, m mix) (err error) {
	w := &writer{Rand: rand.New(rand.NewPCG(1, 2)), mix: m, hashes: newHashes(), clock: begin}
	if w.offsets, err = newSegment(dir, offsetsPartition); err != nil {
		return err
	}
	if w.meta, err = newSegment(dir, metadataPartition); err != nil {
		return err
	}
	w.createGroups()
	w.writeCluster()
	w.writeHead()
	head, before := w.offsets.records, w.grouped
	for w.offsets.records < w.records && w.err == nil && w.offsets.err == nil && w.meta.err == nil {
		w.step(float64(w.grouped-before) < w.ofGroups*float64(w.offsets.records-head))
		w.endOperation()
	}
	w.clock += 60_000 // move the metadata log past the last epoch bump
	w.meta.metadata(w.clock, new(metarecord.NoOpRecord))
	return errors.Join(w.err, w.offsets.close(), w.meta.close())
}

// createGroups creates the groups. Most are small, and one in five is classic.
func (w *writer) createGroups() {
	for n := range w.mix.groups {
		u := float64(n+1) / float64(w.mix.groups)
		size := int(2 * math.Pow(float64(w.largest)/2, u*u))
		g := w.newGroup(max(2, size), n%5 == 4 && n+1 < w.mix.groups)
		w.groups = append(w.groups, g)
		for _, m := range g.members {
			w.committers = append(w.committers, committer{g, m})
		}
		g.hash, w.err = w.hashes.of(g)
	}
}

// endOperation advances the clock and ends the batch once it has reached its target size. A real coordinator batches
// the writes that arrive within a few milliseconds.
func (w *writer) endOperation() {
	w.clock += int64(w.IntN(3))
	if len(w.offsets.pending) >= w.batch {
		w.offsets.endBatch()
		w.batch = int(math.Exp(w.Float64() * math.Log(500)))
	}
}

// writeHead writes the compacted head of the log: the last record for each key, with offset gaps between them.
func (w *writer) writeHead() {
	lone := func(key record.Key, value record.Value) {
		w.clock++
		w.offsets.skip()
		w.row(key, value)
		w.endOperation()
	}
	for _, g := range w.groups {
		if g.classic {
			lone(g.generation(w.clock))
			continue
		}
		for _, m := range g.members {
			lone(g.joined(m))
		}
		for _, m := range g.members {
			lone(&record.ConsumerGroupTargetAssignmentMemberKey{GroupID: g.id, MemberID: m.id}, g.target(m.wants))
		}
		lone(g.bumped())
		lone(g.assigned(w.clock))
		for _, m := range g.members {
			lone(g.currentAssignment(&report{m, g.epoch, stable, m.owned, nil}))
		}
	}
}

// row writes a group record to the offsets log.
func (w *writer) row(key record.Key, value record.Value) {
	w.offsets.group(w.clock, key, value)
	w.grouped++
}

// commit has a random member commit its partitions' offsets. Occasionally it expires an offset instead.
func (w *writer) commit() {
	c := &w.committers[w.IntN(len(w.committers))]
	expires := w.IntN(100) == 0
	for _, s := range c.member.owned {
		t := &c.group.topics[s.topic]
		key := &record.OffsetCommitKey{Group: c.group.id, Topic: t.name, Partition: s.partition}
		if expires {
			w.offsets.group(w.clock, key, nil)
			return
		}
		w.offsets.group(w.clock, key, &record.OffsetCommitValue{
			Offset: w.clock - begin, LeaderEpoch: 7, CommitTimestamp: w.clock, ExpireTimestamp: -1, TopicID: t.id,
		})
	}
}

package history

import (
	"slices"
	"sort"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// Record identifies a record in the metadata log.
type Record struct {
	Offset kafka.Offset
	Type   string            // record type name
	Image  *image.Provenance // the image containing the record; shared by many records
}

func (r *Record) record() *Record { return r }

// Touch is a metadata record that referred to a topic, which makes every group coordinator evict its cached hash of
// that topic. If several records of one metadata update refer to the same topic, only the first is kept as a Touch.
type Touch struct {
	Record
	Partition int32  // -1 for the topic as a whole
	Effect    string // description of the effect; empty if there is nothing to report
}

// Source is a metadata record that may have changed a topic's hash.
type Source struct {
	Record
	ID        kafka.TopicID
	Partition int32 // -1 for the topic as a whole
}

// Creates reports whether the record created the topic.
func (s *Source) Creates() bool { return s.Type == topicRecord }

// Removes reports whether the record deleted the topic.
func (s *Source) Removes() bool { return s.Type == removeTopic }

const (
	clearElr    = "ClearElrRecord"
	topicRecord = "TopicRecord"
	removeTopic = "RemoveTopicRecord"
)

// RackMove is a broker registration record that changed the broker's rack. A nil Before or After means no rack.
type RackMove struct {
	Record
	Broker        kafka.NodeID
	Before, After *string
}

// Election is a leader change of a __consumer_offsets partition, which gives its groups a new coordinator. From is the
// previous leader, or kafka.NoNode.
type Election struct {
	Record
	Leader, From kafka.NodeID
	Epoch        kafka.Epoch
}

// firstAfter returns the index of the first record whose image offset is greater than the given offset.
func firstAfter[R any, P interface {
	*R
	record() *Record
}](list []R, offset kafka.Offset) int {
	return sort.Search(len(list), func(i int) bool { return P(&list[i]).record().Image.Offset > offset })
}

// note adds a delta's topic and broker registration records to the history, and reports whether any topic hash may have
// changed.
func (p *Past) note(d *delta.Delta) (moved bool) {
	at := p.image.Provenance()
	for s := range d.Sources() {
		p.changes++
		if s.Offset < 0 {
			s.Offset = at.Offset
		}
		r := Record{s.Offset, s.Record, &at}
		if s.Broker != kafka.NoNode {
			moved = p.noteRack(d, r, s.Broker) || moved
			continue
		}
		t := p.topic(s.Topic.Name)
		t.last = s.Offset
		if n := len(t.touches); n == 0 || t.touches[n-1].Image != r.Image {
			p.addTouch(t, Touch{r, s.Partition, effectOf(d, &s)})
		}
		if s.Assigns || s.Partition < 0 && s.Record != clearElr {
			moved = true
			p.addSource(t, Source{r, s.Topic.ID, s.Partition})
		}
		if s.Elects && s.Topic.Name == kafka.OffsetsTopic {
			p.noteElection(d, r, &s)
		}
	}
	for _, row := range p.rows.change.Touches {
		t := p.topics[row.Topic]
		if n := len(t.touches); n > 0 && t.touches[n-1].Offset == row.Offset {
			p.rows.change.name(t.name, row.Offset, t.last)
		}
	}
	return moved
}

// noteRack records a registration if it changed the broker's rack, and reports whether it did.
func (p *Past) noteRack(d *delta.Delta, r Record, broker kafka.NodeID) bool {
	before, after := rackOf(d.Base(), broker), rackOf(d.Image(), broker)
	if before == nil && after == nil || before != nil && after != nil && *before == *after {
		return false
	}
	p.addRack(RackMove{r, broker, before, after})
	return true
}

// fencingChanges returns the brokers with a rack that are fenced in only one of two images. Clients do not see the rack
// of a fenced broker, which can make a classic group rebalance.
func fencingChanges(base, next *image.MetadataImage) (changed []kafka.NodeID) {
	if base.Cluster() == next.Cluster() {
		return nil
	}
	for b := range next.Cluster().Brokers() {
		if was, ok := base.Cluster().Broker(b.ID); ok && b.Rack != nil && was.Fenced != b.Fenced {
			changed = append(changed, b.ID)
		}
	}
	return changed
}

func rackOf(m *image.MetadataImage, id kafka.NodeID) *string {
	if b, ok := m.Cluster().Broker(id); ok {
		return b.Rack
	}
	return nil
}

func (p *Past) noteElection(d *delta.Delta, r Record, s *delta.Source) {
	before, after := image.Partition{Leader: kafka.NoNode}, image.Partition{}
	if t, ok := d.Base().Topics().ByID(s.Topic.ID); ok && !t.Partition(s.Partition, &before) {
		before.Leader = kafka.NoNode
	}
	t, _ := d.Image().Topics().ByID(s.Topic.ID)
	// If the leader is unchanged, its coordinator keeps running regardless of the leader epoch
	// (CoordinatorRuntime.scheduleLoadOperation).
	if !t.Partition(s.Partition, &after) || after.Leader == kafka.NoNode || after.Leader == before.Leader {
		return
	}
	p.addElection(s.Partition, Election{r, after.Leader, before.Leader, after.LeaderEpoch})
}

func (p *Past) addTouch(t *topicRecords, row Touch) {
	if p.rows.wanted {
		p.rows.change.touch(t.name, &row)
	}
	t.touches = append(t.touches, row)
	p.order = append(p.order, t)
	if len(p.order) > p.options.Touches {
		oldest := p.order[0]
		p.order = p.order[1:]
		p.complete = max(p.complete, oldest.touches[0].Offset+1)
		oldest.touches = oldest.touches[1:]
	}
}

func (p *Past) addSource(t *topicRecords, row Source) {
	if p.rows.wanted {
		p.rows.change.source(t.name, &row)
	}
	t.sources = append(t.sources, row)
	if row.Creates() {
		p.creations = append(p.creations, creation{t, row.Offset})
	}
}

func (p *Past) addRack(row RackMove) {
	if p.rows.wanted {
		p.rows.change.rack(&row)
	}
	p.racks = append(p.racks, row)
}

func (p *Past) addElection(partition int32, row Election) {
	if p.rows.wanted {
		p.rows.change.election(partition, &row)
	}
	p.elections[partition] = append(p.elections[partition], row)
}

// effectOf describes how a record changed a partition's ISR or leader.
func effectOf(d *delta.Delta, s *delta.Source) string {
	if s.Partition < 0 {
		return ""
	}
	var before, after image.Partition
	t, ok := d.Base().Topics().ByID(s.Topic.ID)
	if !ok || !t.Partition(s.Partition, &before) {
		return ""
	}
	if t, ok = d.Image().Topics().ByID(s.Topic.ID); !ok || !t.Partition(s.Partition, &after) {
		return ""
	}
	for _, change := range []struct {
		from, to []kafka.NodeID
		describe func(kafka.NodeID, int32) string
	}{{before.Isr, after.Isr, wording.LeftISR}, {after.Isr, before.Isr, wording.RejoinedISR}} {
		for _, id := range change.from {
			if !slices.Contains(change.to, id) {
				return change.describe(id, s.Partition)
			}
		}
	}
	if before.Leader != after.Leader && after.Leader != kafka.NoNode {
		return wording.BecameLeader(after.Leader, s.Partition)
	}
	return ""
}

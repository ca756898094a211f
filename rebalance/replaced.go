package rebalance

import (
	"encoding/binary"
	"iter"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/kafka"
)

// archive holds the rebalances read from __consumer_offsets partition logs that have since been replaced, because the
// topic was re-created or a leader with missing records was elected. Archived rebalances are retained like any others,
// but are never used as the baseline for explaining later epoch bumps.
type archive struct {
	groups map[string][]*Rebalance // oldest first
	rows   []Row                   // rows that TakeRows has yet to yield
}

// Replaced signals that a __consumer_offsets partition's log has been replaced by a different log. Rebalances in
// progress are dropped, because their outcome will never be known.
func (e *Explainer) Replaced(partition int32) {
	o := &e.archive
	kept := maps.Collect(o.of(partition))
	over := map[string][]*Rebalance{}
	for group, t := range e.groups {
		if t.partition != partition {
			continue
		}
		for _, r := range t.rebalances {
			if r.Settled && !r.Open() {
				n := *r
				n.Replaced = true
				over[group] = append(over[group], &n)
			}
		}
	}
	e.Forget(partition)
	if e.Stored {
		for _, kind := range []byte{rebalanceRow, memoryRow, gapRow} {
			o.rows = append(o.rows, Row{Partition: partition, Key: []byte{kind}, Members: true})
		}
		for _, list := range over {
			archiveRows(list, func(r Row) bool { o.rows = append(o.rows, r); return true })
		}
	}
	e.addToArchive(kept)
	e.addToArchive(over)
}

// addToArchive archives the given rebalances, which were read from partition logs that have since been replaced.
func (e *Explainer) addToArchive(all map[string][]*Rebalance) {
	for group, list := range all {
		e.archive.groups[group] = append(e.archive.groups[group], list...)
		e.changed[group] = struct{}{}
		for _, r := range list {
			e.keep(r)
		}
	}
	e.trim()
}

// of yields the archived rebalances of a partition, by group.
func (o *archive) of(partition int32) iter.Seq2[string, []*Rebalance] {
	return func(yield func(string, []*Rebalance) bool) {
		for group, list := range o.groups {
			// A group's partition changes if polling assumed a different partition count.
			own := slices.DeleteFunc(slices.Clone(list), func(r *Rebalance) bool { return r.ID.Partition != partition })
			if len(own) > 0 && !yield(group, own) {
				return
			}
		}
	}
}

// forget removes a group's archived rebalances in a partition from memory.
func (o *archive) forget(group string, partition int32) {
	o.groups[group] = slices.DeleteFunc(o.groups[group], func(r *Rebalance) bool { return r.ID.Partition == partition })
	if len(o.groups[group]) == 0 {
		delete(o.groups, group)
	}
}

// newestFirst returns the archived rebalances of a group, newest first.
func (o *archive) newestFirst(group string) []*Rebalance {
	list := slices.Clone(o.groups[group])
	slices.Reverse(list)
	return list
}

// drop removes a rebalance from the archive and reports whether it was there. If stored is set, drop also queues the
// deletion of the rebalance's storage rows.
func (o *archive) drop(r *reference, stored bool) bool {
	list := o.groups[r.group]
	i := slices.IndexFunc(list, func(one *Rebalance) bool { return one.ID == r.id && one.StartedAt == r.startedAt })
	if i < 0 {
		return false
	}
	if stored {
		o.rows = append(o.rows, Row{Partition: r.id.Partition, Key: archiveKey(r.id), Members: true})
	}
	if len(list) == 1 {
		delete(o.groups, r.group)
	} else {
		o.groups[r.group] = slices.Delete(slices.Clone(list), i, i+1)
	}
	return true
}

// setClusterID updates the cluster ID of all archived rebalances.
func (o *archive) setClusterID(id string) {
	for _, list := range o.groups {
		for i, r := range list {
			n := *r
			n.ID.ClusterID = id
			list[i] = &n
		}
	}
}

// archiveRow is the first byte of an archived rebalance's row key. The rest of the key is the topic ID and the offset
// of the epoch bump. Member row keys additionally end with memberRow and the member ID.
const archiveRow = 'o'

const archiveKeyBytes = 1 + 16 + 8

func archiveKey(id ID) []byte {
	return binary.BigEndian.AppendUint64(append([]byte{archiveRow}, id.TopicID[:]...), uint64(id.Offset))
}

func archiveRows(list []*Rebalance, yield func(Row) bool) bool {
	for _, r := range list {
		key := archiveKey(r.ID)
		if !yield(Row{Partition: r.ID.Partition, Key: key, Value: rowvalue.Encode(&head{TopicID: r.ID.TopicID, Rebalance: *r})}) {
			return false
		}
		for i := range r.Members {
			m := &r.Members[i]
			if !yield(Row{Partition: r.ID.Partition, Key: append(append(slices.Clip(key), memberRow), m.MemberID...), Value: rowvalue.Encode(m)}) {
				return false
			}
		}
	}
	return true
}

// takeRows yields the archive's storage rows that changed since the last call.
func (o *archive) takeRows(yield func(Row)) {
	for _, r := range o.rows {
		yield(r)
	}
	o.rows = nil
}

// allRows yields the storage rows of all archived rebalances. It returns false if yield stopped the iteration.
func (o *archive) allRows(yield func(Row) bool) bool {
	o.rows = nil
	for _, list := range o.groups {
		if !archiveRows(list, yield) {
			return false
		}
	}
	return true
}

// addToArchive restores one storage row of an archived rebalance.
func (r *restoring) addToArchive(key, value []byte) error {
	if len(key) < archiveKeyBytes {
		return ErrRow
	}
	offset := kafka.Offset(binary.BigEndian.Uint64(key[archiveKeyBytes-8:]))
	if rest := key[archiveKeyBytes:]; len(rest) > 0 {
		if rest[0] != memberRow {
			return nil // written by a newer version
		}
		return r.member(offset, string(rest[1:]), value)
	}
	var h head
	if err := h.read(value); err != nil {
		return err
	}
	n := &h.Rebalance
	n.ID, n.Replaced = ID{r.p.e.ClusterID, h.TopicID, r.p.shard.Partition(), offset}, true
	r.archive[n.Group] = append(r.archive[n.Group], n)
	r.last = n
	return nil
}

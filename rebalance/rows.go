package rebalance

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"slices"
	"unsafe"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/kafka"
)

// HistoryPartition is the Row.Partition of rows that hold metadata history.
const HistoryPartition int32 = -1

// Row is a piece of an Explainer's persistent state. Its key is unique within its partition. Given the rows, the group
// shards and the metadata image, a new Explainer resumes where the previous Explainer stopped. Values are CBOR (RFC
// 8949) maps keyed by the cbor field tags in this package.
type Row struct {
	Partition int32 // a __consumer_offsets partition, or HistoryPartition
	Key       []byte
	// A nil Value deletes the row. If Members is also set, it deletes every row whose key starts with Key.
	Value   []byte
	Members bool
}

// These are the key prefixes of an Explainer's storage rows. A rebalance is keyed by the offset of its epoch bump, as 8
// big-endian bytes. A member's key is the rebalance's key followed by memberRow and the member ID. A group's baseline
// state (see memory) is keyed by the group ID. The key of a partition's last compaction gap is the prefix alone.
const (
	rebalanceRow = 'r'
	memberRow    = 'm'
	memoryRow    = 't'
	gapRow       = 'g'
)

func rebalanceKey(offset kafka.Offset) []byte {
	return binary.BigEndian.AppendUint64([]byte{rebalanceRow}, uint64(offset))
}

func memberKey(offset kafka.Offset, id string) []byte {
	return append(append(rebalanceKey(offset), memberRow), id...)
}

func memoryKey(group string) []byte { return append([]byte{memoryRow}, group...) }

// head is the value of a rebalance's main storage row. It omits the data that is stored in the row key, in the member
// rows, or elsewhere.
type head struct {
	TopicID kafka.TopicID `cbor:"TopicID"`
	Rebalance
	Facts *facts `cbor:"Facts"` // nil once the causes are settled
}

func (h *head) read(value []byte) error {
	err := read(value, h)
	upgradeCauses(h.Causes)
	if h.Facts != nil {
		upgradeCauses(h.Facts.Recorded)
	}
	return err
}

// removal is a pending deletion of the storage rows for a rebalance or for a group's state.
type removal struct {
	partition int32
	offset    kafka.Offset
	track     string // group ID; if empty, the rebalance at offset is deleted
}

func (e *Explainer) remove(r removal) {
	if e.Stored {
		e.removed = append(e.removed, r)
	}
}

// TakeRows yields the rows that changed since they were last yielded, for the metadata history and for the given
// groups, which should be the result of TakeChanged. It requires Options.Stored.
func (e *Explainer) TakeRows(groups []string, yield func(Row)) {
	e.archive.takeRows(yield)
	for _, r := range e.removed {
		row := Row{Partition: r.partition, Key: rebalanceKey(r.offset), Members: true}
		if r.track != "" {
			row.Key, row.Members = memoryKey(r.track), false
		}
		yield(row)
	}
	e.removed = nil
	e.past.TakeRows(func(key, value []byte, all bool) { yield(pastRow(key, value, all)) })
	for _, group := range groups {
		if t := e.groups[group]; t != nil {
			t.rows(group, yield)
		}
	}
	if !e.hasNewGap {
		return
	}
	e.hasNewGap = false
	for _, p := range e.partitions {
		if e.Stored && p.gap != nil && !p.gap.stored {
			yield(p.takeGap())
		}
	}
}

// markGapChanged makes TakeRows yield the partition's gap.
func (p *Partition) markGapChanged() { p.gap.stored, p.e.hasNewGap = false, true }

// takeGap returns the storage row for the partition's last compaction gap, and marks the gap as stored.
func (p *Partition) takeGap() Row {
	p.gap.stored = true
	return Row{Partition: p.shard.Partition(), Key: []byte{gapRow}, Value: rowvalue.Encode(p.gap)}
}

// AllRows yields every storage row of the Explainer. It first yields a deletion for each partition, because the store
// may hold stale rows for those partitions.
func (e *Explainer) AllRows() iter.Seq[Row] {
	return func(yield func(Row) bool) {
		more := true
		for partition, p := range e.partitions {
			if !p.lost {
				more = more && yield(Row{Partition: partition, Members: true})
			}
			if p.gap != nil {
				more = more && yield(p.takeGap())
			}
		}
		e.removed = nil
		e.past.AllRows(func(key, value []byte, all bool) { more = more && yield(pastRow(key, value, all)) })
		more = more && e.archive.allRows(yield)
		for group, t := range e.groups {
			t.stored = nil
			t.rows(group, func(r Row) { more = more && yield(r) })
			if !more {
				return
			}
		}
	}
}

func pastRow(key, value []byte, all bool) Row {
	return Row{Partition: HistoryPartition, Key: key, Value: value, Members: all}
}

// RestoreHistory restores the rows of HistoryPartition, which must be in key order. The Explainer must have been
// created from the image committed with those rows, and must not have consumed anything since. After an error, the
// Explainer has no history before that image.
func (e *Explainer) RestoreHistory(rows iter.Seq2[[]byte, []byte]) error {
	if err := e.past.Restore(rows); err != nil {
		return fmt.Errorf("%w: %w", ErrRow, err)
	}
	return nil
}

// rows yields the storage row for the group's baseline state (see memory), and the group's other rows that differ from
// the stored state.
func (t *track) rows(group string, yield func(Row)) {
	yield(Row{Partition: t.partition, Key: memoryKey(group), Value: rowvalue.Encode(&t.memory)})
	stored := t.stored
	for _, r := range t.rebalances {
		for len(stored) > 0 && stored[0].ID.Offset < r.ID.Offset {
			stored = stored[1:] // dropped since it was stored
		}
		var was *Rebalance
		if len(stored) > 0 && stored[0].ID.Offset == r.ID.Offset {
			was = stored[0]
		}
		if was != r {
			t.rebalanceRows(was, r, yield)
		}
	}
	t.own, t.stored = nil, slices.Clone(t.rebalances)
}

func (t *track) rebalanceRows(was, r *Rebalance, yield func(Row)) {
	h := head{TopicID: r.ID.TopicID, Rebalance: *r}
	if i := slices.IndexFunc(t.bumps, func(b *bump) bool { return b.id == r.ID }); i >= 0 {
		h.Facts = &t.bumps[i].facts
	}
	yield(Row{Partition: t.partition, Key: rebalanceKey(r.ID.Offset), Value: rowvalue.Encode(&h)})
	for i := range r.Members {
		m := &r.Members[i]
		if was == nil || !was.Members[i].same(m) {
			yield(Row{Partition: t.partition, Key: memberKey(r.ID.Offset, m.MemberID), Value: rowvalue.Encode(m)})
		}
	}
}

// same reports whether a member's entry is unchanged. Comparing slice identity is enough, because the slices are
// replaced whenever they change, and the set of members in a rebalance is fixed.
func (m *Member) same(o *Member) bool {
	return m.ReconciledAt == o.ReconciledAt && identical(m.After, o.After) && identical(m.WaitedFor, o.WaitedFor)
}

func identical[E any](a, b []E) bool {
	return len(a) == len(b) && unsafe.SliceData(a) == unsafe.SliceData(b)
}

// ErrRow is wrapped by the errors that Restore returns for rows that TakeRows cannot have produced.
var ErrRow = errors.New("invalid rebalance row")

// Restore replaces the partition's state with the given rows, which must be in key order. The shard must not have
// replayed records beyond the point at which the rows were last current. After an error, the partition is marked as
// lost; see Lost.
func (p *Partition) Restore(rows iter.Seq2[[]byte, []byte]) error {
	p.Lost()
	r := restoring{p: p, tracks: make(map[string]*track), archive: make(map[string][]*Rebalance)}
	for key, value := range rows {
		if err := r.row(key, value); err != nil {
			p.Lost()
			return fmt.Errorf("restore row %.60q of partition %d: %w", key, p.shard.Partition(), err)
		}
	}
	r.finish()
	p.follow()
	return nil
}

// Lost signals that the partition's stored rows are currently unavailable. The partition's in-memory state is dropped,
// and AllRows leaves the partition's rows in the store intact.
func (p *Partition) Lost() {
	p.e.Forget(p.shard.Partition())
	p.follow()
	p.lost = true
}

// follow registers p with its Explainer as the consumer of its __consumer_offsets partition, and clears p's lost flag.
func (p *Partition) follow() {
	p.e.partitions[p.shard.Partition()] = p
	p.lost = false
}

// Whole reports whether the partition's state is complete. It returns false from the time Lost is called until Restore
// succeeds.
func (p *Partition) Whole() bool { return !p.lost }

// restoring holds the state of a Partition.Restore call in progress.
type restoring struct {
	p      *Partition
	last   *Rebalance // the rebalance whose member rows may follow
	tracks map[string]*track
	// archive holds the rebalances of replaced logs, by group.
	archive map[string][]*Rebalance
}

func (r *restoring) row(key, value []byte) error {
	switch {
	case len(key) == 9 && key[0] == rebalanceRow:
		return r.head(kafka.Offset(binary.BigEndian.Uint64(key[1:])), value)
	case len(key) > 9 && key[0] == rebalanceRow && key[9] == memberRow:
		return r.member(kafka.Offset(binary.BigEndian.Uint64(key[1:])), string(key[10:]), value)
	case len(key) > 0 && key[0] == memoryRow:
		return read(value, &r.track(string(key[1:])).memory)
	case len(key) == 1 && key[0] == gapRow:
		r.p.gap = &gap{stored: true}
		return read(value, r.p.gap)
	case len(key) > 0 && key[0] == archiveRow:
		return r.addToArchive(key, value)
	case len(key) > 0 && key[0] != rebalanceRow, len(key) > 9:
		return nil // written by a newer version
	}
	return ErrRow
}

func read(value []byte, into any) error {
	if err := rowvalue.Decode(value, into); err != nil {
		return fmt.Errorf("%w: %w", ErrRow, err)
	}
	return nil
}

func (r *restoring) track(group string) *track {
	t := r.p.e.track(r.p.shard.Partition(), group)
	r.tracks[group] = t
	return t
}

func (r *restoring) head(offset kafka.Offset, value []byte) error {
	var h head
	if err := h.read(value); err != nil {
		return err
	}
	if h.Settled != (h.Facts == nil) || offset < 0 {
		return fmt.Errorf("%w: a stored rebalance must have either final causes or the data to determine them", ErrRow)
	}
	n := &h.Rebalance
	n.ID = ID{r.p.e.ClusterID, h.TopicID, r.p.shard.Partition(), offset}
	t := r.track(n.Group)
	t.rebalances = append(t.rebalances, n)
	if h.Facts != nil {
		t.bumps = append(t.bumps, &bump{track: t, group: n.Group, id: n.ID, time: n.StartedAt, facts: *h.Facts})
	}
	r.last = n
	return nil
}

func (r *restoring) member(offset kafka.Offset, id string, value []byte) error {
	var m Member
	if err := read(value, &m); err != nil {
		return err
	}
	if r.last == nil || r.last.ID.Offset != offset || m.MemberID != id {
		return fmt.Errorf("%w: the stored member row does not match the rebalance row before it", ErrRow)
	}
	r.last.Members = append(r.last.Members, m)
	return nil
}

// finish merges the restored state into the Explainer.
func (r *restoring) finish() {
	e := r.p.e
	for group, t := range r.tracks {
		e.changed[group] = struct{}{}
		t.stored = slices.Clone(t.rebalances)
		for _, n := range t.rebalances {
			e.keep(n)
		}
		t.pending = r.p.pending(t.current())
		for _, b := range t.bumps {
			e.await(b)
		}
		e.dropTrack(group, t)
	}
	e.addToArchive(r.archive)
}

// pending returns the number of current group members that have not yet reached the epoch of rebalance r.
func (p *Partition) pending(r *Rebalance) (n int) {
	if r == nil || !r.Open() {
		return 0
	}
	for i := range r.Members {
		if m := &r.Members[i]; m.ReconciledAt == 0 && p.shard.Member(r.Group, m.MemberID) != nil {
			n++
		}
	}
	return n
}

// Known returns the offset that follows the partition's last known epoch bump. Records from that offset on may contain
// new bumps or rebalance progress.
func (p *Partition) Known() (next kafka.Offset) {
	for _, t := range p.e.groups {
		if r := t.current(); t.partition == p.shard.Partition() && r != nil {
			next = max(next, r.ID.Offset+1)
		}
	}
	return next
}

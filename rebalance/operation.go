package rebalance

import (
	"encoding/binary"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/kafka"
)

// operation is the set of records that a coordinator wrote together for one group, with the group's state before and
// after them.
type operation struct {
	group         string
	next          kafka.Offset // offset that the operation's next record must have
	timestamp     int64
	polledFrom    int64 // see groups.Record.PolledFrom
	records       []operationRecord
	before, after *groups.Group // nil if the group does not exist at that point
	// closing is set once the epoch record, or a record that can only follow it, has been seen. From then on, a record
	// that precedes an epoch starts a new operation.
	closing bool
}

// operationRecord is one of the records that a coordinator wrote together as an operation.
type operationRecord struct {
	offset    kafka.Offset
	kind      record.Type
	tombstone bool
	name      string // the member ID or regular expression in the key
	// was and is are the member's state before a current assignment record and after the operation, or nil if there is no
	// such member. See lookUpMembers.
	was, is *groups.Member
}

// isOffset reports whether key is the key of an offset commit.
func isOffset(key []byte) bool {
	return len(key) >= 2 && key[0] == 0 && key[1] <= byte(record.TypeOffsetCommit)
}

// groupKey parses the record type and group ID that all group record keys start with, and returns them with the
// remainder of the key.
func groupKey(key []byte) (kind record.Type, group, rest []byte, ok bool) {
	if len(key) < 4 {
		return 0, nil, nil, false
	}
	kind = record.Type(int16(binary.BigEndian.Uint16(key)))
	if kind <= record.TypeOffsetCommit || !kind.Known() {
		return kind, nil, nil, false
	}
	group, rest, ok = text(key[2:])
	return kind, group, rest, ok
}

// text parses a length-prefixed string in a key.
func text(b []byte) (s, rest []byte, ok bool) {
	if len(b) < 2 {
		return nil, nil, false
	}
	n := int(binary.BigEndian.Uint16(b))
	if len(b) < 2+n {
		return nil, nil, false
	}
	return b[2 : 2+n], b[2+n:], true
}

// place identifies the position at which records of a given type appear among the records of a coordinator operation.
type place uint8

const (
	opening place = iota // before the epoch record
	epoch                // the group epoch, or a classic group's metadata
	target               // the target assignment, after the epoch record
	current              // a member's current assignment, alone or at the end
)

func placeOf(kind record.Type, tombstone bool) place {
	switch kind {
	case record.TypeConsumerGroupMetadata, record.TypeShareGroupMetadata,
		record.TypeStreamsGroupMetadata, record.TypeGroupMetadata:
		if !tombstone {
			return epoch
		}
	case record.TypeConsumerGroupTargetAssignmentMetadata, record.TypeConsumerGroupTargetAssignmentMember,
		record.TypeShareGroupTargetAssignmentMetadata, record.TypeShareGroupTargetAssignmentMember,
		record.TypeStreamsGroupTargetAssignmentMetadata, record.TypeStreamsGroupTargetAssignmentMember:
		if !tombstone {
			return target
		}
	case record.TypeConsumerGroupCurrentMemberAssignment, record.TypeShareGroupCurrentMemberAssignment,
		record.TypeStreamsGroupCurrentMemberAssignment:
		if !tombstone {
			return current
		}
	}
	return opening
}

// follows reports whether the group's next record, which has the given type, belongs to the same coordinator operation
// as the records already in o.
func (o *operation) follows(kind record.Type, tombstone bool) bool {
	if !o.closing {
		return true
	}
	switch kind {
	case record.TypeConsumerGroupPartitionMetadata,
		record.TypeShareGroupPartitionMetadata, record.TypeShareGroupStatePartitionMetadata:
		return true // type 4 follows once after an upgrade, and type 15 ends a join
	case record.TypeConsumerGroupTargetAssignmentMember, record.TypeShareGroupTargetAssignmentMember,
		record.TypeStreamsGroupTargetAssignmentMember:
		return true
	}
	p := placeOf(kind, tombstone)
	return p == target || p == current
}

// add appends a record to the operation. rest is the part of the record key after the group ID, and holds a name such
// as a member ID. That name is kept only for current assignment records and for records that may precede the group
// epoch record.
func (o *operation) add(r *groups.Record, kind record.Type, rest []byte, shard *groups.Shard) {
	row := operationRecord{offset: r.Offset, kind: kind, tombstone: r.Value == nil}
	p := placeOf(kind, row.tombstone)
	name, _, _ := text(rest)
	if p == current {
		row.was = shard.Member(o.group, string(name))
	}
	if row.was != nil {
		row.name = row.was.ID // saves an allocation
	} else if p == opening || p == current {
		row.name = string(name)
	}
	skipsOpening := len(o.records) == 0 && p != opening
	o.closing = o.closing || p == epoch || skipsOpening
	o.records = append(o.records, row)
	o.next = r.Offset + 1
}

// adjoins reports whether a record of the given group directly follows the operation, with the same timestamp.
func (o *operation) adjoins(group []byte, r *groups.Record) bool {
	return string(group) == o.group && r.Offset == o.next && r.Timestamp == o.timestamp
}

// lookUpMembers sets the is field of the current assignment records. The shard must have replayed the whole operation.
func (o *operation) lookUpMembers(shard *groups.Shard) {
	for i := range o.records {
		if r := &o.records[i]; placeOf(r.kind, r.tombstone) == current {
			r.is = shard.Member(o.group, r.name)
		}
	}
}

// epochRecord returns the record that stores the epoch, or nil if there is none.
func (o *operation) epochRecord() *operationRecord {
	for i := range o.records {
		if placeOf(o.records[i].kind, o.records[i].tombstone) == epoch {
			return &o.records[i]
		}
	}
	return nil
}

// find returns the first record with the given type and name, or nil. An empty name matches any record.
func (o *operation) find(kind record.Type, tombstone bool, name string) *operationRecord {
	for i := range o.records {
		r := &o.records[i]
		nameMatches := name == "" || r.name == name
		if r.kind == kind && r.tombstone == tombstone && nameMatches {
			return r
		}
	}
	return nil
}

func (o *operation) has(kind record.Type, tombstone bool) bool {
	return o.find(kind, tombstone, "") != nil
}

// Partition consumes the records of one __consumer_offsets partition.
type Partition struct {
	e         *Explainer
	topicID   kafka.TopicID
	shard     *groups.Shard
	op        operation
	inOp      bool
	next      kafka.Offset
	behind    int64
	gap       *gap // the most recent gap; nil if no record is missing
	following bool // see SetFollowing
	lost      bool // the stored rows are unavailable; see Lost
}

// Partition returns a Partition that consumes the records of a __consumer_offsets partition, starting at offset next.
// The caller replays the same records into shard. topicID is the ID of __consumer_offsets.
func (e *Explainer) Partition(topicID kafka.TopicID, shard *groups.Shard, next kafka.Offset) *Partition {
	p := &Partition{e: e, topicID: topicID, shard: shard, next: max(next, 0)}
	if old := e.partitions[shard.Partition()]; old != nil {
		p.lost, p.gap = old.lost, old.gap
	}
	e.partitions[shard.Partition()] = p
	return p
}

// SetClock records the clock skew correction, in milliseconds, that the caller has added to the timestamps of
// subsequent records. Timestamps inside record values are not corrected.
func (p *Partition) SetClock(behind int64) { p.behind = behind }

// Pass skips an offset that has no data record, such as a transaction marker.
func (p *Partition) Pass(offset kafka.Offset) {
	if offset > p.next && !kafka.IsPolled(offset) {
		p.End() // the gap follows the current operation
		p.gap = &gap{Initial: !p.following}
		p.markGapChanged()
	}
	p.next = offset + 1
}

// Before consumes the partition's next record. It must be called before the record is replayed into the shard.
func (p *Partition) Before(r *groups.Record) {
	p.Pass(r.Offset)
	if p.gap != nil && p.gap.Until == 0 {
		p.gap.Until, p.gap.End = r.Timestamp, r.Offset
		p.markGapChanged()
	}
	if isOffset(r.Key) && !p.inOp {
		return // fast path: nearly all records are offset commits
	}
	kind, group, rest, ok := groupKey(r.Key)
	if !ok {
		p.End()
		return
	}
	if p.inOp && !(p.op.adjoins(group, r) && p.op.follows(kind, r.Value == nil)) {
		p.End()
	}
	if !p.inOp {
		p.begin(p.groupID(group), r, kind)
	}
	p.op.add(r, kind, rest, p.shard)
}

// groupID converts the group ID in a record key to a string, if possible without allocating.
func (p *Partition) groupID(id []byte) string {
	if p.op.group == string(id) {
		return p.op.group
	}
	if t := p.e.groups[string(id)]; t != nil && t.current() != nil {
		return t.current().Group
	}
	return string(id)
}

// begin starts a coordinator operation with record r. The group's previous state is saved only if the operation may
// bump the epoch.
func (p *Partition) begin(group string, r *groups.Record, kind record.Type) {
	p.inOp = true
	p.op = operation{group: group, timestamp: r.Timestamp, polledFrom: r.PolledFrom, records: p.op.records[:0]}
	if at := placeOf(kind, r.Value == nil); at == opening || at == epoch {
		p.shard.Remember(group)
	}
}

// End finishes the current coordinator operation. Call it at the end of each record batch.
func (p *Partition) End() {
	if !p.inOp {
		return
	}
	p.inOp = false
	p.interrupt(p.op.group)
	var b *bump
	if p.op.epochRecord() != nil {
		p.op.after = p.shard.Freeze(p.op.group)
		p.op.before = p.shard.Past()
		b = p.e.bump(p, &p.op)
	}
	p.shard.Forget()
	p.e.progress(p, &p.op)
	if b != nil {
		p.e.explainBump(b)
	}
}

package rebalance

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// bump is a group epoch bump whose causes are not yet final ("settled"), because they depend on the metadata log.
type bump struct {
	track *track
	group string
	id    ID
	time  int64
	seen  time.Time // when Overtake first found it waiting
	// seenClock is the time that the metadata log had reached then, in Unix milliseconds.
	seenClock int64
	gone      bool // the partition was forgotten, so the result is no longer needed
	// changes is the value of past.Changes at the last attempt to settle the bump.
	changes int
	facts
}

// facts holds what the coordinator's records prove about an epoch bump, and what must still be looked up in the
// metadata log to explain the bump. The facts are persisted until the bump's causes are final.
type facts struct {
	// Fresh is set if the group is new, so there is no earlier evaluation.
	Fresh bool `cbor:"Fresh"`
	// Broken is the reason why the preceding records are unreliable, or empty if they are reliable.
	Broken     string       `cbor:"Broken"`
	Recorded   []Cause      `cbor:"Recorded"` // causes that the operation itself proves
	Departures []departed   `cbor:"Departures"`
	Silent     []departed   `cbor:"Silent"` // members of a classic group that may have timed out
	Regexes    []regexStep  `cbor:"Regexes"`
	Hash       *hashStep    `cbor:"Hash"`
	Legacy     []legacyStep `cbor:"Legacy"`
	Classic    *classicStep `cbor:"Classic"`
	Polled     *polledStep  `cbor:"Polled,omitempty"`
	// Subscribed is the time of the previous rebalance (its end, for a classic group) if members have changed their
	// subscriptions since then, and 0 otherwise.
	Subscribed int64 `cbor:"Subscribed"`
	// OtherRelease is the time at which a coordinator running a different Kafka release stored the previous epoch. It
	// is 0 unless the change of release is the cause.
	OtherRelease int64   `cbor:"OtherRelease"`
	Found        []Cause `cbor:"Found"`    // changes the coordinator detected, as far as the operation proves them
	Residual     []Cause `cbor:"Residual"` // causes that apply only if there are no others
}

func (b *bump) before(o *bump) bool {
	if b.time != o.time {
		return b.time < o.time
	}
	return b.id.Offset < o.id.Offset
}

// bump starts a rebalance for a coordinator operation that writes a group epoch. It returns nil if the operation does
// not increase the epoch.
func (e *Explainer) bump(p *Partition, op *operation) *bump {
	r := op.epochRecord()
	after := op.after
	if after == nil || after.Type == groups.Classic != (r.kind == record.TypeGroupMetadata) {
		return nil // a later record of the operation deleted the group
	}
	if after.Polled {
		return e.polledBump(p, op)
	}
	if after.Unreadable.Reason != "" { // the skipped records may hold the members, or the cause
		return nil
	}
	n := &Rebalance{
		ID:        ID{e.ClusterID, p.topicID, p.shard.Partition(), r.offset},
		Group:     op.group,
		Type:      after.Type,
		Epoch:     after.Epoch,
		StartedAt: op.timestamp,
	}
	if after.Classic != nil {
		n.ProtocolType = after.Classic.ProtocolType
	}
	proof := evidence(n.ID.Partition, r, op.timestamp)
	if op.converts() {
		e.track(n.ID.Partition, op.group).convert(op, proof)
		e.changed[op.group] = struct{}{}
		return nil
	}
	if n.PreviousEpoch, n.RecordsMissing = p.missedEpochs(op); !n.RecordsMissing {
		var raised bool
		if n.PreviousEpoch, raised = p.previousEpoch(op.before, after); !raised {
			return nil
		}
	}
	t := e.track(n.ID.Partition, op.group)
	if at := max(op.before.SkippedAt(), after.SkippedAt()); at > 0 && (t.current() == nil || t.current().StartedAt <= at) {
		n.RecordsMissing = true
	}
	if n.AfterGap = p.followsGap(t.current(), op.timestamp); p.gap != nil {
		n.ReadSince = p.gap.Until
	}
	if n.Type == groups.Classic && !n.RecordsMissing && t.seen.endedIn(t.ClassicAt, op.timestamp) {
		n.SeenAt, n.SeenLate = t.seen.from, t.seen.late
	}
	b := &bump{track: t, group: n.Group, id: n.ID, time: op.timestamp}
	b.Fresh = op.before == nil || op.before.Type != after.Type
	if n.RecordsMissing {
		b.Broken = wording.EarlierRecordsMissing
	}
	if reason := after.UnsupportedRecords(); reason != "" {
		b.Broken = reason
	}
	n.Members = membersOf(op.before, after)
	n.handOver(op.before, after)
	x := &extractor{
		Explainer: e, track: t, op: op, proof: proof, partition: n.ID.Partition,
		shard: p.shard, log: p, b: b, n: n,
	}
	x.extract()
	x.noteLastAdvances()
	if p.missedSince(op.timestamp - 1) {
		b.Residual = nil // the operation may have lost the record of its real cause
	}
	n.Hash = x.storedHash()
	e.add(t, n)
	t.bumps = append(t.bumps, b)
	return b
}

// explainBump publishes the rebalance that epoch bump b starts, including any progress recorded in the same coordinator
// operation, and tries to determine the rebalance's final causes.
func (e *Explainer) explainBump(b *bump) {
	if t := b.track; t.advanced && t.current() != nil {
		e.notify(t, t.current())
	}
	if !e.try(b, false) {
		e.await(b)
	}
}

// previousEpoch returns the group's previous epoch, and whether the epoch was raised between the two states. If records
// are missing, an increase cannot be established, and there is nothing to explain.
//
// Not every epoch record raises the epoch. A classic group is rewritten with the same generation when a static member
// rejoins, and a compacted log starts with records whose predecessors are gone. Treating all of these as bumps would
// report rebalances that never happened.
func (p *Partition) previousEpoch(before, after *groups.Group) (epoch int32, raised bool) {
	switch {
	case before == nil || before.Type != after.Type:
	case after.Type == groups.Classic && before.Classic != nil:
		return before.Epoch, after.Epoch > before.Epoch
	case before.Hash != nil:
		return before.Hash.Epoch, after.Epoch > before.Hash.Epoch
	}
	return after.Epoch - 1, p.isFirst(after)
}

// isFirst reports whether the epoch bump that produced the given group state appears to be the group's first bump.
// Before Kafka 4.3, the first bump stores epoch 1. Since Kafka 4.3, it stores epoch 2 and also records an assignment
// timestamp.
func (p *Partition) isFirst(after *groups.Group) bool {
	if p.mayBeRewritten(after) {
		return false
	}
	startsAtTwo := p.gap == nil || after.AssignmentTimestamp != 0 // otherwise epoch 1 may have been compacted away
	return after.Epoch == 1 || after.Epoch == 2 && startsAtTwo
}

// mayBeRewritten reports whether the record for g's current classic generation may be a rewrite whose original was
// removed by compaction. The coordinator writes the same generation again when it replaces a static member. The
// original record was written when the group entered its current state, so the result is false if the last compaction
// gap in the log clearly predates that time.
func (p *Partition) mayBeRewritten(g *groups.Group) bool {
	beganInGap := p.gap != nil && g.Classic != nil && p.gap.Until+Skew >= g.Classic.StateTimestamp+p.behind
	return beganInGap && slices.ContainsFunc(g.Members, func(m *groups.Member) bool { return m.InstanceID != "" })
}

// converts reports whether the operation converts the group to another protocol, preserving the group's members and
// epoch. An empty group is replaced rather than converted.
func (o *operation) converts() bool {
	if o.after.Type == groups.Classic && len(o.after.Members) > 0 && o.has(record.TypeConsumerGroupMetadata, true) {
		return true // even if the previous state is missing
	}
	if o.before == nil || len(o.before.Members) == 0 {
		// The classic group's members, whose record is missing, are carried over before the new member joins.
		return o.after.Type == groups.Consumer && o.has(record.TypeGroupMetadata, true) &&
			slices.ContainsFunc(o.after.Members, func(m *groups.Member) bool { return m.ClassicProtocol })
	}
	return o.before.Type != o.after.Type
}

// convert records that op converted the group to another protocol. The conversion becomes a cause of the group's next
// epoch bump.
func (t *track) convert(op *operation, proof Evidence) {
	t.Last, t.ClassicAt = nil, op.timestamp
	proof.Detail = wording.GroupConverted(op.after.Type.String())
	t.Converted = &proof
}

func evidence(partition int32, r *operationRecord, time int64) Evidence {
	return Evidence{
		Log: OffsetsLog(partition), Offset: r.offset, Timestamp: time,
		Record: r.kind.RecordName(), Detail: tombstone(r),
	}
}

func tombstone(r *operationRecord) string {
	if r.tombstone {
		return "tombstone"
	}
	return ""
}

// extractor derives the causes of an epoch bump, and related facts, from the records of one coordinator operation.
type extractor struct {
	*Explainer
	track     *track
	op        *operation
	proof     Evidence
	partition int32
	shard     *groups.Shard
	log       *Partition
	b         *bump
	n         *Rebalance
	diff      memberDiff
	committed int64 // see groupCommit
}

// extract collects the causes of the epoch bump that are evident from the operation's records, most decisive first.
func (x *extractor) extract() {
	if x.b.Broken != "" {
		// Any difference from the previous state may have caused a missed epoch instead. The hash can still be
		// verified against the metadata log, which is complete.
		x.restart()
		x.hash()
		return
	}
	x.diff = diffMembers(x.op.before, x.op.after)
	defer x.noteGone()
	if t := x.track; t.Converted != nil {
		x.recorded(Cause{
			Kind: GroupConverted, Summary: wording.GroupConverted(x.op.after.Type.String()),
		}, *t.Converted)
		if x.op.after.Type == groups.Classic {
			x.b.Recorded[0].Confidence, x.b.Recorded[0].Reason = Likely, wording.ClassicNotRecorded
		}
		t.Converted = nil
	}
	if x.op.after.Type == groups.Classic {
		x.pauses()
		x.classic()
		return
	}
	x.members()
	x.pauses()
	x.regexes()
	x.legacy()
	x.hash()
	switch x.op.after.Type {
	case groups.Consumer:
		x.assignor()
		x.memberRacks()
	case groups.Share:
		x.shareState()
		x.shareOffsetsReset()
	case groups.Streams:
		x.streams()
	}
}

// recorded adds cause c with confidence Certain. proof holds the coordinator operation's records that serve as
// evidence.
func (x *extractor) recorded(c Cause, proof ...Evidence) {
	x.b.Recorded = append(x.b.Recorded, x.certain(c, proof...))
}

// residual adds a fallback cause, which is reported only if the epoch bump has no other cause.
func (x *extractor) residual(c Cause, proof ...Evidence) {
	x.b.Residual = append(x.b.Residual, x.certain(c, proof...))
}

func (x *extractor) certain(c Cause, proof ...Evidence) Cause {
	c.Confidence = Certain
	if c.Field != FieldRacks {
		c.Partition = -1
	}
	c.Evidence = append(c.Evidence, proof...)
	return c
}

// proofOf returns the evidence for a cause. The evidence consists of the coordinator operation's record with the given
// type and name, if there is one, followed by the record that stores the group epoch.
func (x *extractor) proofOf(kind record.Type, tombstone bool, name string) []Evidence {
	if r := x.op.find(kind, tombstone, name); r != nil {
		return []Evidence{evidence(x.partition, r, x.op.timestamp), x.proof}
	}
	return []Evidence{x.proof}
}

// memberDiff is the membership difference between two states of a group.
type memberDiff struct {
	joined, left []*groups.Member
	changed      [][2]*groups.Member
}

// diffMembers compares the members of two states of a group. A static member that rejoins with a new member ID counts
// as the same member: it has the same instance ID and keeps its partitions (KIP-345).
func diffMembers(before, after *groups.Group) (d memberDiff) {
	var old []*groups.Member
	if before != nil {
		old = before.Members
	}
	var came []*groups.Member
	for _, m := range after.Members {
		for len(old) > 0 && old[0].ID < m.ID {
			d.left, old = append(d.left, old[0]), old[1:]
		}
		if len(old) == 0 || old[0].ID != m.ID {
			came = append(came, m)
			continue
		}
		// Members are replaced, never changed in place. A ghost has no earlier metadata to compare with.
		if old[0] != m && !old[0].Ghost() {
			d.changed = append(d.changed, [2]*groups.Member{old[0], m})
		}
		old = old[1:]
	}
	d.left = append(d.left, old...)
	for _, m := range came {
		i := slices.IndexFunc(d.left, func(o *groups.Member) bool {
			return m.InstanceID != "" && o.InstanceID == m.InstanceID
		})
		if i < 0 {
			d.joined = append(d.joined, m)
			continue
		}
		d.changed = append(d.changed, [2]*groups.Member{d.left[i], m})
		d.left = slices.Delete(d.left, i, i+1)
	}
	sorting.StableFunc(d.changed, func(a, b [2]*groups.Member) int { return compare(a[1].ID, b[1].ID) })
	return d
}

// storedHash returns the group's metadata hash before and after the epoch bump, filling in only the Hash fields that
// the group's records provide. It returns nil if the bump has no metadata hash.
func (x *extractor) storedHash() *Hash {
	if x.b.Hash == nil {
		return nil
	}
	return &Hash{Before: x.b.Hash.Before, HadBefore: x.b.Hash.HadBefore, After: x.b.Hash.Q.Hash}
}

// try attempts to settle an epoch bump, that is, to determine its final causes, and reports whether it succeeded. If
// force is true, try settles the bump with whatever is known.
//
// A group's bumps are settled in order, because each bump is evaluated against the metadata that explained the previous
// bump. An attempt is made only if the metadata log has had a relevant change, or has been read past the time of the
// bump, so that no more relevant records can arrive. Thousands of groups may be waiting while the metadata log is
// behind.
func (e *Explainer) try(b *bump, force bool) bool {
	if b.gone {
		return true
	}
	// A waiting bump is settled during a metadata update or a tick, which must not take the blame for it.
	defer fault.Blame(func() (fault.Subject, string) { return fault.InGroup(b.id.Partition, b.group, b.id.Offset) })
	fault.Point("explain", b.group)
	due := e.passed(b.time)
	mayGetFurther := due || b.changes != e.past.Changes()
	if !force && (b.track.bumps[0] != b || !mayGetFurther) {
		return false
	}
	b.changes = e.past.Changes()
	s := &settlement{e: e, b: b, force: force, due: due || force}
	s.run()
	if s.open && !force {
		return false
	}
	e.conclude(b, s)
	return true
}

// settlement is one attempt to determine the causes of an epoch bump. The causes may be in the metadata log, which can
// be hours behind __consumer_offsets. An attempt that needs unread metadata is abandoned without a result and retried
// when the metadata log advances, so the outcome does not depend on which log is read first.
type settlement struct {
	e          *Explainer
	b          *bump
	force, due bool
	open       bool // the result depends on metadata that has not been read yet
	causes     []Cause
	timeouts   []departure.Departure // the departures whose pauses began with a timeout
	verdict    *Hash                 // verdict on the bump's hash; nil if it has none
}

// run collects the causes of the epoch bump, most decisive first: the events recorded in the coordinator operation
// itself, then the changes that the coordinator detected. The order matters because users read the first cause, and
// because a long list is truncated.
func (s *settlement) run() {
	if s.b.Broken != "" {
		s.hash()
		s.causes = nil // only the verdict holds; see extract
		return
	}
	s.causes = append(s.causes, s.b.Recorded...)
	s.patterns()
	s.departures()
	s.silentMembers()
	s.regexes()
	s.legacy()
	s.hash()
	s.classic()
	s.polled()
	s.causes = append(s.causes, s.b.Found...)
	s.releases()
	if len(s.causes) == 0 && !s.b.Hash.changed() {
		// Residual causes hold for many operations, so they count only as a last resort. A changed hash proves that
		// there is another cause, even if the metadata log does not show which.
		s.causes = append(s.causes, s.b.Residual...)
	}
}

// conclude stores the causes that settlement s found in the rebalance for epoch bump b, and marks those causes as
// final.
func (e *Explainer) conclude(b *bump, s *settlement) {
	t := b.track
	if i := slices.Index(t.bumps, b); i >= 0 {
		t.bumps = slices.Delete(t.bumps, i, i+1)
	}
	switch {
	case b.Hash == nil:
		t.Last = nil // a Kafka 4.0 coordinator has re-evaluated the topics since
	case b.Hash.keep:
		t.Last = b.Hash.found // the baseline for the next bump
	case !b.Hash.Placeholder:
		t.Last = nil // the search was cut short, and an older evaluation would blame the next bump for this change
	}
	i := t.index(b.id)
	if i < 0 {
		return // the limits dropped the rebalance, but the baseline for the next one is set
	}
	for n := range s.timeouts {
		t.backdate(i, &s.timeouts[n])
	}
	t.dropRest(i)
	n := t.edit(t.rebalances[i])
	n.Settled, n.Causes = true, s.causes
	n.ReadSince = max(n.ReadSince, e.past.Oldest().Provenance().AppendTime)
	if len(n.Causes) == 0 {
		n.Causes = []Cause{s.unknown()}
	}
	if most := e.Limits.Causes; len(n.Causes) > most {
		n.Causes, n.MoreCauses = n.Causes[:most], len(n.Causes)-most
	}
	for i := range n.Causes {
		n.Causes[i].qualifyPolled()
	}
	if s.verdict != nil {
		n.Hash = s.verdict
	}
	e.publish(t, n)
}

func metadataEvidence(r *history.Record, detail string) Evidence {
	e := Evidence{Log: MetadataLog, Offset: r.Offset, Timestamp: r.Image.AppendTime, Record: r.Type, Detail: detail}
	if kafka.IsPolled(r.Offset) {
		e.PolledFrom, e.PolledUntil = e.Timestamp, kafka.PollTime(r.Offset)
	}
	return e
}

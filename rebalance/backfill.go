package rebalance

import (
	"cmp"
	"hash/fnv"
	"math/bits"
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// Detail measures how complete one sidecar's record of a rebalance is. Sidecars exchange these values, so the bit
// layout must not change.
type Detail uint64

// These are the parts of a Detail, in ascending order of precedence.
const (
	// The observations are in neither log, and do not affect the ranking.
	startSeen     Detail = 1 << 0
	recoveryKnown Detail = 1 << 1
	observations         = startSeen | recoveryKnown

	// The next two parts decide only between records that are equally complete but list different causes. The sidecar
	// that had been reading for longer knew more about the members. The digest makes all sidecars choose alike.
	digestShift             = 2
	digestMask       Detail = 0xfff << digestShift
	readingTimeShift        = 14
	minorParts       Detail = 1<<19 - 1

	triggerKnown Detail = 1 << 19
	pausesKnown  Detail = 1 << 20
	causeCertain Detail = 1 << 21
	// A sidecar with a shorter metadata history finds fewer causes.
	causeCountShift        = 22
	readInFull      Detail = 1 << 27 // the sidecar has missed nothing since the rebalance began
	contiguous      Detail = 1 << 28 // see Rebalance.AfterGap
	causeKnown      Detail = 1 << 29
	intact          Detail = 1 << 30 // see Rebalance.RecordsMissing
	ended           Detail = 1 << 31
	// A sidecar that missed epochs attributes their changes to the next rebalance that it saw.
	previousEpochShift = 32

	// maxCount is the highest reading time and number of causes that fit.
	maxCount = 31
)

// Detail returns the level of detail of this record. completeSince is the time, in Unix milliseconds, since which the
// sidecar that holds the record has missed nothing in the rebalance's partition.
func (r *Rebalance) Detail(completeSince int64) Detail {
	flag := func(d Detail, set bool) Detail {
		if !set {
			return 0
		}
		return d
	}
	return Detail(max(r.PreviousEpoch, 0))<<previousEpochShift |
		flag(ended, r.Settled && !r.Open()) |
		flag(intact, !r.RecordsMissing) |
		flag(causeKnown, r.Explained()) |
		flag(contiguous, !r.AfterGap) |
		flag(readInFull, r.StartedAt >= completeSince) |
		Detail(min(len(r.Causes), maxCount))<<causeCountShift |
		flag(causeCertain, r.Explained() && r.Causes[0].Confidence == Certain) |
		flag(pausesKnown, r.PausesKnown) |
		flag(triggerKnown, slices.ContainsFunc(r.Causes, func(c Cause) bool { return c.Trigger != nil })) |
		r.readingTime()<<readingTimeShift |
		r.causesDigest()<<digestShift&digestMask |
		flag(recoveryKnown, r.Recovery != nil && r.Recovery.State != CatchingUp) |
		flag(startSeen, r.SeenAt > 0)
}

// readingTime returns, on a logarithmic scale, for how long the sidecar had missed nothing before the rebalance.
func (r *Rebalance) readingTime() Detail {
	if r.ReadSince == 0 {
		return maxCount
	}
	return Detail(min(bits.Len64(uint64(max(r.StartedAt-r.ReadSince, 0)/1000)), maxCount-1))
}

func (r *Rebalance) causesDigest() Detail {
	h := fnv.New32a()
	for i := range r.Causes {
		c := &r.Causes[i]
		h.Write([]byte(c.Summary + string(c.Confidence)))
		if c.Trigger != nil {
			h.Write([]byte(c.Trigger.Summary))
		}
	}
	return Detail(h.Sum32())
}

// Improves reports whether a record with detail d is worth copying to a sidecar whose own record has detail own. The
// zero Detail stands for no record. A rebalance is copied only after it has ended.
func (d Detail) Improves(own Detail) bool {
	return d&ended != 0 && (d.outranks(own) || d&^own&observations != 0)
}

func (d Detail) outranks(o Detail) bool {
	if d&digestMask == o&digestMask {
		return d&^minorParts > o&^minorParts
	}
	return d&^observations > o&^observations
}

// Coverage describes how far back the rebalances of a partition are complete.
type Coverage struct {
	// Since is a time in Unix milliseconds. Earlier rebalances may be missing, because compaction removed their records
	// or because they are no longer retained. It is 0 if none is missing. It does not reflect Limits.PerGroup.
	Since int64
	// GapEnd is the offset of the first record after the last compaction gap, or 0.
	GapEnd kafka.Offset
}

// Coverage returns how far back the partition's rebalances are complete.
func (p *Partition) Coverage() Coverage {
	switch g := p.gap; {
	case g == nil:
		return Coverage{Since: p.e.Horizon}
	case g.Filled != nil:
		return Coverage{max(*g.Filled, p.e.Horizon), g.End}
	default:
		return Coverage{max(g.Until, p.e.Horizon), g.End}
	}
}

// Filled records that every rebalance since the given time, in Unix milliseconds, has been offered to Adopt.
func (p *Partition) Filled(since int64) {
	if p.gap != nil && since < p.Coverage().Since {
		p.gap.Filled = &since
		p.markGapChanged()
	}
}

// Adopt adds another sidecar's record of an ended rebalance to the partition's history, or merges it with the existing
// record. It takes ownership of r, and reports whether the history changed. completeSince is the other sidecar's
// Coverage.Since, and behind is true if the other sidecar has read the partition further than this one.
//
// While this sidecar is behind, Adopt defers a record that would end a rebalance that is in progress here: the end may
// be in the unread records, and would then never be reported. Offer a deferred record again later.
//
// Neither OnBegin nor OnChange is called, so an adopted rebalance is not exported or counted again.
func (p *Partition) Adopt(r *Rebalance, completeSince int64, behind bool) (changed, deferred bool) {
	e, detail := p.e, r.Detail(completeSince)
	isFinal := detail&ended != 0 && len(r.Causes) > 0
	wasRead := r.ID.Offset >= 0 && r.ID.Offset < p.next
	if !isFinal || !wasRead || r.StartedAt < e.Horizon {
		return false, false
	}
	t := e.track(p.shard.Partition(), r.Group)
	if t.partition != p.shard.Partition() {
		return false, false
	}
	if own := t.inProgress(); behind && own != nil && own.ID.Offset <= r.ID.Offset {
		return false, true
	}
	switch {
	case detail&recoveryKnown == 0:
		r.Recovery = nil // only the other sidecar can finish measuring it
	case r.Recovery.Due:
		r.Recovery.Due = false
	}
	i, found := slices.BinarySearchFunc(t.rebalances, r.ID.Offset,
		func(o *Rebalance, offset kafka.Offset) int { return cmp.Compare(o.ID.Offset, offset) })
	if found {
		changed = p.merge(t, i, r, detail)
	} else {
		changed = e.insert(t, i, r)
	}
	if !changed {
		return false, false
	}
	e.changed[r.Group] = struct{}{}
	e.trim()
	return true, false
}

// insert retains r at index i of the group's rebalances, unless it is too old for the per-group limit.
func (e *Explainer) insert(t *track, i int, r *Rebalance) bool {
	if i == 0 && len(t.rebalances) >= e.Limits.PerGroup {
		return false
	}
	if i > 0 && r.rewrites(t.rebalances[i-1]) {
		return false
	}
	if i < len(t.rebalances) && t.rebalances[i].Settled && t.rebalances[i].rewrites(r) {
		e.remove(removal{t.partition, t.rebalances[i].ID.Offset, ""})
		t.rebalances = slices.Delete(t.rebalances, i, i+1)
	}
	if last := t.inProgress(); i == len(t.rebalances) && last != nil {
		t.edit(last).SupersededBy = r.Epoch // only a group's newest rebalance may be open
	}
	t.rebalances = slices.Insert(t.rebalances, i, r)
	e.keep(r)
	e.trimGroup(t)
	return true
}

// rewrites reports whether r is not a rebalance, but a later record of the same epoch as the earlier rebalance. A
// sidecar that missed the original record cannot distinguish the two.
func (r *Rebalance) rewrites(earlier *Rebalance) bool {
	return r.RecordsMissing && r.Type == earlier.Type && r.Epoch == earlier.Epoch
}

// merge combines the group's rebalance at index i with r, another record of the same rebalance that has the given
// detail. The result is the better record, with the observations of both.
func (p *Partition) merge(t *track, i int, r *Rebalance, detail Detail) bool {
	own := t.rebalances[i]
	ownDetail := own.Detail(p.Coverage().Since)
	if !own.Settled || own.Epoch != r.Epoch || !detail.Improves(ownDetail) {
		return false
	}
	merged := *own
	if detail.outranks(ownDetail) {
		merged = *r
	}
	merged.SeenAt, merged.SeenLate, merged.Recovery = own.SeenAt, own.SeenLate, own.Recovery
	if own.SeenAt == 0 {
		merged.SeenAt, merged.SeenLate = r.SeenAt, r.SeenLate
	}
	if ownDetail&recoveryKnown == 0 && r.Recovery != nil {
		merged.Recovery = r.Recovery
	}
	confirmed := only(slices.Concat(own.Pauses, r.Pauses), func(p *Pause) bool { return p.MessagesWaited })
	merged.Pauses = slices.Clone(merged.Pauses)
	for at := range merged.Pauses {
		pause := &merged.Pauses[at]
		pause.MessagesWaited = slices.ContainsFunc(confirmed, func(o Pause) bool { return o.Member == pause.Member && o.Epoch == pause.Epoch })
	}
	t.rebalances[i], t.own = &merged, nil
	// The two records may list different members, so all rows of the rebalance are rewritten.
	p.e.remove(removal{t.partition, own.ID.Offset, ""})
	t.stored = slices.DeleteFunc(t.stored, func(o *Rebalance) bool { return o.ID.Offset == own.ID.Offset })
	if len(merged.Members) != len(own.Members) {
		if at := slices.IndexFunc(p.e.kept, func(k reference) bool { return k.id == own.ID }); at >= 0 {
			p.e.members += len(merged.Members) - p.e.kept[at].members
			p.e.kept[at].members = len(merged.Members)
		}
	}
	return true
}

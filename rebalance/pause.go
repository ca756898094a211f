package rebalance

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/groups"
)

// Pause is a time in which nobody read some partitions, or ran some tasks. It counts in the
// rebalance in which it ends, so that a rebalance that is over stays as it is, and nothing counts
// twice. Times are in milliseconds since 1970.
type Pause struct {
	Partitions []groups.TopicPartitions `cbor:"Partitions"`
	Reason     PauseReason              `cbor:"Reason"`
	// Member is the id of the one that had them, if it is gone.
	Member string `cbor:"Member"`
	// Timeout is the one that had the member removed, in milliseconds; 0 for none.
	Timeout int64 `cbor:"Timeout"`
	// Epoch is that of the rebalance in which it began.
	Epoch int32 `cbor:"Epoch"`
	// From is when it most likely began, and Earliest when it may have.
	From     int64 `cbor:"From"`
	Earliest int64 `cbor:"Earliest"`
	// Until is when a member got the partitions, 0 if none did in this rebalance.
	Until int64 `cbor:"Until"`
}

// PauseReason is why the member that had partitions stopped reading them.
type PauseReason string

// The reasons. Only time tells the last three apart.
const (
	PauseRevoked  PauseReason = "revoked"  // it was told to give them up
	PauseRejoined PauseReason = "rejoined" // it gave them up to join again, as with an eager assignor
	PauseLeft     PauseReason = "left"
	PauseSilent   PauseReason = "sessionTimeout"
	PauseSlow     PauseReason = "pollTimeout" // max.poll.interval.ms, which is its rebalance timeout
)

// pauses notes what a bump stops, and of a classic group what it starts again.
func (x *extractor) pauses() {
	n := x.n
	// Members of a share group read the same partitions, and commit nothing here.
	n.PausesKnown = n.Type == groups.Consumer || n.Type == groups.Streams || n.ProtocolType == "consumer" || n.ProtocolType == "connect"
	if !n.PausesKnown || x.b.Fresh {
		return
	}
	if last := x.track.current(); last != nil && last.Type == n.Type && last.Epoch == n.PreviousEpoch {
		n.Pauses = last.Unended()
	}
	if n.Type == groups.Classic {
		x.classicPauses(x.op.before, x.op.after)
		return
	}
	for i, m := range x.diff.left {
		since := max(x.b.Departures[i].Alive, x.track.resumedAt(reads(m)))
		n.pause(x.stopped(m, x.lastRead(m, since), PauseLeft))
	}
}

// classicPauses compares two generations. What a member says that it owns when it joins, it has
// read all the time (KIP-429).
func (x *extractor) classicPauses(before, after *groups.Group) {
	n, at, kept, since := x.n, x.op.timestamp, keptIn(after), x.generationAt()
	waited := at // for a member that had stopped, since then
	for _, m := range x.diff.left {
		last := x.lastRead(m, since)
		p := x.stopped(m, last, PauseLeft)
		if reason, timeout := expired(at, last.commit, int64(m.SessionTimeoutMs), int64(m.RebalanceTimeoutMs)); timeout > 0 {
			p.timedOut(reason, timeout, at)
			waited = min(waited, p.From)
		}
		_, p.Partitions = split(p.Partitions, kept)
		n.pause(p)
	}
	for _, m := range before.Members {
		if _, lost := split(m.Assigned, kept); len(lost) > 0 && !slices.Contains(x.diff.left, m) {
			last := x.lastRead(m, since)
			last.final = last.final || last.commit >= waited
			p := x.stopped(m, last, PauseRejoined)
			p.Partitions, p.Member = lost, ""
			n.pause(p)
		}
	}
	assigned := assignedIn(after)
	for _, m := range before.Members {
		owned, _ := split(m.Assigned, kept)
		n.revoke(owned, assigned, at)
	}
	n.resume(assigned, at)
}

// eagerAssignors have members give up all partitions before they join, whatever they say they own.
var eagerAssignors = []string{"range", "roundrobin", "sticky"}

// keptIn are the partitions that members did not give up to join a generation.
func keptIn(g *groups.Group) map[slot]bool {
	kept := make(map[slot]bool)
	if !slices.Contains(eagerAssignors, g.Assignor) {
		for _, m := range g.Members {
			maps.Copy(kept, setOf(m.Classic.Owned))
		}
	}
	return kept
}

// followPauses notes what members of a group that is not classic were told to give up, and what
// they got. The coordinator writes both down as it answers their heartbeats.
func (e *Explainer) followPauses(t *track, shard *groups.Shard, op *operation) {
	for i := range op.records {
		record := &op.records[i]
		if placeOf(record.kind, record.tombstone) != current {
			continue
		}
		had, has := reads(record.was), reads(shard.Member(op.group, record.name))
		if slices.EqualFunc(had, has, sameSlots) {
			continue
		}
		n, assigned := t.edit(t.current()), setOf(has)
		n.revoke(had, assigned, op.timestamp)
		n.resume(assigned, op.timestamp)
		e.changed[op.group] = struct{}{}
	}
}

// reads is what a member has and is not told to give up. The member may be nil.
func reads(m *groups.Member) []groups.TopicPartitions {
	switch {
	case m == nil:
		return nil
	case m.Streams != nil:
		return tasks(m.Streams.Assigned.Active)
	}
	return m.Assigned
}

// revoke begins a pause of the partitions that are not assigned any more.
func (r *Rebalance) revoke(had []groups.TopicPartitions, assigned map[slot]bool, at int64) {
	_, lost := split(had, assigned)
	r.pause(Pause{Partitions: lost, Reason: PauseRevoked, Epoch: r.Epoch, From: at, Earliest: at})
}

// resume ends the pauses of partitions that are assigned.
func (r *Rebalance) resume(assigned map[slot]bool, at int64) {
	var others, ended []Pause
	for _, p := range r.Pauses {
		if p.Until == 0 && anyIn(p.Partitions, assigned) {
			part := p
			part.Until = max(at, p.From) // the next coordinator's clock may be behind
			part.Partitions, p.Partitions = split(p.Partitions, assigned)
			ended = append(ended, part)
		}
		if len(p.Partitions) > 0 {
			others = append(others, p)
		}
	}
	r.Pauses = others
	for _, p := range ended {
		r.pause(p)
	}
}

// Beyond manyPauses, those within alikeWithin milliseconds of each other become one: all are
// stored again whenever one of a thousand members reports.
const (
	manyPauses  = 32
	alikeWithin = 1000
)

// pause adds a pause. It makes a new list, since states that were given out have the old one.
func (r *Rebalance) pause(p Pause) {
	if len(p.Partitions) == 0 || p.Until == p.Earliest {
		return
	}
	near := func(a, b int64) bool { return a == b || len(r.Pauses) >= manyPauses && distance(a, b) < alikeWithin }
	i := slices.IndexFunc(r.Pauses, func(o Pause) bool {
		return o.Reason == p.Reason && o.Member == p.Member && o.Epoch == p.Epoch && near(o.From, p.From) && near(o.Until, p.Until)
	})
	if i < 0 {
		r.Pauses = append(slices.Clip(r.Pauses), p)
		return
	}
	r.Pauses = slices.Clone(r.Pauses)
	o := &r.Pauses[i]
	o.Partitions, o.Earliest = union(o.Partitions, p.Partitions), min(o.Earliest, p.Earliest)
}

func distance(a, b int64) int64 { return max(a-b, b-a) }

// dropUnwanted forgets, at the end of a rebalance, the pauses of partitions that nobody is to get:
// their topic is gone, or no member subscribes to it. But the first members of a group get nothing
// until its regular expression is resolved, or its topology is ready.
func (r *Rebalance) dropUnwanted() {
	starts := slices.ContainsFunc(r.Members, func(m Member) bool { return m.Joined }) &&
		!slices.ContainsFunc(r.Members, func(m Member) bool { return len(m.After) > 0 })
	if !r.Unfinished && !starts {
		r.Pauses = only(r.Pauses, func(p *Pause) bool { return p.Until > 0 })
	}
}

func only(pauses []Pause, wanted func(*Pause) bool) (list []Pause) {
	for i := range pauses {
		if wanted(&pauses[i]) {
			list = append(list, pauses[i])
		}
	}
	return list
}

func setOf(list []groups.TopicPartitions) map[slot]bool {
	set := make(map[slot]bool)
	for s := range slots(list) {
		set[s] = true
	}
	return set
}

func anyIn(list []groups.TopicPartitions, set map[slot]bool) bool {
	for s := range slots(list) {
		if set[s] {
			return true
		}
	}
	return false
}

// split tells the partitions that are in a set from the others.
func split(list []groups.TopicPartitions, set map[slot]bool) (in, out []groups.TopicPartitions) {
	for s := range slots(list) {
		if set[s] {
			in = appendSlot(in, s)
		} else {
			out = appendSlot(out, s)
		}
	}
	return in, out
}

// union is a new list of two that have no partition in common.
func union(a, b []groups.TopicPartitions) []groups.TopicPartitions {
	both := slices.Clone(a)
	for _, t := range b {
		i := slices.IndexFunc(both, func(o groups.TopicPartitions) bool { return o.TopicID == t.TopicID && o.Topic == t.Topic })
		if i < 0 {
			both = append(both, t)
			continue
		}
		both[i].Partitions = slices.Concat(both[i].Partitions, t.Partitions)
		slices.Sort(both[i].Partitions)
	}
	return both
}

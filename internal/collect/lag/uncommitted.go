package lag

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

const (
	// maxUncommitted is the number of partitions without a committed offset that are tracked per group.
	maxUncommitted = 256
	// resetKept is how long an offset reset is remembered after the partition has received its first commit.
	resetKept = hour
)

// Uncommitted is a subscribed partition in which a group has no committed offset, or recently had none. Such a partition
// has no lag while it has an owner, which starts wherever auto.offset.reset says.
type Uncommitted struct {
	Partition
	At int64 // time of the measurement
	// Committed reports that the partition has a committed offset by now, so that only Reset is of interest.
	Committed bool
	// Messages is the number of offsets in the log, or -1 if it is unknown.
	Messages int64
	// DeliveredAt is a time by which a message had been written while the partition had an owner, which receives such a
	// message regardless of auto.offset.reset. It is 0 if no such message has been observed.
	DeliveredAt int64
	Reset       Reset
	// FilledAt is a time by which the log held a message, or 0 if none has been observed.
	FilledAt int64
}

// Reset describes the times at which a partition that held messages got a new owner without a committed offset.
type Reset struct {
	// Count is the number of times, and At is the last time. Count is 0 if that has not been observed.
	Count int
	At    int64
	// Messages is the number of offsets in the log when the last change was noticed. It includes any that were written
	// between the change and that measurement.
	Messages int64
	// First reports that there was no previous owner, because the group or the partition is new.
	First bool
}

// uncommitted is a Tracker's state for an Uncommitted.
type uncommitted struct {
	log       *log
	committed bool
	owner     string // the last owner's member ID, or empty if there has been none
	isNew     bool   // no member can have owned the partition before it was tracked
	// ownedEnd is the first end offset that was sampled after the partition had an owner, or -1.
	ownedAt, ownedEnd, deliveredAt int64
	filledAt                       int64
	// changedAt is the time of an owner change that is waiting for the first sample of the end offset, or 0.
	changedAt int64
	first     bool // that change had no previous owner
	reset     Reset
	resetEnd  int64 // a lower bound on the end offset at reset.At
}

// watchUncommitted updates the group's partitions that have no committed offset. It runs after take. isChanged says that
// the group, its topics or the set of its committed partitions may have changed.
func (t *Tracker) watchUncommitted(g *group, v *pipeline.View, of *groups.Group, isChanged bool) {
	if !of.IsConsumerGroup() {
		g.uncommitted = nil
		return
	}
	if isChanged || g.hadUncommitted { // a partition that was dropped with its log may need a new entry
		t.findUncommitted(g, v, of)
	}
	g.hadUncommitted = len(g.uncommitted) > 0
	var startedEarly []string // IDs of the members that did not start at the log end
	for i := range g.uncommitted {
		u := &g.uncommitted[i]
		at, committed := g.search(u.log.Partition)
		if u.committed = committed; !committed || u.owner == "" {
			u.own(ownerOf(of, u.log), g.at)
		}
		u.log.readAt = g.at
		// A commit among the messages that were already there shows that the first owner did not start at the end.
		if u.sample(); committed && u.reset.First && g.readStates[at].committed < u.resetEnd {
			startedEarly = append(startedEarly, u.owner)
		}
	}
	// A member has one auto.offset.reset, which also applied to the backlogs that it finished before its first commit.
	for i := range g.uncommitted {
		if u := &g.uncommitted[i]; u.reset.First && slices.Contains(startedEarly, u.owner) {
			u.reset = Reset{}
		}
	}
	g.uncommitted = slices.DeleteFunc(g.uncommitted, func(u uncommitted) bool {
		return u.log.gone || !g.subscribes(u.log.Topic) || u.committed && g.at-max(u.reset.At, u.changedAt) > resetKept
	})
	if g.established = len(g.readStates) > 0 && g.members > 0; len(g.uncommitted) == 0 {
		g.uncommitted = nil
	}
}

// findUncommitted starts tracking the subscribed partitions that have no committed offset.
func (t *Tracker) findUncommitted(g *group, v *pipeline.View, of *groups.Group) {
	for _, name := range g.topics {
		topic, exists := v.Image.Topics().ByName(name)
		if !exists || clients.IsQuixChangelog(of.ID, name) {
			continue
		}
		first, _ := g.search(Partition{name, 0})
		count := topic.NumPartitions() // takes linear time
		if last := first + count - 1; last >= 0 && last < len(g.readStates) &&
			g.readStates[last].log.Topic == name {
			continue // the usual case: every partition has a committed offset
		}
		for number := int32(0); int(number) < count && len(g.uncommitted) < maxUncommitted; number++ {
			p := Partition{name, number}
			i, isTracked := slices.BinarySearchFunc(g.uncommitted, p,
				func(u uncommitted, p Partition) int { return u.log.Compare(p) })
			if isTracked || g.hasCommitted(p) {
				continue
			}
			if l := t.log(v, &commit{Partition: p}); l != nil {
				isNew := g.established || justStarted(v.Rebalances(of.ID), g.at)
				g.uncommitted = slices.Insert(g.uncommitted, i, uncommitted{log: l, isNew: isNew, ownedEnd: -1})
			}
		}
	}
}

// justStarted reports whether a group's first rebalance began moments ago. rebalances is ordered newest first.
func justStarted(rebalances []*rebalance.Rebalance, now int64) bool {
	n := len(rebalances)
	return n > 0 && rebalances[n-1].PreviousEpoch <= 1 && !rebalances[n-1].RecordsMissing &&
		rebalances[n-1].Polled == nil && now-rebalances[n-1].StartedAt <= tolerance
}

// search returns the index of a partition's read state, or the index at which it would be inserted.
func (g *group) search(p Partition) (int, bool) {
	return slices.BinarySearchFunc(g.readStates, p, func(r readState, p Partition) int { return r.log.Compare(p) })
}

func (g *group) hasCommitted(p Partition) bool {
	_, found := g.search(p)
	return found
}

// ownerOf returns the ID of the member that is assigned a partition, or "".
func ownerOf(g *groups.Group, l *log) string {
	for _, m := range g.Members {
		for i := range m.Assigned {
			if a := &m.Assigned[i]; (a.Topic == l.Topic || a.TopicID == l.id) && slices.Contains(a.Partitions, l.Number) {
				return m.ID
			}
		}
	}
	return ""
}

// own records the partition's current owner, which may be empty.
func (u *uncommitted) own(owner string, now int64) {
	switch {
	case owner == "" || owner == u.owner:
		return
	case u.owner != "" && now-u.ownedAt < tolerance: // members that start together pass partitions on before any commit
	case u.owner != "":
		u.changedAt, u.first = now, false
	case u.isNew:
		u.changedAt, u.first = now, true
	}
	if u.owner = owner; u.ownedAt == 0 {
		u.ownedAt = now
	}
}

// sample applies the latest end offset.
func (u *uncommitted) sample() {
	if len(u.log.ends) == 0 {
		return
	}
	last := u.log.ends.last()
	if u.filledAt == 0 && last.end > u.log.start {
		u.filledAt = last.at
	}
	if u.changedAt > 0 {
		if messages := u.log.ends.endAt(u.changedAt) - u.log.start; messages > 0 {
			u.reset = Reset{u.reset.Count + 1, u.changedAt, messages, u.first}
			u.resetEnd = u.log.ends.reached(u.changedAt - tolerance)
			if u.resetEnd == 0 { // the log was not sampled that early
				u.resetEnd = u.log.ends[0].end
			}
		}
		u.changedAt = 0
	}
	switch {
	case u.ownedAt == 0 || u.deliveredAt > 0 || last.at <= u.ownedAt:
	case u.ownedEnd < 0:
		u.ownedEnd = last.end
	case last.end > u.ownedEnd:
		u.deliveredAt = last.at
	}
}

// Uncommitted returns up to 256 of a consumer group's partitions that have no committed offset, or had an offset reset
// within the last hour. They are sorted by topic and partition.
func (t *Tracker) Uncommitted(id string) (list []Uncommitted) {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.current(id)
	if g == nil || g.problem != "" {
		return nil
	}
	for i := range g.uncommitted {
		u := &g.uncommitted[i]
		one := Uncommitted{u.log.Partition, g.at, u.committed, -1, u.deliveredAt, u.reset, u.filledAt}
		if ends := u.log.ends; len(ends) > 0 && !u.log.isOutdated(g) {
			one.Messages = ends.last().end - u.log.start
		}
		list = append(list, one)
	}
	return list
}

// Unowned returns the lag in the partitions that hold messages, and have neither a committed offset nor an owner, sorted by topic and
// partition. Tracker.Group omits them, because an owner may start anywhere in such a partition. Until there is one, no message there is
// being consumed. unassigned returns the group's partitions without an owner, and is called only if some partition could be listed.
func (t *Tracker) Unowned(id string, unassigned func() map[string][]int32) (list []PartitionLag) {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.current(id)
	if g == nil || g.problem != "" {
		return nil
	}
	for i := range g.uncommitted {
		u := &g.uncommitted[i]
		if !u.committed && len(u.log.ends) > 0 && !u.log.isOutdated(g) && u.log.ends.last().end > u.log.start {
			list = append(list, u.wholeLog(g.at))
		}
	}
	if list == nil {
		return nil
	}
	lacksOwner := unassigned()
	return slices.DeleteFunc(list, func(p PartitionLag) bool { return !slices.Contains(lacksOwner[p.Topic], p.Number) })
}

// wholeLog returns the lag of a partition in which every message is waiting. The log must not be empty.
func (u *uncommitted) wholeLog(now int64) PartitionLag {
	end, written := u.log.ends.last().end, u.log.ends.when(u.log.start)
	l := Lag{State: Behind, Messages: end - u.log.start, WriteRate: u.log.rate, CatchUpIn: None, LossIn: None}
	l.Age = Age{Likely: max(now-written.likely, 0), Least: max(now-written.latest, 0), Most: None}
	if written.earliest > 0 {
		l.Age.Most = max(now-written.earliest, 0)
	}
	if l.Age.Least >= 2*tolerance {
		l.State = Stalled
	}
	return PartitionLag{Partition: u.log.Partition, Lag: l, Committed: -1, Start: u.log.start, End: end, Note: Unowned}
}

// Omitted returns the number of partitions of the measured topics that have no committed offset, for a group whose members have all
// left. Tracker.Uncommitted covers a group with members, and a group that never joins may consume only some partitions. g may be nil.
func (g *Group) Omitted(topics *image.TopicsImage, of *groups.Group) (count int) {
	if g == nil || !membersHaveLeft(of) {
		return 0
	}
	for i := range g.Partitions {
		topic, exists := topics.ByName(g.Partitions[i].Topic)
		if !exists {
			continue
		}
		if count--; i == 0 || g.Partitions[i-1].Topic != g.Partitions[i].Topic {
			count += topic.NumPartitions()
		}
	}
	return max(count, 0)
}

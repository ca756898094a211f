package main

import (
	"fmt"

	"github.com/kraftside/kraftside/groups/record"
)

// maxRebalancing limits the number of groups that rebalance concurrently.
const maxRebalancing = 4

// step writes the next operation: a heartbeat of a rebalancing group, the start of a rebalance if one is due, or a
// commit. Members heartbeat as often as they commit.
func (w *writer) step(due bool) {
	heartbeats := 0
	for _, g := range w.busy {
		heartbeats += len(g.members)
	}
	switch {
	case heartbeats > 0 && (w.ofGroups == 1 || w.IntN(heartbeats+len(w.committers)) < heartbeats):
		w.heartbeat()
	case w.ofGroups < 1 && !due:
		w.commit()
	}
	if g := w.groups[w.IntN(len(w.groups))]; (due || w.ofGroups == 1) && len(w.busy) < maxRebalancing && len(g.reports) == 0 {
		w.event(g)
	}
}

// heartbeat advances a randomly chosen ongoing rebalance by one heartbeat.
func (w *writer) heartbeat() {
	i := w.IntN(len(w.busy))
	g := w.busy[i]
	w.report(g)
	if len(g.reports) == 0 {
		w.busy[i] = w.busy[len(w.busy)-1]
		w.busy = w.busy[:len(w.busy)-1]
	}
}

// report writes the next queued assignment change for a member of g.
func (w *writer) report(g *group) {
	r := &g.reports[0]
	w.row(g.currentAssignment(r))
	r.member.epoch, r.member.owned = r.epoch, r.owned
	g.reports = g.reports[1:]
}

// event applies a random change to a group. Most changes start a rebalance.
func (w *writer) event(g *group) {
	if g.classic {
		g.epoch++
		w.row(g.generation(w.clock))
		return
	}
	switch n := w.IntN(20); {
	case n < 2:
		w.touch(g)
		return
	case n < 4:
		w.grow(g)
	case len(g.members) > g.size:
		w.leave(g)
	default:
		w.join(g)
	}
	w.plan(g)
	w.busy = append(w.busy, g)
}

// touch changes a member's host, which does not cause a rebalance.
func (w *writer) touch(g *group) {
	m := g.members[w.IntN(len(g.members))]
	m.host = fmt.Sprintf("/10.1.%d.%d", w.IntN(256), w.IntN(256))
	w.row(g.joined(m))
}

// join adds a member, which takes partitions from other members.
func (w *writer) join(g *group) {
	g.epoch++
	m := w.newMember(g)
	m.epoch = 0
	changed := []*member{m}
	for range 3 {
		from := g.members[w.IntN(len(g.members))]
		if taken := takeOne(from); taken != nil {
			reassign(m, taken...)
			changed = append(changed, from)
		}
	}
	g.members = append(g.members, m)
	w.committers = append(w.committers, committer{g, m})
	w.row(g.joined(m))
	w.row(g.bumped())
	w.assign(g, changed)
}

// leave removes a member. The new target assignment is written slightly later, as if triggered by another member's
// heartbeat.
func (w *writer) leave(g *group) {
	g.epoch++
	i := w.IntN(len(g.members))
	m := g.members[i]
	g.members[i] = g.members[len(g.members)-1]
	g.members = g.members[:len(g.members)-1]
	w.row(&record.ConsumerGroupCurrentMemberAssignmentKey{GroupID: g.id, MemberID: m.id}, nil)
	w.row(&record.ConsumerGroupTargetAssignmentMemberKey{GroupID: g.id, MemberID: m.id}, nil)
	w.row(&record.ConsumerGroupMemberMetadataKey{GroupID: g.id, MemberID: m.id}, nil)
	w.row(g.bumped())
	w.clock++
	var changed []*member
	for _, s := range m.wants {
		to := g.members[w.IntN(len(g.members))]
		reassign(to, s)
		changed = append(changed, to)
	}
	m.owned = nil
	w.assign(g, changed)
}

// grow adds a partition to a topic, which the coordinator notices later.
func (w *writer) grow(g *group) {
	i := w.IntN(len(g.topics))
	t := &g.topics[i]
	w.writePartition(t, t.partitions)
	w.meta.endBatch()
	w.clock += int64(w.IntN(2000))
	to := g.members[w.IntN(len(g.members))]
	reassign(to, slot{int32(i), t.partitions})
	t.partitions++
	g.epoch++
	g.hash, w.err = w.hashes.of(g)
	w.row(g.bumped())
	w.assign(g, []*member{to})
}

// assign writes a new target assignment, with a record for each changed member.
func (w *writer) assign(g *group, changed []*member) {
	for _, m := range changed {
		w.row(&record.ConsumerGroupTargetAssignmentMemberKey{GroupID: g.id, MemberID: m.id}, g.target(m.wants))
	}
	w.row(g.assigned(w.clock))
}

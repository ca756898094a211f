package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// With cooperative rebalancing (KIP-429, KIP-415), a classic group takes two generations to move a partition: one
// member revokes it in the first, and another is assigned it in the second. In isolation, neither generation shows a
// move.

// released returns, for each member, the partitions that the member owned when it joined g's generation but that the
// generation leaves unassigned. Those members rejoin immediately, so that the next generation can assign the
// partitions.
func released(g *groups.Group) (list []Wait) {
	if !slices.ContainsFunc(g.Members, func(m *groups.Member) bool { return len(m.Classic.Owned) > 0 }) {
		return nil
	}
	assigned := assignedIn(g)
	for _, m := range g.Members {
		if unassigned := outside(m.Classic.Owned, assigned); len(unassigned) > 0 {
			list = append(list, Wait{MemberID: m.ID, Partitions: unassigned})
		}
	}
	return list
}

func assignedIn(g *groups.Group) slotSet {
	return setOfEach(g.Members, func(m *groups.Member) []groups.TopicPartitions { return m.Assigned })
}

// joinsAgain reports whether the members of g's generation were instructed to rejoin for a follow-up rebalance, because
// Kafka Connect or Kafka Streams tasks are still unassigned.
func joinsAgain(g *groups.Group) bool {
	return slices.ContainsFunc(g.Members, func(m *groups.Member) bool {
		c := m.Classic
		delaysTasks := c.Connect != nil && c.Connect.Delay > 0
		rejoinsNow := c.Streams != nil && c.Streams.NextRebalance == 0
		return delaysTasks || rejoinsNow
	})
}

// handOver records which members receive the partitions revoked in the previous generation, and whether work is left
// for the next generation.
func (r *Rebalance) handOver(before, after *groups.Group) {
	r.Unfinished = r.Type == groups.Classic && (len(released(after)) > 0 || joinsAgain(after))
	if !consecutiveGenerations(before, after) || len(after.Members) == 0 {
		return
	}
	given := released(before)
	if len(given) == 0 && !joinsAgain(before) {
		return
	}
	r.Continues = max(before.Epoch, 0) // a polled generation is unknown
	takers := r.takersOf(given, after)
	for _, w := range given {
		for s := range slots(w.Partitions) {
			for _, m := range takers[s] {
				if m.MemberID == w.MemberID {
					continue
				}
				if n := len(m.WaitedFor); n == 0 || m.WaitedFor[n-1].MemberID != w.MemberID {
					m.WaitedFor = append(m.WaitedFor, Wait{MemberID: w.MemberID})
				}
				m.WaitedFor[len(m.WaitedFor)-1].add(s)
			}
		}
	}
	r.Moved = r.handedOver() + len(delayed(before, after))
}

// consecutiveGenerations reports whether two states are consecutive generations of a classic group, which is assumed if
// they are polled. before may be nil.
func consecutiveGenerations(before, after *groups.Group) bool {
	bothClassic := before != nil && before.Type == groups.Classic && after.Type == groups.Classic
	return bothClassic && (after.Polled || after.Epoch == before.Epoch+1)
}

// takersOf returns the elements of r.Members to which generation g assigns each of the given partitions.
func (r *Rebalance) takersOf(given []Wait, g *groups.Group) map[slot][]*Member {
	set := setOfEach(given, func(w Wait) []groups.TopicPartitions { return w.Partitions })
	takers := make(map[slot][]*Member)
	for _, m := range g.Members {
		for s := range slots(within(m.Assigned, set)) {
			if taker := r.member(m.ID); !slices.Contains(takers[s], taker) {
				takers[s] = append(takers[s], taker)
			}
		}
	}
	return takers
}

// handedOver returns the number of partitions that members received after other members had revoked them.
func (r *Rebalance) handedOver() (n int) {
	for i := range r.Members {
		for _, w := range r.Members[i].WaitedFor {
			for range slots(w.Partitions) {
				n++
			}
		}
	}
	return n
}

// followUpText returns a description of the work that the previous generation left for this follow-up rebalance.
func (r *Rebalance) followUpText(before, after *groups.Group) string {
	if tasks := delayed(before, after); len(tasks) > 0 {
		return wording.FollowUpDelayed(r.Continues, connectTasks(tasks))
	}
	givers, takers := make(map[string]bool), make(map[string]bool)
	for i := range r.Members {
		for _, w := range r.Members[i].WaitedFor {
			givers[w.MemberID], takers[r.Members[i].MemberID] = true, true
		}
	}
	return wording.FollowUpHandover(wording.Handover{
		Generation: r.Continues, Count: r.handedOver(), Tasks: isConnect(before),
		From: identitiesIn(before, givers), To: identitiesIn(after, takers),
	})
}

// identitiesIn returns the members of g that have one of the given IDs.
func identitiesIn(g *groups.Group, ids map[string]bool) (members []wording.GroupMember) {
	for _, m := range g.Members {
		if ids[m.ID] {
			members = append(members, identityOf(m))
		}
	}
	return members
}

package group

import (
	"cmp"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

// This file reconstructs who has owned a partition, from the retained rebalances.

// stay is one member's time in the group. A static member's restarts leave no rebalance, so its stay spans them.
type stay struct {
	wording.GroupMember
	joinedAt int64 // 0 if unknown
	// advancedAt is when a new offset was last committed in the partitions that it had last, or 0 if that is unknown.
	advancedAt int64
	// left is nil while the member is in the group.
	left *departure.Departure
	// assignedAt is when it took part in a rebalance last, which is when it got any partition that it lacked before.
	assignedAt int64
}

// tenure is a period in which a member owned one partition.
type tenure struct {
	*stay
	// from is 0 if the period began before the retained rebalances. until is 0 while it lasts.
	from, until int64
	// isFatal is set if the period ended with the member's departure, and not with a handover.
	isFatal bool
}

// ownership holds the members and the owners that the retained rebalances show.
type ownership struct {
	stays   []*stay
	tenures map[lag.Partition][]tenure // oldest first
	running map[string]*stay           // by instance ID, or else member ID
}

// ownershipOf returns the history of some partitions. It is empty for a polled group, whose short-lived members are never seen.
func (d *diagnosis) ownershipOf(tracked partitions) *ownership {
	o := &ownership{tenures: make(map[lag.Partition][]tenure), running: make(map[string]*stay)}
	if d.Polled || d.Type == groups.Share {
		return o
	}
	complete := d.rebalances
	hasGap := func(r *rebalance.Rebalance) bool { return r.RecordsMissing || r.Polled != nil || r.OfTasks() }
	if i := slices.IndexFunc(complete, hasGap); i >= 0 {
		complete = complete[:i]
	}
	departures := make(map[*rebalance.Member]departure.Departure)
	for m, left := range rebalance.Departures(complete) {
		left.Session.Ms = cmp.Or(left.Session.Ms, d.sessionOf(new(groups.Member)))
		departures[m] = left
	}
	for _, r := range slices.Backward(complete) {
		for i := range r.Members {
			m := &r.Members[i]
			s := o.stayOf(m.Identity())
			if m.Joined && (r != complete[len(complete)-1] || isFirstRebalance(r)) { // the first one seen shows every member as new
				s.joinedAt = r.StartedAt
			}
			d.eachTracked(tracked, m.Before, func(p lag.Partition) { o.confirm(p, s, r.StartedAt).isFatal = m.Left })
			s.assignedAt = max(r.StartedAt, m.ReconciledAt)
			if left, hasLeft := departures[m]; hasLeft {
				s.left, s.advancedAt = &left, m.AdvancedAt
				delete(o.running, cmp.Or(s.InstanceID, s.ID))
			}
		}
	}
	for _, m := range d.Members {
		s := o.stayOf(identity(m))
		d.eachTracked(tracked, m.Assigned, func(p lag.Partition) { o.confirm(p, s, 0) })
		d.eachAssigned(m, func(p lag.Partition, _ *lag.PartitionLag) {
			if at := d.commitOf(p).UnchangedSince; at != 0 {
				s.advancedAt = max(s.advancedAt, at+d.clockBehind)
			}
		})
	}
	return o
}

func (d *diagnosis) eachTracked(tracked partitions, assigned []groups.TopicPartitions, visit func(lag.Partition)) {
	for i := range assigned {
		topic := topicName(d.Topics, &assigned[i])
		for _, number := range assigned[i].Partitions {
			if tracked.Contains(topic, number) {
				visit(lag.Partition{Topic: topic, Number: number})
			}
		}
	}
}

func (o *ownership) stayOf(m wording.GroupMember) *stay {
	key := cmp.Or(m.InstanceID, m.ID)
	if o.running[key] == nil {
		o.running[key] = new(stay)
		o.stays = append(o.stays, o.running[key])
	}
	o.running[key].GroupMember = m
	return o.running[key]
}

// confirm notes that a member owned a partition at the given time, or now if that is 0.
func (o *ownership) confirm(p lag.Partition, owner *stay, at int64) *tenure {
	all := o.tenures[p]
	if len(all) == 0 || all[len(all)-1].stay != owner {
		all = append(all, tenure{stay: owner, from: owner.assignedAt})
		o.tenures[p] = all
	}
	last := &all[len(all)-1]
	last.until = at
	return last
}

// around returns the tenure in which a partition advanced last, or nil if it is unknown, and the tenures since.
func (o *ownership) around(p partition) (incumbent *tenure, successors []tenure) {
	all := o.tenures[p.Partition]
	first := slices.IndexFunc(all, func(t tenure) bool { return t.from > p.CommittedAt })
	if first < 0 {
		first = len(all)
	}
	// A member commits when it revokes a partition, which follows the start of the rebalance.
	if first > 0 && (all[first-1].until == 0 || all[first-1].until > p.CommittedAt-engine.MinGrace) {
		incumbent = &all[first-1]
	}
	return incumbent, all[first:]
}

package group

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

// This file answers what the affected partitions share, and the healthy ones do not.

var hasPartitions = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact { return infer.ObservedIf(len(q.affected) > 0, "") })

var hasOwners = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact { return infer.ObservedIf(len(ownersOf(q.affected)) > 0, "") })

var isWholeGroup = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if len(q.healthy) > 0 {
		return infer.Refuted("The group advances in other partitions")
	}
	return infer.Observed("")
})

var handlerScope = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if len(q.healthy) > 0 || q.Symptom == cannotJoin && q.Ask(membersFellSilent).Is == infer.True {
		return fact{}
	}
	return infer.Observed("")
})

var onlySomePartitions = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	return infer.ObservedIf(slices.ContainsFunc(q.affected, q.hasHealthySibling), "The same member advances in another partition of the topic.")
})

var onlySomeTopics = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	topics := humanize.Limit(humanize.Names(engine.Distinct(isolate(q, topicOf), topicOf)), engine.MaxInSummary)
	return infer.ObservedIf(len(topics) > 0, "No partition of "+humanize.And(topics)+" advances, but other topics do.")
})

var onlyOneLeader = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if follower := q.Ask(onlyOneFollower); follower.IsHint {
		return follower
	}
	if set := q.onUnreachedLeaders(); len(set) > 0 {
		f := infer.Observed(fmt.Sprintf("Only the partitions that %s leads are affected.", brokerNames(engine.Distinct(set, leaderID))))
		f.IsHint = isPattern(set, leaderID, isolate(q, ownerID), isolate(q, topicOf))
		return f
	}
	return infer.ObservedIf(q.Symptom == cannotJoin && q.Ask(membersFellSilent).Is == infer.True, "")
})

var onlyOneHost = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	for i, attribute := range []func(partition) string{hostOf, rackOf} {
		set := isolate(q, attribute)
		if values := engine.Distinct(set, attribute); len(values) == 1 && len(ownersOf(set)) > 1 {
			return infer.Hinted("All members " + []string{"on host ", "in rack "}[i] + humanize.Host(values[0]) +
				" have stopped, and members elsewhere advance.")
		}
	}
	return fact{}
})

var ownerMayBeDown = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	advances := func(p partition) bool {
		return p.owner != nil && slices.ContainsFunc(q.healthy, func(h partition) bool { return h.owner == p.owner })
	}
	if q.hasSteadyMembers() && q.Symptom == stalled && engine.Every(q.affected, advances) {
		return infer.Refuted("The owners of the stalled partitions commit new offsets in other partitions")
	}
	return infer.Observed("")
})

var ownersStay = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if q.isShortLived() {
		return infer.Refuted(ownersFailAtOnce)
	}
	return infer.ObservedIf(q.hasSteadyMembers() && engine.Every(ownersOf(q.affected), q.isAlive), "The members are alive.")
})

var ownersCommitNothing = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if q.Ask(ownerMayBeDown).Is == infer.False {
		return fact{}
	}
	return q.Ask(ownersStay)
})

var mayBeDisconnected = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if q.Symptom != rebalancing && q.hasSteadyMembers() && engine.Every(q.affected, q.fetchesFromLeader) {
		return infer.Refuted("The same members keep up in other partitions on the same brokers")
	}
	return infer.Observed("")
})

var reachesLeaders = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	return infer.ObservedIf(engine.Every(q.affected, func(p partition) bool { return q.fetchesFromLeader(p) || q.heartbeatsToLeader(p) }),
		"The members are in contact with the partitions' leaders.")
})

var mayMissLeaders = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if q.Ask(reachesLeaders).Is == infer.True && q.Finding.Kind != "crashLoop" { // its current owners say nothing about the earlier ones
		return infer.Refuted("The members are in contact with the partitions' leaders")
	}
	return infer.Observed("")
})

func leaderID(p partition) kafka.NodeID { return p.leader }

// These attributes are empty if a partition lacks them.
func topicOf(p partition) string { return p.Topic }

func ownerID(p partition) string { return cmp.Or(p.owner, new(groups.Member)).ID }

func hostOf(p partition) string { return cmp.Or(p.owner, new(groups.Member)).ClientHost }

func rackOf(p partition) string { return cmp.Or(p.owner, new(groups.Member)).RackID }

// isolate returns the affected partitions whose attribute has a value that no healthy partition has. The result is empty unless
// some partition is healthy, because a fault of the whole group shares every attribute.
func isolate(q *inquiry, attribute func(partition) string) []partition {
	if len(q.healthy) == 0 || !q.hasSteadyMembers() {
		return nil
	}
	works := engine.Distinct(q.healthy, attribute)
	return where(q.affected, func(p partition) bool { return attribute(p) != "" && !slices.Contains(works, attribute(p)) })
}

// onUnreachedLeaders isolates by leader. A stalled group reaches its coordinator, which receives the healthy partitions' commits.
func (q *inquiry) onUnreachedLeaders() []partition {
	set := isolate(q, func(p partition) string { return fmt.Sprint(p.leader) })
	return where(set, func(p partition) bool {
		return p.leader != kafka.NoNode && !mayUseFollower(p) && (q.Symptom != stalled || p.leader != q.Coordinator)
	})
}

// isPattern reports whether some partitions are evidence for the attribute that isolates them. At least two must have the same
// value, because any single partition has a leader and an owner. No rival attribute may isolate all of them too.
func isPattern[T cmp.Ordered](set []partition, attribute func(partition) T, rivals ...[]partition) bool {
	return len(engine.Distinct(set, attribute)) < len(set) && !slices.ContainsFunc(rivals, func(rival []partition) bool {
		return engine.Every(set, func(p partition) bool { return slices.Contains(rival, p) })
	})
}

// hasSteadyMembers reports whether the same members have owned the affected partitions for long enough to have advanced. A member
// that keeps failing abandons whole fetch responses, which would look like a fault of the broker that sent them.
func (q *inquiry) hasSteadyMembers() bool { return q.Ask(membersAreSteady).Is == infer.True }

var membersAreSteady = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	hasJustJoined := func(m *groups.Member) bool { return q.Now-q.joinedAt(m.ID) < engine.LateCommitLimit }
	return infer.ObservedIf(q.Finding.Kind != "crashLoop" && len(q.Members) > 0 && !slices.ContainsFunc(ownersOf(q.affected), hasJustJoined), "")
})

// fetchesFromLeader reports whether a partition's owner advances in another partition on the same brokers.
func (q *inquiry) fetchesFromLeader(p partition) bool {
	isOwned := p.owner != nil || q.Type == groups.Share
	return isOwned && slices.ContainsFunc(q.healthy, func(h partition) bool { return h.owner == p.owner && sharesBrokers(p, h) })
}

// sharesBrokers reports whether two partitions have the same leader, and are fetched from the same replica.
func sharesBrokers(p, other partition) bool {
	return p.source != kafka.NoNode && p.source == other.source && p.leader == other.leader
}

// heartbeatsToLeader reports whether a partition's owner fetches from its leader and is known to reach it, because that broker is
// also the coordinator.
func (q *inquiry) heartbeatsToLeader(p partition) bool {
	usesCoordinator := p.leader == q.Coordinator && p.leader != kafka.NoNode && !mayUseFollower(p)
	isHeartbeating := !q.Polled && p.owner != nil && q.isAlive(p.owner)
	return q.Symptom == stalled && usesCoordinator && isHeartbeating
}

// hasHealthySibling reports whether a partition's owner advances in another partition of the same topic and leader, which leaves
// only the partition itself to differ.
func (q *inquiry) hasHealthySibling(p partition) bool {
	isOwned := p.owner != nil || q.Type == groups.Share
	return isOwned && q.hasSteadyMembers() && slices.ContainsFunc(q.healthy, func(h partition) bool {
		hasSamePath := h.leader == p.leader && h.source == p.source
		return h.owner == p.owner && h.Topic == p.Topic && (hasSamePath || q.heartbeatsToLeader(p))
	})
}

func ownersOf(list []partition) (owners []*groups.Member) {
	isListed := map[*groups.Member]bool{nil: true}
	for _, p := range list {
		if !isListed[p.owner] {
			owners, isListed[p.owner] = append(owners, p.owner), true
		}
	}
	return owners
}

// recentMembers returns the group's members, and those that have left since the onset or were its last.
func (q *inquiry) recentMembers() (all []wording.GroupMember) {
	_, all = describeMembers(q.Members)
	for _, r := range q.rebalances {
		if len(all) > 0 && r.StartedAt < q.Onset.From {
			break
		}
		for _, m := range slices.DeleteFunc(slices.Clone(r.Members), func(m rebalance.Member) bool { return !m.Left }) {
			all = append(all, m.Identity())
		}
	}
	return all
}

// suspectedMembers returns the members that the problem concerns.
func (q *inquiry) suspectedMembers() []wording.GroupMember {
	if r := q.Rebalancing; r != nil && len(r.Members) > 0 && !slices.ContainsFunc(q.Members, func(m *groups.Member) bool { return isIn(r, m) }) {
		var joining []wording.GroupMember // the last generation's members are gone
		for _, m := range r.Members {
			joining = append(joining, identityOfJoining(m))
		}
		return joining
	}
	if _, owners := describeMembers(ownersOf(q.affected)); len(owners) > 0 && q.Symptom != rebalancing {
		return owners
	}
	return q.recentMembers()
}

package group

import (
	"cmp"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"slices"
)

// This file compares the stalled partitions with the others, and the members before a stall with those since. The results are facts,
// which the answer states whether or not they support a cause.

// comparison holds the scope of a stall, the change of its members, and the attempts since.
type comparison struct {
	// first holds the stalled partitions that stopped first, and together. spared holds the partitions that have advanced since.
	first  []partition
	spared []*lag.PartitionLag
	// stoppedAt is the time of the last new offset in the first partitions. heldAt is when a message was first left waiting
	// after that, which is later if they were quiet.
	stoppedAt, heldAt int64
	// slack is how far apart the last commits of partitions can be that stop at the same moment.
	slack int64

	// incumbents holds the members that are known to have owned the first partitions when they stopped.
	incumbents []tenure
	onset      onsetKind
	// successors holds each member that has owned one of those partitions since, oldest first, unless it handed the partition over.
	// failed holds the successors that have left the group.
	successors, failed []tenure
	stays              []*stay
}

// onsetKind says what happened to the owners when their partitions stopped.
type onsetKind uint8

const (
	unknownOnset    onsetKind = iota
	underOldMembers           // they stayed in the group, and were provably running
	withDeparture             // they left, or handed the partitions over
	beforeExpiry              // they were removed one session timeout later, so they either died or ran on for that long
)

// compared returns the comparison, which is empty unless the problem is a stall whose beginning was observed.
func (q *inquiry) compared() *comparison {
	if q.comparison != nil {
		return q.comparison
	}
	c := new(comparison)
	q.comparison = c
	if !q.IsStall || !engine.Every(q.affected, q.knowsLastAdvance) {
		return c
	}
	waitingSince := int64(never)
	for _, p := range q.affected {
		waitingSince = min(waitingSince, q.waitingSince(p))
		c.slack = max(c.slack, engine.MinGrace, 2*int64(q.baseline.Rhythm(p.Topic).Usual))
	}
	hasAdvanced := func(p *lag.PartitionLag) bool { return p.CommittedAt > waitingSince+c.slack }
	c.first = where(q.affected, func(p partition) bool { return !hasAdvanced(p.PartitionLag) })
	c.spared = slices.DeleteFunc(q.progress(), func(p *lag.PartitionLag) bool { return !hasAdvanced(p) })
	for _, p := range c.first {
		c.stoppedAt = max(c.stoppedAt, p.CommittedAt)
	}
	c.heldAt = max(c.stoppedAt, waitingSince)
	q.compareOwners(c)
	return c
}

func (q *inquiry) knowsLastAdvance(p partition) bool {
	return p.Committed >= 0 && q.unchangedFor(p.CommittedAt, q.Now).IsExact()
}

// waitingSince returns the latest time at which a partition can have stopped. A quiet partition's last commit precedes that.
func (q *inquiry) waitingSince(p partition) int64 {
	if p.State != lag.Stalled {
		return p.CommittedAt
	}
	return max(p.CommittedAt, q.lag.At-p.Age.Least)
}

func (q *inquiry) compareOwners(c *comparison) {
	history := q.ownershipOf(partitionsOf(c.first))
	c.stays = history.stays
	var onsets []onsetKind
	isIncumbent, isSuccessor := make(map[*stay]bool), make(map[*stay]bool)
	for _, p := range c.first {
		incumbent, successors := history.around(p)
		onsets = append(onsets, q.onsetUnder(incumbent, p))
		if incumbent != nil && !isIncumbent[incumbent.stay] {
			c.incumbents, isIncumbent[incumbent.stay] = append(c.incumbents, *incumbent), true
		}
		for _, t := range successors {
			if (t.isFatal || t.until == 0) && !isSuccessor[t.stay] {
				c.successors, isSuccessor[t.stay] = append(c.successors, t), true
			}
		}
	}
	// One member that may have died leaves the onset open, whatever the others did.
	switch least, greatest := slices.Min(onsets), slices.Max(onsets); {
	case least == unknownOnset:
	case least == greatest || greatest == beforeExpiry:
		c.onset = greatest
	}
	sorting.StableFunc(c.successors, func(a, b tenure) int { return cmp.Compare(a.from, b.from) })
	c.failed = slices.DeleteFunc(slices.Clone(c.successors), func(t tenure) bool { return !t.isFatal })
}

// heartbeatSlack bounds how long before its last sign of life a member has sent its last heartbeat. The default interval is 3 s in
// the classic protocol, and 5 s with KIP-848.
const heartbeatSlack = 6 * second

// onsetUnder compares the end of a tenure with the stop of its partition.
func (q *inquiry) onsetUnder(t *tenure, p partition) onsetKind {
	if t == nil || t.InstanceID != "" { // a static member may have restarted
		return unknownOnset
	}
	if t.until == 0 {
		if p.owner != nil && q.isAlive(p.owner) && t.joinedAt < q.Onset.From {
			return underOldMembers
		}
		return unknownOnset
	}
	stop := period{From: p.CommittedAt, Until: q.comparison.heldAt + q.comparison.slack}
	if t.until <= stop.Until {
		return withDeparture
	}
	// The partition of a dead member is handed over only by its removal.
	if t.left == nil || t.left.Session.Ms == 0 {
		return unknownOnset
	}
	diedAt := t.until - t.left.Session.Ms
	if stop.From-heartbeatSlack <= diedAt && diedAt <= stop.Until {
		return beforeExpiry
	}
	return underOldMembers
}

// isTotal reports whether the whole group stopped at the same time.
func (c *comparison) isTotal() bool { return len(c.first) > 0 && len(c.spared) == 0 }

// stoppedBeforeHandover reports whether several members had stopped before any of them got another's partitions. One message stops
// only its own consumer, and then each member that takes over.
func (c *comparison) stoppedBeforeHandover() bool {
	tookOver := func(t tenure) bool { return c.isIncumbent(t.stay) && t.from <= c.stoppedAt+c.slack }
	return len(c.incumbents) > 1 && c.onset != unknownOnset && !slices.ContainsFunc(c.successors, tookOver)
}

func (c *comparison) isIncumbent(s *stay) bool {
	return slices.ContainsFunc(c.incumbents, func(t tenure) bool { return t.stay == s })
}

// wasReplaced reports whether new members took over right after the old ones had left. A job, or a group that scales to zero, starts
// new members later, for the next message.
func (c *comparison) wasReplaced() bool {
	hasLeft := c.onset == withDeparture || c.onset == beforeExpiry
	return hasLeft && len(c.successors) > 0 && c.successors[0].from <= c.stoppedAt+deploymentGap
}

// ranContinuously reports whether the members and the traffic were steady until the stop. Members that have caught up are also stopped
// by a scheduler, which does that all the time, and by an autoscaler, which waits for a pause in the traffic.
func (c *comparison) ranContinuously() bool {
	settled := period{From: c.stoppedAt - hour, Until: c.stoppedAt - deploymentGap}
	hasTurnover := slices.ContainsFunc(c.stays, func(s *stay) bool { return s.left != nil && settled.Has(s.left.At) })
	hasOldMember := slices.ContainsFunc(c.incumbents, func(t tenure) bool { return t.joinedAt < settled.Until })
	return hasOldMember && !hasTurnover && c.heldAt <= c.stoppedAt+c.slack
}

// shutdownGrace is the default of terminationGracePeriodSeconds in Kubernetes, and of stopTimeout in Amazon ECS.
const shutdownGrace = 30 * second

// mayHaveShutDown reports whether the old members outlived the stop by no more than a graceful shutdown takes.
func (c *comparison) mayHaveShutDown() bool {
	return c.onset == underOldMembers && period{From: c.heldAt, Until: c.heldAt + shutdownGrace}.Has(c.firstDeparture())
}

// wasHandedOver reports whether the old owners stayed in the group when they lost the partitions.
func (c *comparison) wasHandedOver() bool {
	return engine.Every(c.incumbents, func(t tenure) bool { return !t.isFatal })
}

// overlaps reports whether a new member joined before any old member had left, as in a rolling update, and then failed.
func (c *comparison) overlaps() bool {
	followsDeparture := func(s *stay) bool {
		return slices.ContainsFunc(c.stays, func(other *stay) bool {
			return other.left != nil && period{From: s.joinedAt - 2*deploymentGap, Until: s.joinedAt}.Has(other.left.At)
		})
	}
	return slices.ContainsFunc(c.stays, func(s *stay) bool {
		joinedJustBefore := period{From: c.stoppedAt - deploymentGap, Until: c.stoppedAt}.Has(s.joinedAt)
		hasFailed := s.left != nil && s.advancedAt != 0 && !s.advancedSince(s.joinedAt)
		return joinedJustBefore && hasFailed && !c.isIncumbent(s) && !followsDeparture(s)
	})
}

// hasNew reports whether the new members differ from all old members in an attribute that their own restarts keep. Kubernetes gives
// a new pod a new address, but not a restarted container.
func (c *comparison) hasNew(attribute func(*stay) string) bool {
	var newcomers []*stay
	for _, t := range c.successors {
		if !c.isIncumbent(t.stay) {
			newcomers = append(newcomers, t.stay)
		}
	}
	isNew := func(value string) bool {
		return !slices.ContainsFunc(c.stays, func(s *stay) bool {
			isOld := c.isIncumbent(s) || s.joinedAt < c.stoppedAt-deploymentGap && (s.left == nil || s.left.At > c.stoppedAt)
			return isOld && attribute(s) == value
		})
	}
	restarts, firstLeft := 0, make(map[string]int64)
	for _, s := range newcomers {
		leftAt, isKnown := firstLeft[attribute(s)]
		if isKnown && leftAt <= s.joinedAt {
			restarts++
		} else if !isKnown && s.left != nil {
			firstLeft[attribute(s)] = s.left.At
		}
	}
	isKept := restarts > 0 && 2*restarts >= len(newcomers) // an address may also recur by chance
	return len(c.incumbents) > 0 && isKept && engine.Every(engine.Distinct(newcomers, attribute), isNew)
}

func (c *comparison) hasNewHosts() bool { return c.hasNew(func(s *stay) string { return s.Host }) }

func (c *comparison) hasNewClientIDs() bool {
	return c.hasNew(func(s *stay) string { return s.ClientID })
}

// advancedSince reports whether a member has provably committed a new offset after the given time.
func (s *stay) advancedSince(at int64) bool { return s.advancedAt > max(at, s.joinedAt) }

// newMemberAdvanced reports whether a member that joined after the stop has advanced. Its version and its dependencies then work.
func (c *comparison) newMemberAdvanced() bool {
	return slices.ContainsFunc(c.stays, func(s *stay) bool { return s.joinedAt > c.stoppedAt && s.advancedSince(c.stoppedAt) })
}

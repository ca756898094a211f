package diagnose

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// This file answers whether the leaders of the affected partitions work.

func brokerNames(ids []kafka.NodeID) string {
	if len(ids) == 1 {
		return fmt.Sprint("broker ", ids[0])
	}
	return "brokers " + humanize.And(humanize.Limit(distinct(ids, func(id kafka.NodeID) string { return fmt.Sprint(id) }), humanize.MaxListed))
}

var lacksReplicas = &question{currentState, func(q *inquiry) fact {
	u, offsets := q.unavailable(), q.offsetsAvailability()
	isUnavailable := func(p partition) bool {
		return u.offline.sorted().contains(p.Topic, p.Number) || u.belowMinISR.sorted().contains(p.Topic, p.Number)
	}
	switch {
	case slices.ContainsFunc(q.affected, isUnavailable) || slices.Contains(slices.Concat(offsets.offline, offsets.belowMinISR), q.Partition):
		return hinted("An affected partition, or " + q.offsetsPartition() + ", has too few replicas in sync.")
	case q.noMetadata || u.minISRUnknown || offsets.minISRUnknown:
		return unknown("The ISR or min.insync.replicas is not known.")
	}
	return refuted("The affected partitions and " + q.offsetsPartition() + " have a leader and enough replicas in sync")
}}

// restartsAtOnset returns the changes in the state of the brokers that the affected partitions depended on, newest first. A broker
// that stops loses its leaderships, so the preferred leader counts too.
func (q *inquiry) restartsAtOnset(kinds ...delta.ChangeKind) []change {
	return slices.DeleteFunc(q.changesBetween(max(q.onset.from, q.createdAt()), q.onset.until, kinds...), func(c change) bool {
		e := q.electionAtOnset()
		wasCoordinator := c.Broker == q.Coordinator && len(q.healthy) == 0 || e != nil && e.From == c.Broker
		return !wasCoordinator && !slices.ContainsFunc(q.affected, func(p partition) bool { return usuallyLeads(q.topics, p.Partition, c.Broker) })
	})
}

var brokerStopping = []delta.ChangeKind{delta.BrokerShuttingDown, delta.BrokerFenced, delta.BrokerRestarted}

var brokerRestarted = &question{metadataLog, func(q *inquiry) fact {
	if stops := q.restartsAtOnset(brokerStopping...); len(stops) > 0 {
		clause := fmt.Sprintf("broker %d went down", stops[0].Broker)
		if b, exists := q.surroundings.image.Cluster().Broker(stops[0].Broker); exists && !b.Fenced {
			clause += ", although it is back now"
		}
		if q.ask(gaveUpInOutage).is == isTrue {
			return observed("The problem began when " + clause + ".")
		}
		return q.trigger(stops[0].at, clause)
	}
	if starts := q.restartsAtOnset(delta.BrokerUnfenced); len(starts) > 0 {
		return q.trigger(starts[0].at, fmt.Sprintf("broker %d came online", starts[0].Broker))
	}
	return fact{is: isFalse, text: "No leader or coordinator of the group restarted when the problem began"}
}}

var partitionMoved = &question{metadataLog, func(q *inquiry) fact {
	for _, c := range q.changesBetween(q.onset.from, q.onset.until, delta.ReplicasChanged, delta.LeaderUnclean, delta.LeaderEmptied) {
		if found, _ := q.coincides(c.at, where(q.affected, func(p partition) bool { return c.mayConcern(p.Partition) })); len(found) > 0 {
			return q.trigger(c.at, describeMove(c))
		}
	}
	return fact{}
}}

var othersCutOff = &question{currentState, func(q *inquiry) fact {
	set := q.onUnreachedLeaders()
	brokers := distinct(set, leaderID)
	if len(brokers) != 1 || !q.ask(onlyOneLeader).isHint {
		return fact{}
	}
	others := q.others(q.surroundings.neighbors().cutOff[brokers[0]])
	if len(others) < minCompanions {
		return fact{}
	}
	f := event("its members cannot fetch from "+brokerNames(brokers),
		"The group is stalled in all of that broker's partitions, and advances on other brokers.").
		noting("The same holds for " + humanize.Count(len(others), "other group") + ".").in(set).sharedAs(fmt.Sprint(brokers))
	if f.fix = "Check the network path, DNS and TLS from the members to the address that broker advertises."; q.leaderServes(set[0]) {
		return f.noting("The broker serves other groups.").at(inApplicationOrNetwork)
	}
	return f
}}

// leaderServes reports whether any group has advanced on a partition's leader well after the onset.
func (q *inquiry) leaderServes(p partition) bool {
	return q.surroundings.neighbors().leaders[p.leader].lastProgress > max(q.onset.until, (q.onset.until+q.now)/2)-minGrace
}

// othersReadPast reports whether another group has consumed the message at which a partition is stalled. Only read_committed
// fetches use the transaction index, and no record holds a group's isolation level.
func (q *inquiry) othersReadPast(p partition) bool {
	seen := q.surroundings.neighbors().progressOf(p.Partition)
	return seen.furthest > max(p.Committed, 0) && seen.furthestAt > p.CommittedAt+minGrace && (p.Batches == nil || !p.Batches.Next.Transactional)
}

var unreadByOthers = &question{currentState, func(q *inquiry) fact {
	if other := q.ask(bypassesLeaders); other.is == isTrue {
		return other
	}
	// The other groups may not verify checksums, so they prove nothing against a batch that is known or reported to be corrupt.
	if every(q.affected, q.othersReadPast) && q.ask(isUnreadable).is != isTrue && q.ask(corruptionReported).clause == "" {
		if !every(q.affected, q.knowsTopicConfig) {
			return observed("It is not known whether the topic uses tiered storage.")
		}
		return refuted("Other groups have read past the stalled offsets")
	}
	return observed("No other group is known to have read those messages.")
}}

var isReadable = &question{currentState, func(q *inquiry) fact {
	switch {
	case len(ownersOf(q.affected)) == 0 && q.finding.rule.NamesCause: // no member tries to fetch
		return observed("")
	case slices.ContainsFunc(q.affected, hasCorruptBatch):
		return unknown("A batch at the stalled offsets is corrupt.")
	case q.ask(bypassesLeaders).is == isTrue:
		return hinted(q.ask(bypassesLeaders).text)
	case every(q.affected, q.othersReadPast):
		return observed("Other groups have read past the stalled offsets.")
	case every(q.affected, func(p partition) bool {
		isIntact := p.Batches != nil && p.Batches.Intact && !p.Batches.Next.Transactional
		return q.othersReadPast(p) || isIntact && q.leaderServes(p)
	}):
		return observed("The leaders serve other fetches, and the stalled offsets are readable.")
	}
	return unknown("Nothing shows that the leaders can serve the stalled offsets.")
}}

var leadersKeepUp = &question{currentState, func(q *inquiry) fact {
	if other := q.ask(bypassesLeaders); other.is == isTrue {
		return hinted(other.text)
	}
	if every(q.affected, func(p partition) bool { return q.surroundings.neighbors().leaders[p.leader].keepsUp }) {
		return observed("Other consumers keep up on the same brokers.")
	}
	return unknown("No consumer is known to have kept up on the same brokers.")
}}

// Other groups can read past a corrupt batch, from a follower or without check.crcs, which librdkafka turns off by default.
var isUnreadable = &question{currentState, func(q *inquiry) fact {
	corrupt := where(q.affected, hasCorruptBatch)
	if len(corrupt) == 0 {
		return q.ask(fetchErrorsLogged)
	}
	return event("the batch in "+positionOf(corrupt[0])+" is corrupt", "The leader's copy did not match its checksum.").
		fixedBy(adviseOnCorruption).in(corrupt).sharedAs(positionOf(corrupt[0]))
}}

func hasCorruptBatch(p partition) bool { return p.Batches != nil && p.Batches.Corrupt }

const adviseOnCorruption = "Check the leader's log segment with kafka-dump-log.sh. If another replica is in sync, make it the partition's leader."

var fetchErrorsLogged = &question{brokerLog, func(q *inquiry) fact {
	var last brokerlog.Event
	failing := where(q.affected, func(p partition) bool {
		e, fails := q.fetchFailure(p.Partition, p.CommittedAt)
		if fails {
			last = e
		}
		return fails
	})
	if len(failing) == 0 {
		return fact{}
	}
	if mayUseFollower(failing[0]) {
		return fetchFailure("a replica fails fetches of "+somePartitions(partitionsOf(failing[:1])), last).in(failing).
			sharedAs(last.Topic).fixedBy("Read the exception in that broker's log. Members without client.rack fetch from the leader instead.")
	}
	return fetchFailure(fmt.Sprintf("its leader, broker %d, fails fetches of %s", failing[0].leader, somePartitions(partitionsOf(failing[:1]))),
		last).in(failing).sharedAs(last.Topic)
}}

var mayAwaitTransaction = &question{currentState, func(q *inquiry) fact {
	// A consumer may stay a few aborted records before the last stable offset. The tracker then adds a note.
	isPlain := func(p partition) bool {
		return p.State == lag.Stalled && p.Note == "" || p.Note != lag.OpenTransaction && p.Batches != nil && !p.Batches.Next.Transactional
	}
	switch _, hasTransactions := q.topics.ByName("__transaction_state"); {
	case !hasTransactions && !q.noMetadata && !q.polledMetadata:
		return refuted("The cluster has no transactional producer")
	case every(q.affected, isPlain):
		return refuted("No open transaction holds back the next message")
	case q.finding.rule.NamesCause && len(ownersOf(q.affected)) == 0:
		return refuted("No member fetches the partitions")
	}
	// The log would grow if a producer were writing ordinary messages.
	written, isKnown := q.writtenTo(partitionsOf(q.affected), period{q.onset.until, (q.onset.until + q.now) / 2})
	return fact{
		isHint: isKnown && written == 0 && slices.ContainsFunc(q.affected, func(p partition) bool { return p.Batches != nil && p.Batches.Next.Transactional }),
		text:   "No open transaction was found at the committed offsets, but one may follow a few aborted records.",
	}
}}

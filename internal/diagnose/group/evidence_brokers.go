package group

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// This file answers whether the leaders of the affected partitions work.

func brokerNames(ids []kafka.NodeID) string {
	if len(ids) == 1 {
		return fmt.Sprint("broker ", ids[0])
	}
	return "brokers " + humanize.And(humanize.Limit(engine.Distinct(ids, func(id kafka.NodeID) string { return fmt.Sprint(id) }), humanize.MaxListed))
}

var lacksReplicas = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	u, offsets := q.unavailable(), q.offsetsAvailability()
	isUnavailable := func(p partition) bool {
		return u.offline.Sorted().Contains(p.Topic, p.Number) || u.belowMinISR.Sorted().Contains(p.Topic, p.Number)
	}
	switch {
	case slices.ContainsFunc(q.affected, isUnavailable) || slices.Contains(slices.Concat(offsets.Offline, offsets.BelowMinISR), q.Partition):
		return infer.Hinted("An affected partition, or " + q.offsetsPartition() + ", has too few replicas in sync.")
	case q.NoMetadata || u.minISRUnknown || offsets.MinISRUnknown:
		return infer.Unknown("The ISR or min.insync.replicas is not known.")
	}
	return infer.Refuted("The affected partitions and " + q.offsetsPartition() + " have a leader and enough replicas in sync")
})

// restartsAtOnset returns the changes in the state of the brokers that the affected partitions depended on, newest first. A broker
// that stops loses its leaderships, so the preferred leader counts too.
func (q *inquiry) restartsAtOnset(kinds ...delta.ChangeKind) []engine.Change {
	return slices.DeleteFunc(q.ChangesBetween(max(q.Onset.From, q.createdAt()), q.Onset.Until, kinds...), func(c engine.Change) bool {
		e := q.electionAtOnset()
		wasCoordinator := c.Broker == q.Coordinator && len(q.healthy) == 0 || e != nil && e.From == c.Broker
		return !wasCoordinator && !slices.ContainsFunc(q.affected, func(p partition) bool { return usuallyLeads(q.Topics, p.Partition, c.Broker) })
	})
}

var brokerStopping = []delta.ChangeKind{delta.BrokerShuttingDown, delta.BrokerFenced, delta.BrokerRestarted}

var brokerRestarted = infer.NewQuestion(infer.MetadataLog, func(q *inquiry) fact {
	if stops := q.restartsAtOnset(brokerStopping...); len(stops) > 0 {
		clause := fmt.Sprintf("broker %d went down", stops[0].Broker)
		if b, exists := q.Image.Cluster().Broker(stops[0].Broker); exists && !b.Fenced {
			clause += ", although it is back now"
		}
		if q.Ask(gaveUpInOutage).Is == infer.True {
			return infer.Observed("The problem began when " + clause + ".")
		}
		return q.trigger(stops[0].At, clause)
	}
	if starts := q.restartsAtOnset(delta.BrokerUnfenced); len(starts) > 0 {
		return q.trigger(starts[0].At, fmt.Sprintf("broker %d came online", starts[0].Broker))
	}
	return fact{Is: infer.False, Text: "No leader or coordinator of the group restarted when the problem began"}
})

var partitionMoved = infer.NewQuestion(infer.MetadataLog, func(q *inquiry) fact {
	for _, c := range q.ChangesBetween(q.Onset.From, q.Onset.Until, delta.ReplicasChanged, delta.LeaderUnclean, delta.LeaderEmptied) {
		if found, _ := q.coincides(c.At, where(q.affected, func(p partition) bool { return c.MayConcern(p.Partition) })); len(found) > 0 {
			return q.trigger(c.At, describeMove(c))
		}
	}
	return fact{}
})

var othersCutOff = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	set := q.onUnreachedLeaders()
	brokers := engine.Distinct(set, leaderID)
	if len(brokers) != 1 || !q.Ask(onlyOneLeader).IsHint {
		return fact{}
	}
	others := q.others(q.surroundings.neighbors().cutOff[brokers[0]])
	if len(others) < minCompanions {
		return fact{}
	}
	f := infer.Recorded("its members cannot fetch from "+brokerNames(brokers),
		"The group is stalled in all of that broker's partitions, and advances on other brokers.").
		Noting("The same holds for " + humanize.Count(len(others), "other group") + ".").In(partitionsOf(set)).SharedAs(fmt.Sprint(brokers))
	f.RefinedFix = "Check the network path, DNS and TLS from the members to the address that broker advertises."
	if q.leaderServes(set[0]) {
		return f.Noting("The broker serves other groups.").At(inApplicationOrNetwork)
	}
	return f
})

// leaderServes reports whether any group has advanced on a partition's leader well after the onset.
func (q *inquiry) leaderServes(p partition) bool {
	return q.surroundings.neighbors().leaders[p.leader].lastProgress > max(q.Onset.Until, (q.Onset.Until+q.Now)/2)-engine.MinGrace
}

// othersReadPast reports whether another group has consumed the message at which a partition is stalled. Only read_committed
// fetches use the transaction index, and no record holds a group's isolation level.
func (q *inquiry) othersReadPast(p partition) bool {
	seen := q.surroundings.neighbors().progressOf(p.Partition)
	return seen.furthest > max(p.Committed, 0) && seen.furthestAt > p.CommittedAt+engine.MinGrace && (p.Batches == nil || !p.Batches.Next.Transactional)
}

var unreadByOthers = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if other := q.Ask(bypassesLeaders); other.Is == infer.True {
		return other
	}
	// The other groups may not verify checksums, so they prove nothing against a batch that is known or reported to be corrupt.
	if engine.Every(q.affected, q.othersReadPast) && q.Ask(isUnreadable).Is != infer.True && q.Ask(corruptionReported).Clause == "" {
		if !engine.Every(q.affected, q.knowsTopicConfig) {
			return infer.Observed("It is not known whether the topic uses tiered storage.")
		}
		return infer.Refuted("Other groups have read past the stalled offsets")
	}
	return infer.Observed("No other group is known to have read those messages.")
})

var isReadable = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	switch {
	case len(ownersOf(q.affected)) == 0 && q.Finding.Rule.NamesCause: // no member tries to fetch
		return infer.Observed("")
	case slices.ContainsFunc(q.affected, hasCorruptBatch):
		return infer.Unknown("A batch at the stalled offsets is corrupt.")
	case q.Ask(bypassesLeaders).Is == infer.True:
		return infer.Hinted(q.Ask(bypassesLeaders).Text)
	case engine.Every(q.affected, q.othersReadPast):
		return infer.Observed("Other groups have read past the stalled offsets.")
	case engine.Every(q.affected, func(p partition) bool {
		isIntact := p.Batches != nil && p.Batches.Intact && !p.Batches.Next.Transactional
		return q.othersReadPast(p) || isIntact && q.leaderServes(p)
	}):
		return infer.Observed("The leaders serve other fetches, and the stalled offsets are readable.")
	}
	return infer.Unknown("Nothing shows that the leaders can serve the stalled offsets.")
})

var leadersKeepUp = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if other := q.Ask(bypassesLeaders); other.Is == infer.True {
		return infer.Hinted(other.Text)
	}
	if engine.Every(q.affected, func(p partition) bool { return q.surroundings.neighbors().leaders[p.leader].keepsUp }) {
		return infer.Observed("Other consumers keep up on the same brokers.")
	}
	return infer.Unknown("No consumer is known to have kept up on the same brokers.")
})

// Other groups can read past a corrupt batch, from a follower or without check.crcs, which librdkafka turns off by default.
var isUnreadable = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	corrupt := where(q.affected, hasCorruptBatch)
	if len(corrupt) == 0 {
		return q.Ask(fetchErrorsLogged)
	}
	return infer.Recorded("the batch in "+positionOf(corrupt[0])+" is corrupt", "The leader's copy did not match its checksum.").
		FixedBy(adviseOnCorruption).In(partitionsOf(corrupt)).SharedAs(positionOf(corrupt[0]))
})

func hasCorruptBatch(p partition) bool { return p.Batches != nil && p.Batches.Corrupt }

const adviseOnCorruption = "Check the leader's log segment with kafka-dump-log.sh. If another replica is in sync, make it the partition's leader."

var fetchErrorsLogged = infer.NewQuestion(infer.BrokerLog, func(q *inquiry) fact {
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
		return fetchFailure("a replica fails fetches of "+engine.SomePartitions(partitionsOf(failing[:1])), last).In(partitionsOf(failing)).
			SharedAs(last.Topic).FixedBy("Read the exception in that broker's log. Members without client.rack fetch from the leader instead.")
	}
	return fetchFailure(fmt.Sprintf("its leader, broker %d, fails fetches of %s", failing[0].leader, engine.SomePartitions(partitionsOf(failing[:1]))),
		last).In(partitionsOf(failing)).SharedAs(last.Topic)
})

var mayAwaitTransaction = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	// A consumer may stay a few aborted records before the last stable offset. The tracker then adds a note.
	isPlain := func(p partition) bool {
		return p.State == lag.Stalled && p.Note == "" || p.Note != lag.OpenTransaction && p.Batches != nil && !p.Batches.Next.Transactional
	}
	switch _, hasTransactions := q.Topics.ByName("__transaction_state"); {
	case !hasTransactions && !q.NoMetadata && !q.PolledMetadata:
		return infer.Refuted("The cluster has no transactional producer")
	case engine.Every(q.affected, isPlain):
		return infer.Refuted("No open transaction holds back the next message")
	case q.Finding.Rule.NamesCause && len(ownersOf(q.affected)) == 0:
		return infer.Refuted("No member fetches the partitions")
	}
	// The log would grow if a producer were writing ordinary messages.
	written, isKnown := q.writtenTo(partitionsOf(q.affected), period{From: q.Onset.Until, Until: (q.Onset.Until + q.Now) / 2})
	return fact{
		IsHint: isKnown && written == 0 && slices.ContainsFunc(q.affected,
			func(p partition) bool { return p.Batches != nil && p.Batches.Next.Transactional }),
		Text: "No open transaction was found at the committed offsets, but one may follow a few aborted records.",
	}
})

// fetchFailure returns the last failed fetch of a partition, if fetches have kept failing since the group last advanced there.
func (d *diagnosis) fetchFailure(p lag.Partition, advancedAt int64) (last brokerlog.Event, fails bool) {
	for _, e := range d.surroundings.brokerLog.Of("", humanize.Partition(p.Topic, p.Number)) {
		if e.Kind == brokerlog.FetchFailed && e.At > advancedAt+engine.MinGrace && d.Now-e.At < activeCommits {
			last, fails = e, true
		}
	}
	return last, fails
}

// fetchFailure returns the event for a line about a failed fetch.
func fetchFailure(clause string, e brokerlog.Event) fact {
	if e.Reason == "" {
		return infer.Recorded(clause, quote(e))
	}
	return infer.Recorded(clause, "The exception is "+humanize.Name(e.Reason)+".").Noting(quote(e))
}

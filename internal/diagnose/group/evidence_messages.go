package group

import (
	"fmt"
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"slices"
)

// This file answers what is special about the offsets at which a group has stopped.

func positionOf(p partition) string {
	return engine.Positions([]wording.Position{{Topic: p.Topic, Partition: p.Number, Offset: p.Committed}})
}

// atBatch returns the partitions that stopped just before a batch that differs from its predecessor. A client that has committed
// a message inside a batch has decoded that batch.
func (q *inquiry) atBatch(differs func(next, previous *lag.Batch) bool) []partition {
	return where(q.affected, func(p partition) bool {
		return hasBatches(p) && p.Committed <= p.Batches.Next.Offset && differs(&p.Batches.Next, p.Batches.Previous)
	})
}

func hasBatches(p partition) bool { return p.Batches != nil && p.Batches.Previous != nil }

func isNewCodec(next, previous *lag.Batch) bool {
	return next.Codec != previous.Codec && next.Codec != "none"
}

// mayHaveLostCodec reports whether a partition's next batch is compressed, and its owner may never have decompressed a batch.
func (q *inquiry) mayHaveLostCodec(p partition) bool {
	return hasBatches(p) && p.Batches.Next.Codec != "none" && (q.lastJoin() > p.CommittedAt || q.IsOnsetRough)
}

var atCodecChange = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	switch found := q.atBatch(isNewCodec); {
	case len(found) == 0 && q.Ask(missingCodecReported).Clause != "": // a new version of the application may have lost a codec
		return infer.Observed("")
	case len(found) > 0:
		b := found[0].Batches
		f := infer.Observed(fmt.Sprintf("The codec changes from %s to %s in %s.", humanize.Name(b.Previous.Codec),
			humanize.Name(b.Next.Codec), positionOf(found[0])))
		f.IsHint = q.Symptom == stalled
		return f
	case slices.ContainsFunc(q.affected, q.mayHaveLostCodec):
		return infer.Doubted("The codec is unchanged at the stalled offsets, but the members that decompressed it may have been replaced.")
	case engine.Every(q.affected, hasBatches):
		return infer.Refuted("The batch at each stalled offset has the same codec as the batch before it, or none")
	}
	return infer.Unknown("The batch headers were not read.").Noting("They need the log directory, or lag.fetch-batch-headers.")
})

// librdkafka and franz-go send a batch uncompressed if compression does not shrink it, so one change of the codec is routine.
var codecStopsAll = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	found, origin := q.atBatch(isNewCodec), ""
	for _, c := range q.ChangesBetween(q.Onset.From, q.Onset.Until, delta.ConfigChanged) {
		if len(found) > 0 && c.Topic == found[0].Topic && c.Name == "compression.type" {
			origin = "At that time, " + humanize.Escape(c.Summary()) + "."
		}
	}
	if len(found) == 0 || origin == "" && (len(found) < 2 || len(found) < len(where(q.affected, hasBatches))) {
		return fact{}
	}
	codec := found[0].Batches.Next.Codec
	return infer.Recorded("its client cannot decompress "+humanize.Name(codec), q.Ask(atCodecChange).Text).Noting(origin).
		SharedAs(found[0].Topic + "/" + codec)
})

// defaultFetchBytes is the default of max.partition.fetch.bytes in Java and librdkafka.
const defaultFetchBytes = 1 << 20

var atLargeBatch = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	found := q.atBatch(func(next, previous *lag.Batch) bool {
		return next.Bytes > defaultFetchBytes && previous.Bytes <= defaultFetchBytes
	})
	if len(found) == 0 {
		return fact{}
	}
	b := found[0].Batches
	return infer.Recorded(fmt.Sprintf("the application cannot get past the batch of %s in %s", humanize.Size(int64(b.Next.Bytes)),
		positionOf(found[0])),
		"The batch before it has "+humanize.Size(int64(b.Previous.Bytes))+".").SharedAs(positionOf(found[0]))
})

var atOffsetGap = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	i := slices.IndexFunc(q.affected, func(p partition) bool {
		return p.Batches != nil && p.Batches.Next.Offset > p.Committed && p.Committed >= 0 && p.OutOfRangeSince == 0
	})
	if i < 0 {
		return fact{}
	}
	// Every transactional consumer rests on a marker, so only compaction is unusual.
	p := q.affected[i]
	return fact{Is: infer.True, IsHint: p.Note == lag.Compacted, Text: fmt.Sprintf("There is no message in %s, only a transaction marker or a "+
		"compacted offset.", positionOf(p)), Detail: fmt.Sprintf("The next message is at offset %d.", p.Batches.Next.Offset)}
})

var stopsAtMessage = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	owners := ownersOf(q.affected)
	switch siblings := q.Ask(onlySomePartitions); {
	case q.Ask(offsetOutOfRange).Text != "":
	case siblings.Is == infer.True:
		return siblings
	case q.Finding.Kind == "crashLoop", q.hasSteadyMembers() &&
		engine.Every(owners, func(m *groups.Member) bool { return q.joinedAt(m.ID) > q.Onset.Until }):
		return infer.Observed("The stall has outlasted a restart or a rejoin.")
	case len(q.affected) == 1 && q.Symptom == stalled:
		return infer.Observed("")
	}
	return fact{}
})

var othersBlockedThere = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if q.dependencyFails() { // the groups may share it
		return fact{}
	}
	for _, p := range where(q.affected, q.hasHealthySibling) {
		// A leader that cannot read the offset would block them too.
		others := q.others(q.surroundings.neighbors().progressOf(p.Partition).blocked[p.Committed])
		if len(others) > 0 && q.Ask(isReadable).Is == infer.True && len(q.advancingBeside([]partition{p}, 0)) > 0 {
			return infer.Recorded("the message in "+positionOf(p)+" cannot be processed (a poison pill)",
				fmt.Sprintf("%s %s blocked at the same offset, and the groups advance in other partitions.",
					humanize.And(humanize.Limit(humanize.Names(others), engine.MaxInSummary)), engine.IsOrAre(len(others)))).
				In(partitionsOf([]partition{p})).SharedAs(positionOf(p))
		}
	}
	return fact{}
})

var offsetOutOfRange = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	deleted := where(q.affected, func(p partition) bool { return p.OutOfRangeSince > 0 })
	blocked := where(deleted, func(p partition) bool {
		hasRetried := q.lastJoin() > p.OutOfRangeSince && (q.Finding.Kind == "crashLoop" || q.hasSteadyMembers())
		return hasRetried || p.owner != nil && p.OutOfRangeSince-p.CommittedAt <= engine.LateCommitLimit
	})
	if len(blocked) == 0 || q.Type == groups.Share {
		return infer.HintedIf(len(deleted) > 0 && q.Symptom == stalled, "The committed offset no longer exists, which may be a result of the stall.")
	}
	return infer.Recorded("its committed offset has been deleted, and the client does not reset it", "The log starts after that offset.").
		In(partitionsOf(blocked)).
		FixedBy(q.adviseOnInvalidOffset())
})

var commitIsPending = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	for _, o := range q.pending {
		// The offset takes effect only when the transaction ends, and no new owner can start until then (KIP-447).
		age := q.Now - q.clockBehind - o.CommitTimestamp
		if age >= stallWarning && partitionsOf(q.affected).Contains(o.Topic, o.Partition) {
			return q.describePendingCommit(o.ProducerID, age)
		}
	}
	return fact{}
})

var oneMessageWaits = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	return infer.HintedIf(q.Type != groups.Share && engine.Every(q.affected, func(p partition) bool { return p.Messages == 1 }),
		"Exactly one message is waiting in each stalled partition.")
})

var lacksCommitHabit = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	hasHabit := func(p partition) bool { return q.baseline.Rhythm(p.Topic).Usual > 0 }
	return infer.ObservedIf(q.Finding.Kind != "crashLoop" && len(q.healthy) == 0 && !slices.ContainsFunc(q.affected, hasHabit),
		"kraftside has not seen the group commit regularly.")
})

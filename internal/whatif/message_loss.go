package whatif

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// LossKind says how a plan loses the messages of a partition.
type LossKind int

// These are the kinds of message loss, most severe first.
const (
	// UncleanElection means that the broker becomes the leader although it is out of sync, so the other replicas truncate their logs.
	UncleanElection LossKind = iota
	// LastCopy means that the broker is unregistered, and that no other has all the messages that are left.
	LastCopy
	// NewestMessages means that the partition carries on without the broker, whose log may be the longest. An eligible leader replica
	// may have only the committed messages, and fewer still if it has crashed.
	NewestMessages
)

// MessageLoss is a set of partitions whose messages a plan loses in the same way.
type MessageLoss struct {
	Kind   LossKind
	Broker nodeID
	// Partitions is the number of affected partitions. First lists the first of them, ordered by topic and partition.
	Partitions int
	First      []TopicPartition
}

type messageLossKey struct {
	kind   LossKind
	broker nodeID
}

// MessageLosses returns the messages that the plan's elections and unregistrations lose, most severe first.
func (p *Plan) MessageLosses() (list []MessageLoss) {
	keys := sorting.Collect(maps.Keys(p.lost), func(a, b messageLossKey) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.broker, b.broker))
	})
	for _, key := range keys {
		names := slices.Compact(sorting.Collect(slices.Values(p.lost[key]), TopicPartition.compare))
		list = append(list, MessageLoss{Kind: key.kind, Broker: key.broker, Partitions: len(names), First: names[:min(len(names), maxFirst)]})
	}
	return list
}

func (b *builder) lose(kind LossKind, broker nodeID, name TopicPartition) {
	key := messageLossKey{kind, broker}
	b.plan.lost[key] = append(b.plan.lost[key], name)
}

// discard records what a partition loses with the replica on a stopped broker, whose disk may be discarded once it is unregistered.
func (b *builder) discard(name TopicPartition, p *image.Partition, id nodeID) {
	registered := func(ids []nodeID) []nodeID {
		return slices.DeleteFunc(slices.Clone(ids), func(id nodeID) bool {
			_, isRegistered := b.image().Cluster().Broker(id)
			return !isRegistered
		})
	}
	best := registered(slices.Concat(p.Isr, p.Elr))
	if len(best) == 0 {
		best = registered(p.LastKnownElr)
	}
	isRanked := len(best) > 0
	if !isRanked { // any replica may have the most messages
		best = registered(p.Replicas)
	}
	switch {
	case slices.Equal(best, []nodeID{id}):
		b.lose(LastCopy, id, name)
	case !isRanked, len(p.Isr) == 0 && slices.Contains(slices.Concat(p.Elr, p.LastKnownElr), id):
		b.lose(NewestMessages, id, name)
	}
}

package pipeline

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

// Offsets returns a group's committed offsets, including offsets in open transactions (groups.Shard.Offsets). It
// returns nil if the group's __consumer_offsets partition is not followed. Offsets are not part of a View, because
// updating a View would cost more than replaying each commit. The offsets are copied under the writer's lock instead,
// so they may be newer than a View taken earlier.
func (p *Pipeline) Offsets(group string) []groups.CommittedOffset {
	p.mu.Lock()
	defer p.mu.Unlock()
	number, ok := groups.PartitionIn(p.state.metadata.loader.Image(), group)
	if a := &p.state.followed.assignment; a.Polled && len(a.Partitions) > 0 {
		number, ok = groups.PartitionFor(group, int32(len(a.Partitions))), true
	}
	l := p.state.followed.logs[number]
	if !ok || l == nil {
		return nil
	}
	return l.currentOffsets(nil, group)
}

// AppendOffsets is like Offsets, for callers that repeatedly query all groups. It takes the group's __consumer_offsets
// partition and appends to list.
func (p *Pipeline) AppendOffsets(
	list []groups.CommittedOffset, partition int32, group string,
) []groups.CommittedOffset {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l := p.state.followed.logs[partition]; l != nil {
		return l.currentOffsets(list, group)
	}
	return list
}

// OffsetsVersion returns groups.Shard.OffsetsVersion for a group in a __consumer_offsets partition. isKnown is false if the
// offsets may change without it.
func (p *Pipeline) OffsetsVersion(partition int32, group string) (version kafka.Offset, isKnown bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l := p.state.followed.logs[partition]; l != nil && l.offsetsPolledAt(group) == 0 {
		return l.OffsetsVersion(group), true
	}
	return kafka.UnknownOffset, false
}

// TakeChangedOffsets is groups.Shard.TakeChangedOffsets for all followed partitions. It must have only one caller.
func (p *Pipeline) TakeChangedOffsets(ids []string) (_ []string, isComplete bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	isComplete = true
	for _, l := range p.state.followed.logs {
		var hasAll bool
		ids, hasAll = l.TakeChangedOffsets(ids)
		isComplete = isComplete && hasAll
	}
	return ids, isComplete
}

package pipeline

import (
	"github.com/kraftside/kraftside/groups"
)

// Offsets are those that a group has committed, those of open transactions
// among them (groups.Shard.Offsets); nil if its partition is not followed.
// They are no part of a View, which would cost a commit more than replaying it
// does: they are copied here, and waiting for the writer's turn to end makes
// them as new as the next view, or newer than one that was taken before.
func (p *Pipeline) Offsets(group string) []groups.CommittedOffset {
	p.mu.Lock()
	defer p.mu.Unlock()
	number, ok := groups.PartitionIn(p.state.metadata.loader.Image(), group)
	l := p.state.followed.logs[number]
	if !ok || l == nil {
		return nil
	}
	return l.Offsets(group)
}

// AppendOffsets is Offsets for who asks about all groups again and again: it is told the group's partition
// of __consumer_offsets, and uses the memory of a list.
func (p *Pipeline) AppendOffsets(list []groups.CommittedOffset, partition int32, group string) []groups.CommittedOffset {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l := p.state.followed.logs[partition]; l != nil {
		return l.AppendOffsets(list, group)
	}
	return list
}

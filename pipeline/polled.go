package pipeline

import (
	"maps"
	"slices"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// ReadShard calls read with the state of a __consumer_offsets partition, unless the partition is not followed. read
// runs under the writer's lock, so it must be brief, and must neither modify nor retain the shard.
func (p *Pipeline) ReadShard(partition int32, read func(*groups.Shard)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l := p.state.followed.logs[partition]; l != nil {
		read(l.Shard)
	}
}

// PartitionOf returns the __consumer_offsets partition of a group, which need not exist. It returns false if the
// partition count is unknown. Unlike groups.PartitionIn, it also works for polled groups if the topic is not visible.
func (v *View) PartitionOf(group string) (int32, bool) {
	if a := &v.Assignment; a.Polled && len(a.Partitions) > 0 {
		return groups.PartitionFor(group, int32(len(a.Partitions))), true
	}
	if g, ok := v.Group(group); ok && !v.MetadataKnown() && v.Metadata.Offline {
		return g.Partition, true // only __consumer_offsets was read from files
	}
	return groups.PartitionIn(v.Image, group)
}

// MembersProblem returns why the members of a group are unknown or outdated, or "" if they are current.
func (g *Group) MembersProblem() string {
	switch {
	case g.poll != nil && g.poll.MembersProblem != "":
		return g.poll.MembersProblem
	case g.Undescribed():
		return wording.NotDescribedYet
	}
	return g.UnsupportedRecords()
}

// OffsetsProblem returns why the committed offsets of a polled group are unknown or outdated, or "" if they are current.
func (g *Group) OffsetsProblem() string {
	if g.poll == nil {
		return ""
	}
	return g.poll.OffsetsProblem
}

// stateUnknown is Kafka's name for a group state that is not known (GroupState.UNKNOWN).
const stateUnknown groups.State = "Unknown"

func (l *groupLog) isPolled() bool { return l.at.TopicID == pollreport.TopicID }

// switchSource retires the partitions that were read by the other kind of source. All partitions must switch before
// the first record is replayed, because a group may belong to a different partition afterward.
func (s *state) switchSource(polled bool) {
	for _, number := range slices.Sorted(maps.Keys(s.followed.logs)) {
		if l := s.followed.logs[number]; l.isPolled() != polled {
			s.retire(l)
		}
	}
}

// retire discards a partition's groups and keeps its rebalances as history. The store keeps an empty partition at a
// position that no source can resume, so that the history is restored even if the partition is never followed again.
func (s *state) retire(old *groupLog) {
	old.unstored = false
	s.explainer.SourceChanged(old.Partition())
	l := s.startOver(old, &offsetslog.Start{Partition: old.Partition(), Reason: offsetslog.Recreated})
	l.at.TopicID, l.at.Offset = pollreport.TopicID, 0
	s.persistPosition(l)
	s.remove(l)
}

// followPoll marks the groups whose poll result differs from the previous one, and records when the partition was last
// polled completely. It must be called before the partition's progress is replaced.
func (s *state) followPoll(l *groupLog, now *pollreport.Partition) {
	for id, g := range now.Groups {
		if !g.Equal(l.pollOf(id)) {
			s.verdicts.mark(l.Partition(), id)
		}
	}
	if now.From > 0 {
		l.seen = time.UnixMilli(now.From)
	}
}

// pollOf returns the result of the last poll for a group, or nil if there is none.
func (l *groupLog) pollOf(id string) *pollreport.Group {
	if l.progress.Polled == nil {
		return nil
	}
	return l.progress.Polled.Groups[id]
}

// applyPoll sets the fields of a polled group that do not come from records. poll may be nil.
func (g *Group) applyPoll(poll *pollreport.Group) {
	g.poll, g.Rebalancing = poll, nil
	if g.Answer.Verdict != topichash.None {
		g.Answer = topichash.Answer{Verdict: topichash.Unknown, Reason: topichash.NotReported, Computed: g.Answer.Computed}
	}
	if poll == nil {
		return
	}
	if poll.Coordinator != kafka.NoNode {
		g.Coordinator = poll.Coordinator
	}
	if r := poll.Rebalancing; r != nil {
		g.Rebalancing = &Rebalancing{State: groups.State(r.State), Since: r.Since, Late: true}
		for _, m := range r.Members {
			g.Rebalancing.Members = append(g.Rebalancing.Members, Joining(m))
		}
	}
}

package pipeline

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// A group with a record from a newer Kafka version is polled, while its partition's other groups are still read from the log. The
// polls build a second shard, which readers see instead of the first. That shard is not stored and yields no rebalances, so the store
// and the history hold only what the log says.

// StandIn describes the polling of one group whose records in the log are unreadable. It is the zero value for all other groups.
type StandIn struct {
	groups.Unreadable
	// MembersAt and OffsetsAt are the starts of the polls that the group's members and committed offsets come from, in Unix
	// milliseconds. Each is 0 if that part is the last readable state from the log.
	MembersAt, OffsetsAt int64
	// Until is the end of the last poll, or 0 if none has covered the group.
	Until int64
	// Problem is set once no poll has returned the members for 30 s, and says why.
	Problem string
}

// standInGrace is how long polls may fail, in milliseconds, before the log's state is used again. It bridges a coordinator move.
const standInGrace = 30_000

// standIn holds the polls of one group.
type standIn struct {
	shard            *groups.Shard
	members, offsets polledPart
	until            int64
	poll             *pollreport.Group // nil unless the coordinator responded in the last poll
}

// polledPart tracks the polls of a group's members or offsets. Times are Unix milliseconds.
type polledPart struct {
	at           int64 // the start of the last successful poll, or 0 if it is too old to use
	failingSince int64 // 0 if the last poll succeeded
}

func (p *polledPart) note(isOK bool, started, now int64) {
	if isOK {
		p.at, p.failingSince = started, 0
	} else {
		p.failingSince = cmp.Or(p.failingSince, now)
	}
}

// expire discards a poll that is too old, and reports whether the part has been missing for longer than standInGrace.
func (p *polledPart) expire(now int64) (isMissing bool) {
	if now-p.at > pollreport.MaxAge.Milliseconds() {
		p.at, p.failingSince = 0, cmp.Or(p.failingSince, now)
	}
	if isMissing = p.failingSince > 0 && now-p.failingSince > standInGrace; isMissing {
		p.at = 0
	}
	return isMissing
}

// hasMembers reports whether a poll has described the group. A classic group that is rebalancing at its first poll is not described.
func (in *standIn) hasMembers(id string) bool {
	g := in.shard.Freeze(id)
	return g != nil && !g.Undescribed()
}

// followUnreadable ends the polling of a group once a record has superseded its last unreadable one.
func (s *state) followUnreadable(l *groupLog, o *groups.Outcome) {
	isUnreadable := l.IsUnreadable(o.Group)
	if isUnreadable == (l.standIns[o.Group] != nil) {
		return
	}
	if s.viewBuilder.changed = true; isUnreadable {
		l.standInFor(o.Group)
	} else {
		delete(l.standIns, o.Group)
	}
}

// standInFor returns nil unless the group is unreadable.
func (l *groupLog) standInFor(id string) *standIn {
	if l.standIns[id] == nil && l.IsUnreadable(id) {
		l.standIns[id] = &standIn{shard: groups.NewShard(l.Partition(), groups.Options{})}
	}
	return l.standIns[id]
}

// shardOf returns the shard that has a group's current members.
func (l *groupLog) shardOf(id string) *groups.Shard {
	if in := l.standIns[id]; in != nil && in.members.at > 0 && in.hasMembers(id) {
		return in.shard
	}
	return l.Shard
}

// lacksMembers reports whether neither the log nor a poll has a group's current members.
func (l *groupLog) lacksMembers(id string) bool {
	return l.IsUnreadable(id) && l.shardOf(id) == l.Shard && l.Freeze(id).Unreadable.Members
}

// offsetsPolledAt implements StandIn.OffsetsAt. Commits come from the log unless some of them may be unreadable.
func (l *groupLog) offsetsPolledAt(id string) int64 {
	if in := l.standIns[id]; in != nil {
		if u := l.Freeze(id).Unreadable; u.Offsets || u.UnknownType {
			return in.offsets.at
		}
	}
	return 0
}

// currentOffsets appends a group's offsets to list. A polled offset replaces the log's only if it is newer, because the log has the
// time of the commit.
func (l *groupLog) currentOffsets(list []groups.CommittedOffset, id string) []groups.CommittedOffset {
	start, polledAt := len(list), l.offsetsPolledAt(id)
	if list = l.AppendOffsets(list, id); polledAt == 0 {
		return list
	}
	for _, polled := range l.standIns[id].shard.Offsets(id) {
		i, found := slices.BinarySearchFunc(list[start:], polled, func(a, b groups.CommittedOffset) int {
			return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
		})
		if i += start; !found || list[i].ProducerID >= 0 {
			list = slices.Insert(list, i, polled)
		} else if list[i].Offset != polled.Offset && list[i].UnchangedSince < polledAt {
			list[i] = polled
		}
	}
	return list
}

// expireStandIn stops using an unreadable group's polls if they are too old. It returns StandIn.Problem.
func (l *groupLog) expireStandIn(id string, now int64) (problem string) {
	in := l.standInFor(id)
	if in == nil {
		return ""
	}
	if in.offsets.expire(now); !in.members.expire(now) {
		return ""
	}
	if in.poll == nil {
		return wording.NoCurrentPoll
	}
	return cmp.Or(in.poll.MembersProblem, wording.NotDescribedYet)
}

// applyStandIn sets the fields of an unreadable group that do not come from its shard.
func (l *groupLog) applyStandIn(g *Group, problem string) {
	in, poll := l.standIns[g.ID], pollreport.Group{Coordinator: kafka.NoNode}
	s := StandIn{Unreadable: l.Freeze(g.ID).Unreadable, OffsetsAt: l.offsetsPolledAt(g.ID), Until: in.until, Problem: problem}
	if l.shardOf(g.ID) == in.shard {
		s.MembersAt = in.members.at
	}
	last := *cmp.Or(in.poll, &poll)
	poll.Coordinator, poll.Rebalancing = last.Coordinator, last.Rebalancing
	if s.Members && s.MembersAt == 0 {
		poll.MembersProblem = wording.UnreadableGroup(s.Reason, last.MembersProblem)
	}
	if s.Offsets && s.OffsetsAt == 0 {
		poll.OffsetsProblem = wording.UnreadableGroup(s.Reason, last.OffsetsProblem)
	}
	g.StandIn = s
	g.applyPoll(&poll)
}

// UnreadableGroups returns the groups that must be polled, sorted, by their __consumer_offsets partition.
func (p *Pipeline) UnreadableGroups() map[int32][]string {
	all, partitions := make(map[int32][]string), p.View().Partitions
	for i := range partitions {
		if ids := partitions[i].UnreadableGroups; len(ids) > 0 {
			all[partitions[i].Partition] = ids
		}
	}
	return all
}

// ReadUnreadable is like ReadShard, for the polled state of one of the UnreadableGroups.
func (p *Pipeline) ReadUnreadable(partition int32, group string, read func(*groups.Shard)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l := p.state.followed.logs[partition]; l != nil && l.standIns[group] != nil {
		read(l.standIns[group].shard)
	}
}

// UnreadableSink returns a sink for the polls of the UnreadableGroups.
func (p *Pipeline) UnreadableSink() offsetslog.Sink {
	return standInSink{groupsSink{p.newSinkBase()}}
}

// standInSink leaves the partitions and their positions to the source of the log.
type standInSink struct{ log groupsSink }

func (standInSink) Assigned(offsetslog.Assignment) error { return nil }
func (standInSink) Resume(int32) offsetslog.Position     { return unknownPosition }
func (standInSink) Start(offsetslog.Start) error         { return nil }
func (standInSink) Stop(int32) error                     { return nil }

// Append implements offsetslog.Sink.
func (k standInSink) Append(b *offsetslog.Batch) error {
	return k.log.ofPartition(b.Partition, kafka.UnknownOffset, func(s *state) {
		l := s.followed.logs[b.Partition]
		for e := new(offsetslog.Entry); l != nil && b.Read(e); {
			id := string(record.GroupOfKey(e.Key))
			if in := l.standInFor(id); in != nil {
				in.shard.Replay(&e.Record)
			}
		}
	})
}

// Progress implements offsetslog.Sink. A poll takes effect here, when it has both members and offsets.
func (k standInSink) Progress(progress offsetslog.Progress) error {
	return k.log.ofPartition(progress.Partition, kafka.UnknownOffset, func(s *state) {
		l, report := s.followed.logs[progress.Partition], progress.Polled
		if l == nil {
			return
		}
		now := milliseconds(s.now)
		for id, in := range l.standIns {
			in.poll = report.Groups[id]
			isCovered := in.poll != nil && report.From > 0
			in.members.note(isCovered && in.poll.MembersProblem == "" && in.hasMembers(id), report.From, now)
			in.offsets.note(isCovered && in.poll.OffsetsProblem == "", report.From, now)
			if isCovered {
				in.until = report.Until
				s.learnMembers(l, id, now)
			}
			s.verdicts.mark(l.Partition(), id)
		}
	})
}

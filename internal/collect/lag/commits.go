package lag

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// commit is a group's committed offset in one partition.
type commit struct {
	Partition
	id kafka.TopicID // zero if Kafka did not record the topic ID
	mark
	recordedAt int64 // commit timestamp, or 0 for a share group
	share      *ShareOffset
}

// maxFetchDelay is how old the commits of a delayed fetch may be for a measurement to be kept, which overstates the lag by as much.
const maxFetchDelay = 15 * second

// offsetsPartition is the state of a __consumer_offsets partition during a round.
type offsetsPartition struct {
	isStale    bool  // see pipeline.View.HasLatestRecords
	isUnusable bool  // its commits must not be taken
	readAt     int64 // 0 unless it is polled or delayed
	// These are as in pipeline.Partition, in milliseconds.
	clockBehind, completeSince int64
}

// updateOffsetsPartitions updates t.offsetsPartitions.
func (t *Tracker) updateOffsetsPartitions(v *pipeline.View) {
	t.offsetsPartitions = t.offsetsPartitions[:0]
	for i := range v.Partitions {
		p := &v.Partitions[i]
		h := offsetsPartition{isStale: !v.HasLatestRecords(p.Partition, t.Now()), clockBehind: p.ClockBehind.Milliseconds(), completeSince: p.CompleteSince}
		if at := p.ReadAt(); !at.IsZero() {
			h.readAt = at.UnixMilli()
		}
		if isOverdue := !p.DelayedSince.IsZero() && t.roundAt-p.DelayedSince.UnixMilli() > maxFetchDelay; isOverdue {
			h.isStale = true
		}
		// Without the time up to which it was read, a stale partition would show a lag, and even losses, that the group never had.
		h.isUnusable = p.Loading || p.Problem != nil || h.isStale && h.readAt == 0
		t.offsetsPartitions = append(append(t.offsetsPartitions, make([]offsetsPartition, int(p.Partition)-len(t.offsetsPartitions))...), h)
	}
}

func (t *Tracker) offsetsPartitionOf(g *pipeline.Group) offsetsPartition {
	if int(g.Partition) < len(t.offsetsPartitions) {
		return t.offsetsPartitions[g.Partition]
	}
	return offsetsPartition{}
}

// commitSource identifies everything that a group's list of commits depends on.
type commitSource struct {
	group   *pipeline.Group
	topics  *image.TopicsImage
	version kafka.Offset
}

// sourceOf returns the zero value if a group's commits must be read in every round.
func (t *Tracker) sourceOf(v *pipeline.View, g *pipeline.Group) commitSource {
	if g.Type == groups.Share || t.offsetsPartitionOf(g).isUnusable {
		return commitSource{}
	}
	version, isKnown := t.Pipeline.OffsetsVersion(g.Partition, g.ID)
	if !isKnown {
		return commitSource{}
	}
	return commitSource{g, v.Image.Topics(), version}
}

// isUpToDate reports whether the read states already reflect a source. A commit whose topic is missing has no read state, and may
// turn out to be hidden.
func (g *group) isUpToDate(source commitSource) bool {
	isGone := func(r readState) bool { return r.log.gone }
	return source == g.taken && source.group != nil && !g.lacksTopic && !slices.ContainsFunc(g.readStates, isGone)
}

// commits appends a group's committed offsets to list, sorted by topic and partition. If the offsets are unknown, it
// returns the reason in problem.
func (t *Tracker) commits(list []commit, v *pipeline.View, g *pipeline.Group, now int64) (_ []commit, problem string) {
	if g.Type == groups.Share {
		return t.shareCommits(list, v, g.Group, now)
	}
	home := t.offsetsPartitionOf(g)
	if home.isUnusable {
		return list, wording.LagCommitsLoading
	}
	if problem := g.OffsetsProblem(); problem != "" {
		return list, problem
	}
	t.offsets = t.Pipeline.AppendOffsets(t.offsets[:0], g.Partition, g.ID)
	for i := range t.offsets {
		o := &t.offsets[i]
		if !isInEffect(o) {
			continue
		}
		c := newCommit(o, home.clockBehind, now)
		if g.Polled { // the commit time is unknown, and the first poll that saw the offset is its upper bound
			c.recordedAt = min(now, o.UnchangedSince)
			c.at = c.recordedAt
		}
		if g.StandIn.OffsetsAt > 0 { // these polls are not stored, so only an incident carries a stall over a restart
			c.at = min(c.at, cmp.Or(incident.UnchangedSince(v.Incidents.Of(g.ID), o.Topic, o.Partition, o.Offset), c.at))
		}
		list = append(list, c)
	}
	return list, ""
}

// isInEffect reports whether an offset counts. One in an open transaction does not yet, and clients commit -1 to mean no offset.
func isInEffect(o *groups.CommittedOffset) bool { return o.ProducerID < 0 && o.Offset >= 0 }

// newCommit converts an offset from a coordinator whose clock is behind by the given time.
func newCommit(o *groups.CommittedOffset, clockBehind, now int64) commit {
	at := min(now, o.CommitTimestamp+clockBehind)
	// A stalled consumer may keep committing the same offset, which must not look like progress to a new tracker.
	movedAt := min(at, cmp.Or(o.UnchangedSince, o.CommitTimestamp)+clockBehind)
	return commit{Partition: Partition{o.Topic, o.Partition}, id: o.TopicID, mark: mark{movedAt, o.Offset}, recordedAt: at}
}

func (t *Tracker) shareCommits(list []commit, v *pipeline.View, g *groups.Group, now int64) (_ []commit, problem string) {
	if t.ShareOffsets == nil {
		return list, wording.LagShareOffsetsUnavailable
	}
	offsets, err := t.ShareOffsets(g.ID)
	if err != nil {
		return list, err.Error()
	}
	// No record dates a start offset, so a restart or a coordinator move would restart a stall. An incident carries its onset, and
	// a group without members has acknowledged nothing since the last one left.
	incidents, latest := v.Incidents.Of(g.ID), now
	if len(g.Members) == 0 {
		latest = min(now, cmp.Or(lastRebalance(v, g), now))
	}
	for i := range offsets {
		o := &offsets[i]
		movedAt := min(latest, cmp.Or(incident.UnchangedSince(incidents, o.Topic, o.Number, o.Start), now))
		list = append(list, commit{Partition: o.Partition, mark: mark{movedAt, o.Start}, share: o})
	}
	return list, ""
}

// take applies a group's committed offsets to its read states, and reports whether the set of partitions has changed.
func (t *Tracker) take(g *group, v *pipeline.View, commits []commit, since int64) (isReshaped bool) {
	isSame := len(commits) == len(g.readStates)
	for i := 0; isSame && i < len(commits); i++ {
		l := g.readStates[i].log
		isSame = l.Partition == commits[i].Partition && !l.gone
	}
	if g.lacksTopic = false; !isSame {
		commits, isReshaped = t.reshape(g, v, commits)
	}
	for i := range commits {
		c, r := &commits[i], &g.readStates[i]
		// A changed offset was committed after the previous round, regardless of the coordinator's clock.
		next := mark{max(c.at, since-tolerance, r.movedAt), c.offset}
		if next.offset > r.committed && r.committed >= 0 {
			t.advances = append(t.advances, r.describeAdvance(next, since))
		}
		if r.commit(next, g.empty); c.share != nil {
			r.movedAt = min(r.movedAt, c.at)
		}
		if isResuming := c.recordedAt-g.activeAt > minute; isResuming {
			g.discardMemo()
		}
		r.share, g.activeAt = c.share, max(g.activeAt, c.recordedAt)
	}
	return isReshaped
}

// reshape gives the group one read state per commit whose log exists, and returns those commits. Both lists are sorted.
func (t *Tracker) reshape(g *group, v *pipeline.View, commits []commit) (kept []commit, isReshaped bool) {
	old, merged, kept := g.readStates, t.merged[:0], commits[:0]
	for _, c := range commits {
		for len(old) > 0 && old[0].log.Partition != c.Partition && old[0].log.Compare(c.Partition) < 0 {
			g.noteVanished(&old[0])
			old = old[1:]
		}
		if len(old) > 0 && old[0].log.Partition == c.Partition && !old[0].log.gone {
			merged, old = append(merged, old[0]), old[1:]
		} else if l := t.log(v, &c); l != nil {
			merged, isReshaped = append(merged, newReadState(l, c.mark)), true
			r := &merged[len(merged)-1]
			r.loss = cmp.Or(g.takeVanished(l), l.takeStoredLoss(g.id, g.at))
			if isDated := c.share == nil && g.polledAt == 0; t.QuickRates && isDated && g.at-c.at <= tolerance {
				r.older, r.newer = c.mark, c.mark
			}
		} else {
			g.lacksTopic = true
			continue
		}
		kept = append(kept, c)
	}
	for i := range old {
		g.noteVanished(&old[i])
	}
	isReshaped = isReshaped || len(merged) != len(g.readStates)
	g.readStates, t.merged = append(g.readStates[:0], merged...), merged
	return kept, isReshaped
}

package lag

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/pipeline"
)

// maxChangelogs limits the changelog partitions whose size is requested for one group.
const maxChangelogs = 256

// changelogs is a Tracker's state for the changelogs of a Kafka Streams application.
type changelogs struct {
	epoch  int32 // the group epoch for which topics was listed
	topics []string
	logs   []*log
}

// watchChangelogs has the sizes of a Kafka Streams application's changelogs requested while one of its tasks commits nothing.
func (t *Tracker) watchChangelogs(g *group, v *pipeline.View, of *groups.Group) {
	isStalled := func(r readState) bool {
		isIdle := len(r.log.ends) > 0 && r.committed >= r.log.ends.last().end
		return !isIdle && r.stuck(g.at)
	}
	if isStreams := of.Type == groups.Streams || of.IsClassicStreams(); !isStreams {
		g.changelogs = nil
		return
	}
	if g.changelogs != nil {
		g.changelogs.logs = g.changelogs.logs[:0]
	}
	if !slices.ContainsFunc(g.readStates, isStalled) {
		return
	}
	if g.changelogs == nil || g.changelogs.epoch != of.Epoch {
		g.changelogs = &changelogs{epoch: of.Epoch, topics: changelogTopics(v, of)}
	}
	c := g.changelogs
	for _, stalled := range []bool{true, false} { // if the limit is reached, the stalled tasks matter most
		for i := range g.readStates {
			for n := 0; isStalled(g.readStates[i]) == stalled && n < len(c.topics) && len(c.logs) < maxChangelogs; n++ {
				l := t.log(v, &commit{Partition: Partition{c.topics[n], g.readStates[i].log.Number}})
				if l != nil && !slices.Contains(c.logs, l) {
					l.readAt, c.logs = g.at, append(c.logs, l)
				}
			}
		}
	}
}

// changelogTopics lists a Kafka Streams application's changelogs. With the classic protocol, only their names identify them.
func changelogTopics(v *pipeline.View, g *groups.Group) (names []string) {
	if g.Streams != nil && g.Streams.Topology != nil {
		for _, s := range g.Streams.Topology.Subtopologies {
			for _, topic := range s.Changelogs {
				names = append(names, topic.Name)
			}
		}
		return names
	}
	for topic := range v.Image.Topics().All() {
		if clients.IsChangelog(g.ID, topic.Name()) && !hasLongerOwner(v, g.ID, topic.Name()) {
			names = append(names, topic.Name())
		}
	}
	return names
}

// hasLongerOwner reports whether a changelog's name starts with the ID of another group that is longer than the given one.
func hasLongerOwner(v *pipeline.View, group, topic string) bool {
	for end := len(group) + 1; end < len(topic); end++ {
		if _, exists := v.Group(topic[:end]); exists && clients.IsChangelog(topic[:end], topic) {
			return true
		}
	}
	return false
}

// ChangelogSize returns the number of offsets in the given partitions of a Kafka Streams application's changelogs, which
// compaction may have thinned out. It is 0 if that is unknown, as it is unless a task has stalled.
func (t *Tracker) ChangelogSize(group string, partitions []int32) (offsets int64) {
	if t == nil {
		return 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if g := t.groups[group]; g != nil && g.changelogs != nil {
		for _, l := range g.changelogs.logs {
			if len(l.ends) > 0 && slices.Contains(partitions, l.Number) {
				offsets += l.ends.last().end - l.start
			}
		}
	}
	return offsets
}

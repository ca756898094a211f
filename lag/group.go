package lag

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// dormantAfter is longer than it takes somebody to see to an application that is down.
const dormantAfter = 6 * hour

// group is what a Tracker knows of a group.
type group struct {
	readings []reading // by topic and partition
	topics   []string  // that members subscribe to
	members  int
	// empty says that nobody reads. A group without members may have clients that assign partitions
	// to themselves.
	empty   bool
	problem string // why its offsets are not known

	round    int   // the last one that had it
	at       int64 // of that round
	outdated int64 // an end offset from before this time says nothing of the present
}

// commit is how far a group is in a partition.
type commit struct {
	Partition
	id kafka.TopicID // zero where Kafka does not record it
	mark
	share *ShareOffset
}

func (g *group) subscribes(topic string) bool {
	_, found := slices.BinarySearch(g.topics, topic)
	return found || g.members == 0 || len(g.topics) == 0
}

// follow takes who is in the group.
func (g *group) follow(of *groups.Group) {
	g.topics, g.members = of.SubscribedTopics, len(of.Members)
	simple := of.Type == groups.Classic && (of.Classic == nil || of.Classic.ProtocolType == "")
	g.empty = g.members == 0 && !simple
}

// commits appends those of a group to a list, by topic and partition, or says why they are not known.
func (t *Tracker) commits(list []commit, v *pipeline.View, g *pipeline.Group, now int64) (_ []commit, problem string) {
	if g.Type == groups.Share {
		return t.shareCommits(list, g.ID, now)
	}
	home, _ := v.Partition(g.Partition)
	if home.Loading || home.Problem != nil {
		return list, "its commits are not read to their end; see /readyz"
	}
	t.offsets = t.Pipeline.AppendOffsets(t.offsets[:0], g.Partition, g.ID)
	for i := range t.offsets {
		// An offset in an open transaction is not in effect, and clients commit -1 for none.
		if o := &t.offsets[i]; o.ProducerID < 0 && o.Offset >= 0 {
			at := min(now, o.CommitTimestamp+home.ClockBehind.Milliseconds())
			list = append(list, commit{Partition: Partition{o.Topic, o.Partition}, id: o.TopicID, mark: mark{at, o.Offset}})
		}
	}
	return list, ""
}

func (t *Tracker) shareCommits(list []commit, id string, now int64) (_ []commit, problem string) {
	if t.ShareOffsets == nil {
		return list, "only brokers know the offsets of a share group, and none is asked"
	}
	offsets, err := t.ShareOffsets(id)
	if err != nil {
		return list, err.Error()
	}
	for i := range offsets {
		c := commit{Partition: offsets[i].Partition, mark: mark{now, offsets[i].Start}}
		if offsets[i].Lag >= 0 {
			c.share = &offsets[i]
		}
		list = append(list, c)
	}
	return list, ""
}

// take merges commits into the readings of a group. Both are sorted, and nearly always of the same
// partitions: then nothing is looked up, and nothing is allocated.
func (t *Tracker) take(g *group, v *pipeline.View, commits []commit, since int64) {
	old, merged := g.readings, t.merged[:0]
	for i := range commits {
		c := &commits[i]
		for len(old) > 0 && old[0].log.Partition != c.Partition && old[0].log.Compare(c.Partition) < 0 {
			old = old[1:]
		}
		if len(old) > 0 && old[0].log.Partition == c.Partition && !old[0].log.gone {
			merged = append(merged, old[0])
		} else if l := t.log(v, c); l != nil {
			merged = append(merged, newReading(l, c.mark))
		} else {
			continue
		}
		r := &merged[len(merged)-1]
		// It was not there in the round before, whatever the coordinator's clock says.
		r.commit(mark{max(c.at, since-tolerance, r.movedAt), c.offset}, g.empty)
		r.share, r.log.readAt = c.share, g.at
	}
	g.readings, t.merged = append(g.readings[:0], merged...), merged
}

// describe fills in the lag of the group, and uses the memory that out has.
func (g *group) describe(id string, out *Group) {
	list := out.Partitions[:0]
	if g.problem == "" {
		for i := range g.readings {
			list = append(list, g.readings[i].describe(g))
		}
	}
	*out = Group{ID: id, At: g.at, Lag: Sum(list), Partitions: list}
	out.Problem = cmp.Or(g.problem, out.Problem)
	out.Dormant = g.members == 0 && len(list) > 0 && !slices.ContainsFunc(list, func(p PartitionLag) bool { return g.at-p.CommittedAt < dormantAfter })
}

// reads reports whether there is something to tell. Workers of Kafka Connect, say, commit nothing.
func (g *group) reads() bool { return len(g.readings) > 0 || g.problem != "" }

package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/image"
)

// leaderView describes how a classic group leader's view of a topic changes during a plan. The leader sees the
// partition count and, if it has a client.rack, the racks of each partition.
type leaderView struct {
	parts []int // for each step, how many times the view may change
	end   visibility
}

// visibility indicates whether clients notice a change to a topic. When several changes are combined, the highest value
// applies.
type visibility int

const (
	unchanged      visibility = iota
	changedBack               // changed temporarily
	changedForSome            // visible to some clients; no record shows which a group uses
	changedForAll
)

type leaderViewKey struct{ topic, watcher string }

func (p *Plan) leaderView(topic string, leader *watcher) *leaderView {
	key := leaderViewKey{topic, leader.key}
	if s := p.leaderViews[key]; s != nil {
		return s
	}
	s := &leaderView{parts: make([]int, len(p.steps))}
	for i := range p.steps {
		before, after := p.images[i], p.images[i+1]
		switch {
		case leader.racks && p.steps[i].rolls && p.partitions(topic, i) > 0:
			s.parts[i] = 2 * p.steps[i].restarts // each broker goes down and comes back
		case p.steps[i].touches(topic), leader.racks && before.Cluster() != after.Cluster():
			s.parts[i], _ = leader.compare(topic, before, after)
		}
	}
	if slices.ContainsFunc(s.parts, func(n int) bool { return n > 0 }) {
		_, end := leader.compare(topic, p.Start(), p.End())
		s.end = max(end, changedBack)
	}
	p.leaderViews[key] = s
	return s
}

// compare counts the partitions of a topic whose metadata, as the group leader sees it, may differ between the two
// images. It also returns the highest visibility of those differences. New partitions appear together, so they count as
// a single change.
func (w *watcher) compare(topic string, before, after *image.MetadataImage) (n int, most visibility) {
	old, was := before.Topics().ByName(topic)
	now, is := after.Topics().ByName(topic)
	switch {
	case was != is, is && old.NumPartitions() != now.NumPartitions():
		return 1, changedForAll
	case !is || !w.racks:
		return 0, unchanged
	}
	for number := range int32(now.NumPartitions()) {
		if d := w.compareRacks(replicasOf(before, old, number), replicasOf(after, now, number)); d != unchanged {
			n, most = n+1, max(most, d)
		}
	}
	return n, most
}

// replica describes the broker that hosts a partition replica: its ID, its rack, and whether it is registered and up.
type replica struct {
	id             nodeID
	rack           string
	registered, up bool
}

func replicasOf(m *image.MetadataImage, t image.Topic, partition int32) []replica {
	ids, _ := t.AppendReplicas(nil, partition)
	list := make([]replica, len(ids))
	for i, id := range ids {
		b, ok := m.Cluster().Broker(id)
		rack, _ := m.Cluster().Rack(id)
		list[i] = replica{id: id, rack: rack, registered: ok, up: ok && !b.Fenced}
	}
	return list
}

// visibleRack returns the rack that clients see in metadata responses, which is empty for a broker that is down.
func (r replica) visibleRack() string {
	if !r.up {
		return ""
	}
	return r.rack
}

// compareRacks determines whether clients notice a rack difference between a partition's old and new replica lists.
// Most clients compare the sets of visible racks. Since Kafka 4.4, the Java client instead looks for a rack that
// appears in only one of the lists and whose broker is not down in the other list
// (ConsumerCoordinator.PartitionRackInfo).
func (w *watcher) compareRacks(before, after []replica) visibility {
	if slices.Equal(before, after) {
		return unchanged
	}
	java := unchanged
	for _, r := range after {
		java = max(java, w.gains(r, before))
	}
	for _, r := range before {
		java = max(java, w.loses(r, after))
	}
	if slices.Equal(visibleRacks(before), visibleRacks(after)) {
		return min(java, changedForSome)
	}
	return max(java, changedForSome)
}

func visibleRacks(replicas []replica) (racks []string) {
	for _, r := range replicas {
		racks = append(racks, r.visibleRack())
	}
	slices.Sort(racks)
	return slices.Compact(racks)
}

// gains determines whether the Java client sees the rack of replica r as newly added to a partition, given the
// partition's previous replicas.
func (w *watcher) gains(r replica, before []replica) visibility {
	if r.visibleRack() == "" {
		return unchanged
	}
	d := changedForAll
	for _, old := range before {
		switch {
		case old.rack == r.rack && (old.id == r.id || w.saw(old.id)):
			return unchanged
		case old.rack == r.rack, old.id == r.id && !w.saw(old.id), !old.registered:
			d = changedForSome
		}
	}
	return d
}

// loses determines whether the Java client sees the rack of a former replica as removed from a partition, given the
// partition's new replicas.
func (w *watcher) loses(old replica, after []replica) visibility {
	stands := func(r replica) bool { return r.id == old.id && !r.up || old.registered && r.visibleRack() == old.rack }
	switch {
	case old.registered && old.rack == "", slices.ContainsFunc(after, stands):
		return unchanged
	case old.up && w.saw(old.id):
		return changedForAll
	}
	return changedForSome
}

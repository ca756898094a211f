package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/image"
)

// sight is what the leader of a classic group sees of a topic through a plan: the number of
// partitions, and the racks of each if it has a client.rack.
type sight struct {
	parts []int // how often that may change with each step
	end   notice
}

// notice is what clients notice of a topic after changes. The later ones weigh more.
type notice int

const (
	unchanged      notice = iota
	changedBack           // it was another one in between
	changedForSome        // clients; which of them a group has is in no record
	changedForAll
)

type sightKey struct{ topic, watcher string }

func (p *Plan) sight(topic string, leader *watcher) *sight {
	key := sightKey{topic, leader.key}
	if s := p.sights[key]; s != nil {
		return s
	}
	s := &sight{parts: make([]int, len(p.steps))}
	for i := range p.steps {
		before, after := p.images[i], p.images[i+1]
		switch {
		case leader.racks && p.steps[i].rolls && p.partitions(topic, i) > 0:
			s.parts[i] = 2 * p.numRestarts() // each goes and comes back
		case p.steps[i].touches(topic), leader.racks && before.Cluster() != after.Cluster():
			s.parts[i], _ = leader.compare(topic, before, after)
		}
	}
	if slices.ContainsFunc(s.parts, func(n int) bool { return n > 0 }) {
		_, end := leader.compare(topic, p.Start(), p.End())
		s.end = max(end, changedBack)
	}
	p.sights[key] = s
	return s
}

// compare counts the partitions that may be seen in another way. Those that are new come at once.
func (w *watcher) compare(topic string, before, after *image.MetadataImage) (n int, most notice) {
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

// replica is the broker of one.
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

// told is the rack that brokers tell clients: none of a broker that is down.
func (r replica) told() string {
	if !r.up {
		return ""
	}
	return r.rack
}

// compareRacks compares the replicas of a partition. Most clients compare the sets of racks that they are
// told. Java's from Kafka 4.4 on look for a rack that only one side has, and whose broker is not down
// on the other side (ConsumerCoordinator.PartitionRackInfo).
func (w *watcher) compareRacks(before, after []replica) notice {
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
	if slices.Equal(toldRacks(before), toldRacks(after)) {
		return min(java, changedForSome)
	}
	return max(java, changedForSome)
}

func toldRacks(replicas []replica) (racks []string) {
	for _, r := range replicas {
		racks = append(racks, r.told())
	}
	slices.Sort(racks)
	return slices.Compact(racks)
}

// gains tells whether the rack of a replica is new to Java's client.
func (w *watcher) gains(r replica, before []replica) notice {
	if r.told() == "" {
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

// loses tells whether Java's client misses the rack of a former replica.
func (w *watcher) loses(old replica, after []replica) notice {
	stands := func(r replica) bool { return r.id == old.id && !r.up || old.registered && r.told() == old.rack }
	switch {
	case old.registered && old.rack == "", slices.ContainsFunc(after, stands):
		return unchanged
	case old.up && w.saw(old.id):
		return changedForAll
	}
	return changedForSome
}

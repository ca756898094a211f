package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/topichash"
)

// timelineKey identifies the hash timeline of a topic.
type timelineKey struct {
	topic string
	// plain ignores racks, like a Kafka 4.0 coordinator, which compares only topic IDs and partition counts.
	plain bool
}

// timeline holds a topic's hash in each image of a plan.
type timeline struct {
	versions []version
	at       []int // for each image, an index into versions
}

// version is one value of a topic's hash during a plan: either the topic's actual hash or a hash that a coordinator has
// cached.
type version struct {
	exists bool
	hash   int64 // arbitrary if open is set
	open   bool
}

// timeline returns a topic's hash timeline. It recomputes the hash only at steps that may change it.
func (p *Plan) timeline(key timelineKey) *timeline {
	if l := p.timelines[key]; l != nil {
		return l
	}
	l := &timeline{versions: []version{p.version(key, 0)}, at: make([]int, len(p.images))}
	for i := range p.steps {
		l.at[i+1] = l.at[i]
		if s := &p.steps[i]; s.touches(key.topic) || s.racks {
			l.at[i+1] = l.add(p.version(key, i+1))
		}
	}
	p.timelines[key] = l
	return l
}

func (l *timeline) add(v version) int {
	if i := slices.Index(l.versions, v); i >= 0 {
		return i
	}
	l.versions = append(l.versions, v)
	return len(l.versions) - 1
}

// version computes the hash of a topic in the plan image with the given index.
func (p *Plan) version(key timelineKey, image int) version {
	t, ok := p.images[image].Topics().ByName(key.topic)
	if !ok {
		return version{}
	}
	racks := noRacks
	if !key.plain {
		racks = p.racksOf(image)
	}
	hash, err := topichash.HashTopic(p.hasher, topichash.Kafka, racks, t, &p.scratch)
	o, open := p.open[key.topic]
	return version{exists: err == nil, hash: hash, open: open && image >= o.from}
}

var noRacks = topichash.NewRacks(func(func(id nodeID, rack string) bool) {})

func (p *Plan) racksOf(image int) *topichash.Racks {
	if p.racks[image] == nil {
		p.racks[image] = topichash.RacksOf(p.images[image].Cluster())
	}
	return p.racks[image]
}

func (s *step) touches(topic string) bool {
	_, ok := s.touched[topic]
	return ok
}

func (s *step) moves(partition int32) bool {
	_, ok := s.moved[partition]
	return ok
}

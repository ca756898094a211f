package history

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// Past is the recent history of the metadata log: the images in which a topic hash may have changed, and the records
// that coordinators react to. Topic hashes and rebalance explanations are computed from it. It covers all topics, not
// only subscribed ones, because a group's records may be read long after the metadata. Several components may share a
// Past, so that each fact is stored once.
//
// Values returned by its methods must not be modified, and are valid until the next call to Follow.
type Past struct {
	options PastOptions
	image   *image.MetadataImage // the newest image
	// clock is the latest append time of any record.
	clock int64
	// images holds the retained images, oldest first. No hash, member timeout or fencing of a broker with a rack
	// changes between two consecutive ones.
	images    []*image.MetadataImage
	topics    map[string]*topicRecords
	racks     []RackMove
	creations []creation
	elections map[int32][]Election // by __consumer_offsets partition

	order []*topicRecords // one element per retained touch, oldest first
	// complete is the offset from which all touches are retained.
	complete kafka.Offset
	changes  int

	rows pastRows

	beforeForget []func(from kafka.Offset)
}

// PastOptions configure a Past.
type PastOptions struct {
	// Images bounds the retained images in which a hash may have changed. Touches bounds the retained records that
	// refer to a topic.
	Images, Touches int
	// Stored is set if the caller persists the state by calling TakeRows.
	Stored bool
}

// DefaultPast holds the default options, which keep a Past's memory use below 50 MB in a large cluster.
var DefaultPast = PastOptions{Images: 1024, Touches: 1 << 16}

// topicRecords is the history of one topic name.
type topicRecords struct {
	name    string
	last    kafka.Offset // offset of the topic's last record; 0 means the last touch's offset
	touches []Touch
	sources []Source
}

// creation refers to the metadata record (a Source) that created a topic.
type creation struct {
	topic  *topicRecords
	offset kafka.Offset
}

// NewPast returns a Past whose history starts at base.
func NewPast(base *image.MetadataImage, o PastOptions) *Past {
	p := &Past{options: o, rows: pastRows{wanted: o.Stored}}
	p.restart(base)
	return p
}

// restart discards the history and starts again at base, before which nothing is known.
func (p *Past) restart(base *image.MetadataImage) {
	p.image, p.clock = base, base.Provenance().AppendTime
	p.images = []*image.MetadataImage{base}
	p.topics = make(map[string]*topicRecords)
	p.elections = make(map[int32][]Election)
	p.racks, p.creations, p.order = nil, nil, nil
	p.complete = base.Provenance().Offset
	p.changes++
	p.rows.restart()
}

// Follow adds the image that delta d produced to the history. Every component that shares the Past may call it;
// repeated calls for the same image are ignored.
func (p *Past) Follow(d *delta.Delta) {
	if d.Image() == p.image {
		return
	}
	if d.RestartsHistory() {
		p.restart(d.Image())
		return
	}
	p.image = d.Image()
	at := p.image.Provenance()
	p.clock = max(p.clock, at.AppendTime)
	p.rows.begin(at)
	moved := configsChanged(d) || len(fencingChanges(d.Base(), d.Image())) > 0
	if p.note(d) || moved {
		p.rows.point(d)
		p.addImage()
	}
	p.rows.end()
}

func (p *Past) addImage() {
	p.images = append(p.images, p.image)
	if len(p.images) > p.options.Images {
		p.forget(p.images[len(p.images)/4].Provenance().Offset)
	}
}

// BeforeForget registers a function that Follow calls before it drops the images that precede the one at offset from. The
// function must not call Follow.
func (p *Past) BeforeForget(f func(from kafka.Offset)) { p.beforeForget = append(p.beforeForget, f) }

// forget drops the history before the image at the given offset. It visits every topic, so callers should drop many
// images at a time. Broker rack changes are retained longer than images, because coordinators may notice a rack change
// hours later.
func (p *Past) forget(from kafka.Offset) {
	for _, f := range p.beforeForget {
		f(from)
	}
	p.images = trim(p.images, func(m **image.MetadataImage) bool { return (*m).Provenance().Offset < from })
	excess := max(0, len(p.racks)-p.options.Images)
	p.racks = slices.Delete(p.racks, 0, min(excess, firstAfter(p.racks, from))) // Next and Last need the later ones
	p.creations = trim(p.creations, func(b *creation) bool { return b.offset <= from })
	for partition, list := range p.elections {
		p.elections[partition] = trim(list, func(e *Election) bool { return e.Offset <= from })
	}
	for name, t := range p.topics {
		t.sources = trim(t.sources, func(s *Source) bool { return s.Offset <= from })
		if len(t.sources)+len(t.touches) == 0 {
			delete(p.topics, name)
		}
	}
}

// trim drops the leading elements for which old returns true.
func trim[E any](list []E, old func(*E) bool) []E {
	n := 0
	for n < len(list) && old(&list[n]) {
		n++
	}
	return slices.Delete(list, 0, n)
}

// topic returns the history of a topic name, creating it if needed.
func (p *Past) topic(name string) *topicRecords {
	t := p.topics[name]
	if t == nil {
		t = &topicRecords{name: strings.Clone(name)}
		p.topics[t.name] = t
	}
	return t
}

// Image returns the newest image.
func (p *Past) Image() *image.MetadataImage { return p.image }

// Oldest returns the oldest retained image. Nothing is known before it.
func (p *Past) Oldest() *image.MetadataImage { return p.images[0] }

// At returns the retained metadata image whose topic hashes and broker racks were in effect at the given offset. If the
// offset precedes the oldest retained image, At returns that image.
func (p *Past) At(offset kafka.Offset) *image.MetadataImage {
	return p.images[max(0, p.after(offset)-1)]
}

// after returns the index of the first image after an offset.
func (p *Past) after(offset kafka.Offset) int {
	i, _ := slices.BinarySearchFunc(p.images, offset+1, func(m *image.MetadataImage, o kafka.Offset) int {
		return cmp.Compare(m.Provenance().Offset, o)
	})
	return i
}

// AsOf returns the last image written at or before a time, in Unix milliseconds.
func (p *Past) AsOf(time int64) *image.MetadataImage {
	last := p.images[0]
	for _, m := range p.images[1:] {
		if m.Provenance().AppendTime > time {
			break
		}
		last = m
	}
	return last
}

// Before returns the last image that is known to have existed at a time, in Unix milliseconds. It differs from AsOf for
// polled images, whose append time is only a lower bound.
func (p *Past) Before(time int64) *image.MetadataImage {
	if p.image.Provenance().Polled() {
		return p.At(kafka.PolledOffset(time))
	}
	return p.AsOf(time)
}

// Clock returns the latest append time of any record, in Unix milliseconds.
func (p *Past) Clock() int64 { return p.clock }

// Complete returns the metadata offset from which every Touch is retained. Earlier records that referred to topics may
// have been dropped.
func (p *Past) Complete() kafka.Offset { return p.complete }

// Changes returns a counter of the topic and broker registration records consumed so far. While the counter stays the
// same, repeating a search of the history finds nothing new.
func (p *Past) Changes() int { return p.changes }

// Next returns the first image after the given offset in which the named topic's hash may have changed, or nil if there
// is none. If the offset precedes the oldest image, Next returns the oldest image.
func (p *Past) Next(name string, after kafka.Offset) *image.MetadataImage {
	if after < p.Oldest().Provenance().Offset {
		return p.Oldest()
	}
	var next *image.Provenance
	if t := p.topics[name]; t != nil {
		if i := firstAfter(t.sources, after); i < len(t.sources) {
			next = t.sources[i].Image
		}
	}
	if i := firstAfter(p.racks, after); i < len(p.racks) && (next == nil || p.racks[i].Image.Offset < next.Offset) {
		next = p.racks[i].Image
	}
	if next == nil {
		return nil
	}
	if i := p.after(next.Offset - 1); i < len(p.images) {
		return p.images[i]
	}
	return nil
}

// Last returns the last image, at or before offset upTo, in which the named topic's hash may have changed. If there is none,
// it returns the oldest image.
func (p *Past) Last(name string, upTo kafka.Offset) *image.MetadataImage {
	last := kafka.UnknownOffset
	sources := p.Sources(name)
	if i := firstAfter(sources, upTo); i > 0 {
		last = sources[i-1].Image.Offset
	}
	return p.At(max(last, p.RacksSince(upTo)))
}

// Touched returns the provenance of the last image, at or before offset upTo, in which a record referred to the named
// topic. It returns nil if no such image is known.
func (p *Past) Touched(name string, upTo kafka.Offset) (last *image.Provenance) {
	t := p.topics[name]
	if t == nil {
		return nil
	}
	if i := firstAfter(t.touches, upTo); i > 0 {
		last = t.touches[i-1].Image
	}
	// Sources outlive touches when very many topics change.
	if i := firstAfter(t.sources, upTo); i > 0 && (last == nil || t.sources[i-1].Image.Offset > last.Offset) {
		last = t.sources[i-1].Image
	}
	return last
}

// Named returns the offset of the last record that referred to the topic, or kafka.UnknownOffset if none is known.
func (p *Past) Named(topic string) kafka.Offset {
	touches := p.Touches(topic)
	if len(touches) == 0 {
		return kafka.UnknownOffset
	}
	return max(touches[len(touches)-1].Offset, p.topics[topic].last)
}

// RacksSince returns the offset of the last image, at or before the given offset, in which a broker's rack changed. It
// returns kafka.UnknownOffset if no such image is known.
func (p *Past) RacksSince(offset kafka.Offset) kafka.Offset {
	if i := firstAfter(p.racks, offset); i > 0 {
		return p.racks[i-1].Image.Offset
	}
	return kafka.UnknownOffset
}

// Touches returns the metadata records that made coordinators evict the topic's cached hash, oldest first. If several
// records in one image referred to the topic, only the first is included.
func (p *Past) Touches(topic string) []Touch {
	if t := p.topics[topic]; t != nil {
		return t.touches
	}
	return nil
}

// Sources returns the records that may have changed a topic's hash, oldest first.
func (p *Past) Sources(topic string) []Source {
	if t := p.topics[topic]; t != nil {
		return t.sources
	}
	return nil
}

// Created returns the first record after an offset that created a topic, and the topic's name. s is nil if there is
// none.
func (p *Past) Created(after kafka.Offset) (name string, s *Source) {
	i, _ := slices.BinarySearchFunc(p.creations, after+1, func(b creation, o kafka.Offset) int {
		return cmp.Compare(b.offset, o)
	})
	if i == len(p.creations) {
		return "", nil
	}
	b := p.creations[i]
	for i := range b.topic.sources {
		if s := &b.topic.sources[i]; s.Offset == b.offset && s.Creates() {
			return b.topic.name, s
		}
	}
	return "", nil
}

// RackMoves returns the registrations that changed a broker's rack, oldest first.
func (p *Past) RackMoves() []RackMove { return p.racks }

// Elections returns the coordinator elections of a __consumer_offsets partition, oldest first.
func (p *Past) Elections(partition int32) []Election { return p.elections[partition] }

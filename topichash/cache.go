package topichash

import (
	"iter"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/history"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
)

// Cache holds the hashes of those topics of the newest image that some group
// subscribes to, and for each the versions that it had, as far back as a
// coordinator may still have one of them in its own cache.
//
// It follows the cache of the coordinator (GroupMetadataManager.topicHashCache)
// in what it drops: a topic that a record names, a topic id that is deleted, a
// topic whose last subscriber leaves. Beyond that it drops a topic whose racks
// moved with a broker's registration, which the coordinator does not: a hash
// here always equals a fresh one.
//
// A Cache belongs to one goroutine.
type Cache struct {
	scheme  Scheme
	past    *history.Past
	hasher  *Hasher
	topics  map[string]*Topic
	changed map[string]struct{} // topics whose Topic changed since TakeChanged
	stats   Stats

	// What follows is computed again when it is needed, and dropped when oldest is no
	// longer the first image of the past.
	oldest *image.MetadataImage
	others map[string]*Topic       // whole ones that somebody asked for
	racks  map[kafka.Offset]*Racks // by the image since which they hold

	replicas []kafka.NodeID // scratch
}

// Stats counts what the cache did, from its start.
type Stats struct{ Hits, Misses, Evictions int64 }

// NewCache returns a cache that computes in the given scheme over base, with a past
// of its own.
func NewCache(scheme Scheme, base *image.MetadataImage) *Cache {
	return NewCacheOf(scheme, history.NewPast(base, history.DefaultPast))
}

// NewCacheOf returns a cache that computes in the given scheme over a past, which
// others may ask as well.
func NewCacheOf(scheme Scheme, past *history.Past) *Cache {
	return &Cache{
		scheme:  scheme,
		past:    past,
		hasher:  NewHasher(),
		topics:  make(map[string]*Topic),
		changed: make(map[string]struct{}),
	}
}

// Past is what the hashes are computed from.
func (c *Cache) Past() *history.Past { return c.past }

// Image is the newest image that the cache was told of.
func (c *Cache) Image() *image.MetadataImage { return c.past.Image() }

// Stats counts what the cache did.
func (c *Cache) Stats() Stats { return c.stats }

// Len is the number of topics in the cache.
func (c *Cache) Len() int { return len(c.topics) }

// Subscribe notes that one more group subscribes to the name, whether or not
// there is such a topic. Its history begins with the newest image.
func (c *Cache) Subscribe(name string) {
	t := c.topics[name]
	if t == nil {
		t = &Topic{Name: name}
		t.begin(c.Image().Provenance())
		c.topics[name] = t
	}
	t.Subscribers++
}

// Unsubscribe is the inverse of Subscribe. With its last group a topic and its
// history are dropped, as the coordinator drops them.
func (c *Cache) Unsubscribe(name string) {
	t := c.topics[name]
	if t == nil {
		return
	}
	if t.Subscribers--; t.Subscribers > 0 {
		return
	}
	delete(c.topics, name)
	c.changed[name] = struct{}{}
}

// OnMetadataUpdate drops what the delta makes untrue, and returns the names of
// the subscribed topics that it touched or deleted: a coordinator marks their
// groups for refresh (the KIP's requestMetadataRefresh). A snapshot begins the
// history anew, since nobody knows what happened before it.
func (c *Cache) OnMetadataUpdate(d *delta.Delta) (touched []string) {
	c.past.Follow(d)
	if d.IsSnapshot() {
		for _, t := range c.topics {
			t.begin(c.Image().Provenance())
			c.changed[t.Name] = struct{}{}
		}
		return slices.Collect(maps.Keys(c.topics))
	}
	at := d.Image().Provenance()
	for _, gone := range d.DeletedTopics() {
		if c.evict(gone.Name, at) {
			touched = append(touched, gone.Name)
		}
	}
	for t := range d.TouchedTopics() {
		if c.evict(t.Name(), at) {
			touched = append(touched, t.Name())
		}
	}
	if d.RacksMoved() {
		for _, t := range c.topics {
			c.refresh(t)
		}
	}
	slices.Sort(touched)
	return slices.Compact(touched)
}

// evict drops the hash of a subscribed topic. Its new version is computed at
// once, since groups may need it to tell what a coordinator stored: a version
// that no image holds any more could not be computed later.
func (c *Cache) evict(name string, at image.Provenance) bool {
	t := c.topics[name]
	if t == nil {
		return false
	}
	c.stats.Evictions++
	t.Touched = at
	c.changed[t.Name] = struct{}{}
	c.refresh(t)
	return true
}

// Topic returns what is known of a subscribed topic, computing its hash if it
// was dropped; false if no group subscribes to it. The Topic must not be
// changed, and is valid until the next call of a method that changes the cache.
func (c *Cache) Topic(name string) (*Topic, bool) {
	t := c.topics[name]
	if t == nil {
		return nil, false
	}
	if t.fresh {
		c.stats.Hits++
	} else {
		c.refresh(t)
	}
	return t, true
}

// refresh brings the hash of a subscribed topic up to the newest image.
func (c *Cache) refresh(t *Topic) {
	c.stats.Misses++
	c.follow(t)
	t.fresh = true
}

// Versions are the hashes that a topic had, oldest first, whether or not anybody
// subscribes to it: as far back as the past has images, at least. They must not be
// changed, and are valid until the next update.
func (c *Cache) Versions(name string) []Version { return c.whole(name).Versions }

// whole is a topic with all versions of which there are images. Of a subscribed topic
// they are mostly there; if not, they are computed for those who ask.
func (c *Cache) whole(name string) *Topic {
	if t := c.topics[name]; t != nil && t.first <= c.past.Oldest().Provenance().Offset {
		c.follow(t)
		return t
	}
	c.dropOld()
	t := c.others[name]
	if t == nil {
		t = &Topic{Name: name, seen: unseen}
		c.others[name] = t
	}
	c.follow(t)
	return t
}

// dropOld drops what was computed of images that are gone.
func (c *Cache) dropOld() {
	if oldest := c.past.Oldest(); c.oldest != oldest {
		c.oldest, c.others, c.racks = oldest, make(map[string]*Topic), make(map[kafka.Offset]*Racks)
	}
}

// follow computes the versions that a topic got since it was last looked at. The
// past names the images in which it may have got one, so that the work is that of
// what changed.
func (c *Cache) follow(t *Topic) {
	for m := c.past.Next(t.Name, t.seen); m != nil; m = c.past.Next(t.Name, t.seen) {
		v := Version{From: m.Provenance()}
		v.Hash, v.Exists = c.hash(c.scheme, m, t.Name)
		t.seen = v.From.Offset
		if t.add(v) && t.Subscribers > 0 {
			c.changed[t.Name] = struct{}{}
		}
	}
}

// Hash computes a topic's hash in the newest image, whether or not anybody
// subscribes to it; false if there is no such topic, or none that has a hash.
func (c *Cache) Hash(scheme Scheme, name string) (int64, bool) {
	return c.hash(scheme, c.past.Image(), name)
}

func (c *Cache) hash(scheme Scheme, m *image.MetadataImage, name string) (int64, bool) {
	topic, ok := m.Topics().ByName(name)
	if !ok {
		return 0, false
	}
	c.dropOld()
	since := c.past.RacksSince(m.Provenance().Offset)
	racks := c.racks[since]
	if racks == nil {
		racks = RacksOf(m.Cluster())
		c.racks[since] = racks
	}
	hash, err := HashTopic(c.hasher, scheme, racks, topic, &c.replicas)
	return hash, err == nil
}

// Names yields the names of the topics in the cache.
func (c *Cache) Names() iter.Seq[string] { return maps.Keys(c.topics) }

// Changed yields the names that TakeChanged will return.
func (c *Cache) Changed() iter.Seq[string] { return maps.Keys(c.changed) }

// GroupHash is the hash of a group that subscribes to the topics, in the
// newest image. Topics that do not exist are left out.
func (c *Cache) GroupHash(topics iter.Seq[string]) int64 {
	var named []NamedHash
	for name := range topics {
		t, ok := c.Topic(name)
		if !ok {
			continue
		}
		if v := t.Newest(); v.Exists {
			named = append(named, NamedHash{name, v.Hash})
		}
	}
	return c.hasher.Group(c.scheme, named)
}

// RacksOf returns the racks of the registered brokers, fenced ones included.
func RacksOf(cluster *image.ClusterImage) *Racks {
	return NewRacks(func(yield func(kafka.NodeID, string) bool) {
		for b := range cluster.Brokers() {
			if b.Rack != nil && !yield(b.ID, *b.Rack) {
				return
			}
		}
	})
}

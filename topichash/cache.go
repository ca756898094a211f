package topichash

import (
	"iter"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
)

// Cache holds the current hash of each subscribed topic, along with any earlier hashes that a coordinator may still
// have cached.
//
// A hash is evicted in the same cases as in the coordinator's cache (GroupMetadataManager.topicHashCache): when a
// metadata record refers to the topic, when the topic ID is deleted, and when the last subscriber leaves. Unlike the
// coordinator, a Cache also evicts a hash when a broker registration changes the topic's racks, so a cached hash is
// never stale.
//
// Eviction computes nothing. A hash is computed when it is first read, from the metadata history. The history also shows
// whether a record can have changed the hash, so a leader or ISR change never causes a computation.
//
// A Cache is not safe for concurrent use.
type Cache struct {
	scheme  Scheme
	past    *history.Past
	hasher  *Hasher
	topics  map[string]*Topic
	changed map[string]struct{} // topics that were evicted, read or unsubscribed since TakeUnsaved
	stats   Stats

	racksMoved bool // a broker's rack has changed since TakeUnsaved

	// The following fields are computed on demand, and dropped when oldest is no longer the oldest image in past.
	oldest *image.MetadataImage
	others map[string]*Topic       // full histories that topics does not provide
	racks  map[kafka.Offset]*Racks // keyed by the image from which they apply

	replicas []kafka.NodeID // scratch
	versions []Version      // scratch
}

// Stats holds the cache's cumulative counters. Hits counts the reads of a cached hash, and Misses the topic hashes computed.
type Stats struct{ Hits, Misses, Evictions int64 }

// NewCache returns a cache that uses the given hash scheme and keeps its own metadata history, starting at image base.
func NewCache(scheme Scheme, base *image.MetadataImage) *Cache {
	return NewCacheOf(scheme, history.NewPast(base, history.DefaultPast))
}

// NewCacheOf returns a cache that uses the given hash scheme and metadata history. The history may be shared with other
// components.
func NewCacheOf(scheme Scheme, past *history.Past) *Cache {
	c := &Cache{
		scheme:  scheme,
		past:    past,
		hasher:  NewHasher(),
		topics:  make(map[string]*Topic),
		changed: make(map[string]struct{}),
	}
	past.BeforeForget(c.beforeForget)
	return c
}

// Past returns the history from which hashes are computed.
func (c *Cache) Past() *history.Past { return c.past }

// Image returns the newest image.
func (c *Cache) Image() *image.MetadataImage { return c.past.Image() }

// Stats returns the cache's counters.
func (c *Cache) Stats() Stats { return c.stats }

// Len returns the number of subscribed topics.
func (c *Cache) Len() int { return len(c.topics) }

// Subscribe adds a subscriber to a topic name, whether or not the topic exists. A newly subscribed topic's history
// starts at the newest image.
func (c *Cache) Subscribe(name string) {
	t := c.topics[name]
	if t == nil {
		t = &Topic{Name: name}
		t.begin(c.Image().Provenance())
		c.topics[name] = t
	}
	t.Subscribers++
}

// Unsubscribe is the inverse of Subscribe. When the last subscriber leaves, the topic and its history are dropped, as
// in the coordinator.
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

// OnMetadataUpdate evicts the hashes that the delta invalidates. It returns the subscribed topics that were changed or
// deleted. A coordinator marks the groups that subscribe to those topics for refresh (requestMetadataRefresh in
// KIP-1101). A snapshot or a migration restarts the history, because the earlier changes are unknown.
func (c *Cache) OnMetadataUpdate(d *delta.Delta) (touched []string) {
	c.past.Follow(d)
	if d.RestartsHistory() {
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
		c.evictAll()
	}
	slices.Sort(touched)
	return slices.Compact(touched)
}

// evictAll handles a rack change, which may change any hash. A topic that was never read may have no row yet. It needs one
// now, or its history would begin after the rack change in a restored cache.
func (c *Cache) evictAll() {
	c.racksMoved = true
	for _, t := range c.topics {
		t.evicted = true
		if len(t.Versions) == 0 {
			c.changed[t.Name] = struct{}{}
		}
	}
}

// evict invalidates the hash of a topic, and reports whether the topic is subscribed.
func (c *Cache) evict(name string, at image.Provenance) bool {
	t := c.topics[name]
	if t == nil {
		return false
	}
	c.stats.Evictions++
	t.Touched, t.evicted = at, true
	c.changed[t.Name] = struct{}{}
	return true
}

// Topic returns the state of a subscribed topic, computing any hashes that its history lacks, or false if no group
// subscribes to it. The Topic must not be modified, and is valid until the cache is next changed.
func (c *Cache) Topic(name string) (*Topic, bool) {
	t := c.topics[name]
	if t == nil {
		return nil, false
	}
	c.newest(t)
	c.follow(t)
	return t, true
}

// Versions returns the hash versions of a topic, subscribed or not, oldest first. They go back at least to the oldest
// retained image. The result must not be modified, and is valid until the next update.
func (c *Cache) Versions(name string) []Version { return c.fullHistory(name).Versions }

// fullHistory returns the named topic with its hash versions for all retained images. A subscribed topic usually has
// those versions already. Otherwise they are computed on demand.
func (c *Cache) fullHistory(name string) *Topic {
	if t := c.topics[name]; t != nil {
		c.follow(t)
		if t.first <= c.past.Oldest().Provenance().Offset {
			return t
		}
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

// dropOld discards the data that the cache derived from the metadata history, provided that the history has dropped
// images since the last call.
func (c *Cache) dropOld() {
	if oldest := c.past.Oldest(); c.oldest != oldest {
		c.oldest, c.others, c.racks = oldest, make(map[string]*Topic), make(map[kafka.Offset]*Racks)
	}
}

// Hash computes the hash of a topic, subscribed or not, in the newest image. It returns false if the topic does not
// exist or has no hash.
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
	c.stats.Misses++
	hash, err := HashTopic(c.hasher, scheme, racks, topic, &c.replicas)
	return hash, err == nil
}

// Names yields the names of the topics in the cache.
func (c *Cache) Names() iter.Seq[string] { return maps.Keys(c.topics) }

// GroupHash returns the metadata hash, as of the newest image, for a group that subscribes to the given topics. Topics
// that do not exist are omitted.
func (c *Cache) GroupHash(topics iter.Seq[string]) int64 {
	var named []NamedHash
	for name := range topics {
		t := c.topics[name]
		if t == nil {
			continue
		}
		if v := c.newest(t); v.Exists {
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

package topichash

import (
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// A coordinator caches each topic's hash separately, so a stored group hash may mix topic hashes from several images.
// However, it evicts a topic's hash whenever a record refers to the topic, and starts with an empty cache when it is
// elected. A cached hash was therefore computed after the last eviction, and can differ from a fresh hash only in
// broker racks. This bounds the search: as long as no rack changes, each image allows exactly one mix, the image
// itself, no matter how often topics change.

// Search describes a group hash that a coordinator stored, and the constraints on when it was computed.
type Search struct {
	Hash   int64
	Topics []string // the group's subscribed topics, without duplicates
	// After is the offset of an image that the coordinator is known to have had. Later images are candidates if they
	// were written no later than Until, in Unix milliseconds.
	After kafka.Offset
	Until int64
	// Held maps topics to an offset. The coordinator's hash is no older than the version in effect at that offset.
	Held map[string]kafka.Offset
	// Elected lists the offsets of the images in which a coordinator was elected, oldest first.
	Elected []kafka.Offset
}

// Mix is the combination of topic versions that produces a stored hash.
type Mix struct {
	At       kafka.Offset // the earliest image at which the hash can have been computed
	Versions []Version    // parallel to Search.Topics
	Computed int64        // the group hash computed from that image alone
}

// Find returns the earliest metadata image that yields the group hash in q, either alone or combined with older topic
// hashes that a coordinator may have had cached. m is nil if there is no such image. The bool result reports whether
// the search was exhaustive. A match does not depend on later images.
func (c *Cache) Find(q *Search) (m *Mix, all bool) {
	topics := make([]*Topic, len(q.Topics))
	for i, name := range q.Topics {
		topics[i] = c.fullHistory(name)
	}
	s := c.search(q, topics)
	at, found := s.earliest()
	if !found {
		return nil, !s.gaveUp
	}
	m = &Mix{At: at, Computed: s.computed}
	for i, chosen := range s.trial {
		m.Versions = append(m.Versions, s.topics[i].Versions[chosen])
	}
	return m, true
}

// maxMixes bounds the number of topic version combinations tried for one group hash. Two combinations per metadata
// image are tried in addition to this limit.
const maxMixes = 1 << 12

// search holds the state of a Search in progress. Each int slice holds one hash version index per topic. The held field
// is the lower bound derived from Search.Held. The low and high fields bound the versions that a coordinator may have
// had cached at the current image. The trial field is the combination being tried.
type search struct {
	*Search
	cache            *Cache
	topics           []*Topic
	held             []int
	low, high, trial []int
	computed         int64 // the group hash from the current image alone
	mixes            int
	gaveUp           bool // some mixes were not tried
	named            []NamedHash
}

func (c *Cache) search(q *Search, topics []*Topic) *search {
	n := len(topics)
	s := &search{Search: q, cache: c, topics: topics}
	s.held, s.low, s.high, s.trial = make([]int, n), make([]int, n), make([]int, n), make([]int, n)
	for i, t := range topics {
		if since, ok := q.Held[t.Name]; ok {
			s.held[i] = InEffect(t.Versions, since)
		}
	}
	return s
}

// earliest returns the offset of the earliest metadata image that yields the stored group hash, either alone or mixed
// with older topic hashes. It tries the image at s.After, and then each later image in which a topic's hash changed.
func (s *search) earliest() (at kafka.Offset, found bool) {
	images := []kafka.Offset{s.After}
	for _, t := range s.topics {
		for i := range t.Versions {
			if from := &t.Versions[i].From; from.Offset > s.After && from.AppendTime <= s.Until {
				images = append(images, from.Offset)
			}
		}
	}
	slices.Sort(images)
	for i, at := range slices.Compact(images) {
		if s.unmixed(at) || s.mixed(at, i > 0) {
			return at, true
		}
	}
	return 0, false
}

// unmixed reports whether the image at the given offset yields the stored group hash on its own, without older cached
// topic hashes.
func (s *search) unmixed(at kafka.Offset) bool {
	for i, t := range s.topics {
		s.high[i] = max(s.held[i], InEffect(t.Versions, at))
		s.low[i] = max(s.held[i], InEffect(t.Versions, s.lastEviction(t, at)))
	}
	copy(s.trial, s.high)
	s.computed = s.hash()
	return s.computed == s.Hash
}

// lastEviction returns the offset of the last image, at or before the given offset, in which the coordinator evicted a
// topic's cached hash. A hash is evicted when a record refers to the topic or a new coordinator is elected.
func (s *search) lastEviction(t *Topic, at kafka.Offset) (last kafka.Offset) {
	last = kafka.UnknownOffset
	if touched := s.cache.past.Touched(t.Name, at); touched != nil {
		last = touched.Offset
	}
	if t.Touched.Offset <= at {
		last = max(last, t.Touched.Offset)
	}
	if i, _ := slices.BinarySearch(s.Elected, at+1); i > 0 {
		last = max(last, s.Elected[i-1])
	}
	return last
}

// mixed reports whether any combination of topic versions that a coordinator may have had cached at the given offset
// yields the stored group hash. If onlyNew is set, it tries only combinations that include a version introduced at that
// offset, because all others have already been tried.
func (s *search) mixed(at kafka.Offset, onlyNew bool) bool {
	if slices.Equal(s.low, s.high) {
		return false // the image itself is the only candidate
	}
	// The coordinator usually recomputes a hash right after evicting it.
	copy(s.trial, s.low)
	if s.hash() == s.Hash {
		return true
	}
	if !onlyNew {
		return s.enumerate()
	}
	for i, t := range s.topics {
		if t.Versions[s.high[i]].From.Offset != at {
			continue
		}
		low := s.low[i]
		s.low[i] = s.high[i]
		if s.enumerate() {
			return true
		}
		if s.low[i] = low; low == s.high[i] {
			return false
		}
		s.high[i]--
	}
	return false
}

// anyMix reports whether any combination of topic versions yields the stored group hash, including combinations that no
// coordinator should have had cached.
func (s *search) anyMix() bool {
	for i, t := range s.topics {
		s.low[i], s.high[i] = s.held[i], len(t.Versions)-1
	}
	return s.enumerate()
}

// enumerate reports whether any combination of topic versions between s.low and s.high yields the stored group hash. It
// gives up once the search has tried maxMixes combinations.
func (s *search) enumerate() bool {
	copy(s.trial, s.low)
	for ; s.mixes < maxMixes; s.mixes++ {
		if s.hash() == s.Hash {
			return true
		}
		if !s.next() {
			return false
		}
	}
	s.gaveUp = true
	return false
}

func (s *search) next() bool {
	for i := range s.trial {
		if s.trial[i]++; s.trial[i] <= s.high[i] {
			return true
		}
		s.trial[i] = s.low[i]
	}
	return false
}

// hash returns the group hash of the topic versions that s.trial selects.
func (s *search) hash() int64 {
	s.named = s.named[:0]
	for i, t := range s.topics {
		if v := &t.Versions[s.trial[i]]; v.Exists {
			s.named = append(s.named, NamedHash{t.Name, v.Hash})
		}
	}
	return s.cache.hasher.Group(s.cache.scheme, s.named)
}

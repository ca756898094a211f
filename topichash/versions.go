package topichash

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// This file computes a topic's hash versions on demand. The metadata history names the images in which a hash may have
// changed. The cache hashes a topic at most once in each of them, from the newest backward, and stops as soon as the
// caller's question is answered.

// newest returns a subscribed topic's hash in the newest image, which takes at most one computation. The result's From
// is not necessarily the image that introduced the hash.
func (c *Cache) newest(t *Topic) Version {
	m := c.lastChange(t)
	v, cached := t.cachedIn(m)
	if cached {
		c.stats.Hits++
		return v
	}
	if c.past.Next(t.Name, t.seen) == m {
		c.follow(t) // the same computation also completes the history
		return t.Newest()
	}
	c.changed[t.Name] = struct{}{}
	return c.versionIn(t, m)
}

// lastChange returns the last image in which a topic's hash may have changed.
func (c *Cache) lastChange(t *Topic) *image.MetadataImage {
	return c.past.Last(t.Name, c.Image().Provenance().Offset)
}

// IsCached reports whether a topic is subscribed, and its hash in the newest image can be read without computing it.
func (c *Cache) IsCached(name string) bool {
	t := c.topics[name]
	if t == nil {
		return false
	}
	_, cached := t.cachedIn(c.lastChange(t))
	return cached
}

// Origin returns the image that gave a subscribed topic its current hash, or false if no group subscribes to the topic.
// It computes the current hash and the one before it, unless they are cached.
func (c *Cache) Origin(name string) (image.Provenance, bool) {
	t := c.topics[name]
	if t == nil {
		return image.Provenance{}, false
	}
	upTo := c.Image().Provenance().Offset
	versions, complete := c.lastVersions(t, upTo, 1)
	if !complete {
		return versions[0].From, true
	}
	c.extend(t, versions, upTo)
	return t.Newest().From, true
}

// follow completes a topic's history up to the newest image.
func (c *Cache) follow(t *Topic) { c.followUpTo(t, c.Image().Provenance().Offset) }

// followUpTo completes a topic's history up to an offset. It skips the versions that a subscribed topic would not keep.
func (c *Cache) followUpTo(t *Topic, upTo kafka.Offset) {
	limit := unlimited
	if t.Subscribers > 0 {
		limit = maxVersions
	}
	versions, complete := c.lastVersions(t, upTo, limit)
	if !complete {
		t.Versions = t.Versions[:0]
		t.first = versions[len(versions)-1].From.Offset
		t.Since = max(t.Since, t.first)
	}
	c.extend(t, versions, upTo)
}

// unlimited makes lastVersions return every version.
const unlimited = -1

// lastVersions returns the versions of a topic that are missing from its history up to an offset, newest first. If there are
// more than limit, it returns only the last ones, and complete is false. The result is valid until the next call.
func (c *Cache) lastVersions(t *Topic, upTo kafka.Offset, limit int) (versions []Version, complete bool) {
	c.versions = c.versions[:0]
	oldest := c.past.Oldest().Provenance().Offset
	for upTo >= oldest {
		m := c.past.Last(t.Name, upTo)
		if m.Provenance().Offset <= t.seen {
			break
		}
		v, n := c.versionIn(t, m), len(c.versions)
		switch {
		case n > 0 && c.versions[n-1].same(v):
			c.versions[n-1].From = v.From
		case n == limit:
			return c.versions, false
		default:
			c.versions = append(c.versions, v)
		}
		upTo = v.From.Offset - 1
	}
	return c.versions, true
}

// extend appends the result of lastVersions to a topic's history, which is then complete up to an offset.
func (c *Cache) extend(t *Topic, newestFirst []Version, upTo kafka.Offset) {
	for _, v := range slices.Backward(newestFirst) {
		if t.add(v) && t.Subscribers > 0 {
			c.changed[t.Name] = struct{}{}
		}
	}
	t.seen = max(t.seen, upTo)
	t.ahead = slices.DeleteFunc(t.ahead, func(v Version) bool { return v.From.Offset <= upTo })
	if len(t.ahead) == 0 {
		t.ahead = nil
	}
}

// versionIn returns a topic's hash in an image that its history does not cover yet.
func (c *Cache) versionIn(t *Topic, m *image.MetadataImage) Version {
	i, found := t.findAhead(m)
	if !found {
		v := Version{From: m.Provenance()}
		v.Hash, v.Exists = c.hash(c.scheme, m, t.Name)
		t.ahead = slices.Insert(t.ahead, i, v)
	}
	return t.ahead[i]
}

// cachedIn returns the topic's hash in m, the last image in which it may have changed, or false if it was not computed.
func (t *Topic) cachedIn(m *image.MetadataImage) (Version, bool) {
	if m.Provenance().Offset <= t.seen {
		return t.Newest(), true
	}
	if i, found := t.findAhead(m); found {
		return t.ahead[i], true
	}
	return Version{}, false
}

func (t *Topic) findAhead(m *image.MetadataImage) (index int, found bool) {
	return slices.BinarySearchFunc(t.ahead, m.Provenance().Offset, func(v Version, offset kafka.Offset) int {
		return cmp.Compare(v.From.Offset, offset)
	})
}

// beforeForget computes the versions that would be lost with the images before an offset, and that a stored group hash may
// still need: the last maxVersions of each subscribed topic that changed in those images.
func (c *Cache) beforeForget(from kafka.Offset) {
	oldest := c.past.Oldest()
	for _, t := range c.topics {
		neverRead := t.seen == unseen && len(t.ahead) == 0
		if neverRead && c.past.Last(t.Name, from) == oldest {
			continue // the next oldest image has the same hash
		}
		c.followUpTo(t, from)
	}
}

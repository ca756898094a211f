package topichash

import (
	"math"
	"slices"
	"sort"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// Topic is the hash history of one subscribed topic.
type Topic struct {
	Name string
	// Subscribers is the number of Subscribe calls not yet matched by Unsubscribe.
	Subscribers int
	// Since is the first metadata offset from which Versions is complete.
	Since kafka.Offset
	// Touched locates the last record that referred to the topic, which made every live coordinator evict its hash. Its
	// Offset is kafka.UnknownOffset if there has been none since Since.
	Touched image.Provenance
	// Versions lists the topic's hashes, oldest first. Cache.Topic completes it, so with Cache.Cached the latest
	// versions may be missing. Some versions may be older than Since.
	Versions []Version

	first kafka.Offset // offset of Versions[0] if older versions were dropped; otherwise unseen
	seen  kafka.Offset // Versions is complete up to this offset
	ahead []Version    // the hashes computed in images after seen, oldest first

	evicted bool // the hash has been evicted since the history began
}

// Version is one value of a topic's hash, together with the metadata image that introduced that value.
type Version struct {
	From image.Provenance
	// Exists is false while no topic has the name. Hash is then 0 and is not part of any group hash.
	Exists bool
	Hash   int64
}

func (v Version) same(other Version) bool { return v.Exists == other.Exists && v.Hash == other.Hash }

// maxVersions bounds the number of hash versions kept for a subscribed topic. The oldest version is dropped first.
const maxVersions = 32

// unseen is a sentinel offset that precedes every metadata image.
const unseen kafka.Offset = math.MinInt64

// never is the value of Topic.Touched when no metadata record has referred to the topic.
var never = image.Provenance{Offset: kafka.UnknownOffset, Epoch: kafka.UnknownEpoch}

// begin restarts the hash history of a subscribed topic at the given image.
func (t *Topic) begin(at image.Provenance) {
	t.Since, t.Touched, t.Versions = at.Offset, never, nil
	t.first, t.seen, t.ahead = unseen, unseen, nil
	t.evicted = false
}

// add appends v to the topic's hash versions if it differs from the last version, and reports whether it did.
func (t *Topic) add(v Version) bool {
	if n := len(t.Versions); n > 0 && t.Versions[n-1].same(v) {
		return false
	}
	if t.Subscribers > 0 && len(t.Versions) == maxVersions {
		t.Versions = slices.Delete(t.Versions, 0, 1)
		t.first = t.Versions[0].From.Offset
		t.Since = max(t.Since, t.first)
	}
	t.Versions = append(t.Versions, v)
	return true
}

// Newest returns the last of the topic's Versions, which must not be empty. If Cache.Topic or Cache.Peek returned the
// topic, that is the version in the newest image.
func (t *Topic) Newest() Version { return t.Versions[len(t.Versions)-1] }

// InEffect returns the index of the version in effect at an offset, or 0 if all versions are later.
func InEffect(versions []Version, offset kafka.Offset) int {
	after := sort.Search(len(versions), func(i int) bool { return versions[i].From.Offset > offset })
	return max(0, after-1)
}

package pipeline

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/topichash"
)

// topicRecords identifies the metadata records that last changed a subscribed topic and its hash.
type topicRecords struct {
	touched   image.Provenance // last record for the topic; Offset is kafka.UnknownOffset if unknown
	touchedIn image.Provenance // the image that contains that record
	hashed    history.Record   // Image is nil until the hash is computed
	unhashed  bool             // the current hash is not computed yet, so hashed may be outdated
}

// TopicTouched returns the position of the last metadata record that referred to the named topic. It returns false if
// no group subscribes to the topic, or if the record predates the topic's retained history.
func (v *View) TopicTouched(name string) (image.Provenance, bool) {
	t, ok := v.topics.Get(name)
	return t.touched, ok && t.touched.Offset >= 0
}

// TopicHashed returns the metadata record that gave the named topic its current hash, or false if no group subscribes
// to the topic, or if all its groups are still loading. A result with no Type is a placeholder for a record that is no longer
// retained, and means that the topic already had its current hash at the result's offset.
func (v *View) TopicHashed(name string) (history.Record, bool) {
	t, ok := v.topics.Get(name)
	return t.hashed, ok && !t.unhashed
}

// showTopics updates the topicRecords of the changed topics in the next view. While partitions are loading, it computes
// hashes only for the topics of visible groups, because a backlog of metadata may still replace the others many times.
func (v *verdicts) showTopics(changed []string, isLoading func() bool) {
	assessed := v.assessedTopics
	v.assessedTopics = assessed[:0]
	defer clear(assessed)
	if len(changed) == 0 && !v.topicsOutdated && len(v.unhashed) == 0 {
		return
	}
	loading := isLoading()
	if v.topicsOutdated {
		v.topicsOutdated = false
		for name := range v.cache.Names() {
			v.showTopic(name, loading)
		}
	}
	for _, name := range changed {
		v.showTopic(name, loading)
	}
	if len(v.unhashed) == 0 {
		return
	}
	if !loading {
		assessed = [][]string{slices.Collect(maps.Keys(v.unhashed))}
	}
	for _, topics := range assessed {
		for _, name := range topics {
			if _, ok := v.unhashed[name]; ok {
				v.showTopic(name, false)
			}
		}
	}
}

// showTopic updates a topic's records in the next view. If cachedOnly is set, it omits the origin of a hash that is not cached.
func (v *verdicts) showTopic(name string, cachedOnly bool) {
	delete(v.unhashed, name)
	t, subscribed := v.cache.Cached(name)
	if !subscribed {
		v.viewBuilder.topics.Delete(name)
		return
	}
	// The history may have dropped the records that the view shows, so they are kept until the topic or its hash changes.
	records, shown := v.viewBuilder.topics.Get(name)
	if !shown || records.touchedIn != t.Touched {
		records = topicRecords{touchedIn: t.Touched, touched: v.touchedBy(t)}
	}
	if records.unhashed = cachedOnly && !v.cache.IsCached(name); records.unhashed {
		v.unhashed[name] = struct{}{}
	} else if from, _ := v.cache.Origin(name); records.hashed.Image == nil || *records.hashed.Image != from {
		records.hashed = v.hashedBy(name, from)
	}
	v.viewBuilder.topics.Set(name, records)
}

func (v *verdicts) touchedBy(t *topichash.Topic) image.Provenance {
	at := t.Touched
	if at.Offset >= 0 {
		at.Offset = v.cache.Past().Named(t.Name)
	}
	return at
}

// hashedBy finds the record that changed a topic's hash in an image: either a record for the topic, or a registration that
// changed a broker's rack.
func (v *verdicts) hashedBy(name string, from image.Provenance) history.Record {
	sources, moves := v.cache.Past().Sources(name), v.cache.Past().RackMoves()
	for i := len(sources) - 1; i >= 0 && sources[i].Image.Offset >= from.Offset; i-- {
		if sources[i].Image.Offset == from.Offset {
			return sources[i].Record
		}
	}
	for i := len(moves) - 1; i >= 0 && moves[i].Image.Offset >= from.Offset; i-- {
		if moves[i].Image.Offset == from.Offset {
			return moves[i].Record
		}
	}
	return history.Record{Offset: from.Offset, Image: &from}
}

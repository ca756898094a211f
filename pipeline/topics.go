package pipeline

import (
	"github.com/kraftside/kraftside/history"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/topichash"
)

// topicRecords identifies the metadata records that last changed a subscribed topic and its hash.
type topicRecords struct {
	touched image.Provenance // last record for the topic; Offset is kafka.UnknownOffset if unknown
	hashed  history.Record   // Image is nil until the hash is computed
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
	return t.hashed, ok && t.hashed.Image != nil
}

// showTopics updates the topicRecords of the changed topics in the next view. While groups are loading, it does not compute
// the hashes that no verdict has read, because a backlog of metadata may still replace them many times.
func (v *verdicts) showTopics(changed []string, isLoading func() bool) {
	if len(changed) == 0 && !v.topicsOutdated && !v.topicsUnhashed {
		return
	}
	loading := isLoading()
	for _, name := range changed {
		v.showTopic(name, loading)
	}
	if v.topicsOutdated || v.topicsUnhashed && !loading {
		v.topicsOutdated, v.topicsUnhashed = false, false
		for name := range v.cache.Names() {
			v.showTopic(name, loading)
		}
	}
}

func (v *verdicts) showTopic(name string, loading bool) {
	t, subscribed := v.cache.Peek(name)
	if !subscribed {
		v.viewBuilder.topics.Delete(name)
		return
	}
	records := topicRecords{touched: v.touchedBy(t)}
	if loading && !v.cache.IsCached(name) {
		v.topicsUnhashed = true
	} else {
		records.hashed = v.hashedBy(t)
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

// hashedBy finds the record that produced a topic's newest hash: either a record for the topic, or a registration that
// changed a broker's rack.
func (v *verdicts) hashedBy(t *topichash.Topic) history.Record {
	from, _ := v.cache.Origin(t.Name)
	sources, moves := v.cache.Past().Sources(t.Name), v.cache.Past().RackMoves()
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

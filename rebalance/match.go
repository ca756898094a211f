package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// evaluation holds the topic hashes from which a coordinator last computed a group's metadata hash.
type evaluation struct {
	At     kafka.Offset            `cbor:"At"` // offset of the image that explained the group hash
	Topics map[string]topicVersion `cbor:"Topics"`
}

// hashOf returns the group hash computed from the topic hashes in v.
func (e *Explainer) hashOf(v *evaluation) int64 {
	var named []topichash.NamedHash
	for name, topic := range v.Topics {
		if topic.Exists {
			named = append(named, topichash.NamedHash{Name: name, Hash: topic.Hash})
		}
	}
	return e.hasher.Group(topichash.Kafka, named)
}

// topicVersion is a copy of one historical version of a topic. It stays valid after the metadata history has dropped
// the original.
type topicVersion struct {
	From   kafka.Offset `cbor:"From"`
	Exists bool         `cbor:"Exists"`
	Hash   int64        `cbor:"Hash"`
	// state is the metadata that the hash covers. A rack change may be noticed long after it happened, when the history
	// no longer has the image. It is not persisted, so it is nil after a restart unless the history has it.
	state *state
}

func (h *topicVersion) is(v *topichash.Version) bool { return v.Exists == h.Exists && v.Hash == h.Hash }

// state holds a topic and the registered brokers, as they were in one metadata image.
type state struct {
	topic   image.Topic
	cluster *image.ClusterImage
}

func stateIn(m *image.MetadataImage, name string) *state {
	topic, _ := m.Topics().ByName(name)
	return &state{topic, m.Cluster()}
}

// hashQuery is a request to find the metadata image that yields a stored group hash.
type hashQuery struct {
	Topics    []string    `cbor:"Topics"` // sorted
	Hash      int64       `cbor:"Hash"`
	Time      int64       `cbor:"Time"`
	Partition int32       `cbor:"Partition"`
	after     *evaluation // the previous evaluation; nil if none is known
}

// searchResult is the outcome of a hash search. The zero value means that the search is not finished.
type searchResult int

const (
	undecided searchResult = iota // the image may not have been read yet
	found
	beforeHistory  // the hash may predate the oldest image
	tooMany        // not every mix was tried
	unexplained    // no image yields the hash
	recordsMissing // no image yields the hash, but some of the group's records are missing
)

// explain finds the earliest metadata image that yields the queried group hash, either alone or combined with older
// cached hashes of some topics. The search starts at the image that explained the group's previous hash. A match is
// final, because images that are read later cannot precede the match.
func (e *Explainer) explain(q hashQuery) (*topichash.Mix, searchResult) {
	if e.offset() < 0 {
		return nil, undecided // nothing has been read, and the log may start with a snapshot
	}
	search := topichash.Search{
		Hash: q.Hash, Topics: q.Topics, After: e.past.Oldest().Provenance().Offset, Until: q.Time + Skew,
	}
	for _, moved := range e.past.Elections(q.Partition) {
		search.Elected = append(search.Elected, moved.Image.Offset)
	}
	known := true
	if q.after != nil {
		search.After = max(search.After, q.after.At)
		search.Held, known = e.cachedSince(q)
	}
	m, all := e.Hashes.Find(&search)
	switch {
	case m != nil:
		return m, found
	case !e.passed(q.Time):
		return nil, undecided
	case !all:
		return nil, tooMany
	case q.Time < e.past.Oldest().Provenance().AppendTime, !known, e.mayPredateHistory(q, &search):
		return nil, beforeHistory
	}
	return nil, unexplained
}

// mayPredateHistory reports whether the coordinator may have used a cached topic hash that is older than the
// oldest image. A rack change evicts no hash, so a hash can stay cached for as long as its topic is unchanged.
func (e *Explainer) mayPredateHistory(q hashQuery, search *topichash.Search) bool {
	oldest := e.past.Oldest().Provenance().Offset
	inHistory := func(r *history.Record) bool { return r.Offset > oldest && r.Image.AppendTime <= q.Time }
	if slices.ContainsFunc(e.past.Elections(q.Partition), func(moved history.Election) bool {
		return inHistory(&moved.Record)
	}) {
		return false
	}
	return slices.ContainsFunc(q.Topics, func(name string) bool {
		_, existed := e.past.Oldest().Topics().ByName(name)
		_, held := search.Held[name]
		return existed && !held &&
			!slices.ContainsFunc(e.past.Touches(name), func(t history.Touch) bool { return inHistory(&t.Record) })
	})
}

// cachedSince returns, for each topic in the group's previous hash, the metadata offset at which the coordinator's
// cached topic hash originated. known is false if any of those topic versions is no longer in the metadata history.
func (e *Explainer) cachedSince(q hashQuery) (since map[string]kafka.Offset, known bool) {
	since, known = make(map[string]kafka.Offset), true
	for _, name := range q.Topics {
		was, ok := q.after.Topics[name]
		switch {
		case !ok: // other groups may have kept the hash cached indefinitely
		case e.find(name, was) != nil:
			since[name] = was.From
		default:
			known = false
		}
	}
	return since, known
}

// find returns the topic and brokers from a retained metadata image that has the given version of the topic, or nil if
// no retained image has that version.
func (e *Explainer) find(topic string, was topicVersion) *state {
	versions := e.Hashes.Versions(topic)
	i := topichash.InEffect(versions, was.From)
	lost := i+1 < len(versions) && versions[i+1].From.Offset <= e.past.Oldest().Provenance().Offset
	if lost || !was.is(&versions[i]) {
		return nil
	}
	return stateIn(e.past.At(was.From), topic)
}

// evaluation returns the topic hashes that the coordinator must have had cached, given that the combination of topic
// versions in m yields the stored group hash.
func (e *Explainer) evaluation(m *topichash.Mix, topics []string) *evaluation {
	last := &evaluation{At: m.At, Topics: make(map[string]topicVersion, len(topics))}
	for i, name := range topics {
		v := &m.Versions[i]
		was := topicVersion{From: v.From.Offset, Exists: v.Exists, Hash: v.Hash}
		was.state = e.find(name, was)
		last.Topics[name] = was
	}
	return last
}

// newestHash computes the group's metadata hash from the newest image as of the time in query q.
func (e *Explainer) newestHash(q hashQuery) int64 {
	at := e.past.AsOf(q.Time + Skew).Provenance().Offset
	var named []topichash.NamedHash
	for _, name := range q.Topics {
		versions := e.Hashes.Versions(name)
		if v := versions[topichash.InEffect(versions, at)]; v.Exists {
			named = append(named, topichash.NamedHash{Name: name, Hash: v.Hash})
		}
	}
	return e.hasher.Group(topichash.Kafka, named)
}

package topichash

import (
	"math"
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// Verdict describes how the hash that a coordinator stored relates to the metadata log.
type Verdict string

const (
	// Match means that the stored hash equals the hash computed from the newest image.
	Match Verdict = "match"
	// Pending means that the coordinator evicted the hash of a subscribed topic, and no record shows yet that it
	// recomputed the hash. The next member heartbeat makes it do so.
	Pending Verdict = "pending"
	// Stale means that the coordinator has cached hashes from an older image, and will not notice until the metadata of
	// one of those topics changes or the coordinator moves.
	Stale Verdict = "stale"
	// Unknown means that no verdict is possible. Answer.Reason says why.
	Unknown Verdict = "unknown"
	// None means that there is no hash to compare with.
	None Verdict = "none"
	// Drift means that no image explains the stored hash. Either the broker and the log disagree, or kraftside has a
	// bug.
	Drift Verdict = "drift"
)

// These are the reasons for an Unknown verdict.
const (
	OlderThanHistory  = "olderThanHistory"  // the hash may predate the oldest retained image
	BehindCoordinator = "behindCoordinator" // the hash was stored after the newest image
	NotReported       = "notReported"       // the group is polled, and coordinators do not report their hash
	NotStoredYet      = "notStoredYet"      // no hash has been stored since members joined
	NoMembers         = "noMembers"         // no member triggers a comparison
	TooManyMixes      = "tooManyMixes"      // racks changed too often to try every mix of hashes
	NotPolled         = "notPolled"         // the hash may depend on metadata that no poll saw
)

// Question holds the inputs to Cache.Assess, which determines the verdict on a group's stored hash. The history of the
// group's topics comes from the Cache instead.
type Question struct {
	// NoHash is set if the group has no hash, because of its type or its coordinator's Kafka version, or because the
	// stored value is a zero that the version writes regardless of the topics.
	NoHash bool
	// Topics lists the distinct topic names that the group subscribes to, whether or not they exist. Each must be
	// subscribed in the cache.
	Topics []string
	// Partial reports whether records of the group may be unread, so that it may have more topics or a
	// newer hash. A hash that no image explains is then unknown rather than drift.
	Partial bool
	// Members reports whether the group has a member that makes the coordinator compare hashes.
	Members bool
	// Stored reports whether a record with a hash was written. Hash is its value, and Time is its timestamp in Unix
	// milliseconds.
	Stored bool
	Hash   int64
	Time   int64
	// Loaded is the offset of the first image from which the coordinator may have filled its cache since its election,
	// which cleared the cache. It is kafka.UnknownOffset if the election predates the retained history.
	Loaded   kafka.Offset
	LoadedAt int64 // append time of that image
	// Window is how long the coordinator may take to recompute an evicted hash, in milliseconds: two heartbeat
	// intervals or the session timeout, whichever is longer.
	Window int64
	// Now is the time up to which the offsets topic has been read. The absence of a record proves nothing beyond that
	// time.
	Now int64
}

// Answer is the result of Cache.Assess: the verdict on a group's stored hash, and its supporting details.
type Answer struct {
	Verdict  Verdict
	Reason   string // set only for Unknown
	Computed int64  // the group's hash in the newest image
	// Since is a record timestamp in Unix milliseconds. For Pending, the record is the one that evicted a hash. For
	// Stale, it is the one that made the stored hash stale. Since is 0 for other verdicts.
	Since int64
	// Outdated lists, for Pending and Stale, the topics whose contribution to the stored hash is older than the newest
	// image. A change to any of the group's other topics does not reveal them.
	Outdated []string
	// Held lists the outdated topic hashes that the stored hash was computed from. It omits topics in Outdated that did
	// not exist.
	Held []NamedHash
}

// Equal reports whether all fields are equal.
func (a *Answer) Equal(b *Answer) bool {
	return a.Verdict == b.Verdict && a.Reason == b.Reason && a.Computed == b.Computed && a.Since == b.Since &&
		slices.Equal(a.Outdated, b.Outdated) && slices.Equal(a.Held, b.Held)
}

// Assess returns the verdict on a group's stored hash. It computes any of the group's topic hashes that are not cached.
func (c *Cache) Assess(q Question) Answer {
	a := Answer{Verdict: None}
	if q.NoHash {
		return a
	}
	a.Computed = c.GroupHash(slices.Values(q.Topics))
	switch {
	case !c.hasAll(q.Topics):
		a.Verdict, a.Reason = Unknown, OlderThanHistory
	case !q.Stored && q.Members:
		a.Verdict, a.Reason = Unknown, NotStoredYet
	case !q.Stored:
		a.Verdict, a.Reason = Unknown, NoMembers
	case q.Hash == a.Computed:
		a.Verdict = Match
	case !q.Members:
		a.Verdict, a.Reason = Unknown, NoMembers
	default:
		c.explain(q, &a)
	}
	return a
}

// hasAll reports whether each of the given topics has a subscriber. A topic's history is dropped when its last
// subscriber leaves.
func (c *Cache) hasAll(topics []string) bool {
	for _, name := range topics {
		if c.topics[name] == nil {
			return false
		}
	}
	return true
}

// explain handles a stored group hash that differs from the current hash. It searches for the metadata images that
// yield the stored hash, and records the result in the Answer.
func (c *Cache) explain(q Question, a *Answer) {
	held, topics := make(map[string]kafka.Offset, len(q.Topics)), make([]*Topic, len(q.Topics))
	for i, name := range q.Topics {
		topics[i] = c.topics[name]
		c.follow(topics[i])
		held[name] = topics[i].Since
	}
	s := c.search(&Search{
		Hash: q.Hash, After: unseen, Until: math.MaxInt64, Held: held, Elected: []kafka.Offset{q.Loaded},
	}, topics)
	newest := c.Image().Provenance().Offset
	found := s.unmixed(newest) || s.mixed(newest, false)
	allowance := int64(0)
	if !found && !c.behind(q) {
		// Try hashes from before the last eviction, in case the coordinator has not re-evaluated since. A hash that it
		// stores for another reason can also be that old, until it has applied the evicting record.
		_, found = s.earliest()
		allowance = applyLag
	}
	all := !s.gaveUp
	if !found && !c.behind(q) {
		found = s.anyMix() // last resort before reporting drift
	}
	if !found {
		a.Verdict, a.Reason = c.unexplained(q, s.topics, all)
		return
	}
	dropped, outdated := q.history(s.topics, s.trial)
	a.Outdated, a.Held = outdatedTopics(s.topics, s.trial)
	if q.Now-dropped < q.Window && q.Time <= dropped+allowance {
		a.Verdict, a.Since = Pending, dropped
		return
	}
	a.Verdict, a.Since = Stale, outdated
}

// applyLag is the longest assumed delay, in milliseconds and including clock skew, before a coordinator applies a
// metadata record.
const applyLag = 2_000

// behind reports whether the metadata log has not been read up to the time at which the group hash was stored. In that
// case, the hash may depend on a record that has not been read yet.
func (c *Cache) behind(q Question) bool { return c.Image().Provenance().AppendTime < q.Time }

// history returns two times, in Unix milliseconds, for the topics whose cached hash is stale. dropped is the latest
// time at which the coordinator evicted any of those hashes, and outdated is the earliest time at which any of them
// became stale. chosen holds the index of each topic's cached version.
func (q *Question) history(topics []*Topic, chosen []int) (dropped, outdated int64) {
	for i, t := range topics {
		if chosen[i] == len(t.Versions)-1 {
			continue
		}
		dropped = max(dropped, q.evictedAt(t))
		if next := t.Versions[chosen[i]+1].From.AppendTime; outdated == 0 || next < outdated {
			outdated = next
		}
	}
	return dropped, outdated
}

// outdatedTopics returns the names and cached hashes of the topics whose cached version is not the newest. chosen holds
// the index of each topic's cached version.
func outdatedTopics(topics []*Topic, chosen []int) (names []string, held []NamedHash) {
	for i, t := range topics {
		if chosen[i] == len(t.Versions)-1 {
			continue
		}
		names = append(names, t.Name)
		if v := t.Versions[chosen[i]]; v.Exists {
			held = append(held, NamedHash{t.Name, v.Hash})
		}
	}
	return names, held
}

// unexplained returns the verdict and its reason when no combination of topic versions yields the stored hash. The
// parameter all indicates whether every combination was tried.
func (c *Cache) unexplained(q Question, topics []*Topic, all bool) (Verdict, string) {
	if c.behind(q) {
		return Unknown, BehindCoordinator
	}
	if c.Image().Provenance().Polled() {
		return Unknown, NotPolled
	}
	if q.Partial {
		return Unknown, OlderThanHistory
	}
	for _, t := range topics {
		if q.evicted(t) == kafka.UnknownOffset {
			return Unknown, OlderThanHistory
		}
	}
	if !all {
		return Unknown, TooManyMixes
	}
	// The window must pass on the controllers' clock too, because the reader's clock may be ahead.
	now := min(q.Now, c.Image().Provenance().AppendTime)
	if dropped := q.lastDrop(topics); now-dropped < q.Window && q.Time <= dropped+applyLag {
		return Unknown, OlderThanHistory // the coordinator may not have re-evaluated since
	}
	return Drift, ""
}

// evicted returns the metadata offset at which the coordinator last evicted the topic's hash, because a record referred
// to the topic or the coordinator was elected. It returns kafka.UnknownOffset if neither happened within the retained
// history.
func (q *Question) evicted(t *Topic) kafka.Offset {
	loaded := q.Loaded
	if loaded < t.Since {
		loaded = kafka.UnknownOffset
	}
	return max(t.Touched.Offset, loaded)
}

// lastDrop returns the last time, in Unix milliseconds, at which the coordinator evicted the cached hash of any of the
// given topics.
func (q *Question) lastDrop(topics []*Topic) (last int64) {
	for _, t := range topics {
		last = max(last, q.evictedAt(t))
	}
	return last
}

func (q *Question) evictedAt(t *Topic) int64 {
	if q.Loaded >= t.Since && q.Loaded > t.Touched.Offset {
		return q.LoadedAt
	}
	return t.Touched.AppendTime
}

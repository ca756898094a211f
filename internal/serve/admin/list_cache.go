package admin

import (
	"sync"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// listCache caches encoded response lists, because dashboards repeat the same requests every few seconds against a
// cluster that rarely changes. A list is retained while the state S that it was built from is unchanged and clients
// keep requesting it. The zero value is an empty cache. It is safe for concurrent use.
type listCache[S comparable] struct {
	mu    sync.Mutex
	of    S
	lists map[cacheKey]*cachedList
	bytes int // total size of all lists
}

// cacheKey identifies the request that a cached list responds to.
type cacheKey struct {
	version int16
	broker  kafka.NodeID // broker that the connection represents
	request string       // encoded request; empty if all requests are equivalent
}

type cachedList struct {
	count    int
	encoded  []byte
	lastUsed time.Time
}

// size estimates the memory, in bytes, that a cached list uses, including its map entry.
func (l *cachedList) size(q cacheKey) int { return len(q.request) + len(l.encoded) + 200 }

const (
	// cacheTTL is how long a list stays cached after it was last requested.
	cacheTTL = time.Minute
	// maxCacheBytes limits the total size of the cached lists. The newest list is cached even if it exceeds the limit.
	maxCacheBytes = 16 << 20
)

// use looks up the cached list for request q and the given state. On a hit, it fills response s from the cache and
// returns true. On a miss, it arranges for s to add its list to the cache once the list is encoded.
func (k *listCache[S]) use(s *streamed, of S, q cacheKey, now time.Time) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if l := k.lists[q]; l != nil && k.of == of {
		l.lastUsed = now
		s.count, s.encoded = l.count, l.encoded
		return true
	}
	s.keep = func(encoded []byte) { k.put(of, q, &cachedList{count: s.count, encoded: encoded, lastUsed: now}) }
	return false
}

// put caches a list, evicting others to make room.
func (k *listCache[S]) put(of S, q cacheKey, l *cachedList) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.of != of || k.lists == nil { // the cached lists were built from an outdated state
		k.clear()
		k.of, k.lists = of, map[cacheKey]*cachedList{}
	}
	k.remove(q)
	for k.bytes > 0 && k.bytes+l.size(q) > maxCacheBytes {
		k.remove(k.oldest())
	}
	k.lists[q] = l
	k.bytes += l.size(q)
}

func (k *listCache[S]) remove(q cacheKey) {
	if l := k.lists[q]; l != nil {
		k.bytes -= l.size(q)
		delete(k.lists, q)
	}
}

// oldest returns the key of the least recently used list.
func (k *listCache[S]) oldest() (oldest cacheKey) {
	var least *cachedList
	for q, l := range k.lists {
		if least == nil || l.lastUsed.Before(least.lastUsed) {
			oldest, least = q, l
		}
	}
	return oldest
}

func (k *listCache[S]) clear() {
	var none S
	k.of, k.lists, k.bytes = none, nil, 0
}

// forget evicts the lists that have not been requested for cacheTTL. If no list remains, it also drops its reference to
// the state that the lists were built from.
func (k *listCache[S]) forget(now time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for q, l := range k.lists {
		if now.Sub(l.lastUsed) > cacheTTL {
			k.remove(q)
		}
	}
	if len(k.lists) == 0 {
		k.clear()
	}
}

// These types hold the cluster state from which a cached response list was built. The list is valid while that state is
// unchanged.
type (
	topicsState struct {
		topics  *image.TopicsImage
		cluster *image.ClusterImage
	}
	describedState struct {
		groups pipeline.GroupsVersion
		topics *image.TopicsImage // determines the names of assigned topics, and the coordinators
	}
)

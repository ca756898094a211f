package health

import (
	"sync"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/fault"
)

// Cache memoizes the Health of the newest image for frequent callers. It is safe for concurrent use.
//
// Scanning ten million partitions takes seconds, and in a cluster of that size some topic changes between any two
// metrics scrapes. The cache therefore keeps counts per block of topics and rescans only the blocks that changed.
// TestCacheIsOf checks that it returns the same result as Of.
type Cache struct {
	mu       sync.Mutex
	of       *image.MetadataImage
	reported *brokerconfig.Told
	health   *Health
	// counts omits partition names. With a replication factor of 1, each block would hold five names per broker.
	counts map[image.TopicBlock]*findings
}

// Of returns the Health of an image. The result is shared and must not be modified.
func (c *Cache) Of(m *image.MetadataImage, reported *brokerconfig.Told) *Health {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.invalidate(m, reported) || c.of.Topics() != m.Topics() || c.of.Features() != m.Features() {
		c.of = nil // if the walk panics, the next call starts from scratch
		fault.Point("health", "")
		c.health = c.sum(m, reported).health(m)
	}
	c.of, c.reported = m, reported
	return c.health
}

// invalidate drops the cached counts that broker or configuration changes have made obsolete, and reports whether it
// dropped any.
func (c *Cache) invalidate(m *image.MetadataImage, reported *brokerconfig.Told) (forgot bool) {
	if c.of == nil || c.reported != reported || c.of.Cluster() != m.Cluster() {
		c.counts = nil
		return true
	}
	// Topics are often created with their own configs, but only min.insync.replicas matters here.
	for changed := range brokerconfig.MinISRChanges(c.of.Configs(), m.Configs()) {
		if changed.Type != image.TopicConfig {
			c.counts = nil
			return true
		}
		if block, ok := m.Topics().BlockOf(changed.Name); ok {
			delete(c.counts, block)
			forgot = true
		}
	}
	return forgot
}

// sum returns the partition problem counts for image m, added up over all topic blocks. It replaces the cache's
// contents with the counts for those blocks.
func (c *Cache) sum(m *image.MetadataImage, reported *brokerconfig.Told) *findings {
	w, sum, counts := newWalk(m, reported), new(findings), make(map[image.TopicBlock]*findings, len(c.counts))
	for block := range m.Topics().Blocks() {
		f := c.counts[block]
		if f == nil || sum.wantsNamesOf(f) {
			f = w.through(block.Topics)
		}
		sum.take(f)
		counts[block] = f
	}
	c.counts = counts
	return sum
}

// pairs calls visit for each Partitions list in other and the corresponding list in f.
func (f *findings) pairs(other *findings, visit func(own, others *Partitions)) {
	h, o := &f.partitions, &other.partitions
	visit(&h.Leaderless, &o.Leaderless)
	visit(&h.UnderReplicated, &o.UnderReplicated)
	visit(&h.UnderMinISR, &o.UnderMinISR)
	visit(&h.OffsetsUnderMinISR, &o.OffsetsUnderMinISR)
	visit(&h.OfflineDirectory, &o.OfflineDirectory)
	visit(&h.Waiting, &o.Waiting)
	for id, others := range other.restarts {
		own := f.restart(id)
		visit(&own.Leaderless, &others.Leaderless)
		visit(&own.BelowMinISR, &others.BelowMinISR)
	}
}

// wantsNamesOf reports whether merging other into f would add partition names to f. That is the case if other has
// partitions with a problem for which f lists fewer than maxNamed partitions.
func (f *findings) wantsNamesOf(other *findings) (wants bool) {
	f.pairs(other, func(own, others *Partitions) { wants = wants || others.Count > 0 && own.Count < maxNamed })
	return wants
}

// take merges other into f and clears the partition names in other.
func (f *findings) take(other *findings) {
	f.partitions.AssumedMinISR = f.partitions.AssumedMinISR || other.partitions.AssumedMinISR
	f.pairs(other, func(own, others *Partitions) {
		own.Count += others.Count
		own.First = append(own.First, others.First[:min(len(others.First), maxNamed-len(own.First))]...)
		others.First = nil
	})
}

package health

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

// change converts the counts of a block from one image to another, in two steps. The first step replaces the partitions
// that changed, and still uses the old brokers. The second step reevaluates the partitions that depend on a broker that
// changed. There are usually none, because only reassignments and failed log directories depend on a broker's state.
type change struct {
	// before uses the old configs and brokers, between the new configs and old brokers, and after the new ones.
	before, between, after *walk
	// reconfigured holds the new blocks in which a topic's min.insync.replicas changed.
	reconfigured map[image.TopicBlock]bool
	// brokers lists the brokers that were registered or unregistered, stopped, started, or have other log directories.
	brokers []kafka.NodeID
	seen    usage

	gone, added []partitionRef // scratch space
	replicas    []kafka.NodeID
}

type partitionRef struct {
	topic  image.Topic
	number int32
}

// newChange compares two images. It returns nil if a broker's min.insync.replicas changed, which can affect any
// partition.
func newChange(old, m *image.MetadataImage, oldReported, reported *brokerconfig.Told, seen usage) *change {
	c := &change{
		before: newWalk(old, oldReported), between: newWalk(m, reported), after: newWalk(m, reported),
		reconfigured: make(map[image.TopicBlock]bool), seen: seen,
	}
	c.between.brokers, c.between.seen = c.before.brokers, seen
	// A broker without a report of its own has the same value as kafka.NoNode.
	reporters := slices.Concat(oldReported.All(), reported.All(), []brokerconfig.Broker{{ID: kafka.NoNode}})
	for _, b := range reporters {
		was, wasKnown := c.before.configs.Of("", b.ID)
		if is, isKnown := c.after.configs.Of("", b.ID); is != was || isKnown != wasKnown {
			return nil
		}
	}
	for changed := range brokerconfig.MinISRChanges(old.Configs(), m.Configs()) {
		if changed.Type != image.TopicConfig {
			return nil
		}
		if block, ok := m.Topics().BlockOf(changed.Name); ok {
			c.reconfigured[block] = true
		}
	}
	// A resolver remembers the last topic, so sharing it saves a lookup per partition.
	if c.between.configs = c.after.configs; old.Configs() == m.Configs() {
		c.before.configs = c.after.configs
	}
	for _, brokers := range []map[kafka.NodeID]*image.Broker{c.before.brokers, c.after.brokers} {
		for id := range brokers {
			was, is := c.before.brokers[id], c.after.brokers[id]
			changed := runs(was) != runs(is) || runs(is) && !slices.Equal(was.LogDirs, is.LogDirs)
			if changed && !slices.Contains(c.brokers, id) {
				c.brokers = append(c.brokers, id)
			}
		}
	}
	return c
}

// apply converts the counts of block old to the block at the same position in the new image. It returns nil if the new
// block must be scanned instead, or if scanning it is faster.
func (c *change) apply(old block, topics image.TopicBlock) *findings {
	f := old.counts
	if c.reconfigured[topics] {
		return nil
	}
	if old.TopicBlock != topics {
		c.gone, c.added = c.gone[:0], c.added[:0]
		for topic, number := range topics.Without(old.TopicBlock) {
			if c.added = append(c.added, partitionRef{topic, number}); 2*len(c.added) > f.total {
				return nil
			}
		}
		for topic, number := range old.Without(topics) {
			c.gone = append(c.gone, partitionRef{topic, number})
		}
		replace(f, c.before, c.gone, c.between, c.added)
	}
	if len(c.brokers) == 0 || f.adding == 0 && !slices.ContainsFunc(c.brokers, c.offlineChanged) {
		return f
	}
	if f.strays > 0 {
		return nil
	}
	c.added = c.added[:0]
	for topic, number := range topics.Without(image.TopicBlock{}) {
		c.replicas, _ = topic.AppendReplicas(c.replicas[:0], number)
		if !slices.ContainsFunc(c.replicas, func(id kafka.NodeID) bool { return slices.Contains(c.brokers, id) }) {
			continue
		}
		if c.added = append(c.added, partitionRef{topic, number}); 2*len(c.added) > f.total {
			return nil
		}
	}
	replace(f, c.between, c.added, c.after, c.added)
	return f
}

// replace subtracts the partitions in gone from f, as walk from evaluates them, and adds those in added, as walk to
// evaluates them. It alternates between the lists, which usually name the same topics.
func replace(f *findings, from *walk, gone []partitionRef, to *walk, added []partitionRef) {
	for i := range max(len(gone), len(added)) {
		if i < len(gone) {
			from.adjust(f, -1, gone[i].topic, gone[i].number)
		}
		if i < len(added) {
			to.adjust(f, 1, added[i].topic, added[i].number)
		}
	}
}

// offlineChanged reports whether the change may have made a replica on a broker enter or leave Health.OfflineDirectory.
func (c *change) offlineChanged(id kafka.NodeID) bool {
	was, is := c.before.brokers[id], c.after.brokers[id]
	for directory := range c.seen[id] {
		if isOffline(was, directory) != isOffline(is, directory) {
			return true
		}
	}
	return false
}

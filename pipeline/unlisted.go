package pipeline

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
)

// TopicMayBeHidden reports whether a topic that the image lacks may nevertheless exist. Polled metadata omits the topics
// that the principal may not describe, so a topic is only known to be missing once a broker has said so.
func (v *View) TopicMayBeHidden(name string) bool {
	if !v.Image.Provenance().Polled() {
		return false
	}
	_, listed := v.Image.Topics().ByName(name)
	return !listed && v.Metadata.Unlisted.Lookup(name) != pollreport.Absent
}

// UnlistedTopics returns the sorted names of the topics that groups subscribe to or have offsets in, and for which
// listed returns false.
func (p *Pipeline) UnlistedTopics(listed func(name string) bool) []string {
	names := make(map[string]bool)
	partitions := p.View().Partitions
	for i := range partitions {
		p.ReadShard(partitions[i].Partition, func(shard *groups.Shard) {
			for name := range shard.TopicsInUse() {
				if !listed(name) {
					names[name] = true
				}
			}
		})
	}
	return slices.Sorted(maps.Keys(names))
}

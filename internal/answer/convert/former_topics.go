package convert

import (
	"cmp"
	"maps"
	"math"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// nameFormerTopics adds to FormerTopics from the metadata changes that v retains.
func nameFormerTopics(r *api.Rebalance, v *pipeline.View) {
	unnamed := make(map[kafka.TopicID]bool)
	for i := range r.Members {
		for _, a := range []*api.Assignment{r.Members[i].Before, r.Members[i].After} {
			for name := range *cmp.Or(a, new(api.Assignment)) {
				var id kafka.TopicID
				if _, exists := v.Image.Topics().ByName(name); !exists && id.UnmarshalText([]byte(name)) == nil && !id.IsZero() {
					unnamed[id] = true
				}
			}
		}
	}
	if len(unnamed) == 0 || !v.MetadataKnown() { // without an image, every topic would look deleted
		return
	}
	for entry := range v.Changes(math.MaxInt64) {
		for i := range entry.Changes {
			c := &entry.Changes[i]
			for _, id := range []kafka.TopicID{c.TopicID, c.OldTopicID} {
				if !unnamed[id] {
					continue
				}
				if r.FormerTopics == nil {
					r.FormerTopics = make(map[string]string)
				}
				r.FormerTopics[id.String()] = c.Topic
			}
		}
	}
}

// distinctFormerTopics returns the entries of FormerTopics whose name belongs to no other topic in the assignments.
func distinctFormerTopics(r *api.Rebalance) map[string]string {
	distinct := maps.Clone(r.FormerTopics)
	for i := 0; i < len(r.Members) && len(distinct) > 0; i++ {
		for _, a := range []*api.Assignment{r.Members[i].Before, r.Members[i].After} {
			for key := range *cmp.Or(a, new(api.Assignment)) {
				maps.DeleteFunc(distinct, func(id, name string) bool { return key != id && name == cmp.Or(r.FormerTopics[key], key) })
			}
		}
	}
	return distinct
}

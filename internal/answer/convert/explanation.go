package convert

import (
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// NameFormerTopics fills in FormerTopics from the rebalance, and from the metadata changes that v retains.
func NameFormerTopics(e *api.Explanation, v *pipeline.View) {
	if e.Rebalance != nil {
		nameFormerTopics(e.Rebalance, v) // a peer of an earlier release has not
		e.FormerTopics = e.Rebalance.FormerTopics
	}
}

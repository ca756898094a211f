package convert

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/web/api"
)

// DeletedTopics returns an entry without groups for each topic that the changes delete, sorted by name.
func DeletedTopics(changes []whatif.Change) (all []api.DeletedTopic) {
	for i := range changes {
		if changes[i].Kind == whatif.DeleteTopic {
			all = append(all, api.DeletedTopic{Topic: changes[i].Topic, Groups: []api.UnconsumedMessages{}})
		}
	}
	sorting.Func(all, func(a, b api.DeletedTopic) int { return cmp.Compare(a.Topic, b.Topic) })
	return slices.CompactFunc(all, func(a, b api.DeletedTopic) bool { return a.Topic == b.Topic })
}

package answer

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/web/api"
)

// The groups of a loading partition are absent, so a count would understate the outage, or claim that it affects only
// new groups.
func TestOutageCountsGroupsOnlyIfAllAreKnown(t *testing.T) {
	summarize := func(c api.Completeness) *Whatif {
		outage := api.Outage{
			Kind:       string(whatif.NoCoordinator),
			Partitions: api.PartitionCount{Count: 2, First: []api.NamedPartition{{Partition: 0}, {Partition: 1}}},
		}
		return NewWhatif(&api.Whatif[api.Prediction]{
			Outages: []api.Outage{outage}, Examined: []api.Examined{{Groups: 2}}, Completeness: c,
		}, false)
	}
	const effect = " will be without a coordinator permanently: heartbeats and offset commits will fail"
	require.Equal(t, "2 groups"+effect, summarize(api.Completeness{}).Outages[0].Summary)
	loading := summarize(api.Completeness{Loading: []api.Loading{{Partition: 1}}})
	require.Equal(t, "groups"+effect, loading.Outages[0].Summary)
	require.ErrorContains(t, loading.Lacking(), "incomplete")
}

package answer

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
	"github.com/kraftside/kraftside/whatif"
)

// The groups of a loading partition are absent, so a count would understate the outage, or claim that it affects only
// new groups.
func TestOutageCountsGroupsOnlyIfAllAreKnown(t *testing.T) {
	summarize := func(c api.Completeness) *Whatif {
		outage := api.Outage{
			Kind:       whatif.NoCoordinator,
			Partitions: api.PartitionCount{Count: 2, First: []api.NamedPartition{{Partition: 0}, {Partition: 1}}},
		}
		return NewWhatif(&api.Whatif[api.Prediction]{
			Harm: api.Harm{Outages: []api.Outage{outage}}, Examined: []api.Examined{{Groups: 2}}, Completeness: c,
		}, false)
	}
	const effect = " will be without a coordinator permanently: heartbeats and offset commits will fail"
	require.Equal(t, "2 groups"+effect, summarize(api.Completeness{}).Outages[0].Summary)
	loading := summarize(api.Completeness{Loading: []api.Loading{{Partition: 1}}})
	require.Equal(t, "groups"+effect, loading.Outages[0].Summary)
	require.ErrorContains(t, loading.Lacking(), "incomplete")
}

// Lowering the replication factor can be intentional, so it changes the exit code only below min.insync.replicas.
func TestDurabilityLossIsFoundOnlyBelowMinISR(t *testing.T) {
	found := func(kind whatif.DurabilityKind) bool {
		return (&Whatif{Harm: api.Harm{DurabilityLosses: []api.DurabilityLoss{{Kind: kind}}}}).Found()
	}
	require.True(t, found(whatif.ReplicasBelowMinISR))
	require.False(t, found(whatif.FewerReplicas))
	require.False(t, found(whatif.FewerRacks))
}

func TestDeletionIsFoundUnlessLagIsKnown(t *testing.T) {
	found := func(d api.DeletedTopic) bool { return (&Whatif{DeletedTopics: []api.DeletedTopic{d}}).Found() }
	require.True(t, found(api.DeletedTopic{Groups: []api.UnconsumedMessages{{Group: "g", Problem: "consumer lag is not measured"}}}))
	require.True(t, found(api.DeletedTopic{Problem: "a sidecar is too old"}))
	require.False(t, found(api.DeletedTopic{Groups: []api.UnconsumedMessages{{Group: "g", Messages: new(int64)}}}))
	require.False(t, found(api.DeletedTopic{}))
}

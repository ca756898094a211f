package answer

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/output/display"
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
		return NewWhatif(nil, &api.Whatif[api.Prediction]{
			Harm: api.Harm{Outages: []api.Outage{outage}}, Examined: []api.Examined{{Groups: 2}}, Completeness: c,
		}, false)
	}
	const effect = " will be without a coordinator permanently: heartbeats and offset commits will fail"
	require.Equal(t, "2 groups"+effect, summarize(api.Completeness{}).Outages[0].Summary)
	loading := summarize(api.Completeness{Loading: []api.Loading{{Partition: 1}}})
	require.Equal(t, "groups"+effect, loading.Outages[0].Summary)
	require.ErrorContains(t, loading.Lacking(), "incomplete")
}

func TestOnlyAPredictionRulesOutOutages(t *testing.T) {
	covers := func(kind whatif.Kind, outages []api.Outage) bool {
		return NewWhatif([]whatif.Change{{Kind: kind}}, &api.Whatif[api.Prediction]{Harm: api.Harm{Outages: outages}}, false).coversOutages
	}
	require.True(t, covers(whatif.RestartBroker, []api.Outage{}))
	require.False(t, covers(whatif.RestartBroker, nil), "an earlier release responded")
	require.False(t, covers(whatif.Upgrade, []api.Outage{}))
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

func TestDeletionIsHarmlessOnlyIfLagIsKnown(t *testing.T) {
	for _, c := range []struct {
		api.DeletedTopic
		isFound bool
		want    string
	}{
		{api.DeletedTopic{Groups: []api.UnconsumedMessages{{Group: "g", Problem: "consumer lag is not measured"}}}, true,
			`^deleting topic t may destroy unconsumed messages:\n  g +not known: consumer lag is not measured`},
		{api.DeletedTopic{Problem: "a sidecar is too old"}, true, `^deleting topic t may destroy .*\n  groups may be missing`},
		{api.DeletedTopic{Groups: []api.UnconsumedMessages{{Group: "g", Messages: new(int64)}}}, false, `^the groups .*:\n  g +no lag`},
		{api.DeletedTopic{}, false, `^no group subscribes to topic t or has offsets in it`},
	} {
		c.Topic = "t"
		w := NewWhatif(nil, &api.Whatif[api.Prediction]{Harm: api.Harm{Outages: []api.Outage{}}, DeletedTopics: []api.DeletedTopic{c.DeletedTopic}}, false)
		text := display.NewText(&display.Output{})
		w.Text(text)
		require.Regexp(t, c.want, string(text.Bytes()))
		require.Equal(t, c.isFound, w.Found())
		require.Equal(t, !c.isFound, bytes.Contains(text.Bytes(), []byte("no outage is predicted")))
	}
}

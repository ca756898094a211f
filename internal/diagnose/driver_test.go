package diagnose

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

func TestHealthyGroupHasNoFindingsAndAllocatesNothing(t *testing.T) {
	d := healthy(newCluster(t))
	require.Zero(t, testing.AllocsPerRun(10, d.run))
	require.Zero(t, d.Report)
}

func TestRulesFollowTheirDependencies(t *testing.T) {
	symptom, rate := &rule{Kind: anyStall, Rank: 1}, &rule{Kind: "rate", Rank: 2, Needs: Backlog}
	cause, root := &rule{Kind: "cause", Rank: 3, Explains: stalls}, &rule{Kind: "root", Rank: 4, Replaces: []Kind{"cause"}}
	require.Equal(t, []*rule{root, cause, symptom, rate}, inDependencyOrder([]*rule{symptom, rate, cause, root}))
	symptom.Replaces = []Kind{"root"}
	require.Panics(t, func() { inDependencyOrder([]*rule{symptom, cause, root}) })
}

func TestOutdatedGroupGetsOnlyFindingsThatTheMetadataProves(t *testing.T) {
	d := healthy(newCluster(t))
	d.subscribe("offline")
	d.outdated, d.Coordinator = true, kafka.NoNode
	d.run()
	require.Len(t, d.Findings, 1)
	require.Equal(t, Kind("coordinatorUnavailable"), d.Findings[0].Kind)
	require.Len(t, d.Unchecked, 1)
}

func TestPolledMetadataCapsOnlyTheRulesThatNeedIt(t *testing.T) {
	d := healthy(newCluster(t))
	d.subscribe("offline")
	d.stall(0, 9, hour)
	d.polledMetadata = true
	d.run()
	got := make(map[Kind]rebalance.Confidence)
	for _, f := range d.Findings {
		got[f.Kind] = f.Confidence
	}
	require.Equal(t, map[Kind]rebalance.Confidence{"partitionsOffline": rebalance.Likely, "stuck": rebalance.Certain}, got)
}

package group

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

func TestHealthyGroupHasNoFindingsAndAllocatesNothing(t *testing.T) {
	d := healthy(newCluster(t))
	require.Zero(t, testing.AllocsPerRun(10, d.run))
	require.Zero(t, d.Report)
}

func TestOutdatedGroupGetsOnlyFindingsThatTheMetadataProves(t *testing.T) {
	d := healthy(newCluster(t))
	d.subscribe("offline")
	d.outdated, d.Coordinator = true, kafka.NoNode
	d.run()
	require.Len(t, d.Findings, 1)
	require.Equal(t, engine.Kind("coordinatorUnavailable"), d.Findings[0].Kind)
	require.Len(t, d.Unchecked, 1)
}

func TestPolledMetadataCapsOnlyTheRulesThatNeedIt(t *testing.T) {
	d := healthy(newCluster(t))
	d.subscribe("offline")
	d.stall(0, 9, hour)
	d.PolledMetadata = true
	d.run()
	got := make(map[engine.Kind]rebalance.Confidence)
	for _, f := range d.Findings {
		got[f.Kind] = f.Confidence
	}
	require.Equal(t, map[engine.Kind]rebalance.Confidence{"partitionsOffline": rebalance.Likely, "stuck": rebalance.Certain}, got)
}

// findStarved runs before the first rule that reads the backlog, and needs the findings that explain a stall in some partitions.
func TestStallsAreExplainedBeforeTheBacklogIsRead(t *testing.T) {
	for _, r := range rules.All() {
		if slices.Contains(r.Supersedes, anyStall) && r.Needs&engine.ReadsBacklog == 0 {
			require.Less(t, r.Rank, engine.BacklogRank, r.Kind)
		}
	}
}

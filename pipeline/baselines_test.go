package pipeline

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	grouprecord "github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/kafka"
)

// runHourly appends three hourly runs of group g, opens an incident for it, and records its lag.
func (c *cluster) runHourly() {
	for run := range int32(3) {
		c.now += time.Hour.Milliseconds()
		c.write(0, member("g"), epoch("g", 2*run+2, c.fresh("orders")))
		c.write(0, offset("g", 0, int64(run)),
			keyed{&grouprecord.ConsumerGroupMemberMetadataKey{GroupID: "g", MemberID: "m"}, nil}, epoch("g", 2*run+3, 0))
	}
	c.p.View().Incidents.Observe(&incident.Observation{Group: "g", At: c.now, Symptoms: []incident.Symptom{
		{Kind: "noConsumers", Severity: "critical", Problem: "progress"},
	}})
	c.p.View().LagArchive.Add("g", lagarchive.Span{From: c.now - 60_000, Until: c.now, Messages: 7})
	c.p.View().LagArchive.EndMinute()
	c.p.KeepLag()
	c.catchUp()
}

func periodOf(v *View, group string) time.Duration {
	var p baseline.Profile
	v.Baselines.Read(group, &p)
	return (time.Duration(p.Activity.Period()) * time.Millisecond).Round(time.Minute)
}

func TestBaselinesAndIncidentsSurviveARestart(t *testing.T) {
	fs := vfs.NewMem()
	st, _ := openStore(t, fs)
	c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, ClusterID: "cluster-a", Store: st})
	c.start()
	c.runHourly()
	require.Equal(t, time.Hour, periodOf(c.p.View(), "g"))
	require.NoError(t, c.p.Flush()) // as after a crash, Remember has not been called
	require.NoError(t, st.Close())

	st, _ = openStore(t, fs)
	defer st.Close()
	p, lost := New(Options{Scope: All, NodeID: kafka.NoNode, Store: st})
	require.NoError(t, lost)
	require.Equal(t, time.Hour, periodOf(p.View(), "g"))
	require.Len(t, p.View().Incidents.All(), 1)
	require.Len(t, p.View().LagArchive.Of("g"), 1)
	require.Equal(t, c.p.View().Incidents.All(), p.View().Incidents.All())
}

// In a rolling restart with empty stores, each sidecar copies from one that has itself only copied.
func TestBaselinesAndIncidentsSurviveARollingRestart(t *testing.T) {
	peer := newSidecar(t)
	peer.wait(1)
	peer.runHourly()
	for range 3 {
		c := newSidecar(t)
		c.now = peer.now
		c.wait(1000)
		c.skipTo(peer)
		require.Zero(t, periodOf(c.p.View(), "g"))
		_, _, err := peer.backfillFrom(c)
		require.NoError(t, err)
		_, _, err = c.backfillFrom(peer)
		require.NoError(t, err)
		require.Equal(t, time.Hour, periodOf(c.p.View(), "g"))
		require.Equal(t, time.Hour, periodOf(peer.p.View(), "g"), "the newer sidecar overwrites nothing")
		require.Len(t, c.p.View().Incidents.AllOpen(), 1)
		require.Len(t, c.p.View().LagArchive.Of("g"), 1)
		peer = c
	}
}

func TestBaselineIsDeletedWithItsGroup(t *testing.T) {
	c := newSidecar(t)
	c.rejoin("g", 1)
	require.NotNil(t, c.p.View().Baselines.Row("g"))
	c.write(0, keyed{&grouprecord.GroupMetadataKey{Group: "g"}, nil})
	require.Nil(t, c.p.View().Baselines.Row("g"))
}

package pipeline

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// imageOf applies metadata records to an image.
func imageOf(t *testing.T, base *image.MetadataImage, second int64, lines ...string) (*image.MetadataImage, *delta.Delta) {
	d := delta.New(base)
	for _, line := range lines {
		m, err := delta.ParseRecord(line)
		require.NoError(t, err)
		require.NoError(t, d.Replay(m))
	}
	return d.Apply(image.Provenance{Offset: base.Provenance().Offset + 1, Epoch: 1, AppendTime: second * 1000}), d
}

// put replays records that a coordinator wrote at the given time.
func (l *groupLog) put(t *testing.T, second int64, records ...keyed) {
	for i := range records {
		key, value := records[i].encode(t)
		l.Replay(&groups.Record{Offset: l.at.Offset, Timestamp: second * 1000, ProducerID: -1, Key: key, Value: value})
		l.at.Offset++
	}
}

// newVerdictsFixture returns a verdicts instance and a partition containing group g, whose stored hash is the current
// hash for topic orders.
func newVerdictsFixture(t *testing.T) (*verdicts, map[int32]*groupLog) {
	m, _ := imageOf(t, image.Empty(), 1, broker(1, "a"), topic(1, "orders"), partition(1, 0, "[1]", 1),
		topic(9, kafka.OffsetsTopic), partition(9, 0, "[1]", 1))
	v := newVerdicts(history.NewPast(m, history.DefaultPast), newViewBuilder())
	for number, p := range offsetsPartitions(m) {
		_, elected := v.elect(number, p, m.Provenance())
		require.True(t, elected)
	}
	v.cache.Subscribe("orders")
	l := emptyLog(0)
	l.at.Offset = 0
	l.put(t, 2, member("g"), epoch("g", 2, v.cache.GroupHash(slices.Values([]string{"orders"}))))
	l.phase = loaded
	return v, map[int32]*groupLog{0: l}
}

// assessed reassesses the groups of l and returns the view's entry for group g.
func (v *verdicts) assessed(logs map[int32]*groupLog, l *groupLog) *Group {
	v.markLog(l)
	v.assess(logs, time.Unix(10, 0))
	g, _ := v.viewBuilder.index.Get("g")
	return g
}

// The group state that readers see depends on the loading phase of the group's partition.
func TestVerdictsShowByPhase(t *testing.T) {
	v, logs := newVerdictsFixture(t)
	l := logs[0]
	l.phase = loadingFresh
	require.Nil(t, v.assessed(logs, l))
	l.phase = loaded
	shown := v.assessed(logs, l)
	require.Equal(t, topichash.Match, shown.Answer.Verdict)
	require.Equal(t, kafka.NodeID(1), shown.Coordinator)

	v.viewBuilder.changed = false
	require.Same(t, shown, v.assessed(logs, l))
	require.False(t, v.viewBuilder.changed, "the view is unchanged")

	again := emptyLog(0)
	again.replace(l, time.Unix(10, 0))
	logs[0] = again
	require.Same(t, shown, v.assessed(logs, again), "the new log does not contain the group yet")
	v.markLog(again)
	again.phase = loaded
	require.Nil(t, v.assessed(logs, again), "the group no longer exists")
	require.Zero(t, v.viewBuilder.groups.Len())
}

// A group is marked for reassessment when one of its topics changes, and on every tick while its verdict depends on the
// time.
func TestVerdictsWait(t *testing.T) {
	v, logs := newVerdictsFixture(t)
	verdict := func(second int64) topichash.Verdict {
		v.assess(logs, time.Unix(second, 0))
		g, _ := v.viewBuilder.index.Get("g")
		return g.Answer.Verdict
	}
	v.markLog(logs[0])
	require.Equal(t, topichash.Match, verdict(10))
	require.Empty(t, v.waiting)

	_, d := imageOf(t, v.cache.Image(), 20, partition(1, 1, "[1]", 1))
	v.cache.OnMetadataUpdate(d)
	require.Equal(t, topichash.Match, verdict(20), "the group was not marked for reassessment")
	v.markSubscribers(logs[0], "payments")
	require.Empty(t, v.dirty)
	v.markSubscribers(logs[0], "orders")
	require.Equal(t, topichash.Pending, verdict(20))
	require.Len(t, v.waiting, 1)
	v.markWaiting()
	require.Equal(t, topichash.Stale, verdict(100))
	require.Empty(t, v.waiting)
}

// Dropping a partition does not remove a group that now belongs to another partition.
func TestVerdictsOfTwoPartitions(t *testing.T) {
	v, logs := newVerdictsFixture(t)
	old := logs[0]
	require.Equal(t, int32(0), v.assessed(logs, old).Partition)
	l := emptyLog(1)
	l.at.Offset = 0
	l.put(t, 3, member("g"))
	l.phase = loaded
	logs[1] = l
	require.Equal(t, int32(1), v.assessed(logs, l).Partition)
	delete(logs, 0)
	require.Equal(t, int32(1), v.assessed(logs, old).Partition)
}

// No verdict reads the hashes of a group that is still loading, so a metadata backlog costs none.
func TestLoadingGroupsNeedNoHashes(t *testing.T) {
	c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode})
	c.start()
	c.append(0, member("g"))
	for number := 2; number < 22; number++ {
		c.apply(partition(1, number, "[1,2]", 1))
	}
	c.apply(broker(1, "rack-7"))
	lastChange := c.metadata - 1
	c.apply(change(1, 0, `"isr":[2],"leader":2`))
	require.Zero(t, c.p.Stats().Cache.Misses)
	_, known := c.p.View().TopicHashed("orders")
	require.False(t, known)

	c.reach(0, c.offsets[0])
	require.EqualValues(t, 2, c.p.Stats().Cache.Misses, "the current hash, and the one that it replaced")
	origin, known := c.p.View().TopicHashed("orders")
	require.True(t, known)
	require.Equal(t, lastChange, origin.Offset)
}

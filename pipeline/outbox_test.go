package pipeline

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	grouprecord "github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
)

// outboxed returns a cluster with a store and with exports enabled.
func outboxed(t testing.TB, e Exports, fs vfs.FS) *cluster {
	st, _ := openStore(t, fs)
	c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, ClusterID: "cluster-a", Store: st, Exports: &e})
	return c
}

func memberNamed(group, id string) keyed {
	m := member(group)
	m.key.(*grouprecord.ConsumerGroupMemberMetadataKey).MemberID = id
	return m
}

func target(group string, epoch int32) keyed {
	return keyed{&grouprecord.ConsumerGroupTargetAssignmentMetadataKey{GroupID: group},
		&grouprecord.ConsumerGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch}}
}

// reached returns a record showing that a member has reached its target assignment.
func reached(group, id string, epoch int32) keyed {
	return keyed{&grouprecord.ConsumerGroupCurrentMemberAssignmentKey{GroupID: group, MemberID: id},
		&grouprecord.ConsumerGroupCurrentMemberAssignmentValue{MemberEpoch: epoch}}
}

// A slow rebalance is exported twice: first as a snapshot that stays unchanged until it is sent, and again when the
// rebalance ends. Unsent exports are still pending after a restart.
func TestOutbox(t *testing.T) {
	fs := vfs.NewMem()
	c := outboxed(t, Exports{SlowAfter: time.Minute}, fs)
	c.start()
	require.NoError(t, c.p.Flush())
	c.write(0, member("g"), epoch("g", 2, c.fresh("orders")))
	require.Empty(t, c.p.Pending(10), "the rebalance is not durable yet")
	require.NoError(t, c.p.Flush())
	require.Empty(t, c.p.Pending(10), "the rebalance may still end soon")
	c.wait(61)
	require.Empty(t, c.p.Pending(10), "the export snapshot is not durable yet")
	require.NoError(t, c.p.Flush())
	list := c.p.Pending(10)
	require.Len(t, list, 1)
	require.True(t, list[0].Incomplete && !list[0].Completion && list[0].Rebalance.Settled)

	c.write(0, epoch("g", 3, c.fresh("orders"))) // before the previous rebalance ends
	require.NoError(t, c.p.Flush())
	require.Equal(t, list, c.p.Pending(10), "the export does not change until it is sent")
	require.NoError(t, c.p.Sent(list))
	list = c.p.Pending(10)
	require.Len(t, list, 1)
	require.True(t, list[0].Completion && !list[0].Incomplete)
	require.Equal(t, int32(3), list[0].Rebalance.SupersededBy)
	require.NoError(t, c.p.Flush())
	require.NoError(t, c.p.state.Store.Close())

	again := outboxed(t, Exports{SlowAfter: time.Minute}, fs)
	require.Equal(t, list, again.p.Pending(10), "the export was not sent")
	require.NoError(t, again.p.Sent(list))
	require.NoError(t, again.p.Flush())
	require.Empty(t, again.p.Pending(10), "the second rebalance has just begun")
	again.offsets = c.offsets
	again.reach(0, c.offsets[0])
	again.wait(200)
	second := pending(t, again.p)
	require.Len(t, second, 1)
	require.Equal(t, int32(3), second[0].Rebalance.Epoch)
	require.NoError(t, again.p.state.Store.Close())
}

// crash simulates a crash, and starts a new sidecar from the durable state.
func (c *cluster) crash(fs *vfs.MemFS) (*cluster, *vfs.MemFS) {
	clone := fs.CrashClone(vfs.CrashCloneCfg{})
	require.NoError(c.t, c.p.state.Store.Close())
	again := outboxed(c.t, *c.p.state.Exports, clone)
	again.offsets, again.metadata, again.now = c.offsets, c.metadata, c.now
	return again, clone
}

// After a crash, the same snapshot is exported again even if the rebalance has since progressed or completed, because a
// backend may already have received it.
func TestOutboxAfterCrash(t *testing.T) {
	fs := vfs.NewCrashableMem()
	c := outboxed(t, Exports{SlowAfter: time.Minute}, fs)
	c.start()
	c.write(0, member("g"), memberNamed("g", "n"), epoch("g", 2, c.fresh("orders")), target("g", 2))
	require.NoError(t, c.p.Flush())
	c.wait(61)
	exported := pending(t, c.p)
	require.Len(t, exported, 1)
	require.True(t, exported[0].Incomplete)

	c.write(0, reached("g", "m", 2))
	require.NoError(t, c.p.Flush())
	require.NotZero(t, c.p.View().Rebalances("g")[0].Members[0].ReconciledAt)
	require.Equal(t, exported, c.p.Pending(10))
	c, fs = c.crash(fs)
	require.NotZero(t, c.p.View().Rebalances("g")[0].Members[0].ReconciledAt)
	require.Equal(t, exported, c.p.Pending(10))

	c.write(0, reached("g", "n", 2))
	require.NoError(t, c.p.Flush())
	require.False(t, c.p.View().Rebalances("g")[0].Open())
	c, fs = c.crash(fs)
	require.Equal(t, exported, c.p.Pending(10), "the rebalance has ended")
	require.NoError(t, c.p.Sent(exported))
	completion := c.p.Pending(10)
	require.Len(t, completion, 1)
	require.True(t, completion[0].Completion)

	c, fs = c.crash(fs)
	require.Equal(t, exported, c.p.Pending(10), "the sent marker was not durable")
	require.NoError(t, c.p.Sent(exported))
	require.NoError(t, c.p.Flush())
	c, _ = c.crash(fs)
	require.Equal(t, completion, c.p.Pending(10))
	require.NoError(t, c.p.state.Store.Close())
}

// After downtime, a sidecar catches up before it decides that a rebalance is slow, because the rebalance may have ended
// long ago.
func TestOutboxCatchesUpFirst(t *testing.T) {
	fs := vfs.NewCrashableMem()
	c := outboxed(t, Exports{SlowAfter: time.Minute}, fs)
	c.start()
	c.write(0, member("g"), epoch("g", 2, c.fresh("orders")), target("g", 2))
	require.NoError(t, c.p.Flush())
	c, _ = c.crash(fs)
	c.wait(600)
	require.Empty(t, pending(t, c.p), "nothing has been read yet")
	end := c.offsets[0] + 1
	c.reach(0, end)
	c.wait(1)
	require.Empty(t, pending(t, c.p), "more records remain to be read")
	c.append(0, reached("g", "m", 2))
	c.reach(0, end)
	list := pending(t, c.p)
	require.Len(t, list, 1)
	require.False(t, list[0].Incomplete || list[0].Completion)
	require.NoError(t, c.p.state.Store.Close())
}

// A corrupt outbox row causes the store to be set aside, but does not stop the sidecar.
func TestOutboxCorruptRow(t *testing.T) {
	fs := vfs.NewMem()
	c := outboxed(t, Exports{SlowAfter: time.Minute}, fs)
	c.start()
	c.write(0, member("g"), epoch("g", 2, c.fresh("orders")))
	r := c.p.state.outbox.due[0]
	c.p.state.Store.Export(r.ExportKey, store.ExportRow{State: store.ExportOpen, Open: []byte("no")})
	require.NoError(t, c.p.Flush())
	require.NoError(t, c.p.state.Store.Close())
	st, _ := openStore(t, fs)
	_, err := New(Options{Scope: All, NodeID: kafka.NoNode, ClusterID: "cluster-a", Store: st, Exports: &Exports{}})
	require.ErrorAs(t, err, new(*store.Warning))
	require.NoError(t, st.Close())
}

// If the outbox is never drained, dropped rebalances are still removed from it and from the store.
func TestOutboxIsBounded(t *testing.T) {
	c := outboxed(t, Exports{}, vfs.NewMem())
	c.start()
	c.write(0, member("quiet"), epoch("quiet", 2, c.fresh("orders")), target("quiet", 2), reached("quiet", "m", 2))
	most := 0
	for i := range int32(400) {
		c.write(0, member("g"), epoch("g", 2+i, c.fresh("orders")))
		if i%10 == 9 {
			require.NoError(t, c.p.Flush())
			require.Equal(t, "quiet", c.p.Pending(1)[0].Rebalance.Group)
		}
		most = max(most, len(c.p.state.outbox.due))
	}
	kept := 1 + rebalance.DefaultLimits.PerGroup
	require.Less(t, most, 2*kept+sweepEach+10)
	require.NoError(t, c.p.Flush())
	rows, err := c.p.state.Store.LoadExports(0)
	require.NoError(t, err)
	require.LessOrEqual(t, len(rows), most)
	require.NoError(t, c.p.state.Store.Close())
}

// A rebalance is not exported if it is too old when first seen, or if another sidecar is responsible for it.
func TestOutboxSkipsOldAndForeignRebalances(t *testing.T) {
	for name, o := range map[string]Options{
		"old":    {Scope: All, NodeID: kafka.NoNode, Exports: &Exports{MaxAge: time.Second}},
		"others": {Scope: Local, NodeID: 7, Exports: &Exports{}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, o)
			c.start()
			c.p.Tick(time.UnixMilli(c.now).Add(time.Hour))
			c.write(0, member("g"), epoch("g", 2, c.fresh("orders")))
			c.wait(60)
			require.Len(t, c.p.View().Rebalances("g"), 1)
			require.Empty(t, c.p.Pending(10))
		})
	}
}

// TestOutboxOfOpenAndClosed tests the outbox without a pipeline. An open rebalance is exported as a snapshot once it is
// slow, and again when it ends. Other rebalances wait only for their own end.
func TestOutboxOfOpenAndClosed(t *testing.T) {
	o := outbox{notifier: newNotifier(&Options{}, rebalance.New(image.Empty(), rebalance.Options{}), newViewBuilder())}
	at := func(offset kafka.Offset, completedAt int64) *rebalance.Rebalance {
		return &rebalance.Rebalance{
			ID: rebalance.ID{ClusterID: "cluster-a", Offset: offset}, Group: "g", Settled: true, CompletedAt: completedAt,
		}
	}
	open, closed := at(1, 0), at(2, 50)
	o.add(open)
	o.add(closed)
	slow := false
	pending := func() []Export { return o.pending(10, func(*rebalance.Rebalance) bool { return slow }) }
	require.Empty(t, pending(), "the rebalances have not been published yet")

	o.notifier.viewBuilder.setRebalances("g", []*rebalance.Rebalance{closed, open})
	require.Equal(t, []Export{{Rebalance: closed}}, pending())
	slow = true
	require.Equal(t, []Export{{Rebalance: open, Incomplete: true}, {Rebalance: closed}}, pending())
	ended := at(1, 70)
	o.notifier.viewBuilder.setRebalances("g", []*rebalance.Rebalance{closed, ended})
	require.Equal(t, []Export{{Rebalance: open, Incomplete: true}, {Rebalance: closed}}, pending(), "the export was not sent")

	for _, e := range pending() {
		o.sent(&e)
	}
	require.Equal(t, []Export{{Rebalance: ended, Completion: true}}, pending())
	o.sent(&pending()[0])
	require.Empty(t, o.due)
}

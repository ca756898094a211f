package pipeline

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	grouprecord "github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/rebalance"
)

// newSidecar returns a sidecar that exports rebalances and has read the cluster's metadata.
func newSidecar(t *testing.T) *cluster {
	c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, ClusterID: "cluster-a", Exports: &Exports{SlowAfter: time.Hour}})
	c.start()
	require.NoError(t, c.p.GroupsSink().Assigned(offsetslog.Assignment{Known: true, Partitions: []int32{0}}))
	return c
}

// rejoin appends a generation of a classic group, which is a rebalance that has already ended.
func (c *cluster) rejoin(group string, generation int32) {
	c.write(0, keyed{&grouprecord.GroupMetadataKey{Group: group},
		&grouprecord.GroupMetadataValue{ProtocolType: "consumer", Generation: generation}})
}

// catchUp settles all causes, and marks the metadata as current.
func (c *cluster) catchUp() {
	c.wait(10)
	c.apply(`NoOpRecord {}`)
	require.NoError(c.t, c.p.MetadataSink().Progress(metadatalog.Progress{
		HighWatermark: c.metadata, Delivered: metadatalog.Position{Offset: c.metadata, Epoch: 1},
	}))
}

// skipTo makes the records that peer has read in partition 0 look compacted away, and appends one commit to both.
func (c *cluster) skipTo(peer *cluster) {
	c.offsets[0], c.now = peer.offsets[0], peer.now
	for _, s := range []*cluster{c, peer} {
		s.write(0, offset("g", 0, 5))
		s.catchUp()
	}
}

func (c *cluster) backfillFrom(peer *cluster) (copied, pages int, err error) {
	copied, err = c.p.Backfill([]int32{0}, func(request []byte) ([]byte, error) {
		pages++
		return peer.p.ServeBackfill(1, request, time.UnixMilli(peer.now))
	})
	return copied, pages, err
}

func TestBackfillPages(t *testing.T) {
	peer, c := newSidecar(t), newSidecar(t)
	for i := range 100 {
		peer.rejoin(fmt.Sprint(i, strings.Repeat("g", 30_000)), 1)
	}
	c.skipTo(peer)
	require.Positive(t, c.p.View().Partitions[0].CompleteSince)
	copied, pages, err := c.backfillFrom(peer)
	require.NoError(t, err)
	require.Equal(t, 100, copied)
	require.Equal(t, 3, pages)
	require.Zero(t, c.p.View().Partitions[0].CompleteSince)
	require.Empty(t, c.p.Pending(10), "copies are not exported")
}

func TestBackfillOffsetEvents(t *testing.T) {
	peer, c := newSidecar(t), newSidecar(t)
	peer.write(0, offset("g", 0, 9))
	peer.write(0, offset("g", 0, 2))
	c.skipTo(peer)
	require.Empty(t, c.p.View().OffsetEvents(0))
	_, _, err := c.backfillFrom(peer)
	require.NoError(t, err)
	require.Len(t, c.p.View().OffsetEvents(0)["g"], 1)
	require.Equal(t, peer.p.View().OffsetEvents(0), c.p.View().OffsetEvents(0))
}

// A sidecar that reads a busy partition from disk never catches up with its peers.
func TestBackfillWhileBehind(t *testing.T) {
	peer, c := newSidecar(t), newSidecar(t)
	peer.rejoin("g", 1)
	c.skipTo(peer)
	peer.rejoin("g", 2)
	peer.catchUp()
	copied, _, err := c.backfillFrom(peer)
	require.NoError(t, err)
	require.Equal(t, 1, copied)
	require.Len(t, c.p.View().Rebalances("g"), 1, "the sidecar will read generation 2 itself")
	require.EqualValues(t, 1, c.p.View().Rebalances("g")[0].Epoch)
	require.Zero(t, c.p.View().Partitions[0].CompleteSince)
}

// A sidecar must read the end of an open rebalance itself, or it would never export that rebalance.
func TestBackfillDefersOpenRebalances(t *testing.T) {
	peer, c := newSidecar(t), newSidecar(t)
	peer.rejoin("missed", 1)
	c.skipTo(peer)
	for _, s := range []*cluster{peer, c} {
		s.write(0, member("open"), epoch("open", 2, s.fresh("orders")), target("open", 2), reached("open", "m", 2))
		s.write(0, memberNamed("open", "n"), epoch("open", 3, s.fresh("orders")), target("open", 3), reached("open", "n", 3))
		s.catchUp()
	}
	peer.write(0, reached("open", "m", 3))
	peer.catchUp()
	require.False(t, peer.p.View().Rebalances("open")[0].Open())

	_, _, err := c.backfillFrom(peer)
	require.ErrorIs(t, err, errPeerAhead)
	require.True(t, c.p.View().Rebalances("open")[0].Open())
	require.Len(t, c.p.View().Rebalances("missed"), 1)
	require.Positive(t, c.p.View().Partitions[0].CompleteSince)

	c.write(0, reached("open", "m", 3))
	_, _, err = c.backfillFrom(peer)
	require.NoError(t, err)
	require.Len(t, c.p.Pending(10), 1)
	require.Zero(t, c.p.View().Partitions[0].CompleteSince)
}

// A sidecar that loses its store rereads rebalances that it has already exported. Its peers remember how far it got.
func TestBackfillSkipsEarlierExports(t *testing.T) {
	peer, old, fresh := newSidecar(t), newSidecar(t), newSidecar(t)
	for generation := int32(1); generation <= 2; generation++ {
		require.NoError(t, old.p.Sent(old.p.Pending(10)))
		for _, c := range []*cluster{peer, old} {
			c.rejoin("g", generation)
			c.catchUp()
		}
		fresh.rejoin("g", generation)
		fresh.now = old.now
	}
	fresh.catchUp()
	_, _, err := old.backfillFrom(peer)
	require.NoError(t, err)
	require.Len(t, old.p.Pending(10), 1)

	require.Len(t, fresh.p.Pending(10), 2)
	_, _, err = fresh.backfillFrom(peer)
	require.NoError(t, err)
	require.Equal(t, old.p.Pending(10), fresh.p.Pending(10), "only the unsent rebalance is left")

	old.p.state.skipExported(old.now)
	require.Len(t, old.p.Pending(10), 1, "a process does not skip what happened while it was running")
}

func TestBackfillKeepsRetriesIdentical(t *testing.T) {
	peer, c := newSidecar(t), newSidecar(t)
	peer.rejoin("g", 1)
	c.rejoin("g", 1)
	c.skipTo(peer)
	peer.p.View().Rebalances("g")[0].SeenAt = 1 // an observation that c lacks
	first := c.p.Pending(10)
	require.Len(t, first, 1)
	for sent := range 2 {
		copied, _, err := c.backfillFrom(peer)
		require.NoError(t, err)
		require.Equal(t, sent, copied)
		require.NoError(t, c.p.Sent(first))
	}
}

// A peer with a longer retention must not make a sidecar copy and drop the same rebalances in every round.
func TestBackfillRespectsRetention(t *testing.T) {
	peer, c := newSidecar(t), newSidecar(t)
	c.p.state.explainer.Limits.Rebalances = 3
	for i := range 10 {
		peer.rejoin(fmt.Sprint(i), 1)
	}
	c.skipTo(peer)
	_, _, err := c.backfillFrom(peer)
	require.NoError(t, err)
	kept := slices.Collect(c.p.View().AllRebalances())
	require.Len(t, kept, 3)
	require.Equal(t, "7", kept[0].Group)
	require.Equal(t, peer.p.View().Rebalances("6")[0].StartedAt+1, c.p.View().Partitions[0].CompleteSince)
	copied, _, err := c.backfillFrom(peer)
	require.NoError(t, err)
	require.Zero(t, copied)
}

// FuzzBackfill checks that no message from a peer causes a panic or an endless exchange.
func FuzzBackfill(f *testing.F) {
	ended := &rebalance.Rebalance{Group: "g", Epoch: 1, CompletedAt: 1, Settled: true, Causes: make([]rebalance.Cause, 1)}
	f.Add(rowvalue.Encode(&backfillResponse{Partitions: map[int32]*partitionCopy{
		0: {Rebalances: map[kafka.Offset][]byte{0: ended.Encode()}, More: true}, 1: nil,
	}}))
	f.Add(rowvalue.Encode(&backfillRequest{ChangesBelow: 9, Partitions: map[int32]*inventory{
		0: {TopicID: topicID(9), Below: 9}, 1: nil,
	}}))
	f.Fuzz(func(t *testing.T, message []byte) {
		c, pages := newSidecar(t), 0
		c.rejoin("g", 1)
		c.catchUp()
		_, _ = c.p.ServeBackfill(1, message, time.UnixMilli(c.now))
		_, _ = c.p.Backfill([]int32{0}, func([]byte) ([]byte, error) {
			pages++
			require.LessOrEqual(t, pages, 3)
			return message, nil
		})
	})
}

package demo

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// Every epoch bump in the recording must be explained, and causes that the records prove must be reported as certain.
func TestEveryRebalance(t *testing.T) {
	sampling.Skip(t)
	settled := make(map[rebalance.ID]*rebalance.Rebalance)
	p, err := New(open(t), Options{})
	require.NoError(t, err)
	s, err := p.Play(t.Context())
	require.NoError(t, err)
	for g := range p.View().GroupsFrom("") {
		for _, r := range p.View().Rebalances(g.ID) {
			settled[r.ID] = r
			require.True(t, r.Explained(), "%+v", r)
			for _, c := range r.Causes {
				proven := r.Type != groups.Classic && c.Kind != rebalance.MemberLeft
				require.Equal(t, proven, c.Confidence == rebalance.Certain, "%s epoch %d: %+v", r.Group, r.Epoch, c)
				require.NotEmpty(t, c.Evidence)
			}
		}
	}
	require.Len(t, settled, s.RebalancesExplained)
	require.NoError(t, p.Close())
}

// The explanations do not depend on which log is read first.
func TestInterleavings(t *testing.T) {
	r := open(t)
	want := explained(t, r, r.cluster.Batches)
	require.NotEmpty(t, want)
	var metadataLog, offsets []recording.Batch
	for _, e := range r.cluster.Batches {
		if e.Partition == recording.Metadata {
			metadataLog = append(metadataLog, e)
		} else {
			offsets = append(offsets, e)
		}
	}
	require.Equal(t, want, explained(t, r, append(append([]recording.Batch(nil), offsets...), metadataLog...)), "groups first")
	require.Equal(t, want, explained(t, r, append(append([]recording.Batch(nil), metadataLog...), offsets...)), "metadata first")
	random := rand.New(rand.NewPCG(1, 2))
	for range 5 {
		var mixed []recording.Batch
		m, o := metadataLog, offsets
		for len(m)+len(o) > 0 {
			from := &m
			if len(m) == 0 || len(o) > 0 && random.IntN(2) == 0 {
				from = &o
			}
			n := min(len(*from), 1+random.IntN(20))
			mixed, *from = append(mixed, (*from)[:n]...), (*from)[n:]
		}
		require.Equal(t, want, explained(t, r, mixed))
	}
}

// explained returns the rebalances of all groups after replaying batches in a given order.
func explained(t *testing.T, r *Recording, events []recording.Batch) (all []rebalance.Rebalance) {
	p, err := pipeline.New(pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
	require.NoError(t, err)
	for _, number := range r.cluster.Partitions() {
		require.NoError(t, p.GroupsSink().Start(offsetslog.Start{Partition: number, Reason: offsetslog.Fresh}))
	}
	decoder := new(recordbatch.Decoder)
	for i := range events {
		if e := &events[i]; e.Partition == recording.Metadata {
			require.NoError(t, p.MetadataSink().Append(&e.Batch))
		} else {
			b := offsetslog.NewBatch(e.Partition, &e.Batch, decoder)
			require.NoError(t, p.GroupsSink().Append(b))
			require.NoError(t, b.Err())
		}
	}
	p.Tick(time.UnixMilli(1)) // publishes what was read from partitions that are still loading
	for _, h := range r.Hashes {
		for _, one := range p.View().Rebalances(h.Group) {
			all = append(all, *one)
		}
	}
	return all
}

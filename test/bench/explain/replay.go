package main

import (
	"context"
	"path/filepath"
	"runtime"
	"time"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/test/bench/process"
)

// replayed is the result of a replay.
type replayed struct {
	cpu        time.Duration // user plus system time of the process
	records    int64         // of __consumer_offsets
	anomalies  int64
	rebalances int
	explained  int // rebalances that have a cause
}

// replay runs both logs through a pipeline without a store, in the same order as the offline commands. If explain is
// false, rebalances are not explained.
func replay(ctx context.Context, dir string, explain bool) (r replayed, err error) {
	newest := make(map[kafka.Offset]*rebalance.Rebalance)
	p, err := pipeline.New(pipeline.Options{
		Scope: pipeline.All, NodeID: kafka.NoNode,
		OnRebalance: func(r *rebalance.Rebalance) { newest[r.ID.Offset] = r },
	})
	if err == nil && !explain {
		err = markRead(p.GroupsSink())
	}
	if err != nil {
		return r, err
	}
	runtime.GC()
	before := process.OwnCPU()
	if err := offsetslog.ReadFiles(ctx, []string{filepath.Join(dir, offsetsPartition)}, p.GroupsSink()); err != nil {
		return r, err
	}
	if err := metadatalog.ReadDir(filepath.Join(dir, metadataPartition), kafka.UnknownOffset, p.MetadataSink()); err != nil {
		return r, err
	}
	p.Finish()
	r.cpu = process.OwnCPU() - before
	r.records = p.Stats().GroupRecords
	for _, partition := range p.View().Partitions {
		for _, n := range partition.Anomalies.Counts {
			r.anomalies += n
		}
	}
	for _, n := range newest {
		r.rebalances++
		if n.Explained() {
			r.explained++
		}
	}
	return r, nil
}

// beyond is an offset past every generated record.
const beyond = 1 << 30

// markRead makes the pipeline believe that it has read the partition up to beyond and found it empty. The partition is
// still read from the start, as after the store has stopped, but the records below beyond are replayed without being
// passed to the explainer.
func markRead(sink offsetslog.Sink) error {
	raw, err := recordbatch.Append(nil, recordbatch.Header{LastOffsetDelta: beyond, ProducerID: -1}, nil)
	if err != nil {
		return err
	}
	batch, _, err := recordbatch.Split(raw)
	if err != nil {
		return err
	}
	if err := sink.Start(offsetslog.Start{Reason: offsetslog.Fresh}); err != nil {
		return err
	}
	return sink.Append(offsetslog.NewBatch(0, &batch, new(recordbatch.Decoder)))
}

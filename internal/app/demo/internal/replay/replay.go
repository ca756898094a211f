// Package replay plays a recording through a pipeline and a lag tracker, for the demo and for tests.
package replay

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
)

// roundInterval is the time between the lag tracker's polling rounds in milliseconds, which is the default lag.interval.
const roundInterval = 2000

// Replay drives a pipeline and a lag tracker on a recording's clock, as the sources and timers of a live sidecar would.
// The caller sets the pace, by alternating Tick and Append. Now is safe for concurrent use; the other methods are not.
type Replay struct {
	Pipeline *pipeline.Pipeline
	Lag      *lag.Tracker

	recording *recording.Recording
	clusterID string
	store     *store.Store
	brokers   *brokers
	decoder   recordbatch.Decoder
	now       atomic.Int64 // Unix milliseconds
	roundAt   int64        // when the last polling round ran
	played    int          // the number of batches that PlayTo has appended
	started   bool         // __consumer_offsets exists
}

// New returns a Replay of r whose clock is at start. Its pipeline has the options o, which must include a store, and
// covers the whole cluster.
func New(r *recording.Recording, clusterID string, start time.Time, o pipeline.Options) (*Replay, error) {
	o.NodeID, o.Scope = kafka.NoNode, pipeline.All
	if r.Has(recording.Signals) {
		o.Readings = readings.NewRegistry(kafka.NoNode)
	}
	if r.Has(recording.Traffic) {
		o.Traffic = traffic.NewRegistry()
	}
	p, err := pipeline.New(o)
	if err != nil {
		return nil, err
	}
	replay := &Replay{Pipeline: p, recording: r, clusterID: clusterID, store: o.Store, brokers: newBrokers(r.Responses)}
	replay.now.Store(start.UnixMilli())
	replay.Lag = lag.New(lag.Options{
		Pipeline: p, Source: replay.brokers.answer, ShareOffsets: replay.brokers.shareOffsets, Now: replay.Now,
	})
	return replay, nil
}

// Now returns the time on the recording's clock.
func (r *Replay) Now() time.Time { return time.UnixMilli(r.now.Load()) }

// Snapshots returns the recorded states of Kubernetes, oldest first.
func (r *Replay) Snapshots() []recording.Snapshot { return r.recording.Snapshots }

// Tick moves the clock forward to now, and runs a polling round of the lag tracker and the diagnosis if one is due.
func (r *Replay) Tick(ctx context.Context, now time.Time) error {
	at := now.UnixMilli()
	r.now.Store(at)
	if err := r.brokers.advance(at, r.Pipeline); err != nil {
		return fmt.Errorf("%s: %w", recording.ResponsesFile, err)
	}
	r.Pipeline.Tick(now)
	if at-r.roundAt >= roundInterval {
		r.roundAt = at
		r.Lag.Round(ctx)
		diagnose.NewChecker(r.Pipeline.View(), now, r.Pipeline.AppendOffsets, r.Lag).WithReuse().UpdateIncidents(nil)
	}
	return nil
}

// PlayTo alternates Append and Tick up to a time in Unix milliseconds. It cannot follow a direct call of Append.
func (r *Replay) PlayTo(ctx context.Context, until int64) error {
	const tick = 250 // milliseconds
	for now, batches := r.now.Load(), r.recording.Batches; now < until; {
		now = min(now+tick, until)
		for ; r.played < len(batches) && batches[r.played].At <= now; r.played++ {
			if err := r.Append(&batches[r.played]); err != nil {
				return err
			}
		}
		// A rebalance is only published once it is durable. Flushing keeps the result independent of disk speed.
		if err := errors.Join(r.Confirm(), r.Pipeline.Flush(), r.Tick(ctx, time.UnixMilli(now))); err != nil {
			return err
		}
	}
	return r.Pipeline.Flush()
}

// Append feeds the next batch of one log to the pipeline, and reports that the log is caught up.
func (r *Replay) Append(b *recording.Batch) error {
	if b.Partition == recording.Metadata {
		return r.appendMetadata(&b.Batch)
	}
	decoded := offsetslog.NewBatch(b.Partition, &b.Batch, &r.decoder)
	if err := r.Pipeline.GroupsSink().Append(decoded); err != nil {
		return err
	}
	if err := decoded.Err(); err != nil {
		return fmt.Errorf("partition %d of %s: %w", b.Partition, kafka.OffsetsTopic, err)
	}
	return r.progress(b.Partition, decoded.Next, decoded.Epoch)
}

func (r *Replay) appendMetadata(b *recordbatch.Batch) error {
	sink := r.Pipeline.MetadataSink()
	if err := sink.Append(b); err != nil {
		return err
	}
	at := metadatalog.Position{Offset: b.NextOffset(), Epoch: b.LeaderEpoch}
	err := sink.Progress(metadatalog.Progress{
		Leader: kafka.NoNode, LeaderEpoch: at.Epoch, HighWatermark: at.Offset, Delivered: at, EndOffset: at.Offset,
	})
	if err != nil || r.started {
		return err
	}
	if topic, ok := r.Pipeline.View().Image.Topics().ByName(kafka.OffsetsTopic); ok {
		r.started = true
		return r.startGroups(topic.ID(), topic.NumPartitions())
	}
	return nil
}

// startGroups starts following the partitions of __consumer_offsets once the topic has been created.
func (r *Replay) startGroups(id kafka.TopicID, count int) error {
	sink, partitions := r.Pipeline.GroupsSink(), make([]int32, count) // a recording omits those without records
	for i := range partitions {
		partitions[i] = int32(i)
	}
	if err := sink.Assigned(offsetslog.Assignment{Known: true, Partitions: partitions}); err != nil {
		return err
	}
	for _, number := range partitions {
		sink.Resume(number)
		err := sink.Start(offsetslog.Start{Partition: number, TopicID: id, Reason: offsetslog.Fresh})
		if err == nil {
			err = r.progress(number, 0, kafka.UnknownEpoch)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// progress reports to the pipeline that a partition is caught up.
func (r *Replay) progress(partition int32, next kafka.Offset, epoch kafka.Epoch) error {
	return r.Pipeline.GroupsSink().Progress(offsetslog.Progress{
		Partition: partition, Leader: kafka.NoNode, LeaderEpoch: epoch, Next: next, Epoch: epoch, End: next,
	})
}

// Confirm reports to the pipeline that all partitions are still caught up, as an empty fetch response does.
func (r *Replay) Confirm() error {
	for _, at := range r.Pipeline.View().Partitions {
		if err := r.progress(at.Partition, at.Next, at.Epoch); err != nil {
			return err
		}
	}
	return nil
}

package command

import (
	"bytes"
	"math"
	"sort"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/store/storetest"
)

// simSidecar drives a pipeline the way a sidecar's sources do, but on a single goroutine with a simulated clock.
type simSidecar struct {
	*pipeline.Pipeline
	t    *testing.T
	plan *simPlan
	// onRebalance is called with every state of a rebalance, including those that the limits then drop.
	onRebalance func(*rebalance.Rebalance)

	now     int64 // the true time, in Unix milliseconds
	sources []*simSource
	decoder recordbatch.Decoder

	disk  *vfs.MemFS // nil: the plan has no restarts, so there is no store
	store *store.Store
	// synced is a copy of the disk at an earlier commit, or nil. A crash goes back to it. Copying only after a
	// Flush keeps a seed independent of the timing of background commits.
	synced *vfs.MemFS
}

// simSource is the read position in one log.
type simSource struct {
	partition int32 // of __consumer_offsets, or simMetadata
	log       []simBatch
	next, end int // indexes of the next batch, and of the first batch that can never be read
	loadEnd   int // index of the first batch that was written after the source started
}

const simMetadata int32 = -1

// written returns the number of batches that had been written by now, in Unix milliseconds.
func (s *simSource) written(now int64) int {
	return sort.Search(len(s.log), func(i int) bool { return s.log[i].at > now })
}

// after returns the log position that follows the first n batches.
func (s *simSource) after(n int) (kafka.Offset, kafka.Epoch) {
	if n == 0 {
		return 0, 0
	}
	return s.log[n-1].NextOffset(), s.log[n-1].LeaderEpoch
}

func (s *simSource) seek(offset kafka.Offset) {
	s.next = sort.Search(len(s.log), func(i int) bool { return s.log[i].NextOffset() > offset })
}

func startSimSidecar(t *testing.T, p *simPlan, onRebalance func(*rebalance.Rebalance)) *simSidecar {
	s := &simSidecar{t: t, plan: p, onRebalance: onRebalance, now: p.start}
	s.sources = []*simSource{{partition: simMetadata, log: p.logs.metadata, end: p.metadataEnd}}
	for _, number := range p.logs.partitions() {
		s.sources = append(s.sources,
			&simSource{partition: number, log: p.logs.offsets[number], end: p.offsetsEnd[number]})
	}
	if p.restarts > 0 {
		s.disk = vfs.NewCrashableMem()
		t.Cleanup(func() { require.NoError(t, s.store.Close()) })
	}
	s.start()
	return s
}

// clock returns the current time on the sidecar's own clock, which may be skewed.
func (s *simSidecar) clock() time.Time { return time.UnixMilli(s.now).Add(s.plan.ownSkew) }

func (s *simSidecar) start() {
	var err error
	if s.disk != nil {
		var warning *store.Warning
		s.store, warning, err = store.Open("/store", store.Options{
			Now: s.clock(), FS: storetest.Cloneable{MemFS: s.disk},
			FreeBytes: func(string) (int64, error) { return 1 << 40, nil },
		})
		require.NoError(s.t, err)
		require.Nil(s.t, warning)
	}
	s.Pipeline, err = pipeline.New(pipeline.Options{
		NodeID: kafka.NoNode, Scope: pipeline.All, Store: s.store, MaxAge: s.plan.maxAge, OnRebalance: s.onRebalance,
	})
	require.NoError(s.t, err, "the store cannot be read back")
	s.Tick(s.clock())
	s.sources[0].seek(s.MetadataPosition().Offset)
	sink := s.GroupsSink()
	require.NoError(s.t, sink.Assigned(offsetslog.Assignment{Known: true, Partitions: s.plan.logs.partitions()}))
	for _, source := range s.sources[1:] {
		start := offsetslog.Start{Partition: source.partition, Offset: sink.Resume(source.partition).Offset,
			Reason: offsetslog.Resumed}
		if start.Offset == kafka.UnknownOffset {
			start.Offset, start.Reason = 0, offsetslog.Fresh
		}
		source.seek(start.Offset)
		source.loadEnd = source.written(s.now)
		require.NoError(s.t, sink.Start(start))
	}
	for _, source := range s.sources {
		s.report(source)
	}
}

// restart stops the sidecar and starts it from its store. Half of the restarts are crashes.
func (s *simSidecar) restart() {
	require.NoError(s.t, s.Flush())
	require.NoError(s.t, s.store.Close())
	if s.synced != nil && s.plan.oneIn(2) {
		s.disk = s.synced
	}
	s.synced = nil
	s.start()
}

// run feeds the pipeline all the input that the plan allows, calling pause at about four random points along the way.
func (s *simSidecar) run(pause func()) {
	p, batches := s.plan, 0
	for _, source := range s.sources {
		batches += source.end
	}
	for restarts := p.restarts; s.advance(); {
		for _, i := range p.rand.Perm(len(s.sources)) {
			if p.rand.Float64() < p.stall {
				continue
			}
			n := s.poll(s.sources[i])
			happens := func(times int) bool { return p.rand.IntN(batches+1) < n*times }
			switch {
			case restarts > 0 && happens(p.restarts+1):
				restarts--
				s.restart()
			case restarts > 0 && happens(p.restarts+1):
				require.NoError(s.t, s.Flush())
				s.synced = s.disk.CrashClone(vfs.CrashCloneCfg{})
			case happens(4):
				require.NoError(s.t, s.Flush())
				pause()
			}
		}
	}
	require.NoError(s.t, s.Flush())
}

// advance moves the clock forward to at least the timestamp of the next unread batch. It returns false if no batches
// are left.
func (s *simSidecar) advance() bool {
	next := int64(math.MaxInt64)
	for _, source := range s.sources {
		if source.next < source.end {
			next = min(next, source.log[source.next].at)
		}
	}
	if next == math.MaxInt64 {
		return false
	}
	s.now = max(next, s.now+s.plan.rand.Int64N(s.plan.step))
	for _, source := range s.sources {
		// A real source notices within seconds that it is behind. Until then it believes that it is caught up.
		if rest := source.log[source.next:]; len(rest) == 0 || rest[0].snapshot != nil || s.now-rest[0].at > 2000 {
			s.report(source)
		}
	}
	s.Tick(s.clock())
	return true
}

// poll delivers some of the batches written so far to the pipeline, and returns the number delivered.
func (s *simSidecar) poll(source *simSource) int {
	n := min(source.written(s.now), source.end) - source.next
	if n <= 0 {
		return 0
	}
	n = oneOf(s.plan.rand, n, 1+s.plan.rand.IntN(n))
	for range n {
		s.deliver(source.partition, &source.log[source.next])
		source.next++
	}
	s.report(source)
	return n
}

func (s *simSidecar) deliver(partition int32, b *simBatch) {
	switch {
	case b.snapshot != nil:
		r, err := metadatalog.NewSnapshotReader(b.snapshotID(), bytes.NewReader(b.encode(s.t)))
		require.NoError(s.t, err)
		defer r.Close()
		require.NoError(s.t, s.MetadataSink().LoadSnapshot(r))
	case partition == simMetadata:
		require.NoError(s.t, s.MetadataSink().Append(b.batch(s.t)))
	default:
		batch := offsetslog.NewBatch(partition, b.batch(s.t), &s.decoder)
		require.NoError(s.t, s.GroupsSink().Append(batch))
		require.NoError(s.t, batch.Err())
	}
}

// report passes a source's read position and high watermark to the pipeline.
func (s *simSidecar) report(source *simSource) {
	next, epoch := source.after(source.next)
	if source.partition != simMetadata {
		end, _ := source.after(source.written(s.now))
		require.NoError(s.t, s.GroupsSink().Progress(offsetslog.Progress{
			Partition: source.partition, Leader: kafka.NoNode, Next: next, Epoch: epoch, End: end,
			Loading: source.next < source.loadEnd,
		}))
		return
	}
	// The quorum has also committed the batches that a snapshot replaces in the plan.
	quorum := simSource{log: s.plan.recording.metadata}
	end, _ := quorum.after(quorum.written(s.now))
	progress := metadatalog.Progress{
		Leader: kafka.NoNode, LeaderEpoch: epoch, HighWatermark: end, EndOffset: end,
		Delivered: metadatalog.Position{Offset: next, Epoch: epoch},
	}
	// A healthy quorum writes a record twice per second, so the end of the recording is an outage.
	if last := source.log[len(source.log)-1].at; s.now-last > 2000 {
		progress.SilentSince = time.UnixMilli(last).Add(s.plan.ownSkew)
	}
	require.NoError(s.t, s.MetadataSink().Progress(progress))
}

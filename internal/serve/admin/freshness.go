package admin

import (
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// freshness records which parts of a view are recent enough to serve.
type freshness struct {
	// metadata reports that the brokers are not serving newer metadata than the view has.
	metadata bool
	// quorum reports the same for the active controller, to which brokers forward ListPartitionReassignments and
	// DescribeQuorum. Without an active controller, brokers return REQUEST_TIMED_OUT.
	quorum bool
	// partial reports that the image lacks records that were already served, or that the first replay is in progress.
	// Its ACLs must not be used.
	partial bool
	now     time.Time
	of      *tracker
	view    *pipeline.View
	// obstacles caches view.Freshness, and is nil until it is needed.
	obstacles *pipeline.Freshness
}

// partition reports whether a __consumer_offsets partition is fully loaded and fresh.
func (f *freshness) partition(p *pipeline.Partition) bool {
	if p.Loading || p.Hidden || f.abandoned(p) {
		return false
	}
	return currentPartition(p) || f.of.partitionFresh(p.Partition, f.now)
}

// abandoned reports whether a __consumer_offsets partition is being read from an on-disk replica that no longer
// receives new records, even though the reads succeed. Only a sidecar that is responsible for all groups would serve
// such a partition.
func (f *freshness) abandoned(p *pipeline.Partition) bool {
	if !p.OnDisk || p.Problem != nil || f.view.Scope != pipeline.All {
		return false
	}
	if f.obstacles == nil {
		f.obstacles = new(f.view.Freshness(f.now))
	}
	return slices.ContainsFunc(*f.obstacles, func(o pipeline.Obstacle) bool {
		return slices.Contains(o.Partitions, p.Partition)
	})
}

// tracker records when the sidecar's readers of the metadata log and __consumer_offsets were last caught up with the
// brokers. It is safe for concurrent use.
type tracker struct {
	maxStaleness time.Duration // how stale a response may be
	// applied returns the metadata offset that the brokers have applied, or false if it is unknown.
	applied func() (kafka.Offset, bool)

	mu       sync.Mutex
	metadata time.Time
	// known is the last offset that the sidecar had at time metadata, or a later offset that the brokers have applied
	// since. advancedAt is when the brokers alone were last seen to advance it.
	known      kafka.Offset
	advancedAt time.Time
	highest    kafka.Offset // highest image offset since the tail was last caught up
	partitions map[int32]time.Time
}

func newTracker(maxStaleness time.Duration, applied func() (kafka.Offset, bool)) *tracker {
	if applied == nil {
		applied = func() (kafka.Offset, bool) { return 0, false }
	}
	return &tracker{
		maxStaleness: maxStaleness, applied: applied, highest: kafka.UnknownOffset, partitions: map[int32]time.Time{},
	}
}

// observe calls newest to get the current view, and returns the view's freshness. newest is called under the lock so
// that views are observed in order. Otherwise a slow request's older view could be mistaken for a rollback of the
// metadata.
func (t *tracker) observe(newest func() *pipeline.View, now time.Time) freshness {
	t.mu.Lock()
	defer t.mu.Unlock()
	v := newest()
	offset := v.Image.Provenance().Offset
	if currentMetadata(v) {
		t.metadata, t.known, t.highest = now, v.Metadata.Delivered.Offset-1, offset
	}
	t.highest = max(t.highest, offset)
	partial := offset < t.highest || offset != kafka.UnknownOffset && !v.MetadataKnown()
	for i := range v.Partitions {
		if p := &v.Partitions[i]; currentPartition(p) {
			t.partitions[p.Partition] = now
		}
	}
	recent := now.Sub(t.metadata) <= t.maxStaleness && !partial
	return freshness{
		partial:  partial,
		metadata: (t.matchesBrokers(v, now) && !partial || recent) && !v.PollsInstead(),
		quorum:   recent && v.Metadata.SilentSince.IsZero(),
		now:      now, of: t, view: v,
	}
}

// matchesBrokers reports whether the brokers are serving the same metadata as view v, however old that metadata is.
// While the quorum has no leader or the brokers are cut off from it, the brokers receive no more updates than the
// sidecar does. Records written just before the outage may have reached only the brokers, which is tolerated.
func (t *tracker) matchesBrokers(v *pipeline.View, now time.Time) bool {
	applied, ok := t.applied()
	if applied > t.known {
		t.known, t.advancedAt = applied, now
	}
	return ok && (v.Metadata.Delivered.Offset > applied || t.advancedAt.Sub(t.metadata) <= t.maxStaleness)
}

func (t *tracker) partitionFresh(number int32, now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return now.Sub(t.partitions[number]) <= t.maxStaleness
}

func currentMetadata(v *pipeline.View) bool {
	at := &v.Metadata
	return v.Refused == nil && at.Problem == nil && at.HighWatermark >= 0 && at.Delivered.Offset >= at.HighWatermark
}

func currentPartition(p *pipeline.Partition) bool {
	return !p.Loading && p.Problem == nil && p.End >= 0 && p.Next >= p.End
}

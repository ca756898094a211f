package offsetslog

import (
	"time"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// partition is the per-partition state common to all sources: the read position, and what has been reported to the
// sink.
type partition struct {
	id    int32
	topic kafka.TopicID

	next  kafka.Offset // unknown while startDue is true
	epoch kafka.Epoch
	// startDue is true if reading must restart at the log start offset. reason is the Reason to pass to Sink.Start.
	startDue bool
	reason   Reason
	started  bool // whether Sink.Start has been called

	at       Progress
	reported Progress
	// caughtUp is when next was last seen to have reached the high watermark.
	caughtUp time.Time

	restarts    int // number of restarts within restartWindow
	restartedAt time.Time
	notBefore   time.Time // earliest time for the next attempt
	failures    int
	// settledNext and settledBytes are next and at.Bytes after the previous read.
	settledNext  kafka.Offset
	settledBytes int64
}

// reader holds the sink and the settings that all of a source's partitions share.
type reader struct {
	sink Sink
	// deleteRetention returns the topic's delete.retention.ms. If it is nil or returns a value <= 0, the retention is
	// unknown and no position is considered too old.
	deleteRetention func() time.Duration
	budget          budget
	decoder         recordbatch.Decoder
	batch           Batch
	// groupRecords counts the delivered records that are not offset commits.
	groupRecords int
}

// follow returns the state for a partition that the source is about to read, with the resume position from the sink.
// That position is used only if the log can still contain everything after it: the topic ID must match, and the
// position must be recent enough that no tombstones have expired.
func (r *reader) follow(id int32, topic kafka.TopicID) *partition {
	at := r.sink.Resume(id)
	p := &partition{
		id: id, topic: topic, next: at.Offset, epoch: at.Epoch, reason: Resumed,
		caughtUp: time.Now().Add(-at.Age),
	}
	p.at = Progress{
		Partition: id, Leader: kafka.NoNode, LeaderEpoch: kafka.UnknownEpoch, End: kafka.UnknownOffset, Loading: true,
	}
	switch {
	case at.Offset < 0:
		p.startDue, p.reason = true, Fresh
	case !at.TopicID.IsZero() && !topic.IsZero() && at.TopicID != topic:
		p.startDue, p.reason = true, Recreated
	case r.tooOld(p):
		p.startDue, p.reason = true, AwayTooLong
	}
	return p
}

func (r *reader) tooOld(p *partition) bool {
	away := time.Since(p.caughtUp)
	// The time between two fetches is not an absence, and looking up the retention takes time.
	if r.deleteRetention == nil || away < 2*commitsInterval {
		return false
	}
	limit := r.deleteRetention()
	return limit > 0 && away > limit
}

// wentStale reports whether a followed partition has been unreachable for so long that tombstones may have expired.
// This does not apply during the initial load, which reads all records for the first time.
func (r *reader) wentStale(p *partition) bool { return p.started && !p.at.Loading && r.tooOld(p) }

// isLoading reports whether the partition is being loaded, and nothing holds it up.
func (p *partition) isLoading() bool {
	return p.at.Loading && p.at.Problem == nil && p.at.DelayedSince.IsZero() && !p.notBefore.After(time.Now())
}

// startOver schedules the partition to be reread from its log start offset.
func (p *partition) startOver(reason Reason) {
	now := time.Now()
	if now.Sub(p.restartedAt) > restartWindow {
		p.restarts = 0
	}
	p.restarts++
	p.restartedAt = now
	p.startDue, p.reason, p.at.Loading = true, reason, true
	p.notBefore = now.Add(restartPause(p.restarts))
}

// startsAt sets the log start offset from which a partition is reread, which completes the restart that startOver
// scheduled.
func (p *partition) startsAt(offset kafka.Offset) {
	if p.reason == Diverged && p.next < offset {
		p.reason = LogStartPassed // that is why the position was out of range
	}
	p.next, p.epoch, p.startDue, p.started = offset, kafka.UnknownEpoch, false, false
}

// begin calls Sink.Start for the partition. end is the high watermark.
func (r *reader) begin(p *partition, end kafka.Offset) error {
	p.started = true
	p.at.Loading, p.at.LoadStart, p.at.LoadEnd = true, p.next, end
	p.at.Bytes, p.at.BytesLeft, p.at.Unreadable, p.at.Since = 0, 0, 0, time.Now()
	p.settledNext, p.settledBytes = p.next, 0
	return r.sink.Start(Start{Partition: p.id, TopicID: p.topic, Offset: p.next, Reason: p.reason})
}

// deliver passes a batch to the sink and advances the position.
func (r *reader) deliver(p *partition, b *recordbatch.Batch) error {
	r.batch.reset(p.id, b, &r.decoder)
	if err := r.sink.Append(&r.batch); err != nil {
		return err
	}
	if r.batch.finish() != nil {
		p.at.Unreadable++
	}
	p.next, p.epoch = b.NextOffset(), b.LeaderEpoch
	p.at.Bytes += int64(b.Size)
	r.groupRecords += r.batch.groupRecords
	return nil
}

// settle finishes a successful read. It records the high watermark, clears any problem, and reports progress.
func (r *reader) settle(p *partition, end kafka.Offset) error {
	p.failures, p.at.Problem, p.at.DelayedSince = 0, nil, time.Time{}
	p.at.End = end
	if p.next >= end {
		p.caughtUp = time.Now()
	}
	if p.next >= p.at.LoadEnd {
		p.at.Loading, p.at.BytesLeft = false, 0
	} else if p.next > p.settledNext {
		perOffset := float64(p.at.Bytes-p.settledBytes) / float64(p.next-p.settledNext)
		p.at.BytesLeft = max(1, int64(perOffset*float64(p.at.LoadEnd-p.next)))
	}
	p.settledNext, p.settledBytes = p.next, p.at.Bytes
	return r.report(p)
}

// report calls Sink.Progress if the partition's progress has changed.
func (r *reader) report(p *partition) error {
	p.at.Next, p.at.Epoch = p.next, p.epoch
	if p.startDue {
		p.at.Next, p.at.Epoch = kafka.UnknownOffset, kafka.UnknownEpoch
	}
	if p.at == p.reported {
		return nil
	}
	p.reported = p.at
	return r.sink.Progress(p.at)
}

// fail records a problem with the partition and schedules the next attempt with backoff.
func (p *partition) fail(problem *Problem, jitter func() float64) {
	p.failures++
	p.at.Problem = problem.after(p.at.Problem)
	p.notBefore = later(p.notBefore, time.Now().Add(backoff(p.failures, jitter)))
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

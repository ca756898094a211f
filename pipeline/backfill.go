package pipeline

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

var (
	errLoading    = errors.New("some partitions are still loading")
	errPeerAhead  = errors.New("the peer has read further than this sidecar")
	errNoProgress = errors.New("the peer sent an empty page before the last page")
)

// Backfill copies the history that one peer has and this sidecar lacks: ended rebalances, offset events, baselines
// and incidents in the __consumer_offsets partitions that both follow, and older metadata changes. It calls fetch once per page, with a
// request for the peer's ServeBackfill, and does not block the writer meanwhile. It returns the number of rebalances
// and changes that it added or improved. After an error, a later call may be able to copy more.
func (p *Pipeline) Backfill(shared []int32, fetch func(request []byte) ([]byte, error)) (copied int, err error) {
	var q *backfillRequest
	if err := p.update(func(s *state) error { q = s.newBackfillRequest(shared); return nil }); err != nil {
		return 0, err
	}
	var incomplete error
	if len(q.Partitions) < len(shared) {
		incomplete = errLoading
	}
	for {
		q.listHeld(p.View())
		encoded, err := fetch(rowvalue.Encode(q))
		if err != nil {
			return copied, err
		}
		var got backfillResponse
		if err := rowvalue.Decode(encoded, &got); err != nil {
			return copied, fmt.Errorf("decode the backfill response: %w", err)
		}
		before := q.remaining()
		if err := p.update(func(s *state) error {
			n, err := s.backfill(q, &got)
			copied, incomplete = copied+n, errors.Join(incomplete, err)
			return nil
		}); err != nil {
			return copied, err
		}
		if len(q.Partitions) == 0 && q.ChangesBelow == 0 {
			return copied, incomplete
		}
		if slices.Equal(before, q.remaining()) {
			return copied, errNoProgress
		}
	}
}

// newBackfillRequest returns the request for the first page, without the lists of held rebalances. It covers the given
// partitions that have been loaded.
func (s *state) newBackfillRequest(partitions []int32) *backfillRequest {
	q := &backfillRequest{Partitions: make(map[int32]*inventory), ExportedBefore: s.exportProgress()}
	if s.MaxAge > 0 {
		q.ChangesSince = s.now.Add(-s.MaxAge).UnixMilli()
	}
	q.RebalancesSince = s.explainer.Horizon
	if s.notifier.history.Horizon > q.ChangesSince {
		q.ChangesBelow = s.notifier.history.Lacks(s.nextMetadata())
	}
	for _, number := range partitions {
		if l := s.followed.logs[number]; l.canBackfill() {
			c := l.bumps.Coverage()
			q.Partitions[number] = &inventory{
				TopicID: l.at.TopicID, Below: math.MaxInt64, CompleteSince: c.Since, gapEnd: c.GapEnd,
			}
		}
	}
	s.listMemory(q)
	return q
}

// canBackfill reports whether the partition can receive copies. Polled rebalances have different IDs on each sidecar.
func (l *groupLog) canBackfill() bool {
	return l != nil && l.phase == loaded && l.bumps.Whole() && !l.isPolled()
}

func (s *state) nextMetadata() kafka.Offset { return s.metadata.loader.Image().Provenance().Offset + 1 }

// listHeld lists the rebalances of v that the next page could contain.
func (q *backfillRequest) listHeld(v *View) {
	for _, has := range q.Partitions {
		has.Held = make(map[kafka.Offset]rebalance.Detail)
	}
	for r := range v.AllRebalances() {
		if has := q.Partitions[r.ID.Partition]; has != nil && !r.Replaced && r.ID.Offset < has.Below {
			has.Held[r.ID.Offset] = r.Detail(has.CompleteSince)
		}
	}
}

// remaining returns the offsets at which the next page starts. Every valid page changes them.
func (q *backfillRequest) remaining() []kafka.Offset {
	all := []kafka.Offset{q.ChangesBelow}
	for _, number := range slices.Sorted(maps.Keys(q.Partitions)) {
		all = append(all, q.Partitions[number].Below)
	}
	return all
}

// backfill applies one page, and changes q into the request for the next page. It returns the number of rebalances and
// changes that it added or improved.
func (s *state) backfill(q *backfillRequest, got *backfillResponse) (copied int, err error) {
	s.skipExported(got.ExportedBefore)
	for number, has := range q.Partitions {
		c, l := got.Partitions[number], s.followed.logs[number]
		if c == nil || !l.canBackfill() || l.at.TopicID != has.TopicID {
			delete(q.Partitions, number)
			continue
		}
		s.adoptMemory(number, &c.Memory)
		n, failed := s.adoptPartition(l, has, c)
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("partition %d: %w", number, failed))
		}
		if copied += n; failed != nil || !c.More {
			delete(q.Partitions, number)
		}
	}
	return copied + s.adoptChanges(q, got.Changes), err
}

// adoptPartition applies one partition's part of a page, and advances has.Below.
func (s *state) adoptPartition(l *groupLog, has *inventory, c *partitionCopy) (copied int, err error) {
	attempted := s.outbox.attempts(l.Partition()) // a retry must send the same bytes (invariant 9)
	for _, offset := range slices.Backward(slices.Sorted(maps.Keys(c.Rebalances))) {
		id := rebalance.ID{ClusterID: s.explainer.ClusterID, TopicID: has.TopicID, Partition: l.Partition(), Offset: offset}
		r, err := rebalance.Decode(id, c.Rebalances[offset])
		if err != nil {
			return copied, err
		}
		has.Below = min(has.Below, offset)
		if attempted[offset] || offset >= l.at.Offset {
			continue
		}
		// A deferred rebalance does not block the others, because a sidecar that reads a busy partition from disk is
		// always a few seconds behind its peers.
		changed, deferred := l.bumps.Adopt(r, c.CompleteSince, l.at.Offset < c.Next)
		if has.deferred = has.deferred || deferred; changed {
			copied++
		}
	}
	if has.deferred && !c.More {
		return copied, errPeerAhead
	}
	// The peer vouches for the gap only if it has read past it, and no other gap has appeared since the first page.
	if c.More || c.CompleteSince >= has.CompleteSince || c.Next < has.gapEnd || l.bumps.Coverage().GapEnd != has.gapEnd {
		return copied, nil
	}
	for group, events := range c.OffsetEvents {
		s.note(l, l.AdoptOffsetEvents(group, events, c.CompleteSince, has.CompleteSince))
	}
	s.persistPosition(l)
	l.bumps.Filled(c.CompleteSince)
	s.viewBuilder.changed = true
	return copied, nil
}

// adoptChanges applies the metadata changes in a page, and advances q.ChangesBelow. The changes are not passed to
// OnChange, because they are not new.
func (s *state) adoptChanges(q *backfillRequest, c *changesCopy) (copied int) {
	log, below := s.notifier.history, q.ChangesBelow
	if q.ChangesBelow = 0; c == nil || below == 0 || log.Lacks(s.nextMetadata()) < below {
		return 0
	}
	var older []*history.Entry
	for _, offset := range slices.Backward(slices.Sorted(maps.Keys(c.Entries))) {
		if e := c.Entries[offset]; e != nil {
			e.Offset, older = offset, append(older, e)
		}
	}
	added := log.Adopt(s.nextMetadata(), older)
	for _, e := range added {
		s.viewBuilder.changes.Set(e.Place(), e)
		s.viewBuilder.changed = true
	}
	since := log.Horizon
	if len(added) > 0 {
		since = max(added[0].Time, 1)
	}
	switch {
	case len(added) < len(c.Entries):
	case c.More:
		q.ChangesBelow = min(below, log.Lacks(s.nextMetadata()))
	default:
		since = 0
	}
	log.Horizon = min(log.Horizon, max(since, c.CompleteSince))
	return len(added)
}

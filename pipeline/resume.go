package pipeline

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/kafka"
)

// resume returns the position from which a source must read a partition. A partition that is not in memory is loaded
// from the store. If the store had stopped persisting, the store lacks some records that the in-memory state has, so
// the partition rewinds to the stored position to read those records again.
func (s *state) resume(partition int32) offsetslog.Position {
	l := s.followed.logs[partition]
	if s.Store != nil && (l == nil || s.lags(partition)) {
		l = s.reload(partition, l)
	}
	if l == nil {
		return unknownPosition
	}
	return l.position(s.now)
}

// lags reports whether the store is working again after an outage, but is not yet up to date for the given partition.
func (s *state) lags(partition int32) bool {
	return s.Store.Status().Persisting && !s.Store.Live(partition)
}

// reload replaces a partition's in-memory state with the stored state. It returns nil if the partition must be read
// from the start.
func (s *state) reload(partition int32, old *groupLog) *groupLog {
	stored, err := s.loadLog(partition)
	switch {
	case err != nil: // the store has stopped
		return old
	case stored == nil:
		if old != nil {
			old.unstored = true
		}
		return nil
	}
	// The in-memory rebalances are more complete than the stored ones, unless restoring them failed.
	known := old != nil && old.bumps.Whole()
	s.put(stored)
	if !known {
		_ = s.restoreRebalances(stored) // after an error, the store has stopped
	}
	s.verdicts.markLog(stored)
	return stored
}

// start handles a source's notification that it has started to read a partition, either from the current position or
// from the beginning.
func (s *state) start(start *offsetslog.Start) {
	polled := start.TopicID == pollreport.TopicID
	s.switchSource(polled)
	l := s.followed.logs[start.Partition]
	if l == nil || start.StartsOver() {
		l = s.startOver(l, start)
	}
	next := start.Offset
	if start.StartsOver() {
		next = l.explained // anything before the first record was compacted away
	}
	l.start(start.TopicID, start.Offset, s.now)
	l.bumps = s.explainer.Partition(start.TopicID, l.Shard, next)
	if polled && start.StartsOver() {
		l.bumps.PolledSince(milliseconds(s.now), start.Offset)
	}
	s.viewBuilder.changed = true
}

// startOver resets a partition so that it is read from the start. The partition's groups can be rebuilt from the log,
// but past epoch bumps cannot, because compaction has removed their records. Known rebalances are therefore kept,
// unless the log itself was replaced.
func (s *state) startOver(old *groupLog, start *offsetslog.Start) *groupLog {
	known := kafka.Offset(0)
	// If only the store has lost the partition, the old groupLog stays until put replaces it, so that readers continue
	// to see its groups.
	if old != nil && !old.unstored {
		known = s.discard(old, start.Reason)
	}
	whole := old != nil && old.bumps.Whole()
	if s.Store != nil {
		s.Store.GroupsStart(start.Partition)
	}
	l := newGroupLog(groups.NewShard(start.Partition, groups.Options{
		NewGroupEpoch: s.verdicts.newGroupEpoch(start.Partition),
	}))
	l.phase = loadingFresh
	l.seen = s.now // earlier compaction loses nothing, because nothing was read before
	s.put(l)
	l.explained = max(l.explained, known)
	if !whole && s.Store != nil {
		_ = s.restoreRebalances(l) // after an error, the store has stopped
	}
	return l
}

// discard drops the groups of a partition that is about to be reread from the start. It returns the offset up to which
// the partition's rebalances remain known, which is 0 if the log itself was replaced.
func (s *state) discard(l *groupLog, why offsetslog.Reason) (known kafka.Offset) {
	number := l.Partition()
	s.remove(l)
	if why != offsetslog.Diverged && why != offsetslog.Recreated {
		return l.at.Offset
	}
	s.explainer.Replaced(number)
	return 0
}

// put installs l as the groupLog of its partition. The topics of any previous groupLog stay subscribed until l is fully
// loaded, so that their hash history is kept.
func (s *state) put(l *groupLog) {
	s.verdicts.applyInitialDelay(l)
	number := l.Partition()
	old := s.followed.logs[number]
	l.bumps = s.explainer.Partition(l.at.TopicID, l.Shard, l.at.Offset)
	s.followed.logs[number] = l
	for _, topic := range l.SubscribedTopics() {
		s.verdicts.cache.Subscribe(topic)
	}
	if old != nil {
		l.replace(old, s.now)
		s.followed.hold(old.SubscribedTopics()...)
	}
	s.viewBuilder.changed = true
}

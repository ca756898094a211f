package pipeline

import (
	"errors"
	"iter"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/storm"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// openState returns the state that the store holds, without quarantined partitions. If the store cannot be read, it
// returns the empty state and the reason.
func openState(o Options, q *quarantine) (s *state, lost error) {
	s, lost = restoredState(o, q)
	if lost != nil {
		s = emptyState(o)
		lost = s.setAsideStore(lost)
		s.unread = o.Store != nil && !o.Store.Status().Persisting
	}
	s.quarantine = q
	return s, lost
}

// restoredState loads the state from the store. If it returns an error, the store has stopped persisting.
func restoredState(o Options, q *quarantine) (*state, error) {
	if o.Store == nil {
		return emptyState(o), nil
	}
	fault.Point("restore", "")
	held := o.Store.Durable()
	base := image.Empty()
	if held.Metadata.Offset != kafka.UnknownOffset {
		var err error
		if base, err = o.Store.LoadImage(); err != nil {
			return nil, err
		}
	}
	model, err := o.Store.LoadModel()
	if err != nil {
		return nil, err
	}
	s := newState(o, base)
	s.ends = endsIn(model)
	s.restoreMemory(model)
	s.metadata.storms = storm.Restore(model)
	if err := errors.Join(
		s.restoreVoters(model), s.restoreSkippedTypes(model),
		s.restoreBrokerConfigs(model), s.verdicts.restoreCoordinators(model),
	); err != nil {
		return nil, o.Store.Condemn(err)
	}
	s.findCoordinators(base.Provenance())
	if err := o.Store.LoadRebalances(rebalance.HistoryPartition, s.explainer.RestoreHistory); err != nil {
		return nil, err
	}
	if err := s.notifier.restoreHistory(base); err != nil {
		return nil, err
	}
	for number := range held.Partitions {
		if q.partitions[number] != nil {
			continue
		}
		if err := s.restorePartition(number); err != nil {
			return nil, err
		}
	}
	topics, err := s.verdicts.restoreTopics(model)
	if err = errors.Join(err, s.restoreHorizons(model, base)); err != nil {
		return nil, o.Store.Condemn(err)
	}
	s.followed.hold(topics...)
	return s, nil
}

func (s *state) restorePartition(number int32) error {
	defer fault.Blame(groupsInput(number, kafka.UnknownOffset).origin)
	l, err := s.loadLog(number)
	if err != nil {
		return err
	}
	s.put(l)
	if err := s.restoreRebalances(l); err != nil {
		return err
	}
	s.notifier.showRestored() // otherwise restoring the next partition would make them wait for a commit
	return nil
}

// restoreRebalances replaces a partition's rebalances with the stored rebalances, which may be newer than the
// partition's group state if the store was rebuilt. If it returns an error, the store has stopped persisting, and the
// call should be retried once the store recovers.
func (s *state) restoreRebalances(l *groupLog) error {
	s.notifier.endSlice() // the store commits pending writes before reading
	err := s.Store.LoadRebalances(l.Partition(), l.bumps.Restore)
	if err == nil {
		err = s.restoreExports(l.Partition())
	}
	if err != nil {
		l.bumps.Lost()
		return err
	}
	l.explained = max(l.explained, l.bumps.Known())
	return nil
}

// restoreExports loads a partition's outbox entries.
func (s *state) restoreExports(partition int32) error {
	rows, err := s.Store.LoadExports(partition)
	if err != nil || s.Exports == nil {
		return err
	}
	if err := s.outbox.restore(partition, rows, s.explainer.Rebalances(partition)); err != nil {
		return s.Store.Condemn(err)
	}
	return nil
}

// loadLog loads a __consumer_offsets partition from the store. It returns nil if the partition is not stored.
func (s *state) loadLog(number int32) (*groupLog, error) {
	var restored *groups.Shard
	at, ok, err := s.Store.LoadGroups(number, func(rows iter.Seq[groups.Row]) (err error) {
		restored, err = groups.Restore(number, groups.Options{NewGroupEpoch: s.verdicts.newGroupEpoch(number)}, rows)
		return err
	})
	if err != nil || !ok {
		return nil, err
	}
	restored.ReplaySkipped(func(o groups.Outcome) { s.Store.Group(number, o.Effects) })
	l := newGroupLog(restored)
	l.at = offsetslog.Position{Offset: at.Next, Epoch: at.LeaderEpoch, TopicID: at.TopicID}
	l.seen = time.UnixMilli(at.SeenAt)
	l.known = l.seen
	return l, nil
}

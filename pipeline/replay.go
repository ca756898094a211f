package pipeline

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
)

// replay applies a batch. Each record goes to three readers, and their order matters:
// bumps compares a group before and after an operation, so it takes a record before
// the log does; a check asks what the log knows after it.
func (s *state) replay(l *groupLog, b *offsetslog.Batch) {
	var e offsetslog.Entry
	for first := true; b.Read(&e); first = false {
		if first { // all records of an operation have one time
			s.watchCoordinator(l, e.Timestamp)
		}
		e.Timestamp += l.behind.Milliseconds()
		s.load.records++
		switch {
		case e.Offset < l.at.Offset: // a batch comes whole, even if the log ended within it
		case e.End != offsetslog.NoEnd:
			if e.Offset >= l.explained {
				l.bumps.Pass(e.Offset)
			}
			s.note(l, l.EndTransaction(e.ProducerID, e.End == offsetslog.Commit))
		default:
			s.stats.GroupRecords++
			if e.Offset >= l.explained {
				l.bumps.Before(&e.Record)
			}
			o := l.Replay(&e.Record)
			s.note(l, o)
			s.checks.record(l, &e.Record, o.Group, s.now)
		}
	}
	l.bumps.End()
	// The next offset may be beyond the last record: compaction leaves gaps.
	l.at.Offset, l.at.Epoch = b.Next, b.Epoch
	s.draft.moved.Store(true)
	s.draft.waits = true
	s.persistPosition(l)
	s.load.goesOn = l.phase != loaded && s.load.records < recordsOfLoad && len(s.news.slice.states) < statesOfLoad
}

// note takes note of what a record changed.
func (s *state) note(l *groupLog, o groups.Outcome) {
	for _, topic := range o.Subscribed {
		s.verdicts.cache.Subscribe(topic)
	}
	for _, topic := range o.Unsubscribed {
		s.verdicts.cache.Unsubscribe(topic)
	}
	if o.Change&(groups.GroupCreated|groups.GroupRemoved|groups.GroupChanged) != 0 {
		s.verdicts.mark(l.Partition(), o.Group)
	}
	if s.Store != nil && len(o.Effects) > 0 {
		s.Store.Group(l.Partition(), o.Effects)
	}
}

// follow notes how a partition stands.
func (s *state) follow(l *groupLog, progress offsetslog.Progress) {
	// Where a load ends, readers see other groups. Those that they saw until now are
	// marked as well as the new ones, since some may be gone.
	ends := l.phase != loaded && !progress.Loading
	if ends {
		s.verdicts.markLog(l)
	}
	wasRead := l.isRead()
	l.follow(progress, s.now)
	if l.isRead() {
		s.see(l)
	}
	if ends {
		s.verdicts.markLog(l)
	}
	s.draft.moved.Store(true)
	s.draft.changed = s.draft.changed || !wasRead || !l.isRead()
}

// see keeps that a partition was read to its end until now.
func (s *state) see(l *groupLog) {
	l.seen = s.now
	s.persistPosition(l)
}

// persistPosition keeps how far a partition was read.
func (s *state) persistPosition(l *groupLog) {
	if s.Store != nil {
		s.Store.GroupsOffset(l.Partition(), l.row())
	}
}

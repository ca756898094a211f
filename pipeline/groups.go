package pipeline

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/kafka"
)

// GroupsSink returns a sink for __consumer_offsets.
func (p *Pipeline) GroupsSink() offsetslog.Sink { return groupsSink{p.newSinkBase()} }

type groupsSink struct{ sinkBase }

// ofPartition runs f as the pipeline's single writer to process the given partition and offset. It does not run f if
// the partition is quarantined after a panic.
func (g groupsSink) ofPartition(partition int32, offset kafka.Offset, f func(s *state)) error {
	return g.consume(groupsInput(partition, offset), func(s *state) error {
		if s.quarantine.partitions[partition] == nil {
			f(s)
		}
		return nil
	})
}

// Assigned implements offsetslog.Sink.
func (g groupsSink) Assigned(a offsetslog.Assignment) error {
	return g.consume(noInput, func(s *state) error {
		s.assign(a)
		return nil
	})
}

// Resume implements offsetslog.Sink. When the sidecar resumes reading a partition, it loads the partition's state from
// the store. If writes to the store had stopped, the stored state is older than the in-memory state. Reading then
// restarts from the stored position, or from the start of the log, and the old in-memory state is served until the
// reader has caught up.
func (g groupsSink) Resume(partition int32) (at offsetslog.Position) {
	at = unknownPosition
	// After an error, the source's next call fails too.
	_ = g.ofPartition(partition, kafka.UnknownOffset, func(s *state) { at = s.resume(partition) })
	return at
}

// Start implements offsetslog.Sink.
func (g groupsSink) Start(start offsetslog.Start) error {
	return g.ofPartition(start.Partition, kafka.UnknownOffset, func(s *state) { s.start(&start) })
}

// Append implements offsetslog.Sink.
func (g groupsSink) Append(b *offsetslog.Batch) error {
	return g.ofPartition(b.Partition, b.Next-1, func(s *state) {
		if l := s.followed.logs[b.Partition]; l != nil {
			s.replay(l, b)
		}
	})
}

// Progress implements offsetslog.Sink.
func (g groupsSink) Progress(progress offsetslog.Progress) error {
	return g.ofPartition(progress.Partition, kafka.UnknownOffset, func(s *state) {
		if l := s.followed.logs[progress.Partition]; l != nil {
			s.follow(l, progress)
		} else {
			s.setUnstarted(progress.Partition, progress.Problem)
		}
	})
}

// setUnstarted records why a partition cannot be started, so that it is not reported as loading. problem may be nil.
func (s *state) setUnstarted(partition int32, problem *offsetslog.Problem) {
	if s.followed.unstarted[partition] != problem {
		all := make(map[int32]*offsetslog.Problem)
		maps.Copy(all, s.followed.unstarted)
		all[partition] = problem
		s.followed.unstarted, s.viewBuilder.changed = all, true
	}
}

// Stop implements offsetslog.Sink.
func (g groupsSink) Stop(partition int32) error {
	return g.ofPartition(partition, kafka.UnknownOffset, func(s *state) { s.drop(partition) })
}

// assign records which __consumer_offsets partitions are followed, and drops the other partitions. The store may hold
// partitions that were reassigned while the sidecar was down, for which no source would ever report progress. An empty
// assignment drops nothing, because a broker that has just started knows of no partitions.
func (s *state) assign(a offsetslog.Assignment) {
	s.followed.assignment = a
	s.viewBuilder.changed = true
	if a.Known {
		s.switchSource(a.Polled)
	}
	if !a.Known || len(a.Partitions) == 0 && !a.Polled {
		return
	}
	for _, number := range slices.Sorted(maps.Keys(s.followed.logs)) {
		switch l := s.followed.logs[number]; {
		case slices.Contains(a.Partitions, number):
		case l.isPolled():
			s.retire(l)
		default:
			s.drop(number)
		}
	}
}

// drop removes a __consumer_offsets partition from the in-memory state. The partition's rows stay in the store, because
// the partition may be followed again.
func (s *state) drop(partition int32) {
	s.setUnstarted(partition, nil)
	if l := s.followed.logs[partition]; l != nil {
		s.remove(l)
		s.explainer.Forget(partition)
	}
}

func (s *state) remove(l *groupLog) {
	s.followed.hold(l.SubscribedTopics()...)
	s.verdicts.markLog(l)
	delete(s.followed.logs, l.Partition())
	s.viewBuilder.changed = true
}

package groups

import (
	"math"
	"slices"
)

// AdoptOffsetEvents replaces a group ID's events that began in [from, to), in Unix milliseconds, with the events that
// another sidecar recorded in that period. It is for a period in which compaction removed commits before this shard
// could replay them. The result is valid until the next call that changes the shard.
func (s *Shard) AdoptOffsetEvents(id string, events []OffsetEvent, from, to int64) Outcome {
	s.begin(&Record{ProducerID: noProducer})
	own := s.offsetEvents[id]
	within := func(events []OffsetEvent, from, to int64) []OffsetEvent {
		return slices.DeleteFunc(slices.Clone(events), func(e OffsetEvent) bool { return e.First < from || e.First >= to })
	}
	all := slices.Concat(within(own, 0, from), within(events, from, to), within(own, to, math.MaxInt64))
	if all = all[max(0, len(all)-maxOffsetEvents):]; len(all) > 0 && !slices.Equal(all, own) {
		s.setOffsetEvents(id, all)
	}
	return s.out
}

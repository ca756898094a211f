package rebalance

import (
	"cmp"

	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// eviction is a metadata record that made the coordinator drop its cached hash of a topic, either by changing the
// topic's metadata or by moving the coordinator. The touch field is set in the first case, and the election field in
// the second.
type eviction struct {
	*history.Record
	touch    *history.Touch
	election *history.Election
}

func (e *eviction) time() int64 { return e.Image.AppendTime }

// trigger returns a Trigger that describes how the topic's cached hash was evicted, or nil if e is nil.
func (e *eviction) trigger(topic string) *Trigger {
	switch {
	case e == nil:
		return nil
	case e.election != nil:
		return movedTrigger(e.election)
	}
	return touchedTrigger(topic, e.touch)
}

// evictions returns, in log order, the metadata records that evicted a topic's cached hash within the given time range.
// The range is inclusive and in Unix milliseconds.
func (s *settlement) evictions(topic string, from, until int64) (list []eviction) {
	add := func(e eviction) {
		if from <= e.time() && e.time() <= until {
			list = append(list, e)
		}
	}
	touches, elections := s.e.past.Touches(topic), s.e.past.Elections(s.b.id.Partition)
	for i := range touches {
		add(eviction{Record: &touches[i].Record, touch: &touches[i]})
	}
	for i := range elections {
		add(eviction{Record: &elections[i].Record, election: &elections[i]})
	}
	sorting.StableFunc(list, func(a, b eviction) int { return cmp.Compare(a.Offset, b.Offset) })
	return list
}

// trigger returns the cached hash eviction that made the coordinator notice a rack change, or nil if it is unknown.
//
// That is normally the first eviction between the change and the epoch bump. A broker applies a batch as a whole, so a
// record in the same batch as the change counts even if it has a lower offset: the controller writes ISR, ELR and
// leader changes ahead of the registration that causes them.
func (s *settlement) trigger(topic string, change *Evidence) *Trigger {
	if s.b.Hash == nil || change.Offset < s.e.past.Complete() {
		return nil // a classic group has no cached hash, or the eviction may have been forgotten
	}
	if list := s.evictions(topic, change.Timestamp, s.b.time); len(list) > 0 {
		return list[0].trigger(topic)
	}
	if !s.e.passed(s.b.time) {
		s.open = true
		return nil
	}
	return s.outlyingEviction(topic, change).trigger(topic)
}

// outlyingEviction finds the cached hash eviction that triggered an epoch bump when no eviction lies between the rack
// change and the bump. The eviction may precede the rack change, because the coordinator recomputes a hash only at the
// next heartbeat. Alternatively, the eviction may appear to follow the bump, because the coordinator's clock is behind.
// The result is nil if the records do not show which case applies.
func (s *settlement) outlyingEviction(topic string, change *Evidence) *eviction {
	// The hash was still cached at the previous bump, and a member sends a heartbeat within its session.
	since := max(s.b.Hash.Was.Time, s.b.time-departure.LongestSession)
	if at := s.e.past.AsOf(since).Provenance(); at.AppendTime > since || at.Offset < s.e.past.Complete() {
		return nil // an earlier eviction may have been forgotten
	}
	early := s.evictions(topic, since, min(change.Timestamp, s.b.time))
	late := s.evictions(topic, max(change.Timestamp, s.b.time), s.b.time+Skew)
	switch {
	case len(early) == 0 && len(late) == 0:
		return nil
	case len(early) == 0, len(late) > 0 && change.Timestamp > s.b.time:
		return &late[0] // the clocks must differ
	}
	if last := &early[len(early)-1]; len(late) == 0 || change.Timestamp-last.time() <= heartbeatInterval {
		return last
	}
	return nil
}

// heartbeatInterval is Kafka's default time between two heartbeats of a member, in milliseconds
// (group.consumer.heartbeat.interval.ms).
const heartbeatInterval = 5000

// releases sets the trigger for each cause that results from a change in the coordinator's Kafka version. Either the
// coordinator moved to a broker that runs a different version, or the coordinator's own broker restarted.
func (s *settlement) releases() {
	if s.b.OtherRelease == 0 {
		return
	}
	if !s.due { // a later election may not have been read yet
		s.open = true
		return
	}
	for _, e := range s.e.past.Elections(s.b.id.Partition) {
		if at := e.Image.AppendTime; at < s.b.OtherRelease || at > s.b.time {
			continue
		}
		for i := range s.causes {
			if k := s.causes[i].Kind; k == FirstHash || k == NoHash || k == TopologyValidated {
				s.causes[i].Trigger = movedTrigger(&e)
			}
		}
	}
}

func touchedTrigger(topic string, t *history.Touch) *Trigger {
	summary := wording.TopicMetadataChanged(topic, t.Effect)
	return &Trigger{Kind: TopicTouched, Summary: summary, Evidence: []Evidence{metadataEvidence(&t.Record, t.Effect)}}
}

func movedTrigger(e *history.Election) *Trigger {
	summary := wording.CoordinatorElected(e.From, e.Leader)
	return &Trigger{
		Kind: CoordinatorMoved, Summary: summary, Evidence: []Evidence{metadataEvidence(&e.Record, summary)},
	}
}

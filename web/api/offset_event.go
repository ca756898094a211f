package api

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// OffsetEventList is the response of /v1/offset-events.
type OffsetEventList struct {
	// OffsetEvents lists the events, newest first.
	OffsetEvents []OffsetEvent `json:"offsetEvents"`
	Completeness
	// Next is the value of the after parameter for the next page. It is opaque, and absent on the last page.
	Next string `json:"next,omitempty"`
}

// OffsetEvent is a rewind, forward jump or removal of a group's committed offsets. It covers all changes of one kind in
// the same epoch, each within five minutes of the previous change.
type OffsetEvent struct {
	// ID identifies the event. It is the partition and offset of its first record in __consumer_offsets, such as 24/31.
	ID string `json:"id"`
	// Group is the group ID. The group may no longer exist.
	Group string `json:"group"`
	// Kind is the type of event:
	//   - rewound: commits were lower than the offsets that they replaced.
	//   - oscillating: one partition was rewound at least three times, as happens when two consumers commit to it.
	//   - skipped: offsets jumped forward while the group had no members, as they do in an offset reset.
	//   - removed: offsets expired or were deleted. Kafka writes the same records for both.
	//   - invalidated: a member committed -1, as KafkaJS does when its offset is out of range.
	Kind string `json:"kind"`
	// Summary describes the event in one sentence.
	Summary string `json:"summary"`
	// Detail describes the first change, and names its record.
	Detail string `json:"detail"`
	// Confidence is certain if the records prove the summary, and likely otherwise.
	Confidence string `json:"confidence"`
	// At is the time of the first change.
	At Time `json:"at"`
	// Until is the time of the latest change.
	Until Time `json:"until"`
	// Epoch is the group's epoch or generation at the time.
	Epoch int32 `json:"epoch"`
	// RebalanceID is the rebalance whose cost includes the event, or null.
	RebalanceID *string `json:"rebalanceId"`
	// Topic is the topic of the first change. Later changes may concern other topics.
	Topic string `json:"topic"`
	// Partition is the partition of the first change.
	Partition int32 `json:"partition"`
	// From is that partition's committed offset before the first change.
	From int64 `json:"from"`
	// To is that partition's committed offset after the first change, or null if it has none.
	To *int64 `json:"to"`
	// Changes is the number of offset changes in all partitions.
	Changes int64 `json:"changes"`
	// Messages is the total distance that the offsets moved. A rewind by a late commit repeats no messages, so see
	// [Cost.RereadMessages] for those. It is null unless the kind is rewound or skipped.
	Messages *int64 `json:"messages"`
	// Polled is present if the event was found by comparing polls. It is the range in which the first change happened.
	Polled *Polled `json:"polled,omitempty"`
}

// These are the possible values of OffsetEvent.Kind.
const (
	eventRewound     = "rewound"
	eventOscillating = "oscillating"
	eventSkipped     = "skipped"
	eventRemoved     = "removed"
	eventInvalidated = "invalidated"
)

// NewOffsetEvents returns the offset events in v that selects accepts, newest first.
func NewOffsetEvents(v *pipeline.View, selects func(group string, e *groups.OffsetEvent) bool) []OffsetEvent {
	all := []OffsetEvent{}
	for i := range v.Partitions {
		partition := v.Partitions[i].Partition
		for group, events := range v.OffsetEvents(partition) {
			for j := range events {
				if selects(group, &events[j]) {
					all = append(all, newOffsetEvent(v, partition, group, &events[j]))
				}
			}
		}
	}
	sorting.Func(all, newerOffsetEvent)
	return all
}

func newOffsetEvent(v *pipeline.View, partition int32, group string, e *groups.OffsetEvent) OffsetEvent {
	out := OffsetEvent{
		ID: fmt.Sprintf("%d/%d", partition, e.RecordOffset), Group: group, Confidence: string(rebalance.Certain),
		At: Time(e.First), Until: Time(e.Last), Epoch: e.Epoch,
		Topic: e.Topic, Partition: e.Partition, From: e.From, To: new(e.To), Changes: e.Changes,
	}
	if r := chargedRebalance(v.Rebalances(group), e); r != nil {
		out.RebalanceID = new(r.ID.String())
	}
	change := wording.OffsetChange{
		From: wording.Position{Topic: e.Topic, Partition: e.Partition, Offset: e.From}, To: e.To,
		Changes: e.Changes, Distance: e.Distance, Unconfirmed: e.Unconfirmed, RecordOffset: int64(e.RecordOffset),
		Polled: kafka.IsPolled(e.RecordOffset),
	}
	if change.Polled {
		out.Confidence, out.Polled = string(rebalance.Likely), &Polled{Time(e.PolledFrom), Time(e.First)}
	}
	var words wording.Diagnosis
	switch {
	case e.Oscillates():
		out.Kind, out.Confidence = eventOscillating, string(rebalance.Likely)
		words = wording.OffsetsOscillate(group, change, e.Repeats)
	case e.Kind == groups.OffsetsRewound:
		out.Kind, out.Messages = eventRewound, new(e.Distance)
		words = wording.OffsetsRewound(group, change, e.HadMembers, out.RebalanceID != nil)
	case e.Kind == groups.OffsetsAdvancedWhileEmpty:
		out.Kind, out.Confidence, out.Messages = eventSkipped, string(rebalance.Likely), new(e.Distance)
		words = wording.OffsetsSkipped(group, change)
	case e.Kind == groups.OffsetsInvalidated:
		if out.Kind, out.Confidence = eventInvalidated, string(rebalance.Likely); e.To < 0 {
			out.To = nil
		}
		words = wording.OffsetsInvalidated(group, change)
	default:
		out.Kind, out.To = eventRemoved, nil
		words = wording.OffsetsGone(group, change)
		if v.WasRemovedWithTopic(e) {
			// The order of the two logs rests on two clocks. Only an empty group can have been deleted instead.
			words = wording.OffsetsGoneWithTopic(group, change)
			if !e.HadMembers {
				out.Confidence = string(rebalance.Likely)
			}
		}
	}
	out.Summary, out.Detail = words.Summary, words.FullEvidence()
	return out
}

// chargeWindowMs is how long after a rebalance a rewind or skip may begin, and still count toward its cost.
const chargeWindowMs = 60_000

// chargedRebalance returns the rebalance whose cost includes e, or nil. list holds the group's rebalances, newest
// first.
func chargedRebalance(list []*rebalance.Rebalance, e *groups.OffsetEvent) *rebalance.Rebalance {
	// The epoch alone is ambiguous, because a re-created group repeats the epochs of its predecessor.
	i := slices.IndexFunc(list, func(r *rebalance.Rebalance) bool { return !r.Replaced && r.ID.Offset < e.RecordOffset })
	hasCost := e.Kind == groups.OffsetsAdvancedWhileEmpty || e.Kind == groups.OffsetsRewound && !e.Oscillates()
	if i < 0 || !hasCost || list[i].Polled != nil {
		return nil
	}
	if r := list[i]; r.Epoch == e.Epoch && e.MayFollow(r.CompletedAt) && e.First-max(r.StartedAt, r.CompletedAt) <= chargeWindowMs {
		return r
	}
	return nil
}

// CompareOffsetEvents is the sort order of offset event lists, which is newest first.
func CompareOffsetEvents(a, b *OffsetEvent) int {
	// Comparing lengths first orders the record offsets of one partition numerically.
	return cmp.Or(cmp.Compare(b.At, a.At), len(b.ID)-len(a.ID), cmp.Compare(b.ID, a.ID))
}

func newerOffsetEvent(a, b OffsetEvent) int { return CompareOffsetEvents(&a, &b) }

// JoinOffsetEvents merges the offset events of several instances, newest first. It keeps the most informative version of
// each event.
func JoinOffsetEvents(lists ...[]OffsetEvent) []OffsetEvent {
	byID := make(map[string]OffsetEvent)
	for _, e := range slices.Concat(lists...) {
		old, ok := byID[e.ID]
		isBetter := e.Changes > old.Changes || e.Changes == old.Changes && old.RebalanceID == nil
		if !ok || isBetter {
			byID[e.ID] = e
		}
	}
	return list(sorting.Collect(maps.Values(byID), newerOffsetEvent))
}

// WithoutFragments removes the events that are only the later part of another event in the list, which must be ordered
// newest first. An instance reports such a fragment, under another ID, if the event's first records had been compacted
// before the instance read them.
func WithoutFragments(events []OffsetEvent) []OffsetEvent {
	type series struct {
		group, kind string
		epoch       int32
	}
	kept, previous := []OffsetEvent{}, make(map[series]OffsetEvent)
	for _, e := range slices.Backward(events) {
		key := series{e.Group, e.Kind, e.Epoch}
		if e.Kind == eventOscillating {
			key.kind = eventRewound // a fragment may have too few rewinds to oscillate
		}
		if whole, ok := previous[key]; !ok || e.At > whole.Until {
			kept, previous[key] = append(kept, e), e
		}
	}
	slices.Reverse(kept)
	return kept
}

package convert

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// OffsetEvents returns the offset events in v that selects accepts, newest first.
func OffsetEvents(v *pipeline.View, selects func(group string, e *groups.OffsetEvent) bool) []api.OffsetEvent {
	all := []api.OffsetEvent{}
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
	sorting.Func(all, merge.NewerOffsetEvent)
	return all
}

func newOffsetEvent(v *pipeline.View, partition int32, group string, e *groups.OffsetEvent) api.OffsetEvent {
	out := api.OffsetEvent{
		ID: fmt.Sprintf("%d/%d", partition, e.RecordOffset), Group: group, Confidence: string(rebalance.Certain),
		At: api.Time(e.First), Until: api.Time(e.Last), Epoch: e.Epoch,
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
		out.Confidence, out.Polled = string(rebalance.Likely), &api.Polled{From: api.Time(e.PolledFrom), Until: api.Time(e.First)}
	}
	var words wording.Diagnosis
	switch {
	case e.Oscillates():
		out.Kind, out.Confidence = api.OffsetsOscillating, string(rebalance.Likely)
		words = wording.OffsetsOscillate(group, change, e.Repeats)
	case e.Kind == groups.OffsetsRewound:
		out.Kind, out.Messages = api.OffsetsRewound, new(e.Distance)
		words = wording.OffsetsRewound(group, change, e.HadMembers, out.RebalanceID != nil)
	case e.Kind == groups.OffsetsAdvancedWhileEmpty:
		out.Kind, out.Confidence, out.Messages = api.OffsetsSkipped, string(rebalance.Likely), new(e.Distance)
		words = wording.OffsetsSkipped(group, change)
	case e.Kind == groups.OffsetsInvalidated:
		out.Kind, out.Confidence = api.OffsetsInvalidated, string(rebalance.Likely)
		if e.To < 0 {
			out.To = nil
		}
		words = wording.OffsetsInvalidated(group, change)
	default:
		out.Kind, out.To = api.OffsetsRemoved, nil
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

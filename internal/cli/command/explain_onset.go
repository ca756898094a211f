package command

import (
	"context"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// beforeOnset is how long before the start of a problem its history is searched, because a change may take effect much later.
const beforeOnset = time.Hour

// queryOnset returns what happened around the start of f, which is the leading problem of group g.
func queryOnset(ctx context.Context, a querier, g *api.Group, f *api.Finding, now time.Time) (*answer.Onset, error) {
	o, since := &answer.Onset{Events: []answer.OnsetEvent{}}, now.Add(-beforeOnset)
	if f.Since != nil {
		o.At, since = *f.Since, time.UnixMilli(int64(*f.Since)).Add(-beforeOnset)
	}
	coverage, err := a.Coverage(ctx, g.Group)
	if err != nil {
		return nil, err
	}
	o.ChangesSince = apiTime(since)
	if coverage.ChangesSince != nil {
		o.ChangesSince = max(o.ChangesSince, *coverage.ChangesSince)
	}
	changes, err := a.Changes(ctx, since, "")
	if err != nil {
		return nil, err
	}
	scope := answer.NewChangeScope(g, f)
	scope.Brokers = queryReplicas(ctx, a, g, scope.Topics)
	o.AddChanges(changes.Changes, scope)
	offsets, err := a.OffsetEvents(ctx, since, g.Group, "")
	if err != nil {
		return nil, err
	}
	o.AddOffsetEvents(offsets.OffsetEvents)
	rebalances, err := a.Rebalances(ctx, g.Group, ask.Rebalances{Epoch: -1, Since: since})
	if err != nil {
		return nil, err
	}
	o.AddRebalances(rebalances.Rebalances, f)
	rates, err := a.Rates(ctx, g.Group)
	if err != nil {
		return nil, err
	}
	o.SetRates(rates)
	return o, nil
}

// maxReplicaQueries limits the topics whose replicas are queried. A group with more topics probably uses every broker.
const maxReplicaQueries = 5

// queryReplicas returns the brokers that store a group's topics or its offsets, or nil if they are not all known.
func queryReplicas(ctx context.Context, a querier, g *api.Group, topics []string) (brokers []kafka.NodeID) {
	if len(topics) == 0 || len(topics) > maxReplicaQueries || g.OffsetsPartition < 0 {
		return nil
	}
	for i, name := range append([]string{kafka.OffsetsTopic}, topics...) {
		got, err := a.Topic(ctx, name)
		if err != nil {
			return nil
		}
		for _, p := range got.Topic.Partitions {
			if i > 0 || p.Partition == g.OffsetsPartition {
				brokers = append(brokers, p.Replicas...)
			}
		}
	}
	slices.Sort(brokers)
	return slices.Compact(brokers)
}

package convert

import (
	"time"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// OffsetsPartitions returns the status of the followed partitions of __consumer_offsets at the given time.
func OffsetsPartitions(v *pipeline.View, now time.Time) []api.OffsetsPartition {
	all := []api.OffsetsPartition{}
	_, left := v.LoadProgress(now)
	for _, p := range v.FollowedPartitions() {
		o := api.OffsetsPartition{
			Partition: p.Partition, Role: api.RoleFollows, Offset: api.Offset(p.Next - 1), EndOffset: api.Offset(p.End),
			Leader: api.Node(p.Coordinator), Loading: p.Loading, Problem: newGroupsProblem(p.Problem),
		}
		if p.Answers {
			o.Role = api.RoleAnswers
		}
		if p.Loading {
			o.Percent, o.RemainingMs = new(int(p.Percent())), remaining(left)
		}
		all = append(all, o)
	}
	return all
}

func newGroupsProblem(p *offsetslog.Problem) *api.GroupsProblem {
	if p == nil {
		return nil
	}
	return &api.GroupsProblem{
		Kind: string(p.Kind), Message: withoutAdvice(p.Error(), p.Advice), Advice: p.Advice,
		Since: api.TimeOf(p.Since.UnixMilli()), Attempts: p.Attempts,
	}
}

func remaining(left time.Duration) *int64 {
	if left < 0 {
		return nil
	}
	return new(left.Milliseconds())
}

// Loading lists the partitions that v is responsible for and that are loading at the given time.
func Loading(v *pipeline.View, now time.Time) (all []api.Loading) {
	_, left := v.LoadProgress(now)
	for _, p := range v.FollowedPartitions() {
		if p.Loading && p.Answers {
			all = append(all, api.Loading{
				Broker: api.Node(v.NodeID), Partition: p.Partition, Percent: int(p.Percent()),
				RemainingMs: remaining(left), Problem: newGroupsProblem(p.Problem),
			})
		}
	}
	return all
}

package convert

import (
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

func newMoves(m *whatif.Moves) *api.Moves {
	if m == nil {
		return nil
	}
	out := &api.Moves{Partitions: m.Partitions, Moved: m.Moved, Gone: m.Gone, StoppedMembers: m.Stopped, Exact: m.Exact,
		List: []api.Move{}}
	for _, one := range m.List {
		out.List = append(out.List, api.Move{Topic: one.Topic, Partition: one.Partition, From: one.From.ID, To: one.To.ID})
	}
	return out
}

// Prediction converts p, the prediction for group g of view v, to its API form.
func Prediction(v *pipeline.View, g *pipeline.Group, p *whatif.Prediction) *api.Prediction {
	out := &api.Prediction{
		Group: g.ID, Type: g.Type.String(), Members: len(g.Members), Bump: string(p.Bump), Bumps: api.Bumps{Min: p.Min, Max: p.Max},
		Ends: p.Ends, Advice: api.OrNull(p.Advice), Moves: newMoves(p.Moves),
		Steps: []api.PredictedBump{}, Why: api.OrEmpty(p.Why),
		Final:  api.PredictedOutcome{Before: (*api.Hash)(p.Before), After: (*api.Hash)(p.After), Reason: api.OrNull(p.Reason)},
		ReadAt: readAt(v, g),
	}
	for _, s := range p.Steps {
		out.Steps = append(out.Steps, api.PredictedBump{After: s.After, Hash: (*api.Hash)(s.Hash)})
	}
	return out
}

// Examined counts the groups that v serves, per __consumer_offsets partition.
func Examined(v *pipeline.View) []api.Examined {
	counts := make(map[int32]int)
	for g := range v.GroupsFrom("") {
		if v.Answers(g) {
			counts[g.Partition]++
		}
	}
	out := []api.Examined{}
	for partition, n := range counts {
		out = append(out, api.Examined{OffsetsPartition: partition, Groups: n})
	}
	return merge.Examined(out)
}

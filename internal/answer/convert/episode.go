package convert

import (
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// Episodes groups the rebalances of one group into episodes. Both the input and the result are newest first. The
// costs omit re-read and skipped messages, which GroupEpisodes includes.
func Episodes(list []*rebalance.Rebalance) []api.Episode {
	all := []api.Episode{}
	for _, e := range rebalance.Episodes(list) {
		all = append(all, newEpisode(&e))
	}
	return all
}

// GroupEpisodes returns the episodes of a group in v, newest first.
func GroupEpisodes(v *pipeline.View, group string) []api.Episode {
	all := []api.Episode{}
	for _, e := range rebalance.Episodes(v.LoggedRebalances(group)) {
		one := newEpisode(&e)
		for _, r := range e.Rebalances {
			addOffsetEvents(one.Cost, v, r)
		}
		all = append(all, one)
	}
	return all
}

func newEpisode(e *rebalance.Episode) api.Episode {
	first, last := e.Rebalances[0], e.Rebalances[len(e.Rebalances)-1]
	began := first.StartedAt
	if first.SeenAt > 0 {
		began = first.SeenAt
	}
	out := api.Episode{
		StartedAt: api.Time(first.StartedAt), CompletedAt: api.TimeOf(last.CompletedAt),
		DurationMs: duration(began, last.CompletedAt), DurationPartial: first.SeenLate,
		ProtocolType: last.ProtocolType, Why: api.OrNull(e.Why), Confidence: api.OrNull(string(e.Confidence)),
		Advice:    api.OrNull(e.Advice),
		Restarted: e.Restarted, Replaced: e.Replaced, Joined: e.Joined, Left: e.Left, MayHaveRun: e.MayHaveRun, IdleMs: e.Idle,
		Cost: newCost(e.Rebalances...),
	}
	if last.Unfinished {
		out.CompletedAt, out.DurationMs = nil, nil
	}
	if first.Polled != nil {
		out.Polled = &api.Polled{From: api.Time(first.Polled.From), Until: api.Time(last.StartedAt)}
	}
	if first.RecordsMissing || last.RecordsMissing || first.Polled != nil {
		out.DurationMs = nil
	}
	for _, r := range e.Rebalances {
		out.Moved += r.Moved
		s := api.Step{ID: r.ID.String(), Epoch: r.Epoch, StartedAt: api.Time(r.StartedAt), Continues: r.Continues > 0}
		if r.Settled && len(r.Causes) > 0 {
			s.Cause, s.Confidence = &r.Causes[0].Summary, api.OrNull(string(r.Causes[0].Confidence))
		}
		out.Steps = append(out.Steps, s)
	}
	return out
}

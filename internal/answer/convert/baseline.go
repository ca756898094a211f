package convert

import (
	"cmp"

	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// Baseline returns a group's baseline as of now, in Unix milliseconds, or nil if nothing has been learned.
func Baseline(v *pipeline.View, group string, now int64) *api.Baseline {
	var p baseline.Profile
	v.Baselines.Read(group, &p)
	habit := p.Activity.Habit(now)
	b := &api.Baseline{
		Since: api.Time(p.FirstSeen), Pattern: cmp.Or(patterns[habit], "unknown"), Members: p.Activity.UsualSize(now), Topics: []api.TopicBaseline{},
	}
	if habit == baseline.Scheduled || habit == baseline.OnDemand {
		b.PeriodMs, b.WaitMs = p.Activity.Period(), p.Activity.UsualWait()
	}
	if lag := p.TimeLag.Highest(); p.TimeLag.IsSteady || lag > 0 {
		b.TimeLagMs = &lag
	}
	for _, t := range p.Topics {
		if t.Rhythm.Usual > 0 {
			b.Topics = append(b.Topics, api.TopicBaseline{Topic: t.Name, CommitIntervalMs: int64(t.Rhythm.Usual)})
		}
	}
	sorting.Func(b.Topics, func(a, b api.TopicBaseline) int { return cmp.Compare(a.Topic, b.Topic) })
	if habit == baseline.Unknown && len(b.Topics) == 0 {
		return nil
	}
	return b
}

var patterns = map[baseline.Habit]string{baseline.Commits: "continuous", baseline.Scheduled: "scheduled", baseline.OnDemand: "onDemand"}

package describe

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

func TestHeadlineOfAGroupWithoutProblems(t *testing.T) {
	const event = "g rebalanced at 00:00 UTC because a joined. "
	const healthy = "g is healthy. The group rebalanced at 00:00 UTC because a joined. "
	reset := api.Finding{Kind: "offsetResetApplied", Severity: "info", Background: true, Summary: "g had no committed offset"}
	between := api.Finding{Severity: "info", Partitions: api.Assignment{"t": {0}}, Summary: "g is between commits"}
	for name, c := range map[string]struct {
		age     time.Duration
		pauseMs int64
		change  func(*api.Group)
		want    string
	}{
		"old and harmless": {time.Hour, 2000, nil, "g is healthy."},
		"recent":           {time.Minute, 2000, nil, healthy + "1 of 2 partitions was paused for 2 s."},
		"costly":           {time.Hour, 45_000, nil, healthy + "1 of 2 partitions was paused for 45 s."},
		"costly long ago":  {48 * time.Hour, 45_000, nil, "g is healthy."},
		"first start": {time.Hour, 0, func(g *api.Group) { g.Diagnosis.Findings = []api.Finding{reset} },
			"g is healthy. g had no committed offset."},
		"unchecked": {time.Hour, 0, func(g *api.Group) {
			g.Diagnosis.UncheckedConditions = []api.UncheckedCondition{{Condition: "consumer lag", Reason: "no offsets"}}
		},
			"No problem was found in g, but consumer lag could not be checked."},
		"in doubt": {time.Hour, 0, func(g *api.Group) { g.Diagnosis.Findings = []api.Finding{between} }, "g is between commits."},
		"ignored": {time.Hour, 0, func(g *api.Group) {
			g.Ignored, g.Diagnosis.Findings = true, []api.Finding{{Severity: "info", Summary: "g is in a crash loop"}}
		}, "g is ignored by a group rule. g is in a crash loop."},
		"not current": {time.Hour, 0, func(g *api.Group) { g.NotCurrent = make([]api.NotCurrent, 1) },
			event + "The group's current state is not known."},
		"not diagnosed, as in a notification": {time.Hour, 0, func(g *api.Group) { g.Diagnosis = nil },
			event + "The group is stable again."},
	} {
		episode := &api.Episode{
			Why: new("a joined"), CompletedAt: new(api.Time(1)), Steps: make([]api.Step, 1),
			Cost: &api.Cost{Partitions: 1, LongestMs: c.pauseMs, AtMostMs: c.pauseMs, Assigned: 2},
		}
		g := &api.Group{State: "Stable", Members: make([]api.Member, 1), Diagnosis: new(api.Diagnosis)}
		if c.change != nil {
			c.change(g)
		}
		clock := humanize.Clock{Now: time.UnixMilli(0), End: time.UnixMilli(0).Add(c.age)}
		require.Equal(t, c.want, Headline(clock, "g", episode, g, false), name)
		require.Contains(t, EpisodeHeadline(clock, "g", episode, g, false), event, name)
	}
}

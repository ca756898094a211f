package describe

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

func TestWithRecentIncident(t *testing.T) {
	const minute = 60_000
	ended := func(severity string, from, until api.Time) api.Incident {
		return api.Incident{
			Severity: severity, Finding: api.Finding{Kind: "stuck"}, Start: from * minute, LastSeen: (until - 1) * minute,
			End: new(until * minute), Outcome: new("recovered"),
		}
	}
	bounded, ignored, open := ended("critical", 100, 110), ended("critical", 100, 110), ended("critical", 100, 120)
	bounded.EndIsBound, ignored.Outcome, open.End = true, new("ignored"), nil
	unknown := ended("critical", 100, 110)
	unknown.Outcome = new("unknown")
	const prefix = "Fine. Earlier, it was stalled"
	for want, incidents := range map[string][]api.Incident{
		"Fine.":                               {open, unknown, ended("warning", 100, 110), ended("critical", 10, 59)},
		prefix + ". That ended at 01:50 UTC.": {ended("critical", 110, 110)},
		prefix + " for at least 9 min. That ended by 01:50 UTC.":                                    {bounded},
		prefix + " for 10 min. That ended at 01:50 UTC because a group rule now ignores the group.": {ignored},
		prefix + " for 1 h 45 min. That ended at 01:55 UTC; 1 more critical incident ended within the hour.": {
			ended("critical", 100, 110), ended("critical", 10, 115),
		},
	} {
		require.Equal(t, want, WithRecentIncident("Fine.", humanize.Clock{Now: time.UnixMilli(120 * minute)}, incidents))
	}
	offline := humanize.Clock{Now: time.UnixMilli(1000 * minute), End: time.UnixMilli(120 * minute)}
	require.Equal(t, "Earlier, it was stalled for 10 min. That ended at 01:50 UTC.",
		WithRecentIncident("", offline, []api.Incident{ended("critical", 100, 110)}))
}

// An incident's duration must not be attributed to a finding that held for only a part of it.
func TestStoryOfSeveralProblems(t *testing.T) {
	const minute = 60_000
	story := func(kind string, phases ...api.IncidentPhase) string {
		i := api.Incident{Group: "billing", Start: minute, End: new(api.Time(15 * minute)), Finding: api.Finding{Kind: kind}, Phases: phases}
		return Story(&i)
	}
	from := func(minutes float64, kind string) api.IncidentPhase {
		return api.IncidentPhase{At: api.Time(minutes * minute), Kind: kind}
	}
	require.Equal(t, "billing had no consumers, and was stalled during an incident of 14 min",
		story("noConsumers", from(8, "rebalanceStorm"), from(9, "noConsumers")), "a storm came first")
	require.Equal(t, "billing was stalled during an incident of 14 min",
		story("stuck", from(2, "stuck"), from(8, "behind")), "the backlog took long to drain")
	require.Equal(t, "billing had no consumers, and was stalled for 14 min",
		story("noConsumers", from(3, "noConsumers"), from(14.5, "stuck")), "the repair was brief")
	require.Equal(t, "billing was lagging for 14 min", story("behind", from(2, "fallingBehind"), from(8, "behind")))
	require.Equal(t, "billing had its offsets rewound", story("offsetsRewound", from(2, "offsetsRewound"), from(8, "behind")))
}

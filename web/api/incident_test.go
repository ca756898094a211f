package api

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Sidecars merge incidents in their JSON form, so a field that the conversion drops would be lost in a cluster.
func TestIncidentRoundTrip(t *testing.T) {
	record := &incident.Incident{
		ID: "1", Group: "g", Problem: "progress", Start: 1, StartIsBound: true, SeenAt: 2, End: 3, ClosedAt: 4, EndIsBound: true,
		Outcome: incident.Retired, Reconstructed: true, AlertKind: "behind",
		Peak:   incident.Finding{Kind: "stuck", Severity: "critical", Confidence: "likely", Summary: "s", Evidence: "e", Remedy: "r", IsAfterRepair: true},
		Phases: []incident.Phase{{At: 1, Kind: "behind", Severity: "warning", Summary: "p", IsAfterRepair: true}},
		Impact: incident.Impact{Partitions: 1, Waiting: 2, TimeLag: 3, Lost: 4, Repeated: 5},
	}
	converted := NewIncident(record, time.UnixMilli(3))
	require.Equal(t, record, converted.record())
}

// The CLI merges incidents too, and does not know the sidecars' manual-url.
func TestJoinIncidentsKeepsTheManualURL(t *testing.T) {
	const url = "https://git.example/docs/findings.md#stuck"
	one := Incident{ID: "1", Group: "g", Problem: "progress", Start: 1, LastSeen: 2,
		Finding: Finding{Kind: "stuck", ManualURL: url}, Phases: []IncidentPhase{{At: 1, Kind: "stuck"}}}
	joined := JoinIncidents([]Incident{one}, []Incident{one})
	require.Len(t, joined, 1)
	require.Equal(t, url, joined[0].Finding.ManualURL)
}

func TestWithRecentIncident(t *testing.T) {
	const minute = 60_000
	ended := func(severity string, from, until Time) Incident {
		return Incident{
			Severity: severity, Finding: Finding{Kind: "stuck"}, Start: from * minute, LastSeen: (until - 1) * minute,
			End: new(until * minute), Outcome: new("recovered"),
		}
	}
	bounded, ignored, open := ended("critical", 100, 110), ended("critical", 100, 110), ended("critical", 100, 120)
	bounded.EndIsBound, ignored.Outcome, open.End = true, new("ignored"), nil
	unknown := ended("critical", 100, 110)
	unknown.Outcome = new("unknown")
	const prefix = "Fine. Earlier, it was stalled"
	for want, incidents := range map[string][]Incident{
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
		WithRecentIncident("", offline, []Incident{ended("critical", 100, 110)}))
}

// An incident's duration must not be attributed to a finding that held for only a part of it.
func TestStoryOfSeveralProblems(t *testing.T) {
	const minute = 60_000
	story := func(kind string, phases ...IncidentPhase) string {
		i := Incident{Group: "billing", Start: minute, End: new(Time(15 * minute)), Finding: Finding{Kind: kind}, Phases: phases}
		return i.Story()
	}
	from := func(minutes float64, kind string) IncidentPhase {
		return IncidentPhase{At: Time(minutes * minute), Kind: kind}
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

package answer

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// incidentClock is one hour after the epoch, so that times are printed without a date.
var incidentClock = humanize.Clock{Now: time.Unix(3600, 0)}

// stall returns an incident that was observed between two times, given in minutes. It is open if outcome is empty.
func stall(severity string, from, until api.Time, outcome string) api.Incident {
	i := api.Incident{
		ID: fmt.Sprint(from), Group: "g\x1b", Start: from * minute, LastSeen: until * minute, Severity: severity,
		Ongoing: outcome == "" && until == 60,
		Finding: api.Finding{Kind: "stuck", Severity: severity, Summary: "g\x1b is stuck", Remedy: "Restart it"},
	}
	if outcome != "" {
		i.End, i.Outcome = new(i.LastSeen), &outcome
	}
	return i
}

func printed(format display.Format, text func(*display.Text)) string {
	t := display.NewText(&display.Output{Format: format, Clock: incidentClock})
	text(t)
	return string(t.Bytes())
}

func TestIncidentsInExplanation(t *testing.T) {
	changing, unobserved := stall("critical", 20, 27, "recovered"), stall("critical", 5, 10, "unknown")
	changing.Impact = api.IncidentImpact{Partitions: 2, WaitingMessages: 4200, TimeLagMs: 420_000}
	changing.Phases = []api.IncidentPhase{
		{At: 21 * minute, Kind: "stuck", Severity: "critical", Summary: "g is stuck"},
		{At: 23 * minute, Kind: "stuck", Severity: "critical", Summary: "g is denied access", Cause: "acl"},
		{At: 25 * minute, Kind: "noConsumers", Severity: "warning", Summary: "g\x1b has no consumers"},
	}
	unobserved.StartIsBound = true
	e := &Explanation{
		Incidents: []api.Incident{stall("warning", 50, 60, ""), stall("warning", 40, 41, "recovered"), changing, unobserved},
		Diagnosis: &api.Diagnosis{Findings: []api.Finding{{Kind: "stuck", Severity: "warning"}}},
	}
	require.Equal(t, `
warning incident   began 00:50:00.000 UTC   ongoing for 10 min
  what   stuck (see above)

critical incident   began 00:20:00.000 UTC   lasted 7 min
  what     g\u001B is stuck
  phases   00:21:00.000 UTC  critical stuck
           00:23:00.000 UTC  critical stuck: g is denied access
           00:25:00.000 UTC  warning noConsumers: g\u001B has no consumers
  impact   at least 4200 messages waiting, 7 min of time lag and 2 partitions
           affected
  ended    00:27:00.000 UTC (33 min ago): recovered

critical incident   began 00:05:00.000 UTC or earlier   lasted at least 5 min
  what        g\u001B is stuck
  last seen   00:10:00.000 UTC (50 min ago); its end was not observed

1 more incident (use -o wide to show all)
`, printed(display.TextFormat, e.incidents))
	require.Regexp(t, `(?s)began 00:40.*next +Restart it`, printed(display.WideFormat, e.incidents))

	e.Incidents = []api.Incident{stall("warning", 60, 60, "")} // as when files are diagnosed at their last instant
	require.Contains(t, printed(display.TextFormat, e.incidents), "   ongoing\n")
}

func TestEarlierCauseOfOngoingIncident(t *testing.T) {
	i := stall("critical", 20, 60, "")
	i.Phases = []api.IncidentPhase{
		{At: 21 * minute, Kind: "stuck", Severity: "critical", Summary: "g is denied access", Cause: "acl"},
		{At: 25 * minute, Kind: "stuck", Severity: "critical", Summary: "g is throttled", Cause: "quota"},
	}
	now := &api.Diagnosis{Findings: []api.Finding{{Kind: "stuck", Severity: "critical", Summary: "g is still throttled"}}}
	withPeak := func(p api.IncidentPhase) string {
		i.Cause, i.Finding.Summary = p.Cause, p.Summary
		return printed(display.TextFormat, (&Explanation{Incidents: []api.Incident{i}, Diagnosis: now}).incidents)
	}
	require.Contains(t, withPeak(i.Phases[1]), `
  what     stuck (see above)
  phases   00:21:00.000 UTC  critical stuck: g is denied access
           00:25:00.000 UTC  critical stuck
`)
	require.Contains(t, withPeak(i.Phases[0]), `
  what     g is denied access
  phases   00:21:00.000 UTC  critical stuck
           00:25:00.000 UTC  critical stuck
`)
}

// Release 0.4.0 recorded no cause for a phase.
func TestPhasesWithoutCausesDoNotRepeatThePeak(t *testing.T) {
	i := stall("critical", 20, 27, "recovered")
	i.Cause = "acl"
	i.Phases = []api.IncidentPhase{
		{At: 21 * minute, Kind: "stuck", Severity: "warning", Summary: "g is denied access for 2 min"},
		{At: 23 * minute, Kind: "stuck", Severity: "critical", Summary: "g is denied access for 6 min"},
	}
	require.Contains(t, printed(display.TextFormat, (&Explanation{Incidents: []api.Incident{i}}).incidents), `
  phases   00:21:00.000 UTC  warning stuck
           00:23:00.000 UTC  critical stuck
`)
}

func TestIncidentsInHistory(t *testing.T) {
	bounded, rewound := stall("critical", 1, 4, "retired"), stall("warning", 20, 20, "recovered")
	bounded.End, bounded.EndIsBound, bounded.Impact.LostMessages = new(api.Time(8*minute)), true, 1
	rewound.Reconstructed, rewound.Finding.Kind = true, "offsetsRewound"
	h := &History{Incidents: []api.Incident{bounded, stall("warning", 5, 10, ""), rewound, stall("critical", 50, 60, "")}}
	require.Contains(t, printed(display.TextFormat, h.Text), "warning incident occurred")

	h.OffsetEvents = []api.OffsetEvent{{ID: "3/7", Group: rewound.Group, At: rewound.Start, Until: rewound.Start, Summary: "rewound", Detail: "by 5"}}
	require.Equal(t, `00:01:00.000 UTC  incident          "g\u001B"  critical incident began
                                      g\u001B is stuck
00:05:00.000 UTC  incident          "g\u001B"  warning incident began
                                      g\u001B is stuck
00:08:00.000 UTC  incident          "g\u001B"  critical incident had ended after at least 3 min: the consumers are no longer expected to return
                                      at least 1 message deleted or skipped
00:10:00.000 UTC  incident          "g\u001B"  warning incident was last seen; its end was not observed
00:20:00.000 UTC  offsets-3 7       rewound
                                      by 5
00:50:00.000 UTC  incident          "g\u001B"  critical incident began, and is ongoing
                                      g\u001B is stuck
`, printed(display.TextFormat, h.Text))
}

func TestFollowedIncident(t *testing.T) {
	var followed Followed
	poll := func(i api.Incident) string {
		var b bytes.Buffer
		out := &display.Output{Out: &b, Format: display.TextFormat, Now: func() time.Time { return incidentClock.Now }}
		require.NoError(t, followed.Show(out, &History{Incidents: []api.Incident{i}}))
		return b.String()
	}
	require.Contains(t, poll(stall("warning", 50, 60, "")), "warning incident began")
	require.Empty(t, poll(stall("warning", 50, 60, "")))
	require.Contains(t, poll(stall("critical", 50, 60, "")), "critical incident began")
	require.Regexp(t, `^[^\n]*ended after 10 min: recovered\n$`, poll(stall("critical", 50, 60, "recovered")))
	require.Empty(t, poll(stall("critical", 50, 60, "recovered")))
	require.Contains(t, poll(stall("critical", 50, 60, "")), "is ongoing", "the problem returned")
}

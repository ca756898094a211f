package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

func TestIncidents(t *testing.T) {
	c := webtest.New(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
	c.Metadata(
		`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
	)
	c.Groups(0, `2 {"group":"payments"} {"protocolType":"consumer","generation":1,"members":[{"memberId":"m"}]}`)
	add := func(group, severity string, fromSeconds, untilSeconds int64, outcome incident.Outcome) {
		start, end := c.Now().UnixMilli()-1000*fromSeconds, c.Now().UnixMilli()-1000*untilSeconds
		summary := fmt.Sprintf("%s is stuck at offset %d", group, fromSeconds)
		c.View().Incidents.Adopt(&incident.Incident{
			ID: fmt.Sprint(group, fromSeconds), Group: group, Problem: "progress", Start: start, SeenAt: end, End: end,
			Outcome: outcome, Peak: incident.Diagnosis{Kind: "stuck", Severity: severity, Summary: summary},
			Phases: []incident.Phase{{At: start, Kind: "stuck", Severity: severity, Summary: summary}},
		})
	}
	add("payments", "critical", 450, 30, incident.Recovered)
	add("payments", "warning", 9000, 8000, incident.Recovered)
	add("job", "critical", 7000, 6000, incident.Deleted)

	handler, err := web.New(web.Options{View: c.View, Now: c.Now})
	require.NoError(t, err)
	current := httptest.NewServer(handler)
	defer current.Close()
	query := func(line string, servers ...*httptest.Server) outcome {
		var stdout, stderr bytes.Buffer
		args := strings.Fields(line)
		for _, s := range servers {
			args = append(args, "--server", s.URL)
		}
		code := run(args, &display.Output{
			Out: &stdout, Err: &stderr, Format: display.TextFormat, Clock: humanize.Clock{Now: c.Now()}, Now: c.Now,
		})
		return outcome{stdout.String(), stderr.String(), code}
	}
	output := func(line string, servers ...*httptest.Server) string {
		got := query(line, servers...)
		require.Empty(t, got.stderr, line)
		return got.stdout
	}

	t.Run("list", func(t *testing.T) {
		require.Regexp(t, `^GROUP +SEVERITY +BEGAN +DURATION +WHAT\npayments +critical .* 7 min +stalled\njob +critical .*\npayments +warning .*\n`,
			output("incidents", current))
		for flags, want := range map[string]int{"": 3, "payments": 2, "--since 1h": 1, "--until 1h": 2, "--since 3h --until 2h": 1, "job --since 1m": 0} {
			var list answer.IncidentList
			require.NoError(t, json.Unmarshal([]byte(output("incidents -o json "+flags, current)), &list))
			require.Len(t, list.Incidents, want, flags)
		}
		require.Contains(t, output("incidents job -o wide", current), "job is stuck at offset 7000")
		require.Regexp(t, `^no incidents .*in the last 10s`, output("incidents --since 10s", current))
		require.Equal(t, cli.NotFound, query("incidents nobody", current).code)
		down := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
		defer down.Close()
		require.Equal(t, cli.Incomplete, query("incidents", current, down).code)
	})
	t.Run("in the past", func(t *testing.T) {
		now := c.Now().UnixMilli()
		c.View().LagArchive.Add("payments", lagarchive.Span{From: now - 8_600_000, Until: now - 7_000_000, Messages: 900, Age: 60_000})
		text := output("explain payments --at 8500s", current)
		require.Regexp(t, `(?s)^WARNING  payments had a warning incident at .*Lag +up to 900 messages and 1 min.*Peak .*offset\s+9000`, text)
		require.NotContains(t, text, "critical")
		require.Regexp(t, `(?s)^INFO  No incident of payments.*offset 9000`, output("explain payments --at 7500s", current))
		require.Regexp(t, `health\s+then\s+is\s+not\s+known`, output("explain payments --at 1h", current))
		require.Contains(t, output("explain payments --since 3h --until 1h", current), "not recorded between")
		require.Contains(t, output("explain job --at 6500s", current), "the group was deleted")
		require.Equal(t, cli.NotFound, query("explain nobody --at 1h", current).code)
		require.Regexp(t, `(?s)offset 9000.*recovered\s*$`, output("history --since 3h --until 2h", current))
		require.Contains(t, output("report payments", current), "offset 450")
		require.Contains(t, output("report payments --at 8500s", current), "offset 9000")
	})
	t.Run("phases", func(t *testing.T) {
		at := func(secondsAgo int64) int64 { return c.Now().UnixMilli() - 1000*secondsAgo }
		c.View().Incidents.Adopt(&incident.Incident{
			ID: "outage", Group: "billing", Problem: "progress", Start: at(200_000), SeenAt: at(199_000), End: at(199_000), Outcome: incident.Recovered,
			Peak: incident.Diagnosis{Kind: "noConsumers", Severity: "critical", Summary: "billing is dead"},
			Phases: []incident.Phase{
				{At: at(199_900), Kind: "stuck", Severity: "critical", Summary: "billing hangs"},
				{At: at(199_700), Kind: "noConsumers", Severity: "critical", Summary: "billing has just died"},
				{At: at(199_020), Kind: "stuck", Severity: "warning", Summary: "billing restarts"},
			},
		})
		c.View().Incidents.Adopt(&incident.Incident{ // as an earlier release recorded it
			ID: "storm", Group: "billing", Problem: "stability", Start: at(199_100), SeenAt: at(199_000), End: at(199_000), Outcome: incident.Recovered,
			Peak: incident.Diagnosis{Kind: "rebalanceStorm", Severity: "warning", Summary: "billing storms"}, Phases: make([]incident.Phase, 1),
		})
		for flags, want := range map[string]string{
			"--at 199950s": "billing hangs", "--at 199800s": "Last diagnosis before .*: billing hangs", "--at 199050s": "^CRITICAL .* Peak billing is dead",
			"--at 199010s": "^WARNING .* peak severity was critical.* Then As of .*: billing restarts",
		} {
			answer, _, _ := strings.Cut(output("explain billing "+flags, current), " incident   began")
			require.Regexp(t, want, unwrapped(answer), flags)
		}
		require.Contains(t, output("report billing", current), "billing had no consumers, and was stalled during an incident of 16 min 40 s", "it hung for the first 5 min")
	})
	t.Run("explain", func(t *testing.T) {
		require.Contains(t, output("explain payments", current), "Also   Earlier, it was stalled for 7 min.")
		text := output("explain payments --last 1", current)
		firstLine, _, _ := strings.Cut(text, "\n")
		require.Regexp(t, `Earlier, it was stalled for 7 min\. That ended at .*\.$`, firstLine)
		require.Regexp(t, `(?s)classic group.*stuck at offset 450.*stuck at offset 9000.*\ngeneration 1`, text)
		for flags, want := range map[string]int{"": 2, "--since 1m": 1, "--since 10s": 0} {
			var e answer.Explanation
			require.NoError(t, json.Unmarshal([]byte(output("explain payments -o json "+flags, current)), &e))
			require.Len(t, e.Incidents, want, flags)
		}
	})
	t.Run("history", func(t *testing.T) {
		require.Regexp(t, `(?s)payments  critical incident began.*ended after 7 min: recovered.*generation 1`,
			output("history", current))
		for flags, want := range map[string]int{
			"": 1, "--since 1d": 3, "--since 1d --group payments": 2, "--topic __consumer_offsets": 0,
		} {
			var h answer.History
			require.NoError(t, json.Unmarshal([]byte(output("history -o json "+flags, current)), &h))
			require.Len(t, h.Incidents, want, flags)
		}
	})
	t.Run("status", func(t *testing.T) {
		require.Regexp(t, `\n1 critical incident ended in the last hour\n +payments +stalled +ended .* after 7 min: recovered\n`,
			output("status", current))
	})
	t.Run("removed group", func(t *testing.T) {
		require.Regexp(t, `(?s)no longer exists.*job is stuck.*the group was deleted`, output("explain job -o wide", current))
		require.Contains(t, output("history --group job --since 1d", current), "job is stuck")
		require.Contains(t, query("explain other", current).stderr, `no group "other"`)
	})
}

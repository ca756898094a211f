package answer

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

func TestStatusCountsUnlistedGroups(t *testing.T) {
	listed := func(critical, warning int) []api.GroupFinding {
		of := func(severity string, n int) []api.GroupFinding {
			return slices.Repeat([]api.GroupFinding{{Severity: severity, Summary: "summary"}}, n)
		}
		return append(of("critical", critical), of("warning", warning)...)
	}
	const run = "; to list them, run kraftside groups --severity "
	for _, c := range []struct {
		api.Attention
		shown int
		last  string
	}{
		{api.Attention{Count: 21, Critical: 3, Warning: 18, Groups: listed(3, 7)}, 8, "and 13 more (13 warnings)" + run + "warning"},
		{api.Attention{Count: 10, Critical: 9, Warning: 1, Groups: listed(9, 1)}, 9, "and 1 more (1 warning)" + run + "warning"},
		{api.Attention{Count: 30, Critical: 30, Groups: listed(30, 0)}, 30, "critical   summary"},
		{api.Attention{Count: 62, Critical: 60, Warning: 2, Groups: listed(50, 0)}, 50,
			"and 12 more (10 critical, 2 warnings)" + run + "critical,warning"},
		// Only the total is known if unlisted groups are effects of a cluster problem.
		{api.Attention{Count: 15, Groups: listed(10, 0)}, 10, "and 5 more (5 of unknown severity)" + run + "critical,warning"},
	} {
		text := display.NewText(&display.Output{})
		NewStatus(&api.Status{Attention: &c.Attention}, false).attention(text)
		got := string(text.Bytes())
		require.Equal(t, c.shown, strings.Count(got, "summary"), got)
		require.True(t, strings.HasSuffix(got, "  "+c.last+"\n"), got)
	}
}

func TestStatusShowsASharedCauseOnce(t *testing.T) {
	finding := func(group, severity, cause string) api.GroupFinding {
		return api.GroupFinding{Group: group,
			Severity: severity, Summary: "a problem of " + group, Differential: &api.Differential{SharedID: cause}}
	}
	groups := []api.GroupFinding{
		finding("a", "critical", "quota/x"), finding("b", "critical", ""), finding("c\x1b", "critical", "quota/x"),
		finding("d", "critical", ""), finding("e", "critical", "quota/x"), finding("f", "warning", "quota/x"),
	}
	text := display.NewText(&display.Output{})
	NewStatus(&api.Status{Attention: &api.Attention{Count: 6, Critical: 5, Warning: 1, Groups: groups}}, false).attention(text)
	require.Contains(t, string(text.Bytes()), `
  critical   a problem of a
             the same cause affects "c\u001B" and e
  critical   a problem of b
  critical   a problem of d
  warning    a problem of f
`)
}

func TestStatusSaysWhatIsIgnored(t *testing.T) {
	now := time.Date(2027, 3, 1, 20, 0, 0, 0, time.UTC)
	text := display.NewText(&display.Output{Clock: humanize.Clock{Now: now, Zone: time.UTC}})
	NewStatus(&api.Status{IgnoreRules: []api.IgnoreRule{
		{Kind: "broker", Match: "3", Until: api.Time(now.Add(2 * time.Hour).UnixMilli())}, {Kind: "group", Match: "^test-"},
	}}, false).ignored(text)
	require.Equal(t, "ignoring brokers matching 3 until 22:00 UTC\nalways ignoring groups matching ^test-", strings.TrimSpace(string(text.Bytes())))
}

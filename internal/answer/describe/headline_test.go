package describe

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

func TestHeadlineSaysWhetherPartitionsCaughtUp(t *testing.T) {
	const first = "payments rebalanced at 00:00 UTC because b left. 12 of 24 partitions were paused for up to 48 s"
	after := new(int64(180_000))
	for rest, r := range map[string]*api.Recovery{
		". The group is stable again.":                           nil,
		" and caught up 3 min later.":                            {State: "caughtUp", AfterMs: after},
		" and have not caught up yet.":                           {State: "catchingUp"},
		" and were still behind at the last check, 3 min later.": {State: "unwatched", AfterMs: after},
	} {
		episode := &api.Episode{
			Why: new("b left"), CompletedAt: new(api.Time(1)), Steps: make([]api.Step, 1),
			Cost: &api.Cost{Partitions: 12, LongestMs: 48_000, Assigned: 24, Recovery: r},
		}
		clock := humanize.Clock{Now: time.UnixMilli(0)}
		require.Equal(t, first+rest, Headline(clock, "payments", episode, &api.Group{Members: make([]api.Member, 1)}, false))
	}
}

func TestCostStatesOnlyProvenLagGrowth(t *testing.T) {
	c := &api.Cost{Partitions: 1, LongestMs: 1000, Recovery: &api.Recovery{State: "catchingUp", Messages: 250}}
	require.NotContains(t, Cost(c), "fell")
	require.Contains(t, Cost(c), " and has not caught up yet")
	c.Recovery.MinMessages = 7
	require.Contains(t, Cost(c), ", fell at least 7 messages behind, and has not caught up yet")
}

func TestFirstStartFitsIntoTheHeadline(t *testing.T) {
	golden, err := os.ReadFile("../../diagnose/group/testdata/offsetResetApplied.txt")
	require.NoError(t, err)
	sample := regexp.MustCompile(`g (had no committed offset in )[^,]+(, so auto.offset.reset decided .*)`).FindSubmatch(golden)
	summary := "older-messages " + string(sample[1]) + "older-messages-in 0" + string(sample[2])
	episode := &api.Episode{
		Why: new("older-messages-1 (127.0.0.1) joined"), CompletedAt: new(api.Time(1)), Steps: make([]api.Step, 1),
	}
	group := &api.Group{
		Members:   make([]api.Member, 1),
		Diagnosis: &api.Diagnosis{Findings: []api.Finding{{Severity: "info", Background: true, Summary: summary}}},
	}
	clock := humanize.Clock{Now: time.UnixMilli(0)}
	require.Contains(t, Headline(clock, "older-messages", episode, group, false), summary)
}

func TestLongHeadlineKeepsTheCurrentState(t *testing.T) {
	episode := &api.Episode{
		Why: new(strings.Repeat("long ", 50)), CompletedAt: new(api.Time(1)), Steps: make([]api.Step, 1),
		Cost: &api.Cost{Partitions: 2, LongestMs: 1000, Recovery: &api.Recovery{State: "catchingUp"}},
	}
	group := &api.Group{Group: "g", Members: make([]api.Member, 1)}
	require.Contains(t, Headline(humanize.Clock{}, "g", episode, group, false), "have not caught up yet")

	episode.CompletedAt = nil
	group.Diagnosis = &api.Diagnosis{Findings: []api.Finding{{Severity: "warning", Summary: "No member of g is assigned orders 0"}}}
	require.Equal(t, "No member of g is assigned orders 0. The rebalance is still in progress.",
		Headline(humanize.Clock{}, "g", episode, group, false))
}

// A classic rebalance has no record until it completes, so the newest episode is the previous rebalance.
func TestHeadlineReportsAnOpenClassicRebalance(t *testing.T) {
	episode := &api.Episode{Why: new("a joined"), CompletedAt: new(api.Time(1)), Steps: make([]api.Step, 1)}
	const event = "g rebalanced at 00:00 UTC because a joined. "
	for _, c := range []struct{ kind, summary, want string }{
		{"rebalanceWaiting", "g has been rebalancing for 8 s", "g has been rebalancing for 8 s."},
		{"rebalanceWaiting", strings.Repeat("long ", 50), "Another rebalance is in progress."},
		{"idleMembers", "1 member of g is idle", "Another rebalance is in progress."},
	} {
		group := &api.Group{
			Group: "g", Type: "classic", Members: make([]api.Member, 1), Classic: &api.Classic{Rebalancing: &api.Rebalancing{}},
			Diagnosis: &api.Diagnosis{Findings: []api.Finding{{Kind: c.kind, Severity: "info", Summary: c.summary}}},
		}
		require.Equal(t, event+c.want, Headline(humanize.Clock{Now: time.UnixMilli(0)}, "g", episode, group, false))
	}
}

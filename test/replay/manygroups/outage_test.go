package manygroups

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/web/api"
)

// outline returns the status and the severity of each message.
func outline(messages []message) (all []string) {
	for _, m := range messages {
		all = append(all, m.Status+" "+m.Severity)
	}
	return all
}

var onePage = []string{"firing critical"}

func TestUnknownCauseIsOneProblem(t *testing.T) {
	simulate(t, 120, 1, nil, func(f *fleet) {
		setRate(f.victims, 0)
		sent := f.watch(7 * time.Minute)
		require.Equal(t, onePage, outline(sent))
		require.Regexp(t, `^120 groups stalled within \d s\. For example: app-00000 has been stalled`, sent[0].Summary)

		f.bystander.Rate = 0
		sent = f.watch(7 * time.Minute)
		require.Equal(t, onePage, outline(sent), "a later stall is another problem")
		require.Equal(t, "bystander-0", sent[0].Group)

		attention, text := f.status()
		require.Equal(t, 121, attention.Critical)
		require.Len(t, attention.Groups, 2)
		require.Contains(t, text, "120 groups stalled within")
		require.Contains(t, text, "bystander-0 has not advanced")
		require.NotContains(t, text, "more (")

		setRate(f.victims, 10_000)
		sent = f.watch(3 * time.Minute)
		require.Equal(t, []string{"resolved critical"}, outline(sent))
		require.Contains(t, sent[0].Summary, "120 groups stalled")
		listed, text := f.incidents()
		require.Len(t, listed, 2)
		require.Contains(t, text, "with at least 119 other groups")

		var own api.IncidentList
		f.get("/v1/incidents?group=app-00077", &own)
		require.Len(t, own.Incidents, 1, "each group keeps its own history")
		require.True(t, own.Incidents[0].Abridged && own.Incidents[0].HasEnded())
	})
}

func TestKnownCausePagesEachTeamOnce(t *testing.T) {
	sampling.Skip(t)
	simulate(t, 600, 2, nil, func(f *fleet) {
		f.rules = grouprules.New([]grouprules.Rule{{Match: regexp.MustCompile("^app-005"), Labels: map[string]string{"team": "search"}}})
		f.denyOrders()
		sent := f.watch(90 * time.Second)
		require.Equal(t, slices.Repeat(onePage, 2), outline(sent))
		require.NotEqual(t, sent[0].Labels, sent[1].Labels)
		for _, m := range sent {
			require.Contains(t, m.Summary, "600 groups stalled")
			require.Contains(t, m.Evidence, "a new ACL denies User:* READ on topic orders")
		}
		require.Empty(t, f.watch(2*time.Minute))
	})
}

// No sidecar has enough groups for a cohort, and those with the lowest IDs stop last.
func TestSlowOnsetAcrossSidecars(t *testing.T) {
	sampling.Skip(t)
	simulate(t, 60, 3, nil, func(f *fleet) {
		var sent []message
		for end := len(f.victims); end > 0; end -= 5 {
			setRate(f.victims[end-5:end], 0)
			sent = append(sent, f.watch(f.interval)...)
		}
		sent = append(sent, f.watch(2*time.Minute+40*time.Second)...)
		require.Equal(t, onePage, outline(sent), "no later than for the first group alone")
		require.Contains(t, sent[0].Summary, "60 groups stalled within 56 s")
		require.Empty(t, f.watch(3*time.Minute))
	})
}

func TestWarningEscalatesOnce(t *testing.T) {
	sampling.Skip(t)
	simulate(t, 0, 3, func(c *config.Notify) { c.Severity, c.For = "warning", 30*time.Second }, func(f *fleet) {
		// A group without a baseline is a warning first. Those that stop last have the lowest IDs.
		for _, prefix := range []string{"c", "b", "a"} {
			f.Topic(prefix, 10)
			f.Readers(numbered(prefix, 20), prefix, 0)
			require.Empty(t, f.watch(10*time.Second))
		}
		sent := f.watch(7 * time.Minute)
		require.Equal(t, []string{"firing warning", "firing critical"}, outline(sent))
		require.Equal(t, sent[0].Group, sent[1].Group)
	})
}

func TestAlertLastsUntilMostGroupsHaveRecovered(t *testing.T) {
	sampling.Skip(t)
	simulate(t, 100, 2, nil, func(f *fleet) {
		setRate(f.victims, 0)
		require.Equal(t, onePage, outline(f.watch(7*time.Minute)))
		setRate(f.victims[:80], 10_000)
		require.Empty(t, f.watch(5*time.Minute), "the example has recovered, but 20 groups have not")
		setRate(f.victims[:99], 10_000)
		sent := f.watch(4 * time.Minute)
		require.Equal(t, []string{"resolved critical", "firing critical"}, outline(sent))
		require.Equal(t, "app-00099", sent[1].Group, "a group that stays behind has a problem of its own")
	})
}

package describe

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// stalledGroup has two members, of which a owns the stalled partition orders-0.
func stalledGroup(all ...api.Finding) *api.Group {
	return &api.Group{
		Group: "g", Diagnosis: &api.Diagnosis{Findings: all},
		Members: []api.Member{
			{ClientID: "a", ClientHost: "/10.0.0.1", Assigned: api.Assignment{"orders": {0}}},
			{ClientID: "b", ClientHost: "/10.0.0.2", Assigned: api.Assignment{"orders": {1}}},
		},
		Lag: &api.GroupLag{
			State: "behind", Messages: new(int64(9)), AgeMs: new(int64(60_000)), MinAgeMs: new(int64(60_000)), MaxAgeMs: new(int64(60_000)),
			CatchUpInMs: new(int64(120_000)),
			Partitions:  []api.PartitionLag{{Topic: "orders"}, {Topic: "orders", Partition: 1}},
		},
	}
}

func answerFor(g *api.Group) *api.Answer {
	episode := api.Episode{Steps: []api.Step{{Epoch: 3}}, CompletedAt: new(api.Time), Why: new("a joined")}
	return Answer(humanize.Clock{}, &AnswerFacts{Group: "g", Now: g, Episodes: []api.Episode{episode}})
}

func TestSymptomsOfOneProblemAreOneAnswer(t *testing.T) {
	finding := func(kind, cause string) api.Finding {
		return api.Finding{
			Kind: kind, Severity: "critical", Partitions: api.Assignment{"orders": {0}}, Differential: &api.Differential{Cause: api.OrNull(cause)},
			Parts: []api.AnswerPart{
				{Role: "what", Text: kind}, {Role: "why", Text: "Because " + cause + "."}, {Role: "why", Priority: shortanswer.Evidence, Text: "Evidence."},
			},
		}
	}
	a := answerFor(stalledGroup(finding("stuck", "quota"), finding("rebalanceStorm", "quota"), finding("crashLoop", ""),
		finding("messagesLost", ""), finding("memberTimeouts", "coordinatorFault")))
	assert.Equal(t, &api.Answer{
		State: "critical", Kind: "stuck", What: "stuck.", Impact: "9 messages, 1 min; about 2 min to catch up", Owners: []string{"a (10.0.0.1)"},
		Why: "Because quota. Evidence.", Also: []string{"messagesLost.", "memberTimeouts. Because coordinatorFault."},
	}, a)
}

func TestAnswerShowsARebalanceOnlyIfItMatters(t *testing.T) {
	for kind, want := range map[string]bool{"stuck": false, "rebalanceStorm": true, "rebalanceWaiting": false} {
		assert.Equal(t, want, answerFor(stalledGroup(api.Finding{Kind: kind, Severity: "warning"})).Rebalance != nil, kind)
	}
	assert.Equal(t, "Because a joined.", answerFor(stalledGroup()).Rebalance.Why)
}

func TestAnswerIsOKOnlyIfEverythingWasChecked(t *testing.T) {
	unchecked, outdated := stalledGroup(), stalledGroup()
	unchecked.Diagnosis.UncheckedConditions, outdated.NotCurrent = make([]api.UncheckedCondition, 1), make([]api.NotCurrent, 1)
	for _, c := range []struct {
		want string
		g    *api.Group
	}{
		{"ok", stalledGroup()}, {"unknown", unchecked}, {"unknown", outdated}, {"unknown", &api.Group{}}, {"deleted", nil},
		{"info", stalledGroup(api.Finding{Kind: "offsetsSkipped", Severity: "info"})},
	} {
		assert.Equal(t, c.want, answerFor(c.g).State)
	}
}

func TestAnswerOfAFindingWithoutParts(t *testing.T) {
	a := answerFor(stalledGroup(api.Finding{Kind: "stuck", Severity: "warning", Summary: "g hangs", Place: "cluster", Remedy: "Wait."}))
	assert.Equal(t, []string{"g hangs.", "In the cluster.", "Wait."}, []string{a.What, a.Where, a.Next})
}

func TestALaggingGroupIsNotHealthyAtTheStartOfARebalance(t *testing.T) {
	for state, want := range map[string]string{"stalled": "info", "keepsUp": "ok"} {
		g := &api.Group{Group: "g", Lag: &api.GroupLag{State: state}, Diagnosis: &api.Diagnosis{
			Findings: []api.Finding{{Kind: "rebalanceWaiting", Severity: "info", Summary: "g has been rebalancing for 8 s"}},
		}}
		assert.Equal(t, want, Answer(humanize.Clock{}, &AnswerFacts{Group: "g", Now: g}).State)
	}
}

func TestOutputsAgreeWhetherAGroupIsHealthy(t *testing.T) {
	outdated, idle := stalledGroup(), stalledGroup()
	outdated.NotCurrent, idle.Diagnosis.Idle = make([]api.NotCurrent, 1), true
	implicated, recovering := stalledGroup(), stalledGroup()
	implicated.Diagnosis.Related = []api.RelatedFinding{{Kind: "trafficDropped", Subject: &api.Subject{Kind: "topic", Name: "orders"}}}
	recovering.Diagnosis.SettlingIncident = &api.Incident{Finding: api.Finding{Kind: "stuck"}}
	remark := func(kind string) *api.Group {
		return stalledGroup(api.Finding{Kind: kind, Severity: "info", Summary: kind})
	}
	for name, c := range map[string]struct {
		g    *api.Group
		want bool
	}{
		"no finding": {stalledGroup(), true}, "a harmless remark": {remark("idleMembers"), true}, "idle": {idle, false},
		"a possible loss": {remark("offsetsSkipped"), false}, "a rebalance hides the lag": {remark("rebalanceWaiting"), false},
		"outdated": {outdated, false}, "its topic has a problem": {implicated, false}, "it has just recovered": {recovering, false},
		"it may have skipped a backlog": {stalledGroup(api.Finding{
			Kind: "offsetResetApplied", Severity: "info", Background: true, Partitions: api.Assignment{"orders": {0}},
		}), false},
	} {
		c.g.State = "Stable"
		lines := findingLines(new(display.Text), c.g)
		assert.Equal(t, c.want, answerFor(c.g).State == "ok", name)
		assert.Equal(t, c.want, Health(c.g) == "healthy", name)
		assert.Equal(t, c.want, strings.Contains(Headline(humanize.Clock{}, "g", nil, c.g, false), "is healthy"), name)
		assert.Equal(t, c.want, slices.ContainsFunc(lines, func(l wording.LabeledLine) bool { return l.Label == "healthy" }), name)
	}
}

func TestLagCountsTheMessagesOfADroppedTopic(t *testing.T) {
	dropped := func(severity, kind string, subscribed int64) *api.Group {
		g := stalledGroup(api.Finding{
			Kind: kind, Severity: severity, Partitions: api.Assignment{"payments": {0, 1}},
			Parts: shortanswer.Answer{What: kind, Impact: "with 454 messages waiting"}.Parts(),
		})
		g.Lag.State, g.Lag.Messages = "keepsUp", &subscribed
		for i, messages := range []int64{400, 54, 7} {
			topic := []string{"payments", "payments", "retired"}[i]
			g.Lag.Partitions = append(g.Lag.Partitions,
				api.PartitionLag{Topic: topic, Partition: int32(i), Note: "unsubscribed", Messages: &messages})
		}
		return g
	}
	const want = "454 messages in payments, to which no member subscribes"
	assert.Equal(t, want, answerFor(dropped("warning", "topicUnsubscribed", 3)).Impact)
	assert.Equal(t, want, answerFor(dropped("warning", "topicUnsubscribed", 0)).Impact)
	assert.Equal(t, want, answerFor(dropped("info", "topicUnsubscribed", 3)).Impact)

	other := dropped("critical", "stuck", 3)
	other.Diagnosis.Findings[0].Partitions = api.Assignment{"orders": {0}}
	assert.Equal(t, "3 messages, 1 min", answerFor(other).Impact)
}

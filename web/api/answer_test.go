package api

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// stalledGroup has two members, of which a owns the stalled partition orders-0.
func stalledGroup(all ...Finding) *Group {
	return &Group{
		Group: "g", Diagnosis: &Diagnosis{Findings: all},
		Members: []Member{
			{ClientID: "a", ClientHost: "/10.0.0.1", Assigned: Assignment{"orders": {0}}},
			{ClientID: "b", ClientHost: "/10.0.0.2", Assigned: Assignment{"orders": {1}}},
		},
		Lag: &GroupLag{
			Lag: Lag{
				State: "behind", Messages: new(int64(9)), AgeMs: new(int64(60_000)), MinAgeMs: new(int64(60_000)), MaxAgeMs: new(int64(60_000)),
				CatchUpInMs: new(int64(120_000)),
			},
			Partitions: []PartitionLag{{Topic: "orders"}, {Topic: "orders", Partition: 1}},
		},
	}
}

func answerFor(g *Group) *Answer {
	episode := Episode{Steps: []Step{{Epoch: 3}}, CompletedAt: new(Time), Why: new("a joined")}
	return NewAnswer(humanize.Clock{}, &AnswerFacts{Group: "g", Now: g, Episodes: []Episode{episode}})
}

func TestSymptomsOfOneProblemAreOneAnswer(t *testing.T) {
	finding := func(kind, cause string) Finding {
		return Finding{
			Kind: kind, Severity: "critical", Partitions: Assignment{"orders": {0}}, Differential: &Differential{Cause: text(cause)},
			Answer: &FindingAnswer{What: kind, Why: "Because " + cause + ". Evidence."},
		}
	}
	a := answerFor(stalledGroup(finding("stuck", "quota"), finding("rebalanceStorm", "quota"), finding("crashLoop", ""),
		finding("messagesLost", ""), finding("memberTimeouts", "coordinatorFault")))
	assert.EqualExportedValues(t, &Answer{
		State: "critical", Kind: "stuck", What: "stuck.", Impact: "9 messages, 1 min; about 2 min to catch up", Owners: []string{"a (10.0.0.1)"},
		Why: "Because quota. Evidence.", Also: []string{"messagesLost.", "memberTimeouts. Because coordinatorFault."},
	}, a)
}

func TestAnswerShowsARebalanceOnlyIfItMatters(t *testing.T) {
	for kind, want := range map[string]bool{"stuck": false, "rebalanceStorm": true, "rebalanceWaiting": false} {
		assert.Equal(t, want, answerFor(stalledGroup(Finding{Kind: kind, Severity: "warning"})).Rebalance != nil, kind)
	}
	assert.Equal(t, "Because a joined.", answerFor(stalledGroup()).Rebalance.Why)
}

func TestAnswerIsOKOnlyIfEverythingWasChecked(t *testing.T) {
	unchecked, outdated := stalledGroup(), stalledGroup()
	unchecked.Diagnosis.Unchecked, outdated.NotCurrent = []string{"consumer lag"}, make([]NotCurrent, 1)
	for _, c := range []struct {
		want string
		g    *Group
	}{
		{"ok", stalledGroup()}, {"unknown", unchecked}, {"unknown", outdated}, {"unknown", &Group{}}, {"deleted", nil},
		{"info", stalledGroup(Finding{Kind: "offsetsSkipped", Severity: "info"})},
	} {
		assert.Equal(t, c.want, answerFor(c.g).State)
	}
}

func TestAnswerOfAnEarlierRelease(t *testing.T) {
	a := answerFor(stalledGroup(Finding{Kind: "stuck", Severity: "warning", Summary: "g hangs", Place: "cluster", Remedy: "Wait."}))
	assert.Equal(t, []string{"g hangs.", "In the cluster.", "Wait."}, []string{a.What, a.Where, a.Next})
}

func TestALaggingGroupIsNotHealthyAtTheStartOfARebalance(t *testing.T) {
	for state, want := range map[string]string{"stalled": "info", "keepsUp": "ok"} {
		g := &Group{Group: "g", Lag: &GroupLag{Lag: Lag{State: state}}, Diagnosis: &Diagnosis{
			Findings: []Finding{{Kind: "rebalanceWaiting", Severity: "info", Summary: "g has been rebalancing for 8 s"}},
		}}
		assert.Equal(t, want, NewAnswer(humanize.Clock{}, &AnswerFacts{Group: "g", Now: g}).State)
	}
}

func TestOutputsAgreeWhetherAGroupIsHealthy(t *testing.T) {
	outdated, idle := stalledGroup(), stalledGroup()
	outdated.NotCurrent, idle.Diagnosis.Idle = make([]NotCurrent, 1), true
	implicated, recovering := stalledGroup(), stalledGroup()
	implicated.Diagnosis.Related = []RelatedFinding{{Finding: Finding{Kind: "trafficDropped", Subject: &Subject{"topic", "orders"}}}}
	recovering.Diagnosis.SettlingIncident = &Incident{Finding: Finding{Kind: "stuck"}}
	remark := func(kind string) *Group { return stalledGroup(Finding{Kind: kind, Severity: "info", Summary: kind}) }
	for name, c := range map[string]struct {
		g    *Group
		want bool
	}{
		"no finding": {stalledGroup(), true}, "a harmless remark": {remark("idleMembers"), true}, "idle": {idle, false},
		"a possible loss": {remark("offsetsSkipped"), false}, "a rebalance hides the lag": {remark("rebalanceWaiting"), false},
		"outdated": {outdated, false}, "its topic has a problem": {implicated, false}, "it has just recovered": {recovering, false},
		"it may have skipped a backlog": {stalledGroup(Finding{
			Kind: "offsetResetApplied", Severity: "info", Background: true, Partitions: Assignment{"orders": {0}},
		}), false},
	} {
		c.g.State = "Stable"
		lines := findingLines(new(display.Text), c.g)
		assert.Equal(t, c.want, answerFor(c.g).State == "ok", name)
		assert.Equal(t, c.want, c.g.Health() == "healthy", name)
		assert.Equal(t, c.want, strings.Contains(Headline(humanize.Clock{}, "g", nil, c.g, false), "is healthy"), name)
		assert.Equal(t, c.want, slices.ContainsFunc(lines, func(l wording.LabeledLine) bool { return l.Label == "healthy" }), name)
	}
}

func TestLagCountsTheMessagesOfADroppedTopic(t *testing.T) {
	dropped := func(severity, kind string, subscribed int64) *Group {
		g := stalledGroup(Finding{
			Kind: kind, Severity: severity, Partitions: Assignment{"payments": {0, 1}},
			Answer: &FindingAnswer{What: kind, Impact: "with 454 messages waiting"},
		})
		g.Lag.State, g.Lag.Messages = "keepsUp", &subscribed
		for i, messages := range []int64{400, 54, 7} {
			topic := []string{"payments", "payments", "retired"}[i]
			g.Lag.Partitions = append(g.Lag.Partitions,
				PartitionLag{Topic: topic, Partition: int32(i), Note: "unsubscribed", Lag: Lag{Messages: &messages}})
		}
		return g
	}
	const want = "454 messages in payments, to which no member subscribes"
	assert.Equal(t, want, answerFor(dropped("warning", "topicUnsubscribed", 3)).Impact)
	assert.Equal(t, want, answerFor(dropped("warning", "topicUnsubscribed", 0)).Impact)
	assert.Equal(t, want, answerFor(dropped("info", "topicUnsubscribed", 3)).Impact)

	other := dropped("critical", "stuck", 3)
	other.Diagnosis.Findings[0].Partitions = Assignment{"orders": {0}}
	assert.Equal(t, "3 messages, 1 min", answerFor(other).Impact)
}

package answer

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

const oneMinute = api.Time(60_000)

// stalledGroup returns a group that is stalled in the first of its partitions since 00:10.
func stalledGroup(partitions, stalled int32) (*api.Group, *api.Finding) {
	g := &api.Group{
		Group: "billing", Type: "consumer", State: "Stable", OffsetsPartition: 7, SubscribedTopics: []string{"orders"}, Lag: new(api.GroupLag),
		Members: []api.Member{{MemberID: "m", ClientID: "reader"}},
		Diagnosis: &api.Diagnosis{Findings: []api.Finding{{
			Kind: "stuck", Severity: "critical", Since: new(10 * oneMinute), Partitions: api.Assignment{},
			Evidence: "Messages are waiting. The owner is alive.",
			Parts:    shortanswer.Answer{What: "billing is stalled", Where: "The owner is alive.", Next: "Read the log."}.Parts(),
			Differential: &api.Differential{Suspects: []string{"badRecord", "paused"}, Candidates: []api.Candidate{
				{Cause: "badRecord", Title: "a poison pill", Verdict: "cannotTell", Confirm: "Read the log."},
				{Cause: "paused", Title: "a pause", Verdict: "cannotTell", Confirm: "Ask the team."},
				{Cause: "codec", Title: "a missing codec", Verdict: "cannotTell"},
				{Cause: "quota", Title: "a client quota", Verdict: "ruledOut", Evidence: "No quota applies."},
			}},
		}}},
	}
	f := g.Diagnosis.Problem()
	for p := range partitions {
		state := "keepsUp"
		if p < stalled {
			state, f.Partitions["orders"] = "stalled", append(f.Partitions["orders"], p)
		}
		g.Lag.Partitions = append(g.Lag.Partitions, api.PartitionLag{Topic: "orders", Partition: p, State: state})
	}
	return g, f
}

func wideText(g *api.Group) string {
	text := &display.Text{Wide: true, Now: time.UnixMilli(int64(20 * oneMinute)), Zone: time.UTC}
	e := &Explanation{Group: g.Group}
	e.SetGroup(g)
	e.SetAnswer(text.Clock)
	e.Text(text)
	return string(text.Bytes())
}

func TestEvidencePrecedesSuspects(t *testing.T) {
	g, f := stalledGroup(2, 1)
	text := wideText(g)
	assert.Regexp(t, `(?s)^CRITICAL.*\nEvidence\n.*\nPartitions\n.*\nSuspects.*a poison pill\.\n +a pause\. Ask the team\..*a missing codec`, text)
	assert.Contains(t, text, "No sign of a client quota.")
	for _, sentence := range []string{"The owner is alive.", "Read the log.", "Messages are waiting."} {
		assert.Equal(t, 1, strings.Count(text, sentence), sentence)
	}

	f.Differential.Cause, f.Differential.Suspects = new("badRecord"), nil
	f.Differential.Candidates[0].Verdict = "supported"
	assert.NotRegexp(t, "Suspects|a pause|codec", wideText(g), "undecided causes are of no use once the cause is known")
}

func TestEvidenceListsAttempts(t *testing.T) {
	g, f := stalledGroup(2, 1)
	f.Comparison = &api.Comparison{Scope: "Only orders-0 stopped.", OmittedAttempts: 4, Attempts: []api.Attempt{
		{MemberID: "a", ClientID: "first", Until: new(11 * oneMinute), AdvancedElsewhere: "yes"},
		{MemberID: "b", ClientID: "second", From: new(15 * oneMinute), Until: new(15*oneMinute + 2000), AdvancedElsewhere: "no"},
		{MemberID: "c", ClientID: "third", From: new(19 * oneMinute), AdvancedElsewhere: "unknown"},
	}}
	f.EvidenceRows = []api.EvidenceRow{{Kind: "comparison", Text: f.Comparison.Scope}}
	text := strings.Join(strings.Fields(wideText(g)), " ")
	assert.Contains(t, text, "Scope Only orders-0 stopped.")
	assert.Contains(t, text, "first - until 00:11:00 yes (4 more attempts) second 00:15:00 2 s no third 00:19:00 1 min so far unknown")
}

func TestEvidenceOfLargeGroupIsBounded(t *testing.T) {
	g, _ := stalledGroup(5000, 100)
	text := wideText(g)
	assert.Equal(t, maxPartitionRows, strings.Count(text, "\n  orders-"))
	assert.Equal(t, minUnaffectedRows, strings.Count(text, "keeping up"))
	assert.Contains(t, text, "and 4988 more partitions, including 91 that are affected")
}

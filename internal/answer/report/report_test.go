package report

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

const minute = 60_000

func outage(place string) *Facts {
	f := &Facts{Group: []string{"g"}, IsIncident: true, Coverage: new(api.Coverage), Timeline: &api.Timeline{Until: 60 * minute}}
	f.Incidents = []api.Incident{{
		Group: "g", Severity: "critical", Start: 10 * minute, End: new(api.Time(17 * minute)), Outcome: new("recovered"),
		Phases: []api.IncidentPhase{{At: 12 * minute, Kind: "stuck"}}, Impact: api.IncidentImpact{WaitingMessages: 747},
		Finding: api.Finding{Kind: "stuck", Place: place, Parts: shortanswer.Answer{
			What: "g has been stalled", Impact: "with 700 messages waiting",
			Why: "Probably because the ACL that allowed User:g READ on topic orders was deleted.",
		}.Parts()},
	}}
	for at, summary := range map[api.Time]string{
		2 * minute:    "the ACL allow User:g READ on topic orders was created",
		10*minute - 9: "topic returns was deleted",
		10*minute - 5: "the ACL allow User:other READ on topic returns was deleted",
		10 * minute:   "the ACL allow User:g READ on topic orders was deleted",
		13 * minute:   "broker 2 was fenced",
		16 * minute:   "the ACL allow User:g READ on topic orders was created",
	} {
		f.Timeline.Changes = append(f.Timeline.Changes, api.TimelineChange{Timestamp: at, Summary: summary})
	}
	return f
}

func TestTimelineHasOnlyTheStory(t *testing.T) {
	text := markdownOf(outage("cluster"))
	assert.Contains(t, text, "g was stalled for 7 min.")
	assert.Regexp(t, `(?s)00:10:00 UTC:\*\* Cluster: [^\n]*User:g[^\n]*deleted.*00:16:00 UTC:\*\* Cluster: [^\n]*created.*4 other events`, text)
	assert.NotRegexp(t, "returns|fenced|700", text)
	assert.NotContains(t, markdownOf(outage("application")), "Cluster: ")
}

func TestTimelineFindsTheCauseHoweverItIsWorded(t *testing.T) {
	f := outage("cluster")
	f.Incidents[0].Finding.Parts = []api.AnswerPart{
		{Role: "what", Text: "g has been stalled"}, {Role: "why", Text: "Because it lost a permission."},
		{Role: "why", Priority: 3, Text: "That was ", Times: []api.PartTime{{At: 10 * minute, Then: "."}}},
	}
	text := markdownOf(f)
	assert.Contains(t, text, "Because it lost a permission. That was at 1970-01-01 00:10:00 UTC.")
	assert.Regexp(t, `(?s)00:10:00 UTC:\*\* Cluster: [^\n]*User:g[^\n]*deleted.*00:16:00 UTC:\*\* Cluster: [^\n]*created`, text)
}

// Retention deletes messages only with its next check, and the loss lasts until the group resumes.
func TestTimelineHasAnEarlyCauseAndItsRepair(t *testing.T) {
	f := outage("cluster")
	i := &f.Incidents[0]
	i.Problem, i.Cause, i.Start, i.End = "loss", "settingChanged", 30*minute, new(api.Time(50*minute))
	i.Finding.Parts = []api.AnswerPart{{Role: "why", Text: "That was ", Times: []api.PartTime{{At: 20 * minute, Then: "."}}}}
	f.Timeline.Changes = []api.TimelineChange{
		{Timestamp: 20 * minute, Summary: "retention.ms of topic orders was set to 1000"},
		{Timestamp: 31 * minute, Summary: "retention.ms of topic orders was removed"},
	}
	assert.Regexp(t, `(?s)00:20:00 UTC:\*\* Cluster: [^\n]*set to 1000.*00:31:00 UTC:\*\* Cluster: [^\n]*removed`, markdownOf(f))
}

func TestStepFromBeforeARepair(t *testing.T) {
	f := outage("cluster")
	i := &f.Incidents[0]
	i.Ongoing, i.End, i.Outcome = true, nil, nil
	i.Finding.Parts = append(i.Finding.Parts, shortanswer.Answer{Next: "Restore the ACL.", Command: "kafka-acls.sh --add"}.Parts()...)
	assert.Contains(t, markdownOf(f), "**Next step:** Restore the ACL.\n\n      kafka-acls.sh --add")

	i.Phases = append(i.Phases, api.IncidentPhase{At: 16 * minute, Kind: "stuck", AfterRepair: true})
	assert.Contains(t, markdownOf(f), "**Step suggested at the time:** Restore the ACL.\n- **Since then:** The cause has been removed")
	assert.NotContains(t, markdownOf(f), "kafka-acls.sh")

	i.Cause = "badRecord"
	assert.NotContains(t, markdownOf(f), "removed", "another cause was repaired")
}

func TestImpactThatWasNotMeasured(t *testing.T) {
	f := outage("")
	f.Incidents[0].Reconstructed, f.Incidents[0].Impact = true, api.IncidentImpact{}
	f.Lag = []api.LagSpan{{From: 20 * minute, Until: 21 * minute, Messages: 9}}
	assert.Contains(t, markdownOf(f), "**Impact:** Not measured")
	assert.NotContains(t, markdownOf(f), "9 messages")
}

func markdownOf(f *Facts) string { return document.Markdown(f.Document()) }

package describe

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

func TestGroupsProblemInTheAnswerAboutAnotherSubject(t *testing.T) {
	orders, cluster := api.Subject{Kind: "topic", Name: "orders"}, api.Subject{Kind: "cluster"}
	finding := func(severity, kind, place string) api.Finding {
		return api.Finding{Kind: kind, Severity: severity, Place: place, Summary: kind, Partitions: api.Assignment{"orders": {0}}}
	}
	for name, c := range map[string]struct {
		subject api.Subject
		finding api.Finding
		want    string
	}{
		"its messages were deleted":         {orders, finding("critical", "messagesLost", "unknown"), "critical"},
		"its keys are skewed":               {orders, finding("warning", "fallingBehind", "traffic"), "warning"},
		"one of its consumers hangs":        {orders, finding("critical", "stuck", "application"), "info"},
		"its consumer has no problem":       {orders, finding("info", "behind", ""), api.NoProblemSeen},
		"another topic's were deleted":      {api.Subject{Kind: "topic", Name: "returns"}, finding("critical", "messagesLost", "unknown"), api.NoProblemSeen},
		"the cluster blocks a group":        {cluster, finding("critical", "stuck", "cluster"), "critical"},
		"an application hangs in a cluster": {cluster, finding("critical", "stuck", "application"), api.NoProblemSeen},
	} {
		d := api.SubjectDiagnosis{Subject: c.subject}
		AddGroup(&d, "billing", &api.Diagnosis{Findings: []api.Finding{c.finding}})
		SetAnswer(&d, humanize.Clock{})
		assert.Equal(t, c.want, d.Answer.State, name)
		if c.want != api.NoProblemSeen {
			assert.Contains(t, d.Answer.Also[0], "See kraftside explain billing.", name)
		}
	}
}

func TestPointerLeadsToAnAnswerThatShowsTheFinding(t *testing.T) {
	throttle := api.RelatedFinding{Kind: "throttleLeftOver", Severity: "info", Subject: &api.Subject{Kind: "cluster"}}
	assert.Equal(t, "See kraftside explain --cluster.", pointerTo(&throttle))
	throttle.ExplainedBy = &api.FindingID{Subject: api.Subject{Kind: "broker", Name: "3"}, Kind: "replicaLagging"}
	assert.Equal(t, "See kraftside explain --broker 3.", pointerTo(&throttle))
}

package api

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

func TestGroupsProblemInTheAnswerAboutAnotherSubject(t *testing.T) {
	orders, cluster := Subject{"topic", "orders"}, Subject{Kind: "cluster"}
	finding := func(severity, kind, place string) Finding {
		return Finding{Kind: kind, Severity: severity, Place: place, Summary: kind, Partitions: Assignment{"orders": {0}}}
	}
	for name, c := range map[string]struct {
		subject Subject
		finding Finding
		want    string
	}{
		"its messages were deleted":         {orders, finding("critical", "messagesLost", "unknown"), "critical"},
		"its keys are skewed":               {orders, finding("warning", "fallingBehind", "traffic"), "warning"},
		"one of its consumers hangs":        {orders, finding("critical", "stuck", "application"), "info"},
		"its consumer has no problem":       {orders, finding("info", "behind", ""), NoProblemSeen},
		"another topic's were deleted":      {Subject{"topic", "returns"}, finding("critical", "messagesLost", "unknown"), NoProblemSeen},
		"the cluster blocks a group":        {cluster, finding("critical", "stuck", "cluster"), "critical"},
		"an application hangs in a cluster": {cluster, finding("critical", "stuck", "application"), NoProblemSeen},
	} {
		d := SubjectDiagnosis{Subject: c.subject}
		d.AddGroup("billing", &Diagnosis{Findings: []Finding{c.finding}})
		d.SetAnswer(humanize.Clock{})
		assert.Equal(t, c.want, d.Answer.State, name)
		if c.want != NoProblemSeen {
			assert.Contains(t, d.Answer.Also[0], "See kraftside explain billing.", name)
		}
	}
}

package clustertest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/test/harness/ruletest"
)

// Cases changes a healthy Cluster in one way each. Want lists the findings about the cluster, its brokers and the topics
// that the rule under test is about, as "severity kind: subject". A finding that another explains ends with "(effect of kind)".
type Cases map[string]struct {
	Change func(*Cluster)
	Want   []string
}

// CheckRule is like testRule, for a rule about a broker, a topic or the cluster. Each case is checked 5 minutes after its change.
func CheckRule(t *testing.T, kind engine.Kind, all Cases) {
	var golden strings.Builder
	isReported := false
	for _, name := range slices.Sorted(maps.Keys(all)) {
		c := New(t)
		all[name].Change(c)
		c.Pass(UntilChecked)
		checker := c.Checker()
		found := slices.Clone(checker.Causes())
		for _, topic := range []string{"orders", "solo"} {
			report, _ := checker.CheckSubject(subject.OfTopic(topic))
			for i := 0; kind.About() == subject.Topic && i < len(report.Findings); i++ {
				found = append(found, &report.Findings[i])
			}
		}
		var got []string
		fmt.Fprintf(&golden, "# %s\n", name)
		for _, f := range found {
			got = append(got, Outline(f))
			if f.Kind == kind {
				isReported = true
				WriteAnswer(&golden, f)
			}
		}
		assert.Equal(t, all[name].Want, got, name)
	}
	require.True(t, isReported, "no case produces %s", kind)
	ruletest.RequireFile(t, "testdata/"+string(kind)+".txt", golden.String())
}

func Outline(f *engine.Finding) string {
	text := fmt.Sprint(f.Severity, " ", f.Kind)
	if !f.Subject.IsGroup() {
		text += ": " + f.Subject.String()
	}
	if !f.ExplainedBy.IsZero() {
		text += " (effect of " + f.ExplainedBy.Kind + ")"
	}
	return text
}

func WriteAnswer(to *strings.Builder, f *engine.Finding) {
	fmt.Fprintln(to, ruletest.FieldsOf(f))
	a := f.Parts.Answer(shortanswer.Absolute)
	for _, line := range []string{a.What, a.Effects, a.Why, a.Next} {
		if line != "" {
			fmt.Fprintf(to, "  %s\n", line)
		}
	}
}

// Outlines returns the Outline of each finding about a subject.
func (c *Cluster) Outlines(id subject.ID) (all []string) {
	report, _ := c.Checker().CheckSubject(id)
	for i := range report.Findings {
		all = append(all, Outline(&report.Findings[i]))
	}
	return all
}

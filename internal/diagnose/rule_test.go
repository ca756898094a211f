package diagnose

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/test/harness/ruletest"
)

func TestEveryRuleIsComplete(t *testing.T) {
	for _, r := range allRules() {
		assert.Contains(t, stages, stageOf(r), r.Kind)
		assert.NotEmpty(t, r.Was, "%s needs a past tense", r.Kind)
		assert.NotZero(t, r.Rank, "%s needs a rank", r.Kind)
		assert.NotZero(t, r.Needs, "%s needs an input, or it would judge outdated data", r.Kind)
		m := r.Manual
		assert.NotContains(t, []string{m.Meaning, m.Confirm, m.Fix}, "", "the manual of %s is incomplete", r.Kind)
		assert.True(t, m.Evidence != "" || r.Needs == engine.Health, "%s must state its evidence, unless that is the health alone", r.Kind)
		for _, kind := range r.Supersedes {
			other := kind.Rule()
			assert.Equal(t, kind, other.Kind, "%s refers to an unknown kind", r.Kind)
			assert.Less(t, r.Rank, other.Rank, "%s supersedes %s, so it needs the lower rank", r.Kind, kind)
			assert.Negative(t, engine.ByRunOrder(r, other), "%s supersedes %s, so it must run first", r.Kind, kind)
		}
		if !*ruletest.Rewrite {
			assert.FileExists(t, directories[r.Kind.About()]+"/testdata/"+string(r.Kind)+".txt", "%s needs a test that calls testRule", r.Kind)
		}
	}
}

var directories = map[subject.Kind]string{subject.Group: "group", subject.Broker: "cluster", subject.Cluster: "cluster", subject.Topic: "topic"}

// allRules returns the rules about all subjects, by rank.
func allRules() (all []*engine.Rule) {
	for _, kind := range engine.Kinds() {
		all = append(all, kind.Rule())
	}
	slices.SortFunc(all, engine.ByRank)
	return all
}

func TestPastTense(t *testing.T) {
	assert.Equal(t, "was stalled for 6 min", Kind("stuck").Was("6 min"))
	assert.Equal(t, "had a problem", Kind("fromAnotherRelease").Was(""))
}

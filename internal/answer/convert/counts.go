package convert

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// Counts counts the groups that v is responsible for.
func Counts(v *pipeline.View) api.Counts {
	// Groups have few combinations of these values, so a search is faster than three map updates per group.
	type combination struct {
		groupType groups.Type
		state     groups.State
		verdict   topichash.Verdict
	}
	var seen []combination
	var numGroups []int // for each of seen
	for g := range v.GroupsFrom("") {
		if !v.Answers(g) {
			continue
		}
		its := combination{g.Type, g.CurrentState(), g.Answer.Verdict}
		if i := slices.Index(seen, its); i >= 0 {
			numGroups[i]++
		} else {
			seen, numGroups = append(seen, its), append(numGroups, 1)
		}
	}
	c := api.NoCounts()
	for i, n := range numGroups {
		c.Groups += n
		c.Types[seen[i].groupType.String()] += n
		c.States[string(seen[i].state)] += n
		c.Verdicts[string(seen[i].verdict)] += n
	}
	return c
}

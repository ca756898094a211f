//go:build e2e && unix

package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/web/api"
)

// The levels of detail with which a prediction describes partition moves.
const (
	movesNamed   = "exact"
	movesCounted = "only counted"
	movesUnknown = "not told"
)

// compare checks the predictions against what happened, adds the outcomes to c, and returns how many groups rebalanced.
func (j *judge) compare(predicted map[string]api.Prediction, before *clusterBefore, c *planCheck) (rebalanced int) {
	require.Empty(j.t, j.autoMembers.rejoined(), "members that rejoined")
	details := map[string]bool{}
	for _, g := range j.groups {
		p, came := predicted[g.id], j.log.rebalances(g.id)[before.rebalances[g.id]:]
		j.score.count(groupsJudged, g.form)
		j.score.count(predictions, fmt.Sprintf("%s, rebalanced: %t", cmp.Or(whatif.Bump(p.Bump), whatif.No), len(came) > 0))
		if len(came) > 0 {
			rebalanced++
			details[detailOf(p.Moves)] = true
			j.score.count(groupsRebalanced, g.form)
			j.score.count(movesOfGroups, detailOf(p.Moves))
		}
		o := j.outcome(g, before)
		if o.Rebalances > 0 || o.App {
			c.Outcomes[g.id] = o
		}
		if m := o.compare(p); m != nil {
			said, err := json.Marshal(p)
			require.NoError(j.t, err)
			m.what = fmt.Sprintf("%s (%s): %s\nstored: %v\npredicted: %s", g.id, g.form, m.what, came, said)
			j.report(m, before, g.id)
		}
	}
	for _, least := range []string{movesUnknown, movesCounted, movesNamed} {
		if details[least] {
			j.score.count(plans, "rebalanced something")
			j.score.count(movesOfPlans, "at worst "+least)
			break
		}
	}
	return rebalanced
}

func detailOf(m *api.Moves) string {
	switch {
	case m == nil:
		return movesUnknown
	case m.Exact:
		return movesNamed
	}
	return movesCounted
}

// outcome returns what has happened to a group since a plan was applied.
func (j *judge) outcome(g *judged, before *clusterBefore) outcome {
	crashed, err := g.ended()
	require.NoError(j.t, err)
	came := j.log.rebalances(g.id)[before.rebalances[g.id]:]
	o := outcome{Rebalances: len(came), App: g.app != nil, Crashed: crashed}
	if len(came) > 0 {
		now, _ := j.all.View().Group(g.id)
		o.Hash, o.Moved = came[len(came)-1].Hash, before.owners[g.id].moved(ownersOf(now.Group, before.Image))
		o.Classic = g.kind == groups.Classic && len(o.Moved) > 0
	}
	return o
}

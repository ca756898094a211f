//go:build e2e && unix

package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
	"github.com/kraftside/kraftside/whatif"
)

// mismatch is what of a prediction did not come true.
type mismatch struct{ kind, what string }

// The kinds of mismatches.
const (
	missedGroup    = "missed group"
	falseCertain   = "false certain"
	outsideRange   = "count outside its range"
	refusalDiffers = "refusal that differs"
	otherEnd       = "end of an application"
	otherHash      = "other hash"
	otherMoves     = "other moves"
)

// How much a prediction says of moves.
const (
	movesNamed   = "exact"
	movesCounted = "only counted"
	movesUntold  = "not told"
)

// compare holds what happened against what was predicted, and returns how many groups rebalanced.
func (j *judge) compare(predicted map[string]api.Prediction, before *clusterBefore) (rebalanced int) {
	require.Empty(j.t, j.pulses.rejoined(), "members that joined again")
	told := map[string]bool{}
	for _, g := range j.groups {
		p, came := predicted[g.id], j.log.rebalances(g.id)[before.rebalances[g.id]:]
		j.score.count(groupsJudged, g.form)
		j.score.count(predictions, fmt.Sprintf("%s, rebalanced: %t", cmp.Or(p.Bump, whatif.No), len(came) > 0))
		if len(came) > 0 {
			rebalanced++
			told[toldOf(p.Moves)] = true
			j.score.count(groupsRebalanced, g.form)
			j.score.count(movesOfGroups, toldOf(p.Moves))
		}
		if m := j.wrong(g, p, came, before); m != nil {
			said, err := json.Marshal(p)
			require.NoError(j.t, err)
			m.what = fmt.Sprintf("%s (%s): %s\nstored: %v\npredicted: %s", g.id, g.form, m.what, came, said)
			j.report(m, before, g.id)
		}
	}
	for _, least := range []string{movesUntold, movesCounted, movesNamed} {
		if told[least] {
			j.score.count(plans, "rebalanced something")
			j.score.count(movesOfPlans, "at worst "+least)
			break
		}
	}
	return rebalanced
}

func toldOf(m *api.Moves) string {
	switch {
	case m == nil:
		return movesUntold
	case m.Exact:
		return movesNamed
	}
	return movesCounted
}

// wrong holds the prediction of a group against the rebalances that came; nil if it was right.
func (j *judge) wrong(g *judged, p api.Prediction, came []storedHash, before *clusterBefore) *mismatch {
	ended, err := g.ended()
	require.NoError(j.t, err)
	n := len(came)
	often := fmt.Sprintf("it rebalanced %d times", n)
	switch {
	case g.app != nil && ended != p.Ends:
		return &mismatch{otherEnd, fmt.Sprintf("the application has ended: %t", ended)}
	case ended:
		return nil // how often it tries before is its own affair
	case n > 0 && (p.Bumps.Max == 0 || p.Bump == whatif.AtNextEvent):
		return &mismatch{missedGroup, often}
	case n == 0 && p.Bump == whatif.Certain:
		return &mismatch{falseCertain, often}
	case n < p.Bumps.Min || n > p.Bumps.Max:
		return &mismatch{outsideRange, often}
	case endsOtherwise(p, came):
		return &mismatch{otherHash, "it ends with another hash"}
	case n > 0 && p.Moves != nil:
		now, _ := j.all.View().Group(g.id)
		if what := wrongMoves(g.kind.String(), p.Moves, before.owners[g.id].moved(ownersOf(now.Group, before.Image))); what != "" {
			return &mismatch{otherMoves, what}
		}
	}
	return nil
}

// endsOtherwise reports whether the last rebalance has stored another hash than was predicted.
func endsOtherwise(p api.Prediction, came []storedHash) bool {
	return len(came) > 0 && p.Final.After != nil && int64(*p.Final.After) != came[len(came)-1].Hash
}

package answer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// quorumText describes a quorum in which some voter is down or lags. It returns "" for any other quorum.
func quorumText(q *api.Quorum) string {
	if q == nil {
		return ""
	}
	var problems []string
	if down := votersIn(q, health.VoterBrokerDown); len(down) > 0 {
		problems = append(problems, "the broker is down on "+nodeList("node", down))
	}
	if silent := votersIn(q, health.VoterNotFetching); len(silent) > 0 {
		problems = append(problems, "the leader has no recent fetch from "+nodeList("node", silent))
	}
	if behind := votersIn(q, health.VoterBehind); len(behind) > 0 {
		problems = append(problems, "the metadata log is behind on "+nodeList("node", behind))
	}
	if len(problems) == 0 {
		return ""
	}
	text := fmt.Sprintf("the controller quorum needs %d of %s and has %d known to be up: %s", q.Majority,
		humanize.Count(len(q.Voters), "voter"), len(votersIn(q, health.VoterUp)), strings.Join(problems, "; "))
	if unknown := votersIn(q, health.VoterUnknown); len(unknown) > 0 {
		text += "; the state of " + nodeList("controller", unknown) + " is not known"
	}
	if q.Inferred {
		text += " (assuming that the registered controllers are the voters)"
	}
	return text
}

// voterLagRows returns the status row with the state and lag of each voter. If no lag is known, only -o wide has the row.
func voterLagRows(h *api.Health, wide bool) [][]string {
	if h == nil || h.Quorum == nil {
		return nil
	}
	if !wide && !slices.ContainsFunc(h.Quorum.Voters, func(v api.Voter) bool { return v.Lag != nil }) {
		return nil
	}
	var parts []string
	for _, v := range h.Quorum.Voters {
		text := "lag unknown"
		if v.Lag != nil {
			text = fmt.Sprint("lag ", *v.Lag)
		}
		if v.SinceFetchMs != nil && v.State != string(health.VoterUp) {
			text += fmt.Sprintf(" (last fetch %s ago)", humanize.Millis(*v.SinceFetchMs))
		}
		state := cmp.Or(voterStates[health.VoterState(v.State)], humanize.Escape(v.State))
		parts = append(parts, fmt.Sprintf("node %d %s, %s", v.Node, state, text))
	}
	return [][]string{{"quorum", strings.Join(parts, "; ")}}
}

var voterStates = map[health.VoterState]string{
	health.VoterUp: "is up", health.VoterBrokerDown: "has its broker down", health.VoterNotFetching: "is not fetching",
	health.VoterBehind: "is behind", health.VoterUnknown: "is in an unknown state",
}

// checkVotersText returns advice to check the dedicated controllers on which the quorum's majority depends.
func checkVotersText(voters []kafka.NodeID) string {
	return fmt.Sprintf("check %s with kafka-metadata-quorum.sh: the quorum's majority depends on dedicated "+
		"controllers, and the metadata log does not show whether they are running", nodeList("controller", voters))
}

func votersIn(q *api.Quorum, state health.VoterState) (ids []kafka.NodeID) {
	for _, v := range q.Voters {
		if v.State == string(state) {
			ids = append(ids, v.Node)
		}
	}
	return ids
}

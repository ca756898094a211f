package answer

import (
	"fmt"

	"github.com/kraftside/kraftside/health"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// quorumText describes a quorum in which the broker of some voter is down. It returns "" for any other quorum.
func quorumText(q *api.Quorum) string {
	if q == nil {
		return ""
	}
	down, unknown := votersIn(q, health.VoterBrokerDown), votersIn(q, health.VoterUnknown)
	if len(down) == 0 {
		return ""
	}
	text := fmt.Sprintf("the controller quorum needs %d of %s and has %d known to be up: the broker is down on %s",
		q.Majority, human.Count(len(q.Voters), "voter"), len(votersIn(q, health.VoterUp)), nodeList("node", down))
	if len(unknown) > 0 {
		text += "; the state of " + nodeList("controller", unknown) + " is not known"
	}
	if q.Inferred {
		text += " (assuming that the registered controllers are the voters)"
	}
	return text
}

// checkVotersText returns advice to check the dedicated controllers on which the quorum's majority depends.
func checkVotersText(voters []kafka.NodeID) string {
	return fmt.Sprintf("check %s with kafka-metadata-quorum.sh: the quorum's majority depends on dedicated "+
		"controllers, and the metadata log does not show whether they are running", nodeList("controller", voters))
}

func votersIn(q *api.Quorum, state health.VoterState) (ids []kafka.NodeID) {
	for _, v := range q.Voters {
		if v.State == state {
			ids = append(ids, v.Node)
		}
	}
	return ids
}

package api

import (
	"github.com/kraftside/kraftside/health"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// Quorum is what the metadata log shows about the controller quorum.
type Quorum struct {
	// Voters lists the voting controllers, sorted by ID.
	Voters []Voter `json:"voters"`
	// Majority is the number of voters that must be running to elect a leader and commit metadata changes.
	Majority int `json:"majority"`
	// Inferred is true if no record has listed the voters, so the registered controllers are assumed to be the voters.
	Inferred bool `json:"inferred,omitempty"`
	// RestartUnknown lists the brokers whose restart keeps the majority only if voters of unknown state are running.
	RestartUnknown []kafka.NodeID `json:"restartUnknown,omitempty"`
}

// Voter is a voting controller.
type Voter struct {
	// Node is the node ID.
	Node kafka.NodeID `json:"node"`
	// Combined is true if the node is also a broker.
	Combined bool `json:"combined"`
	// State says whether the voter is running:
	//   - up: its broker is running, or it is a dedicated controller that leads the quorum.
	//   - brokerDown: its broker is fenced or shutting down, so it does not count toward the majority.
	//   - unknown: it is a dedicated controller, whose liveness the metadata log does not record.
	State health.VoterState `json:"state"`
}

// QuorumOf returns the state of the controller quorum in v.
func QuorumOf(v *pipeline.View) health.Quorum {
	leader, _ := v.Leader()
	return health.QuorumOf(v.Image.Cluster(), v.Voters.IDs(), leader)
}

// newQuorum converts q to its API form. It returns nil if the voters are unknown.
func newQuorum(q health.Quorum) *Quorum {
	if len(q.Voters) == 0 {
		return nil
	}
	out := &Quorum{Majority: q.Majority(), Inferred: q.Inferred}
	for _, v := range q.Voters {
		out.Voters = append(out.Voters, Voter{v.ID, v.Combined, v.State})
		if _, unknown := q.Needs(v.ID); unknown {
			out.RestartUnknown = append(out.RestartUnknown, v.ID)
		}
	}
	return out
}

package api

import "github.com/kraftside/kraftside/kafka"

// Quorum is the state of the controller quorum.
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
	//   - up: it keeps up with the leader. If the quorum cannot be queried, its broker is running, or it is a dedicated
	//     controller that leads the quorum. Only this state counts toward the majority.
	//   - brokerDown: its broker is shutting down, or is fenced while nothing shows that its controller is running.
	//   - notFetching: it has not fetched from the leader for 3 s.
	//   - behind: it fetches, but has not reached the end of the leader's log for 5 s.
	//   - unknown: it is a dedicated controller, and the quorum cannot be queried.
	State string `json:"state"`
	// Lag is the number of records by which the voter is behind the leader. It is absent if the quorum cannot be
	// queried, or the voter has not fetched from the current leader.
	Lag *int64 `json:"lag,omitempty"`
	// SinceFetchMs is the time since the voter's last fetch when the quorum was queried, or absent if that is unknown.
	SinceFetchMs *int64 `json:"sinceFetchMs,omitempty"`
}

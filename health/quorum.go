package health

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
)

// Quorum is what the metadata log shows about the voters of the controller quorum. The zero value is an unknown quorum.
type Quorum struct {
	// Voters is sorted by ID.
	Voters []Voter
	// Inferred is set if the registered controllers are assumed to be the voters. The snapshots of a static quorum do
	// not list the voters, so they are unknown until the next election.
	Inferred bool
}

// Voter is a voting controller.
type Voter struct {
	ID    kafka.NodeID
	State VoterState
	// Combined is set if the node is also a broker, so that restarting the broker restarts the controller.
	Combined bool
}

// VoterState says whether a voter is running.
type VoterState string

// These are the states of a voter.
const (
	// VoterUp is a combined node whose broker is running, or a dedicated controller that leads the quorum.
	VoterUp VoterState = "up"
	// VoterBrokerDown is a combined node whose broker is fenced or shutting down. Its controller may still be running,
	// but cannot be relied on.
	VoterBrokerDown VoterState = "brokerDown"
	// VoterUnknown is a dedicated controller that follows the leader. The metadata log does not record its liveness.
	VoterUnknown VoterState = "unknown"
)

// QuorumOf returns the state of the given voters, which must be sorted and are empty if no record has listed them.
// leader is the active controller, or kafka.NoNode.
func QuorumOf(c *image.ClusterImage, voters []kafka.NodeID, leader kafka.NodeID) (q Quorum) {
	if len(voters) == 0 {
		for controller := range c.Controllers() {
			voters, q.Inferred = append(voters, controller.ID), true
		}
	}
	for _, id := range voters {
		// Brokers and controllers share one ID space, so a broker with a voter's ID is the same process.
		_, combined := c.Broker(id)
		v := Voter{ID: id, State: VoterUnknown, Combined: combined}
		if id == leader {
			v.State = VoterUp
		}
		q.Voters = append(q.Voters, v)
	}
	return q.After(c)
}

// After returns q with the states that its combined nodes have in c. A broker that c no longer lists counts as down.
func (q Quorum) After(c *image.ClusterImage) Quorum {
	q.Voters = slices.Clone(q.Voters)
	for i, v := range q.Voters {
		if b, _ := c.Broker(v.ID); v.Combined && runs(b) {
			q.Voters[i].State = VoterUp
		} else if v.Combined {
			q.Voters[i].State = VoterBrokerDown
		}
	}
	return q
}

// Majority returns the number of voters that must be running to elect a leader and commit metadata changes.
func (q Quorum) Majority() int { return len(q.Voters)/2 + 1 }

// In returns the IDs of the voters that are in the given state.
func (q Quorum) In(state VoterState) (ids []kafka.NodeID) {
	for _, v := range q.Voters {
		if v.State == state {
			ids = append(ids, v.ID)
		}
	}
	return ids
}

// Needs reports whether stopping a broker would leave the quorum without a majority. lost is true if that happens even
// with every voter of unknown state running. unknown is true if the result depends on those voters.
func (q Quorum) Needs(broker kafka.NodeID) (lost, unknown bool) {
	if !slices.Contains(q.Voters, Voter{ID: broker, State: VoterUp, Combined: true}) {
		return false, false
	}
	left := len(q.In(VoterUp)) - 1
	lost = left+len(q.In(VoterUnknown)) < q.Majority()
	return lost, !lost && left < q.Majority()
}

// RestartsWith returns h.Restarts together with the brokers that q needs for its majority, sorted by ID. The voters are
// not part of the image, so Of and Cache cannot account for them.
func (h *Health) RestartsWith(q Quorum) []Restart {
	list := slices.Clone(h.Restarts)
	for _, v := range q.Voters {
		if lost, _ := q.Needs(v.ID); !lost {
			continue
		}
		at, found := slices.BinarySearchFunc(list, v.ID, func(r Restart, id kafka.NodeID) int {
			return cmp.Compare(r.Broker, id)
		})
		if !found {
			list = slices.Insert(list, at, Restart{Broker: v.ID})
		}
		list[at].LosesQuorum = true
	}
	return list
}

package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
)

// Quorum is what is known about the voters of the controller quorum. The zero value is an unknown quorum.
type Quorum struct {
	// Voters is sorted by ID.
	Voters []Voter
	// Inferred is set if the registered controllers are assumed to be the voters. The snapshots of a static quorum do
	// not list the voters, so they are unknown until the next election.
	Inferred bool

	cluster *image.ClusterImage // the brokers to which the states of combined nodes refer
}

// Voter is a voting controller.
type Voter struct {
	ID    kafka.NodeID
	State VoterState
	// Combined is set if the node is also a broker, so that restarting the broker restarts the controller.
	Combined bool
	// Replication is nil if the quorum could not be queried.
	Replication *metadatalog.Replication
}

// VoterState says whether a voter is running.
type VoterState string

// These are the states of a voter.
const (
	// VoterUp is a voter that keeps up with the leader. If the quorum cannot be queried, it is a combined node whose
	// broker is running, or a dedicated controller that leads the quorum.
	VoterUp VoterState = "up"
	// VoterBrokerDown is a combined node whose broker is shutting down, or is fenced while nothing shows that its
	// controller is running.
	VoterBrokerDown VoterState = "brokerDown"
	// VoterNotFetching is a voter that has not fetched from the leader recently.
	VoterNotFetching VoterState = "notFetching"
	// VoterBehind is a voter that fetches, but has not reached the end of the leader's log recently.
	VoterBehind VoterState = "behind"
	// VoterUnknown is a dedicated controller that follows the leader. The metadata log does not record its liveness.
	VoterUnknown VoterState = "unknown"
)

const (
	// maxSinceFetch is a little longer than the default controller.quorum.fetch.timeout.ms. A follower fetches at least
	// twice per second.
	maxSinceFetch = 3 * time.Second
	// maxSinceCaughtUp is below the default broker.session.timeout.ms, after which slow commits start to fence brokers.
	maxSinceCaughtUp = 5 * time.Second
)

// QuorumOf returns the state of the given voters, which must be sorted and are empty if no record has listed them.
// leader is the active controller, or kafka.NoNode. replication is the leader's current view of the voters, which takes
// precedence, or nil.
func QuorumOf(
	c *image.ClusterImage, voters []kafka.NodeID, leader kafka.NodeID, replication []metadatalog.Replication,
) Quorum {
	q := Quorum{cluster: c}
	for i := range replication {
		q.Voters = append(q.Voters, voterOf(c, replication[i].Voter, leader, &replication[i]))
	}
	if len(q.Voters) > 0 {
		return q
	}
	if len(voters) == 0 {
		for controller := range c.Controllers() {
			voters, q.Inferred = append(voters, controller.ID), true
		}
	}
	for _, id := range voters {
		q.Voters = append(q.Voters, voterOf(c, id, leader, nil))
	}
	return q
}

// voterOf determines the state of one voter. r may be nil.
func voterOf(c *image.ClusterImage, id, leader kafka.NodeID, r *metadatalog.Replication) Voter {
	// Brokers and controllers share one ID space, so a broker with a voter's ID is the same process.
	b, combined := c.Broker(id)
	v := Voter{ID: id, State: VoterUp, Combined: combined, Replication: r}
	fetches := r != nil && r.SinceFetch >= 0 && r.SinceFetch <= maxSinceFetch
	switch {
	// After a controlled shutdown, the controller keeps fetching only until the process exits.
	case combined && (b.InControlledShutdown || b.Fenced && !fetches):
		v.State = VoterBrokerDown
	case r == nil && !combined && id != leader:
		v.State = VoterUnknown
	case r == nil:
	case !fetches:
		v.State = VoterNotFetching
	case r.SinceCaughtUp < 0 || r.SinceCaughtUp > maxSinceCaughtUp:
		v.State = VoterBehind
	}
	return v
}

// After returns the quorum after the brokers have changed to c. A combined node whose broker stops, starts or registers
// again takes the state of its broker, and a broker that c no longer lists counts as down.
func (q Quorum) After(c *image.ClusterImage) Quorum {
	q.Voters = slices.Clone(q.Voters)
	for i, v := range q.Voters {
		was, _ := q.cluster.Broker(v.ID)
		is, _ := c.Broker(v.ID)
		switch {
		case !v.Combined, was != nil && is != nil && was.Epoch == is.Epoch && runs(was) == runs(is):
		case runs(is):
			q.Voters[i].State = VoterUp
		default:
			q.Voters[i].State = VoterBrokerDown
		}
	}
	q.cluster = c
	return q
}

// Majority returns the number of voters that must be running to elect a leader and commit metadata changes.
func (q Quorum) Majority() int { return len(q.Voters)/2 + 1 }

// Survives reports whether the quorum keeps its majority without some of its voters, if all others are running.
func (q Quorum) Survives(failures int) bool { return len(q.Voters)-failures >= q.Majority() }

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
	if !slices.ContainsFunc(q.Voters, func(v Voter) bool { return v.ID == broker && v.State == VoterUp && v.Combined }) {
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

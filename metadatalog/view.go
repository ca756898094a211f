package metadatalog

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/kafka"
)

// endpoint is the address of a controller. node is kafka.NoNode if the controller's ID is unknown.
type endpoint struct {
	node    kafka.NodeID
	address string // HOST:PORT
}

// parseEndpoint parses [ID@]HOST:PORT.
func parseEndpoint(s string) (endpoint, error) {
	e := endpoint{node: kafka.NoNode, address: s}
	if id, address, ok := strings.Cut(s, "@"); ok {
		n, err := strconv.ParseUint(id, 10, 31)
		if err != nil {
			return e, fmt.Errorf("controller %q: expected a numeric node id before @", s)
		}
		e = endpoint{node: kafka.NodeID(n), address: address}
	}
	host, port, err := net.SplitHostPort(e.address)
	if err != nil || host == "" {
		return e, fmt.Errorf("controller %q: expected [ID@]HOST:PORT", s)
	}
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return e, fmt.Errorf("controller %q: invalid port", s)
	}
	return e, nil
}

// view holds what the observer knows about the quorum: the leader, its epoch, and the controller addresses. It chooses
// which controller to query next, and uses no clock or I/O.
//
// Candidates are tried in rounds that cover the leader and the bootstrap controllers. An unreachable leader is
// therefore rediscovered and retried for as long as the other controllers report it as the leader.
type view struct {
	bootstrap []endpoint
	override  map[kafka.NodeID]string // from ID@HOST:PORT

	leader kafka.NodeID
	epoch  kafka.Epoch
	// leaderAt is the address at which the leader responded or is reported to be. It is empty if unknown.
	leaderAt string
	// searched is the epoch of the last leader that search looked for, and searching is true during that round.
	searched  kafka.Epoch
	searching bool

	round  []endpoint // candidates remaining in the current round
	rounds int        // rounds started since the leader last responded
	// older is true if a controller in this round reported an epoch below ours, and current is true if one reported our
	// epoch or a later one. See forget.
	older, current bool
}

func newView(controllers []string) (*view, error) {
	v := &view{override: map[kafka.NodeID]string{}, leader: kafka.NoNode}
	for _, c := range controllers {
		e, err := parseEndpoint(strings.TrimSpace(c))
		if err != nil {
			return nil, err
		}
		v.bootstrap = append(v.bootstrap, e)
		if e.node != kafka.NoNode {
			v.override[e.node] = e.address
		}
	}
	if len(v.bootstrap) == 0 {
		return nil, fmt.Errorf("no controllers are configured; expected at least one [ID@]HOST:PORT")
	}
	return v, nil
}

// target returns the controller to query next.
func (v *view) target() endpoint {
	if len(v.round) == 0 {
		v.startRound()
	}
	return v.round[0]
}

// startRound queues all candidate controllers, without duplicates. The leader goes first, unless a request to it has
// already failed. In that case it goes last, because the other controllers are more likely to know its successor. The
// order of the bootstrap controllers rotates from round to round.
func (v *view) startRound() {
	var leader []endpoint
	if v.leaderAt != "" {
		leader = []endpoint{{v.leader, v.leaderAt}}
	}
	if v.rounds == 0 {
		v.round = append(v.round, leader...)
	}
	for i := range v.bootstrap {
		if e := v.bootstrap[(v.rounds+i)%len(v.bootstrap)]; e.address != v.leaderAt && !slices.Contains(v.round, e) {
			v.round = append(v.round, e)
		}
	}
	if v.rounds > 0 {
		v.round = append(v.round, leader...)
	}
	v.rounds++
	v.older, v.current, v.searching = false, false, false
}

// last reports whether the current target is the last candidate controller of the round.
func (v *view) last() bool { return len(v.round) <= 1 }

// skip advances to the next candidate controller, and reports whether every candidate in the current round has been
// tried.
func (v *view) skip() bool {
	if len(v.round) > 1 {
		v.round = v.round[1:]
		return false
	}
	v.round = nil
	if v.older && !v.current {
		v.forget()
	}
	return true
}

// forget restarts leader discovery. It is called when every responding controller reports a leader epoch below the
// highest epoch seen so far. That situation cannot last long unless the quorum's history was replaced.
func (v *view) forget() {
	v.leader, v.epoch, v.leaderAt, v.searched = kafka.NoNode, 0, "", 0
}

// learn updates the view with the leader information from a response. id may be kafka.NoNode and address may be empty.
// It reports whether the leader's address has just become known.
//
// Each epoch has at most one leader, so the highest epoch wins rather than the latest response. A partitioned
// controller keeps reporting an old leader.
func (v *view) learn(id kafka.NodeID, epoch kafka.Epoch, address string) bool {
	if epoch < v.epoch {
		// A single such response is merely stale. If no controller reports our epoch, our epoch is wrong; see forget.
		v.older = v.older || epoch >= 0
		return false
	}
	v.current = true
	if epoch > v.epoch || v.leader == kafka.NoNode {
		if epoch == v.epoch && id == kafka.NoNode {
			return false // the known election is still in progress
		}
		v.leader, v.epoch, v.leaderAt = id, epoch, ""
	}
	return id != kafka.NoNode && id == v.leader && v.leaderAt == "" && v.locate(address)
}

// locate sets the leader's address, preferring a configured override to the advertised address. It returns false if
// there is neither.
func (v *view) locate(advertised string) bool {
	v.leaderAt = v.override[v.leader]
	if v.leaderAt == "" {
		v.leaderAt = advertised
	}
	if v.leaderAt == "" {
		return false
	}
	v.stay()
	return true
}

// search starts a round that looks for a new leader whose address is unknown, and reports whether it did. Controllers
// before Kafka 3.9 report only the leader's ID, so the leader is the controller that accepts a fetch in the new epoch.
// The round begins with the controller that just responded, which is already connected and may be the leader itself.
func (v *view) search(responder endpoint) bool {
	if v.leader == kafka.NoNode || v.leaderAt != "" || v.searched == v.epoch {
		return false
	}
	// The rest of the current round goes first, because the controllers before it have just failed.
	candidates := slices.Concat([]endpoint{responder}, v.round, v.bootstrap)
	v.round = nil
	for _, e := range candidates {
		if !slices.ContainsFunc(v.round, func(queued endpoint) bool { return queued.address == e.address }) {
			v.round = append(v.round, e)
		}
	}
	v.searched, v.searching = v.epoch, true
	return true
}

// leaderResponded records that the quorum leader responded at endpoint e, which may differ from its advertised address.
// The next round of candidate controllers starts with e.
func (v *view) leaderResponded(e endpoint) {
	if v.leader == kafka.NoNode {
		v.leader = e.node
	}
	v.leaderAt = e.address
	v.stay()
}

// stay makes the next round of candidate controllers start with the quorum leader.
func (v *view) stay() { v.round, v.rounds = nil, 0 }

// node returns the ID of the controller at e, or kafka.NoNode if unknown.
func (v *view) node(e endpoint) kafka.NodeID {
	if e.node == kafka.NoNode && e.address == v.leaderAt {
		return v.leader
	}
	return e.node
}

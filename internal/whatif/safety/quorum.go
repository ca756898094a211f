package safety

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
)

// This file checks that the quorum keeps its tolerance, and that its majority is certain. A lost majority is one of the outages.

const describeQuorum = "check them with kafka-metadata-quorum.sh describe --replication"

func (f *Facts) assumedVoters() []check {
	if len(f.AssumedVoters) == 0 {
		return nil
	}
	return []check{unknown(quorum, "the quorum's majority depends on dedicated controllers, and kraftside cannot see whether they are running",
		describeQuorum)}
}

func (c *Cluster) voters(p plan) []check {
	switch {
	case !p.stopsBrokers():
		return nil
	case !c.HasQuorum:
		return []check{safe(quorum, "the cluster uses ZooKeeper, so no broker is a voter")}
	case len(c.Quorum.Voters) == 0 && c.onlyStarts(p):
		return []check{safe(quorum, "the change stops no controller")}
	case len(c.Quorum.Voters) == 0:
		return []check{unknown(quorum, "the voters of the controller quorum are not known, and a broker may be one of them", describeQuorum)}
	}
	all := c.retiredVoters(p)
	if p.has(whatif.FailRack) && slices.ContainsFunc(c.Quorum.Voters, func(v health.Voter) bool { return !v.Combined }) {
		all = append(all, unknown(quorum, "the metadata does not show the racks of dedicated controllers",
			"confirm that a majority of the controllers runs outside that rack"))
	}
	if voter, isNeeded := c.neededFencedVoter(p); isNeeded {
		all = append(all, unknown(quorum, fmt.Sprintf("the quorum's majority depends on controller %d, whose broker is down. That process may be "+
			"exiting", voter), fmt.Sprintf("wait until broker %d is running", voter)))
	}
	return orSafe(all, quorum, "the controller quorum keeps its majority, and all of its voters")
}

// retiredVoters finds the combined nodes that a plan unregisters. They stay in the voter set, so the majority does not shrink with them.
// That also holds for a node that is already down, whose return would have restored the tolerance.
func (c *Cluster) retiredVoters(p plan) (all []check) {
	voters := len(c.Quorum.Voters)
	left := voters
	for _, v := range c.Quorum.Voters {
		if !v.Combined || !p.unregisters(v.ID) {
			continue
		}
		left--
		spare := "no voter to spare, so that no other controller can be restarted"
		if left > c.Quorum.Majority() {
			spare = "fewer voters to spare"
		} else if left < c.Quorum.Majority() {
			spare = "no majority"
		}
		text := fmt.Sprintf("controller %d runs in the same process as broker %[1]d, and stays in the voter set. Retiring that node permanently "+
			"leaves the quorum with %d of %d voters, and %s", v.ID, left, voters, spare)
		const advice = "first add another controller and remove this one, using kafka-metadata-quorum.sh add-controller and remove-controller"
		if c.Quorum.Inferred {
			all = append(all, unknown(quorum, "if all registered controllers are voters, "+text, advice))
		} else {
			all = append(all, unsafe(quorum, text, advice))
		}
	}
	return all
}

// neededFencedVoter returns a combined node that counts as up although its broker is fenced, if the plan needs such votes. A process
// that has just exited has fetched as recently as one that is starting.
func (c *Cluster) neededFencedVoter(p plan) (voter kafka.NodeID, isNeeded bool) {
	var fenced []kafka.NodeID
	running, stopped := 0, p.stopped(c.Image)
	var stopsRunning, stopsFenced bool
	for _, v := range c.Quorum.Voters {
		isStopped := v.Combined && slices.Contains(stopped, v.ID)
		switch {
		case v.State != health.VoterUp:
		case v.Combined && slices.Contains(c.Health.Down, v.ID):
			fenced, stopsFenced = append(fenced, v.ID), stopsFenced || isStopped
		default:
			running, stopsRunning = running+1, stopsRunning || isStopped
		}
	}
	if stopsRunning {
		running--
	}
	if len(fenced) == 0 || !stopsRunning && !stopsFenced || running >= c.Quorum.Majority() {
		return kafka.NoNode, false
	}
	return fenced[0], true
}

// needsVoter reports whether a plan stops a running voter while the majority counts on another one.
func (c *Cluster) needsVoter(p plan, id kafka.NodeID) bool {
	up := c.Quorum.In(health.VoterUp)
	stopsAnother := slices.ContainsFunc(p.stopped(c.Image), func(stopped kafka.NodeID) bool { return stopped != id && slices.Contains(up, stopped) })
	return stopsAnother && slices.Contains(up, id) && len(up)-2 < c.Quorum.Majority()
}

func (p plan) unregisters(id kafka.NodeID) bool {
	return slices.ContainsFunc(p, func(c whatif.Change) bool { return c.Kind == whatif.UnregisterBroker && *c.Broker == id })
}

package cluster

import (
	"cmp"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// This file combines what the observers say about whether brokers and controllers respond.

// contactWith returns whether a broker responds, or nil if no observer is checking that.
func (s *State) contactWith(id kafka.NodeID) *readings.Contact {
	return bestContact(s.Readings[id], func(n *readings.Node) *readings.Contact { return n.Contact })
}

// bestContact prefers a response to any failure, because the failure may be the observer's own, and a proven failure to an unproven one.
func bestContact(observers []readings.Node, of func(*readings.Node) *readings.Contact) (best *readings.Contact) {
	weight := func(c *readings.Contact) int {
		switch {
		case c == nil:
			return 0
		case c.State == readings.Responds:
			return 4
		case c.Fails() && c.State.IsRemote():
			return 3
		case c.Fails():
			return 2
		}
		return 1
	}
	for i := range observers {
		c := of(&observers[i])
		if observers[i].IsLocal() && c.Fails() && c.State.IsRemote() {
			return c // it is the most recent, and no network is in between
		}
		if weight(c) > weight(best) {
			best = c
		}
	}
	return best
}

// isGone reports whether the other side says that no process has a node's address. No firewall that drops packets and no
// wrong credential looks like that.
func isGone(c *readings.Contact) bool {
	return c != nil && (c.State == readings.Refuses || c.State == readings.UnknownHost)
}

// sight is what the observers can tell about the cluster without its metadata.
type sight struct {
	// failing lists the brokers that no longer respond, and still those that do, but have stopped applying metadata.
	failing, still []kafka.NodeID
	// isAllDown is set if no broker responds, and isQuorumLost if those that do have lost the controllers.
	isAllDown, isQuorumLost bool
	// beyondReach lists all running brokers but one, if only that one responds and it has lost the controllers. Either the other hosts
	// have failed, or that broker and the observer are cut off together.
	beyondReach []kafka.NodeID
	// areRunning is set if none responds, although the controllers still hear from them, or Kafka responds at another address.
	areRunning bool
	// respondsAt is that address, or "".
	respondsAt string
	// since is the time from which the outage is known.
	since int64
	// goneVoters lists the voters whose listeners are known to have failed.
	goneVoters []kafka.NodeID
	// unreachedVoters lists those that used to respond, and whose failure may also be the observer's own.
	unreachedVoters []kafka.NodeID
	// unresolvedVoters lists the goneVoters that are only missing from DNS.
	unresolvedVoters []kafka.NodeID
	// knowsAllBrokers is set if each unfenced broker is known to respond or to fail.
	knowsAllBrokers bool
}

// minStill is longer than a controller failover, which takes controller.quorum.fetch.timeout.ms and an election.
const minStill = 10 * second

// sight returns what the observers can tell, which is computed once.
func (d *diagnosis) sight() *sight {
	c := d.cluster
	if c.sight != nil {
		return c.sight
	}
	c.sight = new(sight)
	s := c.sight
	if len(c.Readings) == 0 {
		return s
	}
	if isInLog := !d.OutdatedMetadata && !d.PolledMetadata; isInLog {
		d.findRefusalByAll(s)
		return s
	}
	c.findFailedVoters(s)
	lacksMajority := c.lacksMajorityWithout(s.goneVoters)
	var lastFailure, firstStill int64
	responding, undecided := 0, 0 // undecided counts the brokers that may be running behind a fault of the observer's network
	unproven := 0
	for b := range d.Image.Cluster().Brokers() {
		contact := c.contactWith(b.ID)
		switch {
		case contact != nil && contact.State == readings.Responds:
			responding++
			// Without a majority, there is no election to wait for.
			if contact.StillSince != 0 && (lacksMajority || contact.At-contact.StillSince >= minStill) {
				s.still = append(s.still, b.ID)
				firstStill = min(cmp.Or(firstStill, never), contact.StillSince)
			}
		case contact.Fails() || isGone(contact):
			s.failing = append(s.failing, b.ID)
			lastFailure = max(lastFailure, contact.Since)
			if !contact.State.IsRemote() && !c.isDown(b.ID) {
				undecided++
			}
		case !c.isDown(b.ID):
			unproven++
		}
	}
	s.knowsAllBrokers = unproven == 0
	// One broker whose offset does not advance may merely be cut off, together with its sidecar.
	isWidespread := len(s.still) >= 2 || len(s.still) == 1 && (responding == 1 && undecided+unproven == 0 || lacksMajority)
	switch {
	case d.OutdatedMetadata && responding == 0 && unproven == 0 && len(s.failing) > 0:
		s.isAllDown, s.since = true, lastFailure
		s.respondsAt = c.respondingAddress(s.failing, lastFailure)
		s.areRunning = s.respondsAt != ""
	case isWidespread && c.isQuorumSilent():
		s.isQuorumLost, s.since = true, firstStill
	case responding == 1 && len(s.still) == 1 && c.isQuorumSilent():
		s.beyondReach, s.since = d.othersIfAllFail(s.still[0]), firstStill
	}
	return s
}

// othersIfAllFail returns the running brokers besides one, or nil if any of them is not known to fail. A sidecar may never have
// connected to them while their own sidecars checked them, so an address that has not worked before counts too.
func (d *diagnosis) othersIfAllFail(survivor kafka.NodeID) (others []kafka.NodeID) {
	for b := range d.Image.Cluster().Brokers() {
		if b.ID == survivor || d.cluster.isDown(b.ID) {
			continue
		}
		if contact := d.cluster.contactWith(b.ID); contact == nil || !contact.State.IsFailure() {
			return nil
		}
		others = append(others, b.ID)
	}
	return others
}

// findFailedVoters sets the sight's lists of voters.
func (s *State) findFailedVoters(to *sight) {
	for _, voter := range s.Quorum.Voters {
		contact := bestContact(s.Readings[voter.ID], func(n *readings.Node) *readings.Contact { return n.Controller })
		switch {
		case contact.Fails() && contact.State.IsRemote() || isGone(contact):
			to.goneVoters = append(to.goneVoters, voter.ID)
			if contact.State == readings.UnknownHost {
				to.unresolvedVoters = append(to.unresolvedVoters, voter.ID)
			}
		case contact.Fails():
			to.unreachedVoters = append(to.unreachedVoters, voter.ID)
		}
	}
}

// lacksMajorityWithout reports whether the other voters are too few to elect a leader.
func (s *State) lacksMajorityWithout(voters []kafka.NodeID) bool {
	return len(voters) > 0 && len(s.Quorum.Voters)-len(voters) < s.Quorum.Majority()
}

// respondingAddress returns an address at which Kafka has responded since the given time, while the brokers' listeners failed, or "".
func (s *State) respondingAddress(brokers []kafka.NodeID, since int64) string {
	for _, id := range brokers {
		c := s.contactWith(id)
		if address := cmp.Or(c.Bootstrap, c.OtherListener); address != "" && c.At >= since {
			return address
		}
	}
	return ""
}

// minRefusal is how long a broker must refuse connections to show that it is running. The controller would have fenced a dead one.
const minRefusal = 30 * second

// isRefusingWhileRunning reports whether the metadata lists a broker as running, although it has long refused or closed connections.
func (s *State) isRefusingWhileRunning(id kafka.NodeID) bool {
	c := s.contactWith(id)
	if s.isDown(id) || !c.Fails() || c.State != readings.Refuses && c.State != readings.Closes {
		return false
	}
	since := max(c.Since, c.InLogSince)
	if e := s.Episodes[id]; len(e) > 0 {
		since = max(since, e.last().Back)
	}
	return c.At-since >= minRefusal
}

// refusesWhileRunning reports whether that applies to any broker.
func (s *State) refusesWhileRunning() bool {
	for id := range s.Readings {
		if s.isRefusingWhileRunning(id) {
			return true
		}
	}
	return false
}

// findRefusalByAll notices that every running broker refuses connections, as when the load balancer in front of them has failed.
func (d *diagnosis) findRefusalByAll(s *sight) {
	var failing []kafka.NodeID
	var since int64
	for b := range d.Image.Cluster().Brokers() {
		if b.Fenced {
			continue
		}
		if !d.cluster.isRefusingWhileRunning(b.ID) || d.cluster.contactWith(b.ID).InLogSince == 0 {
			return
		}
		failing, since = append(failing, b.ID), max(since, d.cluster.contactWith(b.ID).Since)
	}
	s.failing, s.since = failing, since
	s.isAllDown, s.areRunning = len(failing) > 0, len(failing) > 0
}

// isQuorumSilent reports whether a request to the controllers has timed out, and no observer sees any sign of them.
func (s *State) isQuorumSilent() (isSilent bool) {
	for _, observers := range s.Readings {
		for i := range observers {
			c := cmp.Or(observers[i].Contact, new(readings.Contact))
			if observers[i].SeesQuorum || c.Advances || c.Quorum == readings.Responds {
				return false
			}
			isSilent = isSilent || c.Quorum == readings.Hangs
		}
	}
	return isSilent
}

// firstOccurrence returns when the running rule's problem began, given the start of its present occurrence. A fault that comes and
// goes keeps the start of its incident.
func (d *diagnosis) firstOccurrence(since int64) int64 {
	for _, i := range d.View.Incidents.About(d.Subject) {
		if i.Problem == d.Rule.Kind.Problem() && (i.IsOpen() || since-i.End <= engine.MaxUptime) {
			since = min(since, i.Start)
		}
	}
	return since
}

// describeContact returns the sentence on how an address fails.
func describeContact(c *readings.Contact) string {
	failure := "Its address " + humanize.Escape(c.Address) + " " + engine.DescribeFailure(c.State, false)
	switch {
	case c.OtherListener != "":
		return failure + ", but it responds at " + humanize.Escape(c.OtherListener) + "."
	case c.State == readings.Closes:
		return failure + ", as a proxy does if it cannot reach the broker."
	}
	return failure + "."
}

// commonState returns the state that the given brokers share, or "".
func (s *State) commonState(brokers []kafka.NodeID) readings.State {
	states := engine.Distinct(brokers, func(id kafka.NodeID) readings.State { return s.contactWith(id).State })
	if len(states) != 1 {
		return ""
	}
	return states[0]
}

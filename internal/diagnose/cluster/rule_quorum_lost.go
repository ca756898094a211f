package cluster

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// A cluster without a quorum writes no record about it, and its brokers keep serving their last metadata.
var _ = defineForCluster(rule{
	Kind: "quorumLost", Place: rootcause.InCluster, Rank: 20, LacksCause: true,
	Needs: engine.Health | engine.Metadata | engine.Probes, Alert: engine.Alerting{SparesPartitions: true}, Was: "had no controller quorum{for}",
	Check: (*diagnosis).checkQuorumLost,
	Manual: engine.Manual{
		Meaning:  "The controllers have no leader that a broker can reach.",
		Evidence: "No broker receives new metadata records, and DescribeQuorum requests time out.",
		Confirm:  "`kafka-metadata-quorum.sh describe --status` fails.",
		Fix:      "Bring a majority of the controllers back. Do not restart a broker until then.",
		Limits: "A sidecar that can reach nothing but its own broker reports [`clusterUnreachable`](#clusterunreachable) instead, " +
			"because its own network may have failed.",
	},
})

var brokerUnresponsive = defineForBroker(rule{
	Kind: "brokerUnresponsive", Place: rootcause.InCluster, Rank: 30, Problem: "brokerDown",
	Symptom: brokerIsDown, Needs: engine.Health | engine.Metadata | engine.Probes, Was: "did not respond{for}",
	Check: (*diagnosis).checkBrokerUnresponsive,
	Manual: engine.Manual{
		Meaning:  "A broker has failed while the controllers have no quorum, so its partitions cannot get new leaders.",
		Evidence: "The broker no longer responds to requests.",
		Confirm:  "`kafka-broker-api-versions.sh` fails for that broker.",
		Fix:      "Restore the controller quorum first, because the broker cannot start without it.",
	},
})

func (d *diagnosis) checkQuorumLost() {
	s, q := d.sight(), d.cluster.Quorum
	if !s.isQuorumLost {
		return
	}
	f := engine.Finding{Severity: engine.Critical, Since: d.firstOccurrence(s.since), SinceIsBound: true, Confidence: rebalance.Likely,
		Clause: "the controller quorum has no leader"}
	together := d.brokersLostWithQuorum(s)
	f.Reach.Finding = func(effect *engine.Finding) bool {
		isTogether := effect.Kind == brokerUnresponsive && slices.Contains(together, effect.Subject.NodeID())
		return isTogether || effect.Kind == quorumDegraded
	}
	lasted := engine.Roughly(measure.AtLeast(max(0, d.Now-f.Since)))
	text := wording.Diagnosis{
		Summary:  "The controller quorum has had no leader that the brokers can reach for " + lasted,
		Impact:   "Clients still work, but a failed broker cannot be replaced as leader.",
		Evidence: "Requests to the controllers time out.",
		Remedy:   describeQuorumRepair(q),
	}
	if len(s.unreachedVoters) > 0 {
		text.Evidence += " kraftside can no longer reach " + engine.SomeNodes("controller", s.unreachedVoters) + "."
	}
	if len(s.failing) > 0 {
		text.Impact = fmt.Sprintf("%s %s down too, and no leader can be replaced.",
			engine.Capitalized(engine.SomeNodes("broker", s.failing)), engine.IsOrAre(len(s.failing)))
	}
	if missing := q.Majority() - (len(q.Voters) - len(s.goneVoters)); missing > 0 && len(s.goneVoters) > 0 {
		f.Confidence = rebalance.Certain
		controllers := engine.SomeNodes("controller", s.goneVoters)
		text.Summary = "The controller quorum has had no leader for " + lasted
		text.Evidence = engine.Capitalized(controllers) + " " + engine.DescribeFailure("", len(s.goneVoters) > 1) + "."
		text.Remedy = "Bring " + controllers + " back."
		if missing < len(s.goneVoters) {
			text.Remedy = fmt.Sprintf("Bring at least %d of %s back.", missing, controllers)
		}
	}
	text.Remedy += " Do not restart a running broker."
	f.Pending = d.pendingWithoutQuorum(s)
	d.Add(f, text)
}

// failureDetection is how long after the first check of the brokers one that has failed with the quorum may be found failing. It covers
// another sidecar's round, a request and a probe that time out. A broker that fails after that may have missed the quorum's notification.
const failureDetection = 20 * second

// brokersLostWithQuorum returns the failing brokers that are part of the quorum's outage. A broker that fails later is a second outage,
// and deserves its own notification, unless it is one more of the combined nodes that have taken the quorum with them.
func (d *diagnosis) brokersLostWithQuorum(s *sight) []kafka.NodeID {
	hasFailedAsBroker := func(id kafka.NodeID) bool { return slices.Contains(s.failing, id) }
	window := int64(engine.FencingDelay)
	if d.cluster.lacksMajorityWithout(s.goneVoters) { // which is sent sooner
		window = failureDetection
	}
	hasFailedWithQuorum := func(id kafka.NodeID) bool { return d.cluster.contactWith(id).Since <= s.since+window }
	areCombined := len(s.goneVoters) > 1 && engine.Every(s.goneVoters, hasFailedAsBroker) && slices.ContainsFunc(s.goneVoters, hasFailedWithQuorum)
	return slices.DeleteFunc(slices.Clone(s.failing), func(id kafka.NodeID) bool {
		limit := window
		if areCombined && slices.Contains(s.goneVoters, id) {
			limit = engine.MaxUptime
		}
		return d.cluster.isDown(id) || d.cluster.contactWith(id).Since > s.since+limit
	})
}

// describeQuorumRepair returns the step for a quorum of which no voter is known to have failed.
func describeQuorumRepair(q health.Quorum) string {
	var voters []kafka.NodeID
	for _, voter := range q.Voters {
		voters = append(voters, voter.ID)
	}
	switch len(voters) {
	case 0:
		return "Bring a majority of the controllers back."
	case q.Majority():
		return "Bring " + engine.SomeNodes("controller", voters) + " back."
	}
	return fmt.Sprintf("Make sure that at least %d of %s are running.", q.Majority(), engine.SomeNodes("controller", voters))
}

func (d *diagnosis) checkBrokerUnresponsive() {
	s, id := d.sight(), d.broker()
	isBlind := s.isAllDown && !s.areRunning || s.isQuorumLost
	if !isBlind || !slices.Contains(s.failing, id) || d.cluster.isDown(id) {
		return
	}
	contact := d.cluster.contactWith(id)
	f := engine.Finding{Severity: engine.Critical, Since: contact.Since, SinceIsBound: true,
		Clause: d.Subject.String() + " does not respond"}
	f.Reach.Victim = func(g *pipeline.Group) bool { return d.needsBroker(g, id) }
	f.Reach.Group = func(g *pipeline.Group, _ *engine.Finding) bool { return d.needsBroker(g, id) }
	text := wording.Diagnosis{
		Summary:  d.Subject.Title() + " has not responded for " + engine.Roughly(measure.AtLeast(max(0, d.Now-contact.Since))),
		Impact:   "The partitions that it leads are unavailable.",
		Evidence: describeContact(contact), Remedy: "Read the end of the broker's log, and start it if it has exited.",
	}
	if contact.OtherListener != "" {
		text.Summary += " on one listener"
		text.Impact = "Clients of that listener cannot use the partitions that it leads."
		text.Remedy = "Check the load balancer, proxy or firewall in front of it. Do not restart the broker."
	} else if s.isQuorumLost {
		if d.quorumOutlastsRestarts() {
			f.Pending = engine.OutagePending
		}
		text.Impact = "Its partitions are unavailable, because no controller can replace it."
		f.Addendum.Remedy = "Restore the controller quorum first, without which the broker cannot start. Do not restart another broker."
	}
	d.Add(f, text)
}

// needsBroker reports whether a group depends on a broker that the metadata still lists as running: as an in-sync replica of a
// subscribed partition or of the group's own, without which the high watermark cannot advance.
func (d *diagnosis) needsBroker(g *pipeline.Group, id kafka.NodeID) bool {
	for _, p := range (engine.Partitions{kafka.OffsetsTopic: {g.Partition}}).In(d.Topics) {
		if slices.Contains(p.Isr, id) {
			return true
		}
	}
	return slices.ContainsFunc(g.SubscribedTopics, func(name string) bool {
		topic, exists := d.Topics.ByName(name)
		if !exists {
			return false
		}
		for _, p := range topic.Partitions() {
			if slices.Contains(p.Isr, id) {
				return true
			}
		}
		return false
	})
}

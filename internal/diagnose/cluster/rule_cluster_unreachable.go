package cluster

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// ClusterUnreachable is the kind of the outage of all brokers or all but one, when that also hides the metadata.
var ClusterUnreachable = defineForCluster(rule{
	Kind: "clusterUnreachable", Place: rootcause.InCluster, Rank: 10, Problem: severalDown, LacksCause: true,
	Needs: engine.Health | engine.Metadata | engine.Probes, Was: "was unreachable{for}",
	Check: (*diagnosis).checkClusterUnreachable,
	Manual: engine.Manual{
		Meaning: "All brokers are down or unreachable, or all but one, as after a power failure on most hosts.",
		Evidence: "Every broker refuses or drops kraftside's connections. If one still responds, it has lost the controllers, and no " +
			"other sidecar is known to see them.",
		Confirm:     "`kafka-broker-api-versions.sh` fails.",
		Fix:         "Find out why the brokers stopped, and start them.",
		FalseAlarms: "An instance sees the same if its own host is cut off from all others, but can still reach a receiver.",
	},
})

func (d *diagnosis) checkClusterUnreachable() {
	s := d.sight()
	if s.beyondReach != nil {
		d.reportLastBroker(s)
	}
	if !s.isAllDown {
		return
	}
	f := engine.Finding{Severity: engine.Critical, Since: d.firstOccurrence(d.firstCriticalFailure(s)), SinceIsBound: true, Brokers: s.failing}
	f.Clause, f.Pending = "no broker responds", d.pendingWithoutBrokers(s.failing)
	f.Reach = reachOfUnreachableCluster()
	lasted := engine.Roughly(measure.AtLeast(max(0, d.Now-f.Since)))
	text := wording.Diagnosis{
		Summary: "Kafka is down: no broker has responded for " + lasted, Impact: "Clients can neither read nor write.",
		Remedy: "Read the end of each broker's log, and start those that have exited. If none has, check any proxy in between.",
	}
	if s.since-f.Since > engine.FencingDelay {
		text.Summary = "Kafka is down: no broker responds, after failures for " + lasted
		lasted = engine.Roughly(measure.AtLeast(max(0, d.Now-s.since))) + ", after failures for " + lasted
	}
	brokers, state := "All "+humanize.Count(len(s.failing), "broker"), d.cluster.commonState(s.failing)
	if len(s.failing) < max(3, d.cluster.Brokers) {
		brokers = engine.Capitalized(engine.SomeNodes("broker", s.failing))
	}
	if state != "" && state != readings.Unreachable {
		text.Evidence = brokers + " " + engine.DescribeFailure(state, len(s.failing) > 1) + "."
	}
	if state == readings.Unreachable {
		text.Evidence = "All connections to them time out or find no route."
	}
	// A lost VPN takes its name server with it.
	if state == readings.Unreachable || state == readings.UnknownHost {
		f.Confidence = rebalance.Likely
		text.Summary = "Kafka is unreachable: no broker has responded for " + engine.Roughly(measure.AtLeast(max(0, d.Now-s.since)))
		text.Impact = "Unless only kraftside's own network has failed, clients can neither read nor write."
		text.Remedy = "Check the brokers' hosts and the network."
	}
	// Something accepts the connections: a proxy that has lost the brokers, or brokers at a connection limit.
	if state == readings.Closes {
		f.Confidence = rebalance.Likely
		text.Summary = "Kafka is unreachable: no broker has responded for " + lasted
		text.Impact = probableImpact
		text.Remedy = "Start the brokers that have exited. If none has, check any proxy in between, and their connection limits."
	}
	if len(s.goneVoters) > 0 || d.hadLostQuorum(s.since) {
		text.Remedy = describeRestart(state)
	}
	if s.areRunning {
		f.Confidence = rebalance.Likely
		f.Clause = "no broker responds at its advertised address"
		text = d.describeBlockedListener(s, lasted)
	} else {
		f.NamesCause = d.addCauseOfOutages(&text, s.failing)
	}
	d.Add(f, text)
}

func reachOfUnreachableCluster() engine.Reach {
	return engine.Reach{
		Victim: func(*pipeline.Group) bool { return true },
		Finding: isOfKind("brokersDown", brokersUnstable, "brokerDown", brokerFlapping, brokerUnresponsive,
			offlinePartitions, underMinISRPartitions, underReplicated),
	}
}

// reportLastBroker reports that only one broker responds. Its host cannot tell a failure of the others from its own isolation, so the
// finding names both, and waits for all of notify.for. Staying silent would miss the worse of the two.
func (d *diagnosis) reportLastBroker(s *sight) {
	last := subject.OfBroker(s.still[0])
	f := engine.Finding{
		Severity: engine.Critical, Confidence: rebalance.Likely, Since: d.firstOccurrence(s.since), SinceIsBound: true,
		Brokers: s.beyondReach, Clause: "only " + last.String() + " responds", Reach: reachOfUnreachableCluster(),
	}
	d.Add(f, wording.Diagnosis{
		Summary:  "Most of Kafka is unreachable: only " + last.String() + " has responded for " + engine.Roughly(measure.AtLeast(max(0, d.Now-s.since))),
		Impact:   "Unless only its host is cut off, most partitions are unavailable.",
		Evidence: "It has lost the controllers too.",
		Remedy:   "Check the other hosts' power and network. Restore the controllers first. Do not restart " + last.String() + ".",
	})
}

// probableImpact allows for a fault that affects only kraftside's connections.
const probableImpact = "Clients of that listener can probably neither read nor write."

// describeRestart returns the step for an outage that includes the controllers, without which no broker can start.
func describeRestart(state readings.State) string {
	if state == readings.Unreachable || state == readings.UnknownHost {
		return "Check the hosts and the network. Restore the controllers first, and then the brokers."
	}
	return "Start the controllers, and then the brokers. If one fails again, read the end of its log."
}

// describeBlockedListener returns the text for a cluster that is running, although one listener fails on all brokers.
func (d *diagnosis) describeBlockedListener(s *sight, lasted string) wording.Diagnosis {
	first := d.cluster.contactWith(s.failing[0])
	address := humanize.Escape(first.Address)
	text := wording.Diagnosis{
		Summary:  "Kafka is unreachable: its brokers are running, but have refused connections for " + lasted,
		Impact:   "Clients of that listener can neither read nor write.",
		Evidence: "One such address is " + address + ".",
		Remedy:   "Check the load balancer, proxy or firewall in front of them. Do not restart the brokers.",
	}
	if first.State == readings.Closes {
		text.Summary = "Kafka is unreachable: its brokers are running, but connections to them have been closed for " + lasted
		text.Impact = probableImpact
		text.Remedy = "Check the proxy in front of them, and their connection limits. Do not restart the brokers."
	}
	if s.respondsAt != "" {
		text.Summary = "Kafka is running, but its advertised addresses have not responded for " + lasted
		text.Impact = probableImpact
		text.Evidence = address + " " + engine.DescribeFailure(first.State, false) + ", but " + humanize.Escape(s.respondsAt) + " responds."
		text.Remedy = "Check the proxy or firewall in front of the brokers. Do not restart them."
	}
	return text
}

// hadLostQuorum reports whether the quorum was lost when the last broker failed. Only a running broker can show that.
func (d *diagnosis) hadLostQuorum(at int64) bool {
	return slices.ContainsFunc(d.View.Incidents.About(d.Subject), func(i *incident.Incident) bool {
		return i.Problem == "quorumLost" && i.SeenAt >= at-engine.FencingDelay
	})
}

// firstCriticalFailure returns the start of the outage, which may have begun shortly before with one of the brokers.
func (d *diagnosis) firstCriticalFailure(s *sight) int64 {
	since := s.since
	for _, id := range s.failing {
		for _, i := range d.View.Incidents.About(subject.OfBroker(id)) {
			isCritical := i.IsOpen() && i.Problem == "brokerDown" && i.Peak.Severity == string(engine.Critical)
			if isCritical && i.Peak.Kind != string(brokerUnresponsive) && s.since-i.Start <= engine.MaxUptime {
				since = min(since, i.Start)
			}
		}
	}
	return since
}

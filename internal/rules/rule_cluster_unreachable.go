package rules

import (
	"slices"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/answer/incident"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/facts/testimony"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// ClusterUnreachable is the kind of the outage of all brokers, when that also hides the metadata.
var ClusterUnreachable = define(rule{
	Kind: "clusterUnreachable", About: subject.Cluster, Stage: Infrastructure, Place: inCluster, Rank: -3, Problem: severalDown,
	Needs: Health | Metadata, IsFirsthand: true, Was: "was unreachable{for}",
	Check: (*diagnosis).checkClusterUnreachable,
	Manual: manual{
		Meaning:     "All brokers are down or unreachable.",
		Evidence:    "Each refuses or drops connections.",
		Confirm:     "`kafka-broker-api-versions.sh` fails.",
		Fix:         "Find out why the brokers stopped, and start them.",
		FalseAlarms: "A standalone process whose own network drops all packets sees the same.",
	},
})

func (d *diagnosis) checkClusterUnreachable() {
	s := d.sight()
	if !s.isAllDown {
		return
	}
	f := Finding{Severity: Critical, Since: d.firstOccurrence(d.firstCriticalFailure(s)), SinceIsBound: true, Brokers: s.failing}
	f.clause = "no broker responds"
	f.reach.victim = func(*pipeline.Group) bool { return true }
	f.reach.finding = isOfKind(
		"brokersDown", "brokerDown", brokerFlapping, brokerUnresponsive, offlinePartitions, underMinISRPartitions, underReplicated)
	lasted := roughly(measure.AtLeast(max(0, d.now-f.Since)))
	text := findingText{
		Summary: "Kafka is down: no broker has responded for " + lasted, Impact: "Clients can neither read nor write.",
		Remedy: "Read the end of each broker's log, and start those that have exited. If none has, check any proxy in between.",
	}
	if len(s.goneVoters) > 0 || d.hadLostQuorum(s.since) {
		text.Remedy = "Start the controllers, and then the brokers. If one fails again, read the end of its log."
	}
	if s.since-f.Since > fencingDelay {
		text.Summary = "Kafka is down: no broker responds, after failures for " + lasted
	}
	brokers, state := "All "+humanize.Count(len(s.failing), "broker"), d.cluster.commonState(s.failing)
	if len(s.failing) < max(3, d.cluster.Brokers) {
		brokers = capitalized(someNodes("broker", s.failing))
	}
	if state != "" && state != testimony.Unreachable {
		text.Evidence = brokers + " " + describeFailure(state, len(s.failing) > 1) + "."
	}
	if state == testimony.Unreachable {
		text.Evidence = "All connections to them time out or find no route."
	}
	// A lost VPN takes its name server with it.
	if state == testimony.Unreachable || state == testimony.UnknownHost {
		f.Confidence = rebalance.Likely
		text.Summary = "Kafka is unreachable: no broker has responded for " + roughly(measure.AtLeast(max(0, d.now-s.since)))
		text.Impact = "Unless only kraftside's own network has failed, clients can neither read nor write."
		text.Remedy = "Check the brokers' hosts and the network."
	}
	if s.areRunning {
		f.Confidence = rebalance.Likely
		text.Summary = "Kafka is unreachable: its brokers are running, but have refused connections for " + lasted
		text.Impact = "Clients of that listener can neither read nor write."
		text.Evidence = "One such address is " + humanize.Escape(d.cluster.contactWith(s.failing[0]).Address) + "."
		text.Remedy = "Check the load balancer, proxy or firewall in front of them. Do not restart the brokers."
	} else {
		d.addCauseOfOutages(&text, s.failing)
	}
	d.add(f, text)
}

// hadLostQuorum reports whether the quorum was lost when the last broker failed. Only a running broker can show that.
func (d *diagnosis) hadLostQuorum(at int64) bool {
	return slices.ContainsFunc(d.checker.view.Incidents.About(d.subject), func(i *incident.Incident) bool {
		return i.Problem == "quorumLost" && i.SeenAt >= at-fencingDelay
	})
}

// firstCriticalFailure returns the start of the outage, which may have begun shortly before with one of the brokers.
func (d *diagnosis) firstCriticalFailure(s *sight) int64 {
	since := s.since
	for _, id := range s.failing {
		for _, i := range d.checker.view.Incidents.About(subject.OfBroker(id)) {
			isCritical := i.IsOpen() && i.Problem == "brokerDown" && i.Peak.Severity == string(Critical)
			if isCritical && i.Peak.Kind != string(brokerUnresponsive) && s.since-i.Start <= maxUptime {
				since = min(since, i.Start)
			}
		}
	}
	return since
}

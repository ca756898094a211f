package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// replication is the problem of a running broker because of which replicas are out of sync.
const replication engine.Problem = "replication"

// replicationAlert waits for the replicas to catch up, as they do after any restart.
var replicationAlert = engine.Alerting{IsAlwaysSent: true, After: catchUpTime}

var _ = defineForBroker(rule{
	Kind: "replicaLagging", Place: rootcause.InCluster, Rank: 70, Problem: replication,
	Symptom: rootcause.OutOfSync, NamesCause: true,
	Needs: engine.Health | engine.Metadata, Alert: replicationAlert, Was: "was out of sync{for}",
	Check: (*diagnosis).checkReplicaLagging,
	Manual: engine.Manual{
		Meaning: "A running broker's replicas are out of sync.",
		Evidence: "The broker is missing from the ISRs of several leaders, has not caught up since its restart, or is " +
			"held back by a replication throttle.",
		Confirm: "`kraftside explain --broker ID` shows how far behind the broker is.",
		Fix:     "If the broker is catching up, wait. Otherwise, check its disk and network.",
	},
})

func (d *diagnosis) checkReplicaLagging() {
	fault := d.replicas().faults[d.broker()]
	if fault == nil || fault.isLeader {
		return
	}
	f, outage := d.newReplicationFinding(fault)
	f.Clause = d.Subject.String() + " is out of sync"
	summary := engine.Capitalized(f.Clause)
	if since := cmp.Or(f.Since, fault.returnedAt); since != 0 {
		summary = d.Subject.Title() + " has been out of sync" + d.describeLasted(since, f.SinceIsBound || fault.returnedAt != 0)
	}
	if fault.isThrottled() {
		summary += " under a replication throttle"
	}
	leaders := engine.SomeNodes("broker", leadersOf(fault.replicas))
	evidence := "It has left the ISRs of partitions led by " + leaders + "."
	next := "Check its disk and network, and its log for errors in fetching from " + leaders + "."
	lag := d.replicaReading().Lagging
	isStalled := lag != nil && lag.Span >= minForecastSpan && lag.Copied <= lag.Written
	isGaining := lag != nil && lag.Span >= minForecastSpan && lag.Copied > lag.Written
	f.IsUnexpected = fault.returnedAt == 0 || fault.isThrottled()
	if isNotGaining(lag) {
		f.IsEntrenched = true
		f.Since = cmp.Or(f.Since, fault.returnedAt)
	}
	if fault.returnedAt != 0 {
		evidence = "It has not caught up since it came back " + engine.Ago(fault.returnedAt) + "."
	}
	if hasJustReturned := f.Since == 0 && fault.returnedAt != 0; isGaining || hasJustReturned && !isStalled {
		next = "Let it catch up."
	}
	if !fault.isThrottled() { // otherwise the cause has it
		evidence = engine.JoinSentences(evidence, d.describeLastChange(f.Since))
	}
	d.addWithOptionalEvidence(f, wording.Diagnosis{
		Summary: withWorst(summary, &outage), Impact: describeReplicationImpact(&outage, lag),
		Evidence: evidence, Remedy: engine.JoinSentences(next, warnOfRestart(fault.replicas)),
	})
}

// isNotGaining reports whether some replicas have long been no faster than their leaders. A follower's bandwidth may all go to replicas
// that were not measured, so a partial reading proves nothing. lag may be nil.
func isNotGaining(lag *readings.ReplicaLag) bool {
	isConclusive := lag != nil && lag.Span >= readings.TrendSpan && !lag.IsPartial
	return isConclusive && lag.Lag > 0 && lag.Copied <= lag.Written
}

func (fault *replicationFault) isThrottled() bool {
	return engine.Every(fault.replicas, func(one replica) bool { return one.isThrottled })
}

// detectionDelay is how long a follower that has stopped fetching stays in the ISR by default: replica.lag.time.max.ms, and half of
// that until the leader's next check. Writes with acks=all already wait in that time.
const detectionDelay = 45 * second

// newReplicationFinding returns a finding that accounts for a fault's partitions, without its clause, and the counts of those partitions.
func (d *diagnosis) newReplicationFinding(fault *replicationFault) (engine.Finding, health.Outage) {
	outage := outageOfReplicas(fault.replicas)
	f := engine.Finding{Severity: severityOfOutage(&outage), Confidence: rebalance.Likely, NumPartitions: outage.UnderMinISR.Count}
	links := make(map[link]bool)
	for _, one := range fault.replicas {
		links[one.link] = true
	}
	var first int64
	for l := range links {
		if series, exists := d.View.ISRShrinks.Links[l]; exists {
			f.Since = min(cmp.Or(f.Since, never), series.Last)
			f.SinceIsBound = f.SinceIsBound || series.Count > 1 || d.PolledMetadata
			first = min(cmp.Or(first, never), series.First)
		}
	}
	if first != 0 {
		f.EarliestEffect = first - detectionDelay
	}
	// Without a start, a broker that is catching up is neither an incident nor an alert before the usual delays.
	if !fault.isLeader && fault.returnedAt != 0 && d.metadataTime()-fault.returnedAt >= catchUpTime {
		f.Since = fault.returnedAt
	}
	f.Reach = engine.Reach{
		Partition: lacksAnyOf(links),
		Finding: func(effect *engine.Finding) bool {
			return d.isEffectOfReplication(effect) || effect.Kind == throttleLeftOver && fault.isThrottled()
		},
	}
	return f, outage
}

// lacksAnyOf returns a function that reports whether a partition lacks the follower of one of some links.
func lacksAnyOf(links map[link]bool) func(string, *image.Partition) bool {
	return func(_ string, p *image.Partition) bool {
		return slices.ContainsFunc(p.Replicas, func(id kafka.NodeID) bool {
			return links[link{Leader: p.Leader, Follower: id}] && health.Lacks(p, id)
		})
	}
}

// isEffectOfReplication reports whether the brokers at fault and those that are down account for all that a finding about the cluster reports.
func (d *diagnosis) isEffectOfReplication(effect *engine.Finding) bool {
	var count func(health.Outage) int
	switch effect.Kind {
	case underMinISRPartitions:
		count = func(o health.Outage) int { return o.UnderMinISR.Count - o.Leaderless.Count }
	case underReplicated:
		count = func(o health.Outage) int { return o.UnderReplicated.Count }
	default:
		return false
	}
	attributed, down := count(d.replicas().attributed), 0
	for _, o := range d.cluster.Outages {
		down = max(down, count(o))
	}
	return attributed > 0 && attributed+down >= count(d.cluster.allPartitions())
}

func describeReplicationImpact(o *health.Outage, lag *readings.ReplicaLag) string {
	return cmp.Or(engine.JoinSentences(describeEffects(o), describeReplicaLag(lag)), "Such partitions tolerate fewer broker failures.")
}

var replicationHypotheses = []infer.Hypothesis{{
	// Every replica that the broker lacks is throttled, so it has caught up wherever it was free to.
	Name: "replicationThrottle", Title: "a replication throttle", Symptoms: symptoms{rootcause.OutOfSync}, Place: rootcause.InCluster,
	Frequency: infer.Occasional,
	Requires:  questions{isThrottled}, Event: isThrottled, Check: "Look for throttled replicas in the configs of the topics.",
}}

var isThrottled = infer.NewQuestion(infer.CurrentState, func(q *inquiry) infer.Fact {
	if q.Finding.Kind == reassignmentStuck {
		return q.reassignmentIsThrottled()
	}
	r := q.replicas()
	fault := r.faults[q.broker()]
	if !fault.isThrottled() {
		return infer.Unknown("No throttle is known to cover all of its lagging replicas.")
	}
	topics := topicsOfReplicas(fault.replicas)
	clause := fmt.Sprintf("replication of %s is throttled to %s", nameTopics(topics), q.describeThrottle(fault.replicas))
	warning := strings.TrimSuffix(warnOfRestart(fault.replicas), checkBeforeRestart)
	evidence := engine.JoinSentences("All of the broker's lagging replicas are throttled.", q.describeLastChange(q.Finding.Since))
	if slices.ContainsFunc(topics, func(name string) bool { return r.reassigning[name] }) {
		fix := "Raise the throttled rate on " + q.Subject.String() + " and its leaders. Do not remove the throttle, which a reassignment may need."
		return infer.Recorded(clause, evidence).FixedBy(engine.JoinSentences(fix, warning))
	}
	command, omitted := q.removeThrottle(topics)
	return infer.Recorded(clause, evidence).FixedBy(engine.JoinSentences(warning, "Remove the throttle.", omitted)).With(command)
})

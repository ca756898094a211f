package rules

import (
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/rules/rootcause"
)

const brokerIsDown = rootcause.BrokerDown

var brokerHypotheses = []hypothesis{{
	// The broker's last record is a registration. A broker registers when it starts, and stays fenced until it has caught up with
	// the metadata log and has recovered its logs (BrokerLifecycleManager).
	Name: "brokerStarting", Title: "a slow or failed start", Symptoms: symptoms{brokerIsDown}, Place: inCluster, Frequency: occasional,
	Requires: questions{hasRegisteredAgain}, Proof: hasRegisteredAgain, Check: "Read the end of the broker's log.",
	Fix: "Read the end of its log. If it is recovering its logs, let it finish.",
}, {
	// The outage began with a request for a controlled shutdown, which a broker sends on SIGTERM.
	Name: "brokerShutdown", Title: "a shutdown", Symptoms: symptoms{brokerIsDown}, Place: inCluster, Frequency: common,
	Requires: questions{wasShutDown}, Proof: wasShutDown, Check: "Check whether the broker is running, and start it if it is not.",
}, {
	// The broker was fenced while it led partitions, without a controlled shutdown. The controller does that once
	// broker.session.timeout.ms has passed without a heartbeat.
	Name: "brokerFailed", Title: "a crash, freeze or network fault", Symptoms: symptoms{brokerIsDown}, Place: inCluster, Frequency: common,
	Requires: questions{hasFailed}, Event: hasFailed, Check: "Check whether the broker is running, and start it if it is not.",
	Fix: "Start it if it has exited, and read its log. If it is running, check its connection to the controllers.",
}}

// hasRecords is false for a stop that a sidecar of an earlier release has only dated.
func (s *Stop) hasRecords() bool { return s.IsExact && s.first.Change != nil }

func (s *Stop) wasControlled() bool {
	return s.hasRecords() && s.first.Kind == delta.BrokerShuttingDown
}

// wasFailure is false for a broker that led no partition, because its controlled shutdown leaves the same records as a failure.
func (s *Stop) wasFailure() bool {
	return s.hasRecords() && s.first.Kind == delta.BrokerFenced && s.first.Partitions > 0
}

var hasRegisteredAgain = &question{currentState, func(q *inquiry) fact {
	stop := q.cluster.Stops[q.broker()]
	switch {
	case !stop.hasRecords():
		return unknown(stopIsUnknown)
	case stop.last.Kind != delta.BrokerRestarted && stop.last.Kind != delta.BrokerRegistered:
		return refuted("It has not registered again")
	}
	return event("it has started, but has not become ready", "")
}}

var wasShutDown = &question{currentState, func(q *inquiry) fact {
	switch stop := q.cluster.Stops[q.broker()]; {
	case stop.wasControlled():
		return event("it was stopped with a controlled shutdown", "").fixedBy(q.finding.Text.Remedy)
	case stop.wasFailure():
		return refuted("It did not request a controlled shutdown")
	}
	return unknown(stopIsUnknown)
}}

var hasFailed = &question{currentState, func(q *inquiry) fact {
	switch stop := q.cluster.Stops[q.broker()]; {
	case stop.wasFailure():
		return event("it crashed, froze or lost its network", "Its heartbeats stopped without a controlled shutdown.")
	case stop.wasControlled():
		return refuted("It requested a controlled shutdown")
	}
	return unknown(stopIsUnknown)
}}

const stopIsUnknown = "No record shows how the broker went down."

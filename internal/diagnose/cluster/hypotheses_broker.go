package cluster

import (
	"cmp"
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"slices"
)

const brokerIsDown = rootcause.BrokerDown

var brokerHypotheses = []infer.Hypothesis{{
	// The broker's last record is a registration. A broker registers when it starts, and stays fenced until it has caught up with
	// the metadata log and has recovered its logs (BrokerLifecycleManager).
	Name: "brokerStarting", Title: "a slow or failed start", Symptoms: symptoms{brokerIsDown}, Place: rootcause.InCluster, Frequency: infer.Occasional,
	Only: isSingleOutage, Requires: questions{hasRegisteredAgain}, Proof: hasRegisteredAgain, Check: "Read the end of the broker's log.",
	Fix: "Read the end of the broker's log. Let a log recovery finish, and start it again if it has exited.",
}, {
	// The outage began with a request for a controlled shutdown, which a broker sends on SIGTERM.
	Name: "brokerShutdown", Title: "a shutdown", Symptoms: symptoms{brokerIsDown}, Place: rootcause.InCluster, Frequency: infer.Common,
	Only: isSingleOutage, Requires: questions{wasShutDown}, Proof: wasShutDown,
	Check: "Check whether the broker is running, and start it if it is not.",
}, {
	// The broker is fenced, but has kept answering requests. Its heartbeats do not reach the active controller.
	Name: "brokerCutOff", Title: "a lost connection to the controllers", Symptoms: symptoms{brokerIsDown}, Place: rootcause.InCluster,
	Only: respondsWhileFenced, Event: respondsWhileFenced, Check: checkControllerConnection, Fix: checkControllerConnection,
}, {
	// A listener that used to respond still accepts connections, which the kernel does, but no longer answers them.
	Name: "brokerFrozen", Title: "a frozen process", Symptoms: symptoms{brokerIsDown}, Place: rootcause.InCluster,
	Only: acceptsSilently, Event: acceptsSilently, Check: "Check its garbage collection, swapping and disk latency.",
	Fix: "Check its garbage collection, swapping and disk latency. If it stays frozen, kill it and start it again.",
}, {
	// The host of a listener that used to respond refuses connections, or has left DNS, and no new process has registered.
	Name: "brokerExited", Title: "a process that has exited", Symptoms: symptoms{brokerIsDown}, Place: rootcause.InCluster,
	Only: refusesConnections, Event: refusesConnections, Check: "Check whether the broker is running, and start it if it is not.",
}, {
	// The broker was fenced while it led partitions, without a controlled shutdown. The controller does that once
	// broker.session.timeout.ms has passed without a heartbeat.
	Name: "brokerFailed", Title: "a crash, freeze or network fault", Symptoms: symptoms{brokerIsDown}, Place: rootcause.InCluster,
	Frequency: infer.Common,
	Only:      isSingleOutage, Requires: questions{hasFailed}, Event: hasFailed, Check: "Check whether the broker is running, and start it if it is not.",
	Fix: "Start it if it has exited, and read its log. If it is running, check its connection to the controllers.",
}}

const checkControllerConnection = "Check its network path, DNS and TLS to the controller listeners. It rejoins by itself once they work."

// isSingleOutage is false for a broker that keeps failing, whose state at this moment is no cause.
var isSingleOutage = infer.NewQuestion(infer.CurrentState,
	func(q *inquiry) infer.Fact { return infer.ObservedIf(q.Finding.Kind != brokerFlapping, "") })

// settleTime is how long a broker's contact must have lasted. A broker responds a moment before the metadata shows it as running.
// It is clearly less than two rounds of checks, so that their jitter does not matter.
const settleTime = 8 * second

// lastingContact returns a broker's contact if it has one of the given states, has lasted, and proves something. Otherwise it returns nil.
func (s *State) lastingContact(id kafka.NodeID, states ...readings.State) *readings.Contact {
	c := s.contactWith(id)
	if c == nil || !c.HasWorked || !slices.Contains(states, c.State) {
		return nil
	}
	since := cmp.Or(s.Stops[id].Latest, c.Since)
	if c.State == readings.Responds {
		since = max(since, c.Since)
	}
	if c.At-since < settleTime {
		return nil
	}
	return c
}

// rejoinGrace is how long a broker that polled metadata shows as down must respond to count as cut off. Until then, it may have
// rejoined since the last successful poll, which can be much older than poll.interval while brokers are failing.
const rejoinGrace = minute

func (s *State) isCutOff(id kafka.NodeID) bool {
	stop, c := s.Stops[id], s.lastingContact(id, readings.Responds)
	if c == nil || !s.isDown(id) || stop.wasControlled() {
		return false
	}
	wasPolled := stop.Latest > 0 && !stop.IsExact && !stop.predatesSnapshot
	return !wasPolled || c.At-c.Since >= rejoinGrace
}

var respondsWhileFenced = infer.NewQuestion(infer.CurrentState, func(q *inquiry) infer.Fact {
	if q.Ask(isSingleOutage).Is != infer.True || !q.cluster.isCutOff(q.broker()) {
		return infer.Fact{}
	}
	return infer.Recorded("it is cut off from the controllers", "Its listener still responds.")
})

var acceptsSilently = infer.NewQuestion(infer.CurrentState, func(q *inquiry) infer.Fact {
	c := q.cluster.lastingContact(q.broker(), readings.Hangs)
	if q.Ask(isSingleOutage).Is != infer.True || c == nil || c.OtherListener != "" {
		return infer.Fact{}
	}
	if c.HasRefused { // a proxy, or a broker that binds its port before it is ready
		return infer.Fact{}
	}
	return infer.Recorded("its process is frozen", describeContact(c))
})

var refusesConnections = infer.NewQuestion(infer.CurrentState, func(q *inquiry) infer.Fact {
	c := q.cluster.lastingContact(q.broker(), readings.Refuses, readings.UnknownHost)
	if q.Ask(isSingleOutage).Is != infer.True || c == nil || c.OtherListener != "" {
		return infer.Fact{}
	}
	if !q.OutdatedMetadata && q.cluster.refusesWhileRunning() { // so a refusal may come from a proxy
		return infer.Fact{}
	}
	// A broker opens its ports only once it is ready.
	if q.Ask(hasRegisteredAgain).Is == infer.Undetermined || q.OutdatedMetadata {
		return infer.Recorded("its process has exited, or is still starting", describeContact(c)).
			FixedBy("Read the end of the broker's log, and start it unless it is starting already.")
	}
	return infer.Recorded("its process has exited", describeContact(c)).
		FixedBy(engine.JoinSentences("Read the end of the broker's log.", q.Finding.Text.Remedy))
})

func (s *Stop) wasControlled() bool {
	return s.IsExact && s.first.Kind == delta.BrokerShuttingDown
}

// wasFailure is false for a broker that led no partition, because its controlled shutdown leaves the same records as a failure.
func (s *Stop) wasFailure() bool {
	return s.IsExact && engine.ProvesFailure(s.first.Change)
}

var hasRegisteredAgain = infer.NewQuestion(infer.CurrentState, func(q *inquiry) infer.Fact {
	stop := q.cluster.Stops[q.broker()]
	switch {
	case !stop.IsExact:
		return infer.Unknown(stopIsUnknown)
	case stop.last.Kind != delta.BrokerRestarted && stop.last.Kind != delta.BrokerRegistered:
		return infer.Refuted("It has not registered again")
	case q.OutdatedMetadata:
		return infer.Unknown("The metadata is not current, so the broker may have become ready since.")
	}
	return infer.Recorded("it has started, but has not become ready", "")
})

var wasShutDown = infer.NewQuestion(infer.CurrentState, func(q *inquiry) infer.Fact {
	switch stop := q.cluster.Stops[q.broker()]; {
	case stop.wasControlled():
		return infer.Recorded("it was stopped with a controlled shutdown", "").FixedBy(q.Finding.Text.Remedy)
	case stop.wasFailure():
		return infer.Refuted("It did not request a controlled shutdown")
	}
	return infer.Unknown(stopIsUnknown)
})

var hasFailed = infer.NewQuestion(infer.CurrentState, func(q *inquiry) infer.Fact {
	switch stop := q.cluster.Stops[q.broker()]; {
	case stop.wasFailure():
		f := infer.Recorded("it crashed, froze or lost its network", "Its heartbeats stopped without a controlled shutdown.")
		if outage := q.cluster.outageOf(q.broker()); describeRecovery(&outage) != "" {
			return f.FixedBy(q.Finding.Text.Remedy)
		}
		return f
	case stop.wasControlled():
		return infer.Refuted("It requested a controlled shutdown")
	}
	return infer.Unknown(stopIsUnknown)
})

const stopIsUnknown = "No record shows how the broker went down."

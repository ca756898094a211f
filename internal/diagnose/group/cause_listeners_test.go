package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/facts/readings"
)

// withReadings applies a change, in a cluster in which broker 2's sidecar has made the given readings.
func withReadings(change func(*diagnosis), n readings.Node) func(*diagnosis) {
	return func(d *diagnosis) {
		change(d)
		d.Readings = func() readings.Snapshot { return readings.Snapshot{2: {n}} }
	}
}

func withListener(change func(*diagnosis), l readings.Listener) func(*diagnosis) {
	l.Name, l.Address, l.At = "CLIENT", "kafka-2:9092", now
	return withReadings(change, readings.Node{Listeners: []readings.Listener{l}})
}

func expired(ago int64) readings.Listener {
	return readings.Listener{
		State: readings.Responds, HasWorked: true, Certificate: readings.Validity{NotBefore: now - ago - 8760*hour, NotAfter: now - ago},
	}
}

func connectionLimit(value int) string {
	return fmt.Sprintf(`ConfigRecord {"resourceType":4,"resourceName":"2","name":"max.connections.per.ip","value":"%d"}`, value)
}

func rejecting(address string) func(*diagnosis) {
	rejected := readings.Rejections{Since: now - onsetAgo, At: now, Address: address, Limit: 50}
	return withReadings(haltOnSecond, readings.Node{Log: &readings.Log{Rejected: rejected}})
}

var listenerCases = map[string]causeCase{
	"a listener changed a day before its broker's partitions stall": {
		changeLog: changeLog{before: []string{registration(2, "internal")}}, change: haltOnSecond, open: "listenerChanged",
	},
	"a listener changed a day ago, and only the old address responded": {
		changeLog: changeLog{before: []string{registration(2, "internal")}}, leads: "listenerChanged", place: inCluster,
		change: withListener(haltOnSecond, readings.Listener{State: readings.Refuses, ReplacesWorking: true}),
	},
	"a listener changed a day before the whole group stalls": {
		changeLog: changeLog{before: []string{registration(2, "internal")}}, change: haltAll, ruledOut: "listenerChanged",
	},
	"a certificate expired days before its broker's partitions stall": {
		change: withListener(haltOnSecond, expired(72*hour)), leads: "certificateExpired", place: inCluster,
	},
	"a certificate expired just before the whole group stalls": {
		change: withListener(haltAll, expired(onsetAgo+minute)), leads: "certificateExpired",
	},
	"an unused listener's certificate expired long before the whole group stalls": {
		change: withListener(haltAll, expired(72*hour)), open: "certificateExpired",
	},
	"a certificate expired after the stall began": {change: withListener(haltOnSecond, expired(minute)), suspect: "brokerUnreachable"},
	"a connection limit is set on the stalled broker": {
		changeLog: changeLog{onset: []string{connectionLimit(5)}}, change: haltOnSecond, leads: "connectionLimit",
	},
	"a connection limit is raised on the stalled broker": {
		changeLog: changeLog{[]string{connectionLimit(5)}, []string{connectionLimit(500)}}, change: haltOnSecond, suspect: "brokerUnreachable",
	},
	"the stalled broker rejects a member's host": {change: rejecting("10.0.0.2"), leads: "connectionLimit"},
	"the stalled broker rejects another host":    {change: rejecting("10.9.9.9"), suspect: "brokerUnreachable"},
	"a listener of the stalled broker has failed": {
		change: withListener(haltOnSecond, readings.Listener{State: readings.Closes, HasWorked: true}), leads: "listenerFailed",
	},
	"a listener was probed while the stalled broker was starting": {
		changeLog: changeLog{onset: fencings(2, 1)}, suspect: "brokerUnreachable",
		change: withReadings(haltOnSecond, readings.Node{Listeners: []readings.Listener{{
			Name: "CLIENT", Address: "kafka-2:9092", State: readings.Refuses, HasWorked: true, At: now - onsetAgo + second,
		}}}),
	},
	"a listener of the stalled broker never worked from here": {
		change: withListener(haltOnSecond, readings.Listener{State: readings.Unreachable}), suspect: "brokerUnreachable",
	},
}

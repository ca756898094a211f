package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"slices"
)

const rackAware = "org.apache.kafka.common.replica.RackAwareReplicaSelector"

// withFollower replicates orders 0-3 from broker 1 to broker 3, which is in rack west.
var withFollower = changeLog{before: func() []string {
	records := []string{`RegisterBrokerRecord {"brokerId":3,"brokerEpoch":1,"fenced":false,"rack":"west"}`}
	for number := range 4 {
		records = append(records, fmt.Sprintf(`PartitionChangeRecord {"topicId":"$1","partitionId":%d,"replicas":[1,3],"isr":[1,3]}`, number))
	}
	return records
}()}

// tiered enables tiered storage for orders, with the given local.retention.ms and local.retention.bytes.
func tiered(ms, bytes int64) (h changeLog) {
	for name, value := range map[string]any{"remote.storage.enable": true, "local.retention.ms": ms, "local.retention.bytes": bytes} {
		h.before = append(h.before, fmt.Sprintf(`ConfigRecord {"resourceType":2,"resourceName":"orders","name":%q,"value":"%v"}`, name, value))
	}
	slices.Sort(h.before)
	return h
}

// addTailReader adds a group that keeps up at the log end, on a cluster with the given replica.selector.class.
func (d *diagnosis) addTailReader(selector string) {
	configs := []brokerconfig.Config{{Name: "min.insync.replicas", Value: "1"}}
	if selector != "" {
		configs = append(configs, brokerconfig.Config{Name: "replica.selector.class", Value: selector})
	}
	d.Configs.Told = d.Configs.Told.With(1, configs)
	d.Availability = engine.NewAvailability(d.Configs)
	for i := range d.lag.Partitions {
		d.lag.Partitions[i].Committed += 6000
	}
	d.addNeighbor("tail")
	for i := range d.lag.Partitions {
		d.lag.Partitions[i].Committed -= 6000
	}
}

// haltInRack stalls partitions whose owners have a rack, and subscriptions of the given version.
func haltInRack(selector, rack string, version byte, partitions ...int) func(*diagnosis) {
	return func(d *diagnosis) {
		for _, m := range d.Members {
			m.RackID, m.Classic.Subscription = rack, []byte{0, version}
		}
		d.addTailReader(selector)
		d.halt(partitions...)
	}
}

// haltAtAge stalls the first partition at a message of the given age.
func haltAtAge(age int64) func(*diagnosis) {
	return func(d *diagnosis) {
		d.addTailReader("")
		d.stall(0, 6000, onsetAgo).Age = lag.Age{Least: age, Likely: age, Most: age}
	}
}

const unknownPlace = rootcause.UnknownPlace

// slowDownNextTo slows the group down, next to one that has no lag and consumes the given number of messages per second, of 10.
func slowDownNextTo(consumed float64) func(*diagnosis) {
	return func(d *diagnosis) {
		for i := range d.lag.Partitions {
			p := &d.lag.Partitions[i]
			p.ReadRate, p.WriteRate = consumed, 10
		}
		d.addTailReader("")
		d.slowDown(5, 10, everyOffset...)
	}
}

var fetchPathCases = map[string]causeCase{
	"another group keeps up on the same brokers": {
		change: slowDownNextTo(10), place: inApplicationOrNetwork,
	},
	"another group has only just caught up on the same brokers": {
		change: slowDownNextTo(20), place: unknownPlace,
	},
	"the backlog is in tiered storage": {
		changeLog: tiered(hour, -2), change: haltAtAge(5 * hour), suspect: "remoteStorage", open: "fetchErrors", place: unknownPlace,
	},
	"the backlog moved to tiered storage after the stall began": {
		changeLog: tiered(5*minute, -2), change: haltAtAge(onsetAgo), ruledOut: "fetchErrors", place: inApplication,
	},
	"the local tier has a size limit": {
		changeLog: tiered(-2, 1<<30), change: haltAtAge(onsetAgo), open: "remoteStorage fetchErrors", place: unknownPlace,
	},
	"the local tier keeps everything": {changeLog: tiered(-2, -2), change: haltAtAge(5 * hour), ruledOut: "fetchErrors", place: inApplication},
	"the topic's settings are not known": {
		change: func(d *diagnosis) { haltAtAge(5 * hour)(d); d.PolledMetadata = true }, open: "fetchErrors", place: unknownPlace,
	},
	"a group slows down in tiered storage": {
		changeLog: tiered(minute, -2), change: func(d *diagnosis) { d.addTailReader(""); d.slowDown(2, 10, everyOffset...) },
		open: "remoteStorage", place: unknownPlace,
	},
	"the partitions that a follower serves stall": {
		changeLog: withFollower, change: haltInRack(rackAware, "west", 3, 0, 1, 2, 3), suspect: "brokerUnreachable", open: "fetchErrors",
		place: unknownPlace,
	},
	"a subscription is too old to have a rack": {
		changeLog: withFollower, change: haltInRack(rackAware, "", 1, 0), open: "brokerUnreachable fetchErrors", place: unknownPlace,
	},
	"a custom selector chooses the replica": {
		changeLog: withFollower, change: haltInRack("com.example.Selector", "", 3, 0), open: "brokerUnreachable fetchErrors", place: unknownPlace,
	},
	"the members have no rack": {
		changeLog: withFollower, change: haltInRack(rackAware, "", 3, 0), ruledOut: "brokerUnreachable fetchErrors", place: inApplication,
	},
	"no replica is in the members' rack": {
		changeLog: withFollower, change: haltInRack(rackAware, "east", 3, 0), ruledOut: "brokerUnreachable fetchErrors", place: inApplication,
	},
	"the brokers ignore the members' rack": {
		changeLog: withFollower, change: haltInRack("", "west", 3, 0), ruledOut: "brokerUnreachable fetchErrors", place: inApplication,
	},
}

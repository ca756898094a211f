package clustertest

import (
	"time"

	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/kafka"
)

// Signals holds the values of each broker.
type Signals map[kafka.NodeID][]signals.Value

// Measure publishes values every 5 s, from one time before CheckRule's check until another.
func (c *Cluster) Measure(origin signals.Origin, from, until time.Duration, all Signals) {
	for before := from; before >= until; before -= 5 * time.Second {
		for id := range kafka.NodeID(4) {
			if all[id] != nil {
				c.Readings.Publish(id, signals.Reading{Origin: origin, At: c.In(UntilChecked - before), Values: all[id]})
			}
		}
	}
}

package alerts

import (
	"math"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// fencingDelay is how long before it is fenced a crashed or frozen broker may affect clients.
	fencingDelay = minute / 2
	// recoveryTime is how long clients may take to recover after a broker has gone down or come back.
	recoveryTime = 2 * minute
	// maxMute is how long a broker that stays down mutes group alerts. It may never return.
	maxMute = 15 * minute
	// outageHorizon is the age beyond which a broker change affects no alert.
	outageHorizon = 30 * minute

	never = math.MaxInt64 - recoveryTime
)

// outage is a period in which a broker was fenced or shutting down. down is 0 if the period began before outageHorizon,
// and up is never if it has not ended.
type outage struct{ down, up int64 }

type outages []outage

// recentOutages returns the outages that began or ended within outageHorizon.
func recentOutages(v *pipeline.View, now int64) (all outages) {
	earliest := make(map[kafka.NodeID]int) // index in all; the changes are visited newest first
	for e := range v.Changes(math.MaxInt64) {
		if e.Time < now-outageHorizon {
			break
		}
		for _, c := range slices.Backward(e.Changes) {
			if !c.OfBroker() {
				continue
			}
			i, known := earliest[c.Broker]
			switch c.Kind {
			case delta.BrokerUnfenced:
				earliest[c.Broker], all = len(all), append(all, outage{up: e.Time})
			case delta.BrokerFenced, delta.BrokerShuttingDown, delta.BrokerRestarted:
				if !known {
					i = len(all)
					earliest[c.Broker], all = i, append(all, outage{up: never})
				}
				all[i].down = e.Time
			case delta.BrokerRegistered:
				if known && all[i].down == 0 { // a new broker is fenced at first, but no client depends on it yet
					all[i].up = 0
				}
			}
		}
	}
	return slices.DeleteFunc(all, func(o outage) bool { return o.up == 0 })
}

// mutes reports whether a broker outage may still account for a problem that began at the given time. Clients fail over within
// recoveryTime. Only unavailable partitions hold a group up for longer, such as those that it writes to, and they do so from the
// moment of the failure. mayBeBlocked is false if no consumer is left that could resume when they return.
func (o *Observation) mutes(began int64, mayBeBlocked bool) bool {
	now := o.now.UnixMilli()
	return slices.ContainsFunc(o.outages, func(b outage) bool {
		during := b.down-fencingDelay <= began && began <= b.up+recoveryTime
		isFailingOver, isRecovering := now < b.down+recoveryTime, b.up <= now && now < b.up+recoveryTime
		isBlocked := mayBeBlocked && began <= b.down+fencingDelay && now < min(b.up, b.down+maxMute) && o.hasUnavailablePartitions
		return during && (isFailingOver || isRecovering || isBlocked)
	})
}

// mayHaveCaused reports whether an outage may have caused a rebalance that began at the given time.
func (all outages) mayHaveCaused(began int64) bool {
	return slices.ContainsFunc(all, func(o outage) bool {
		atFailure := o.down-fencingDelay <= began && began <= o.down+recoveryTime
		atReturn := o.up <= began && began <= o.up+recoveryTime
		return atFailure || atReturn
	})
}

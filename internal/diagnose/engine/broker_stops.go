package engine

import (
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"iter"
	"slices"
)

// This file finds the brokers' outages in the history, and joins the ones that one recurring fault causes.

// BrokerStop is one outage of a broker.
type BrokerStop struct {
	Broker   kafka.NodeID
	At, Back int64 // back is 0 while the broker is down
	IsCrash  bool
	IsPolled bool
	// IsControlled is set if the broker requested the shutdown, and hadImpact if partitions became unavailable.
	IsControlled bool
	HadImpact    bool
	// Starts counts the processes that have registered during the outage, and startedAt is when the last one did.
	Starts    int
	StartedAt int64
}

// KeptRunning reports whether the outage has ended without a new process.
func (s BrokerStop) KeptRunning() bool { return s.Back > 0 && s.Starts == 0 }

// MayBePlannedBefore reports whether the outage looks like an ordinary restart, and the broker's next outage does not. A broker that
// leads no partition is fenced without a controlled shutdown, so its restart differs only from a proven crash.
func (s BrokerStop) MayBePlannedBefore(next BrokerStop) bool {
	if s.IsControlled {
		return s.Starts <= 1 && !next.IsControlled
	}
	return !s.IsCrash && s.Starts == 1 && next.IsCrash
}

// BrokerStopsSince returns the outages that the history shows from a time on, oldest first.
func BrokerStopsSince(entries iter.Seq[*history.Entry], since int64) (all []BrokerStop) {
	var recent []*history.Entry
	for e := range entries {
		if e.Time < since {
			break
		}
		recent = append(recent, e)
	}
	open := make(map[kafka.NodeID]int) // indexes all
	for _, e := range slices.Backward(recent) {
		_, _, isPolled := e.Polled()
		for i := 0; i < len(e.Changes) && !e.Snapshot; i++ {
			c := &e.Changes[i]
			if !c.OfBroker() {
				continue
			}
			at, isOpen := open[c.Broker]
			if isStop := c.Kind == delta.BrokerShuttingDown || c.Kind == delta.BrokerFenced; isStop && !isOpen {
				at, isOpen = len(all), true
				open[c.Broker] = at
				all = append(all, BrokerStop{
					Broker: c.Broker, At: e.Time, IsPolled: isPolled, IsControlled: c.Kind == delta.BrokerShuttingDown,
					IsCrash: !isPolled && ProvesFailure(c),
				})
			}
			if !isOpen {
				continue
			}
			all[at].HadImpact = all[at].HadImpact || c.Leaderless+c.BelowMinISR > 0
			switch c.Kind {
			case delta.BrokerRestarted, delta.BrokerRegistered: // the latter if it was unregistered in between
				all[at].Starts++
				all[at].StartedAt = e.Time
			case delta.BrokerUnfenced:
				all[at].Back = e.Time
				delete(open, c.Broker)
			}
		}
	}
	return all
}

const (
	// MaxUptime is how long a broker may run between two outages of one episode. The kubelet resets its restart back-off after
	// the same time.
	MaxUptime = 10 * minute
	// MinUptime is how long a broker must run to end an episode, however quickly it failed before.
	MinUptime = minute
	// MinRecurrences is the number of outages, or of starts that never became ready, that no single restart or accident explains.
	MinRecurrences = 3
)

// ProvesFailure reports whether a change from the metadata log shows that a broker was fenced without a controlled shutdown.
func ProvesFailure(c *delta.Change) bool {
	return c.Kind == delta.BrokerFenced && c.Partitions > 0 && !c.WasFollower
}

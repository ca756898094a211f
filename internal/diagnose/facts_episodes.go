package diagnose

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
)

// This file finds the brokers' outages in the history, and joins the ones that one recurring fault causes.

// brokerStop is one outage of a broker.
type brokerStop struct {
	broker   kafka.NodeID
	at, back int64 // back is 0 while the broker is down
	isCrash  bool
	isPolled bool
	// isControlled is set if the broker requested the shutdown, and hadImpact if partitions became unavailable.
	isControlled bool
	hadImpact    bool
	// starts counts the processes that have registered during the outage, and startedAt is when the last one did.
	starts    int
	startedAt int64
}

// keptRunning reports whether the outage has ended without a new process.
func (s brokerStop) keptRunning() bool { return s.back > 0 && s.starts == 0 }

// mayBePlannedBefore reports whether the outage looks like an ordinary restart, and the broker's next outage does not. A broker that
// leads no partition is fenced without a controlled shutdown, so its restart differs only from a proven crash.
func (s brokerStop) mayBePlannedBefore(next brokerStop) bool {
	if s.isControlled {
		return s.starts <= 1 && !next.isControlled
	}
	return !s.isCrash && s.starts == 1 && next.isCrash
}

// brokerStopsSince returns the outages that the history shows from a time on, oldest first.
func brokerStopsSince(entries iter.Seq[*history.Entry], since int64) (all []brokerStop) {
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
				all = append(all, brokerStop{
					broker: c.Broker, at: e.Time, isPolled: isPolled, isControlled: c.Kind == delta.BrokerShuttingDown,
					isCrash: !isPolled && provesFailure(c),
				})
			}
			if !isOpen {
				continue
			}
			all[at].hadImpact = all[at].hadImpact || c.Leaderless+c.BelowMinISR > 0
			switch c.Kind {
			case delta.BrokerRestarted, delta.BrokerRegistered: // the latter if it was unregistered in between
				all[at].starts++
				all[at].startedAt = e.Time
			case delta.BrokerUnfenced:
				all[at].back = e.Time
				delete(open, c.Broker)
			}
		}
	}
	return all
}

const (
	// maxUptime is how long a broker may run between two outages of one episode. The kubelet resets its restart back-off after
	// the same time.
	maxUptime = 10 * minute
	// minUptime is how long a broker must run to end an episode, however quickly it failed before.
	minUptime = minute
	// minRecurrences is the number of outages, or of starts that never became ready, that no single restart or accident explains.
	minRecurrences = 3
)

// episode is a series of outages of one broker, oldest first. It is empty if the history shows none.
type episode []brokerStop

// findEpisodes returns the latest episode of each broker that is down, or was within maxUptime of now.
func findEpisodes(entries iter.Seq[*history.Entry], now int64, down []kafka.NodeID) map[kafka.NodeID]episode {
	stops := brokerStopsSince(entries, startOfEpisodes(entries, now, down))
	all := make(map[kafka.NodeID]episode)
	previous := make(map[kafka.NodeID]int) // indexes stops
	for i, s := range stops {
		if at, exists := previous[s.broker]; exists && !continues(stops[at], stops[at+1:i], s) {
			delete(all, s.broker)
		}
		// A restart that may be planned does not revive an episode that has ended.
		if e := all[s.broker]; (s.isControlled || s.isPolled) && len(e) >= minRecurrences && !e.isRecurring(s.at) {
			delete(all, s.broker)
		}
		// The restart that has applied a bad change was no failure itself.
		if e := all[s.broker]; len(e) == 1 && e[0].mayBePlannedBefore(s) {
			delete(all, s.broker)
		}
		all[s.broker] = append(all[s.broker], s)
		previous[s.broker] = i
	}
	return all
}

// startOfEpisodes returns a time before all outages that may belong to a current episode.
func startOfEpisodes(entries iter.Seq[*history.Entry], now int64, down []kafka.NodeID) int64 {
	since, inOutage := now-maxUptime, slices.Clone(down)
	for e := range entries {
		if e.Time < since && len(inOutage) == 0 {
			break
		}
		for i := range slices.Backward(e.Changes) {
			c := &e.Changes[i]
			at := slices.Index(inOutage, c.Broker)
			switch isStart := c.Kind == delta.BrokerFenced || c.Kind == delta.BrokerRegistered; {
			case c.Kind == delta.BrokerUnfenced && at < 0 && e.Time >= since:
				inOutage = append(inOutage, c.Broker)
			case isStart && at >= 0:
				inOutage = slices.Delete(inOutage, at, at+1)
				since = min(since, e.Time-maxUptime)
			}
		}
	}
	return since
}

// continues reports whether an outage belongs to the episode of the broker's previous one. between holds the outages of other
// brokers that began in the meantime. A rolling restart returns to a broker only after it has restarted another one.
func continues(previous brokerStop, between []brokerStop, next brokerStop) bool {
	isRestart := func(s brokerStop) bool {
		isBetween := s.at >= previous.back && s.back != 0 && s.back <= next.at
		return isBetween && (s.isControlled || s.isPolled)
	}
	return next.at-previous.back <= maxUptime && !slices.ContainsFunc(between, isRestart)
}

func (e episode) last() brokerStop { return e[len(e)-1] }

// starts counts the processes that have registered.
func (e episode) starts() (n int) {
	for _, s := range e {
		n += s.starts
	}
	return n
}

// restartsAfterFailures is like starts, but omits the start that follows a controlled shutdown. It is a lower bound, because a process
// may die before it registers.
func (e episode) restartsAfterFailures() int {
	n := e.starts()
	for _, s := range e {
		if s.isControlled && s.starts > 0 {
			n--
		}
	}
	return n
}

// provesCrash reports whether an outage cannot have been a graceful restart.
func (e episode) provesCrash() bool {
	return slices.ContainsFunc(e, func(s brokerStop) bool { return s.starts > 1 || s.isCrash })
}

// isRecurring reports whether the broker keeps failing at the given time. One that is running does until it has lasted twice as
// long as it did between any two of its last outages.
func (e episode) isRecurring(now int64) bool {
	if len(e) == 0 {
		return false
	}
	last := e.last()
	if last.back == 0 {
		// The longest delay between two restarts of a container is 5 min, so a broker that stays down for longer has been left alone.
		isAbandoned := now-max(last.at, last.startedAt) > maxUptime
		return !isAbandoned && (len(e) >= minRecurrences || last.starts >= minRecurrences)
	}
	var uptime int64
	for i := max(1, len(e)-minRecurrences); i < len(e); i++ {
		uptime = max(uptime, e[i].at-e[i-1].back)
	}
	return len(e) >= minRecurrences && now-last.back < min(max(2*uptime, minUptime), maxUptime)
}

// hadImpact reports whether one of the last few outages made partitions unavailable.
func (e episode) hadImpact() bool {
	return slices.ContainsFunc(e[max(0, len(e)-minRecurrences):], func(s brokerStop) bool { return s.hadImpact })
}

// PastOutage is an outage of some brokers, as the history shows it.
type PastOutage struct {
	// Brokers is in the order in which they first failed. It is empty if there was no outage.
	Brokers []kafka.NodeID
	// Began is when the first of them failed, and Back when the last returned, or 0 if one is still down.
	Began, Back int64
	// HasCrash is set if one of them stopped without a controlled shutdown, and HasOverlap if several made partitions unavailable.
	HasCrash, HasOverlap bool
}

// OutageAcross returns the outage of the brokers that were down, or failing repeatedly, from one time until another.
func OutageAcross(entries iter.Seq[*history.Entry], from, until int64) (o PastOutage) {
	began, latest := make(map[kafka.NodeID]int64), make(map[kafka.NodeID]brokerStop)
	failedAt := make(map[kafka.NodeID]int64) // of the result's brokers
	isOver, hadImpact := true, false
	for _, s := range brokerStopsSince(entries, from-24*hour) {
		if previous, exists := latest[s.broker]; !exists || s.at-previous.back > minUptime {
			began[s.broker] = s.at
		}
		latest[s.broker] = s
		if began[s.broker] <= from && (s.back == 0 || s.back >= until) {
			failedAt[s.broker], o.HasCrash, hadImpact = began[s.broker], o.HasCrash || s.isCrash, hadImpact || s.hadImpact
			o.Back, isOver = max(o.Back, s.back), isOver && s.back != 0
		}
	}
	o.HasOverlap = hadImpact && len(failedAt) > 1
	if !isOver {
		o.Back = 0
	}
	o.Brokers = sorting.Collect(maps.Keys(failedAt), func(a, b kafka.NodeID) int {
		return cmp.Or(cmp.Compare(failedAt[a], failedAt[b]), cmp.Compare(a, b))
	})
	if len(o.Brokers) > 0 {
		o.Began = failedAt[o.Brokers[0]]
	}
	return o
}

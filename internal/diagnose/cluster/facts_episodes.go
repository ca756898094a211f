package cluster

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
)

// episode is a series of outages of one broker, oldest first. It is empty if the history shows none.
type episode []engine.BrokerStop

// findEpisodes returns the latest episode of each broker that is down, or was within MaxUptime of now.
func findEpisodes(entries iter.Seq[*history.Entry], now int64, down []kafka.NodeID) map[kafka.NodeID]episode {
	stops := engine.BrokerStopsSince(entries, startOfEpisodes(entries, now, down))
	all := make(map[kafka.NodeID]episode)
	previous := make(map[kafka.NodeID]int) // indexes stops
	for i, s := range stops {
		if at, exists := previous[s.Broker]; exists && !continues(stops[at], stops[at+1:i], s) {
			delete(all, s.Broker)
		}
		// A restart that may be planned does not revive an episode that has ended.
		if e := all[s.Broker]; (s.IsControlled || s.IsPolled) && len(e) >= engine.MinRecurrences && !e.isRecurring(s.At) {
			delete(all, s.Broker)
		}
		// The restart that has applied a bad change was no failure itself.
		if e := all[s.Broker]; len(e) == 1 && e[0].MayBePlannedBefore(s) {
			delete(all, s.Broker)
		}
		all[s.Broker] = append(all[s.Broker], s)
		previous[s.Broker] = i
	}
	return all
}

// startOfEpisodes returns a time before all outages that may belong to a current episode.
func startOfEpisodes(entries iter.Seq[*history.Entry], now int64, down []kafka.NodeID) int64 {
	since, inOutage := now-engine.MaxUptime, slices.Clone(down)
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
				since = min(since, e.Time-engine.MaxUptime)
			}
		}
	}
	return since
}

// continues reports whether an outage belongs to the episode of the broker's previous one. between holds the outages of other
// brokers that began in the meantime. A rolling restart returns to a broker only after it has restarted another one.
func continues(previous engine.BrokerStop, between []engine.BrokerStop, next engine.BrokerStop) bool {
	isRestart := func(s engine.BrokerStop) bool {
		isBetween := s.At >= previous.Back && s.Back != 0 && s.Back <= next.At
		return isBetween && (s.IsControlled || s.IsPolled)
	}
	return next.At-previous.Back <= engine.MaxUptime && !slices.ContainsFunc(between, isRestart)
}

func (e episode) last() engine.BrokerStop { return e[len(e)-1] }

// starts counts the processes that have registered.
func (e episode) starts() (n int) {
	for _, s := range e {
		n += s.Starts
	}
	return n
}

// restartsAfterFailures is like starts, but omits the start that follows a controlled shutdown. It is a lower bound, because a process
// may die before it registers.
func (e episode) restartsAfterFailures() int {
	n := e.starts()
	for _, s := range e {
		if s.IsControlled && s.Starts > 0 {
			n--
		}
	}
	return n
}

// provesCrash reports whether an outage cannot have been a graceful restart.
func (e episode) provesCrash() bool {
	return slices.ContainsFunc(e, func(s engine.BrokerStop) bool { return s.Starts > 1 || s.IsCrash })
}

// maxPlannedRestarts is how often an operator may restart one broker, to try a change, undo it and try another.
const maxPlannedRestarts = 5

// mayBePlanned reports whether the episode consists of a few restarts, each of which worked and interrupted no partition. A broker that
// has not got its partitions back yet stops without a controlled shutdown, so a later restart only needs to follow a real run.
func (e episode) mayBePlanned() bool {
	for i, s := range e {
		isOrderly := s.IsControlled || i > 0 && !s.IsCrash && !s.KeptRunning() && s.At-e[i-1].Back >= engine.MinUptime
		if !isOrderly || s.Starts > 1 || s.HadImpact {
			return false
		}
	}
	return len(e) <= maxPlannedRestarts
}

// isFlapping reports whether a broker keeps failing, unless an operator may be restarting it and no application suffers.
func (s *State) isFlapping(id kafka.NodeID, now int64) bool {
	e := s.Episodes[id]
	return e.isRecurring(now) && (!e.mayBePlanned() || len(s.groupsStoppedBy(id)) >= minStoppedGroups)
}

// isRecurring reports whether the broker keeps failing at the given time. One that is running does until it has lasted twice as
// long as it did between any two of its last outages.
func (e episode) isRecurring(now int64) bool {
	if len(e) == 0 {
		return false
	}
	last := e.last()
	if last.Back == 0 {
		// The longest delay between two restarts of a container is 5 min, so a broker that stays down for longer has been left alone.
		isAbandoned := now-max(last.At, last.StartedAt) > engine.MaxUptime
		return !isAbandoned && (len(e) >= engine.MinRecurrences || last.Starts >= engine.MinRecurrences)
	}
	var uptime int64
	for i := max(1, len(e)-engine.MinRecurrences); i < len(e); i++ {
		uptime = max(uptime, e[i].At-e[i-1].Back)
	}
	return len(e) >= engine.MinRecurrences && now-last.Back < min(max(2*uptime, engine.MinUptime), engine.MaxUptime)
}

// hadImpact reports whether one of the last few outages made partitions unavailable.
func (e episode) hadImpact() bool {
	return slices.ContainsFunc(e[max(0, len(e)-engine.MinRecurrences):], func(s engine.BrokerStop) bool { return s.HadImpact })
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
	began, latest := make(map[kafka.NodeID]int64), make(map[kafka.NodeID]engine.BrokerStop)
	failedAt := make(map[kafka.NodeID]int64) // of the result's brokers
	isOver, hadImpact := true, false
	for _, s := range engine.BrokerStopsSince(entries, from-24*hour) {
		if previous, exists := latest[s.Broker]; !exists || s.At-previous.Back > engine.MinUptime {
			began[s.Broker] = s.At
		}
		latest[s.Broker] = s
		if began[s.Broker] <= from && (s.Back == 0 || s.Back >= until) {
			failedAt[s.Broker], o.HasCrash, hadImpact = began[s.Broker], o.HasCrash || s.IsCrash, hadImpact || s.HadImpact
			o.Back, isOver = max(o.Back, s.Back), isOver && s.Back != 0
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

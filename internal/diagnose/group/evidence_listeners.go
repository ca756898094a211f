package group

import (
	"fmt"
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"slices"
	"strconv"
	"strings"
)

// This file answers whether a running broker locks a group out. No record says which listener a client uses, so a fault of a
// listener is a cause only if the group's scope or timing points to that broker too.

// dependence is a broker that the affected partitions need, and that the group is not known to reach.
type dependence struct {
	broker kafka.NodeID
	led    []partition
	// isCommonFactor is set if only that broker tells the affected partitions or groups from the healthy ones.
	isCommonFactor bool
}

// unreachedBrokers returns the running brokers that may account for the finding.
func (q *inquiry) unreachedBrokers() []dependence {
	if q.unreached == nil {
		q.unreached = q.findUnreachedBrokers()
	}
	return q.unreached
}

func (q *inquiry) findUnreachedBrokers() []dependence {
	all := []dependence{}
	for b := range q.Image.Cluster().Brokers() {
		id := b.ID
		blocksAll := id == q.Coordinator && len(q.healthy) == 0
		led := where(q.affected, func(p partition) bool { return p.leader == id && q.Symptom == stalled || blocksAll })
		isReached := slices.ContainsFunc(q.healthy, func(p partition) bool { return p.leader == id }) ||
			id == q.Coordinator && slices.ContainsFunc(q.Members, q.isAlive)
		if len(led) > 0 && !isReached && !b.Fenced {
			all = append(all, dependence{id, led, q.isCommonFactor(id, blocksAll)})
		}
	}
	return all
}

func (q *inquiry) isCommonFactor(id kafka.NodeID, isCoordinator bool) bool {
	neighbors := q.surroundings.neighbors()
	if isCoordinator { // groups of one application stop together, so another group's stall on the same broker must confirm it
		return len(q.others(neighbors.cutOff[id])) > 0
	}
	isolated := engine.Distinct(q.onUnreachedLeaders(), leaderID)
	if !slices.Equal(isolated, []kafka.NodeID{id}) {
		return len(q.healthy) == 0 && len(q.others(neighbors.cutOff[id])) >= minCompanions
	}
	return q.Ask(onlyOneLeader).IsHint || len(q.others(neighbors.cutOff[id])) > 0
}

// lockedOut returns the event for a fault of a broker's listener.
func (on *dependence) lockedOut(clause, text, fix string) fact {
	f := infer.Recorded(clause, text).In(partitionsOf(on.led)).SharedAs(fmt.Sprint(on.broker)).FixedBy(fix)
	f.Blamed, f.IsCommonFactor = &on.broker, on.isCommonFactor
	return f
}

// listenersOf returns the last checks of a broker's listeners.
func (q *inquiry) listenersOf(id kafka.NodeID) []readings.Listener {
	return engine.ListenersOf(q.Readings()[id])
}

// lastListenerChange returns the restart in which a broker last changed a listener, however long ago.
func (q *inquiry) lastListenerChange(id kafka.NodeID) (engine.Change, bool) {
	for _, c := range q.Changes() {
		if c.Kind == delta.BrokerRestarted && c.Broker == id && c.Name != "" {
			return c, true
		}
	}
	return engine.Change{}, false
}

const correctListener = "Correct the broker's advertised.listeners and restart it, or make the new address reachable from the clients."

// A wrong listener does no harm until its broker leads again, which may be long after the change.
var listenerChanged = infer.NewQuestion(infer.MetadataLog, func(q *inquiry) fact {
	result := infer.Refuted("No broker that the group depends on and has not reached since has changed a listener")
	for _, on := range q.unreachedBrokers() {
		c, hasChanged := q.lastListenerChange(on.broker)
		listeners := q.listenersOf(on.broker)
		moved := slices.IndexFunc(listeners, func(l readings.Listener) bool { return l.ReplacesWorking })
		if !hasChanged && moved >= 0 && on.isCommonFactor { // polls show no such change
			l := &listeners[moved]
			clause := fmt.Sprintf("broker %d now advertises its %s as %s", on.broker, engine.NameOf(l), humanize.Escape(l.Address))
			return on.lockedOut(clause, "The old address responded, and the new one does not.", correctListener)
		}
		if !hasChanged {
			continue
		}
		stoppedWithIt := slices.ContainsFunc(q.restartsAtOnset(brokerStopping...), func(stop engine.Change) bool { return stop.Broker == on.broker }) &&
			c.At >= q.Onset.From && engine.Every(on.led, func(p partition) bool { return p.CommittedAt <= c.At })
		isBroken := slices.ContainsFunc(listeners, func(l readings.Listener) bool {
			return l.Name == c.Name && l.ReplacesWorking
		})
		isRecent := c.At >= q.Onset.From-engine.LongestFuse
		summary := humanize.Escape(c.Summary())
		switch {
		case stoppedWithIt:
			return on.lockedOut(summary, "The group has not advanced on that broker since it stopped.", correctListener)
		case isBroken && (isRecent || on.isCommonFactor):
			return on.lockedOut(summary, "That was "+engine.Ago(c.At)+". The old address responded, and the new one does not.", correctListener)
		case isRecent && on.isCommonFactor && c.At <= q.Onset.Until:
			return on.lockedOut(summary, "That was "+engine.Ago(c.At)+", and only that broker's partitions are stalled.", correctListener)
		case isRecent:
			result = infer.Hinted(engine.Ago(c.At) + ", " + summary + ".")
		case !result.IsHint && on.isCommonFactor:
			result = infer.Unknown(engine.Ago(c.At) + ", " + summary + ".")
		}
	}
	// The restart that repairs a listener moves the leaders away, and the group needs a moment to resume.
	for _, restart := range q.ChangesBetween(q.Now-resumeTime, q.Now, brokerStopping...) {
		c, hasChanged := q.lastListenerChange(restart.Broker)
		isRecent := hasChanged && c.At >= q.Onset.From-engine.LongestFuse
		if result.Is == infer.False && isRecent && q.usuallyNeeds(c.Broker) {
			return infer.Hinted(engine.Ago(c.At) + ", " + humanize.Escape(c.Summary()) + ".")
		}
	}
	return result
})

// usuallyNeeds reports whether a broker is the coordinator, or the current or preferred leader of an affected partition.
func (q *inquiry) usuallyNeeds(id kafka.NodeID) bool {
	return id == q.Coordinator || slices.ContainsFunc(q.affected, func(p partition) bool { return usuallyLeads(q.Topics, p.Partition, id) })
}

// A renewed certificate or a raised limit removes the evidence before the group has resumed.
var listenerReconfigured = infer.NewQuestion(infer.MetadataLog, func(q *inquiry) fact {
	unreached := q.unreachedBrokers()
	for _, c := range q.ChangesBetween(q.Now-resumeTime, q.Now, delta.ConfigChanged) {
		isNeeded := func(on dependence) bool { return c.OfBrokerConfig(on.broker) }
		if limitsConnections(c.Name) && slices.ContainsFunc(unreached, isNeeded) {
			return infer.Hinted(engine.Ago(c.At) + ", " + humanize.Escape(c.Summary()) + ", which may have ended a fault.")
		}
	}
	for _, on := range unreached {
		for _, l := range q.listenersOf(on.broker) {
			if q.Now-l.RenewedAt <= resumeTime {
				return infer.Hinted(fmt.Sprintf("The expired certificate of broker %d's %s has just been renewed.", on.broker, engine.NameOf(&l)))
			}
		}
	}
	return infer.Refuted("No listener that the group needs has just been reconfigured")
})

// Open connections survive an expiry. Clients reconnect after connections.max.idle.ms, or when the broker restarts.
var certificateHasExpired = infer.NewQuestion(infer.CurrentState, func(q *inquiry) (result fact) {
	for _, on := range q.unreachedBrokers() {
		l := engine.OverdueListener(q.Readings()[on.broker], q.Now)
		if !engine.HasExpired(l) || l.Certificate.NotAfter > q.Onset.Until {
			continue
		}
		clause := fmt.Sprintf("the certificate of broker %d's %s expired %s", on.broker, engine.NameOf(l), engine.Ago(l.Certificate.NotAfter))
		if on.isCommonFactor || l.Certificate.NotAfter >= q.Onset.From-engine.LongestFuse {
			return on.lockedOut(clause, "", engine.RenewCertificate+" Do not restart clients until then.")
		}
		result = infer.Hinted(engine.Capitalized(clause) + ".")
	}
	return result
})

var connectionsAreLimited = infer.NewQuestion(infer.CurrentState, func(q *inquiry) (result fact) {
	for _, on := range q.unreachedBrokers() {
		c, isLimited := q.connectionLimitOf(on.broker)
		if rejected, isOwn := q.rejectionsBy(on.broker); isOwn {
			clause := fmt.Sprintf("broker %d rejects connections from %s, which has reached its limit of %d",
				on.broker, humanize.Name(rejected.Address), rejected.Limit)
			f := on.lockedOut(clause, "Its log says so.", raiseConnectionLimit)
			f.IsCommonFactor = false // a line can be forged
			if isLimited {
				f.Command = q.RestoreConfig(c)
			}
			return f
		}
		if !isLimited {
			continue
		}
		summary := humanize.Escape(c.Summary())
		// No record shows whether the limit has been reached, so any fault that does show is the better explanation.
		hasRival := q.Ask(listenerChanged).Is == infer.True || q.Ask(certificateHasExpired).Is == infer.True
		if hasRival || isRaised(c) {
			continue
		}
		if on.isCommonFactor && c.At >= q.Onset.From-engine.LongestFuse {
			return on.lockedOut(fmt.Sprintf("broker %d limits connections: %s", on.broker, summary),
				"That was "+engine.Ago(c.At)+". A limit affects only new connections.", raiseConnectionLimit).With(q.RestoreConfig(c))
		}
		if on.isCommonFactor || c.At >= q.Onset.From-engine.LongestFuse {
			result = infer.Hinted(engine.Ago(c.At) + ", " + summary + ".")
		}
	}
	return result
})

// isRaised reports whether a change has replaced a number with a higher one.
func isRaised(c engine.Change) bool {
	old, oldErr := strconv.Atoi(strings.Trim(c.Old, `"`))
	value, err := strconv.Atoi(strings.Trim(c.New, `"`))
	return oldErr == nil && err == nil && value >= old
}

const raiseConnectionLimit = "Raise the limit, or find the client that opens too many connections. Do not restart clients until then."

// rejectionsBy returns the connections that a broker's log shows it to reject, and whether they are recent and from a member's host.
func (q *inquiry) rejectionsBy(id kafka.NodeID) (r readings.Rejections, isOwn bool) {
	if q.surroundings.distrustsLogs {
		return r, false
	}
	r = readings.LogOf(q.Readings()[id]).Rejected
	isCurrent := r.At >= q.Now-engine.LateCommitLimit && r.Since <= q.Onset.Until+engine.LateCommitLimit
	return r, isCurrent && slices.Contains(q.hosts(), r.Address)
}

// connectionLimitOf returns the change that last set a connection limit on one broker alone, if that still holds.
func (q *inquiry) connectionLimitOf(id kafka.NodeID) (engine.Change, bool) {
	var seen []string
	for _, c := range q.Changes() {
		isLimit := c.Kind == delta.ConfigChanged && strings.Contains(c.Name, "max.connections") && c.Resource == fmt.Sprint("broker ", id)
		if !isLimit || slices.Contains(seen, c.Name) {
			continue
		}
		seen = append(seen, c.Name)
		if isInForce := c.New != "" && c.At <= q.Onset.Until; isInForce && (c.Name != hostOverrides || q.limitsOwnHost(c)) {
			return c, true
		}
	}
	return engine.Change{}, false
}

// limitsOwnHost reports whether a value of max.connections.per.ip.overrides names the host of a member.
func (q *inquiry) limitsOwnHost(c engine.Change) bool {
	return slices.ContainsFunc(q.hosts(), func(host string) bool { return strings.Contains(c.New, host+":") })
}

// listenerStartup covers the time from a broker's unfencing until it opens its listeners (BrokerServer.startup). An earlier probe shows
// only that the broker was down.
const listenerStartup = 5 * second

var listenerHasFailed = infer.NewQuestion(infer.CurrentState, func(q *inquiry) (result fact) {
	for _, on := range q.unreachedBrokers() {
		listeners := q.listenersOf(on.broker)
		failed := slices.IndexFunc(listeners, func(l readings.Listener) bool {
			return l.HasWorked && l.State.IsFailure() && l.At >= q.Onset.From && !q.HasReturnedSince(on.broker, l.At-listenerStartup)
		})
		if failed < 0 {
			continue
		}
		l := &listeners[failed]
		clause := fmt.Sprintf("broker %d's %s %s", on.broker, engine.NameOf(l), engine.DescribeFailure(l.State, false))
		if on.isCommonFactor {
			fix := "Check the listener's connection limits, and any load balancer, DNS record or firewall in front of " +
				humanize.Escape(l.Address) + "."
			return on.lockedOut(clause, "It used to respond to kraftside.", fix)
		}
		result = infer.Hinted(engine.Capitalized(clause) + ".")
	}
	return result
})

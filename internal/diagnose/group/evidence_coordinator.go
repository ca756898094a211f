package group

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// This file answers whether the group's coordinator works. It can be sick without being dead.

// replicaLagLimit is how long a follower can hold back the high watermark before it leaves the ISR: the default
// replica.lag.time.max.ms, and the half of it that passes between two checks.
const replicaLagLimit = 45 * second

// writeStall is a period in which the coordinator's writes did not complete.
type writeStall struct {
	period
	text, detail string // as in fact
	// isCertain is false if a slow connection to kraftside would look the same.
	isCertain bool
	// isLogged is set for a line in a broker's log. A former coordinator that has not noticed its replacement writes such lines too.
	isLogged bool
}

func (d *diagnosis) offsetsPartition() string {
	return humanize.Partition(kafka.OffsetsTopic, d.Partition)
}

// replicationStalls returns the stalls that the records show, newest first.
func (d *diagnosis) replicationStalls() (all []writeStall) {
	for _, s := range slices.Backward(d.replication.Stalls) {
		stall := writeStall{
			From: s.From, Until: s.Until,
			text: "Records of " + d.offsetsPartition() + " became visible " + humanize.Seconds(s.Until-s.From) + " late.",
		}
		if s.Follower != kafka.NoNode {
			stall = writeStall{
				From: s.Until - replicaLagLimit, Until: s.Until, isCertain: true,
				text:   fmt.Sprintf("Broker %d fell out of the ISR of %s %s.", s.Follower, d.offsetsPartition(), engine.Ago(s.Until)),
				detail: "Until then, writes waited for it.",
			}
		}
		all = append(all, stall)
	}
	return all
}

// writeStalls returns the stalls that overlap the problem. An uncertain one counts only while it is recent.
func (q *inquiry) writeStalls() []writeStall {
	all := q.replicationStalls()
	for _, e := range q.linesSinceOnset(brokerlog.WriteFailed, q.offsetsPartition()) {
		isOfPartition := e.Topic != "" // a group's own write fails for many reasons
		all = append(all, writeStall{From: e.Since - engine.MinGrace, Until: e.At, text: quote(e),
			isCertain: isOfPartition, isLogged: true})
	}
	return slices.DeleteFunc(all, func(s writeStall) bool {
		return s.Until < q.Onset.From || !s.isCertain && q.Now-s.Until > replicaLagLimit
	})
}

// moments returns the times at which the symptom showed.
func (q *inquiry) moments() []int64 {
	switch departures := q.recentDepartures(); {
	case q.Finding.OffsetEvent != nil:
		return slices.Compact([]int64{q.Finding.OffsetEvent.First, q.Finding.OffsetEvent.Last})
	case len(departures) > 0 && (q.Symptom == rebalancing || q.Finding.Kind == "crashLoop"):
		return engine.Distinct(departures, func(d departure.Departure) int64 { return d.At })
	}
	return []int64{q.Onset.Until - engine.MinGrace, q.Now}
}

// wasDuring reports whether one of some stalls accounts for a symptom at the given time. Heartbeats wait behind commits, so the effects
// last for a session timeout, and then for the rebalance.
func (d *diagnosis) wasDuring(stalls []writeStall, at int64) bool {
	return slices.ContainsFunc(stalls, func(s writeStall) bool {
		return s.isCertain && period{From: s.From,
			Until: s.Until + cmp.Or(d.longestSession(), brokerconfig.DefaultSessionTimeout) + engine.MinGrace}.Has(at)
	})
}

// hasRecoveredFrom reports whether the coordinator's stalls are over: the ISR of the group's offsets is complete, and a follower that
// still lagged would have left it again by now.
func (d *diagnosis) hasRecoveredFrom(stalls []writeStall) bool {
	for _, p := range (partitions{kafka.OffsetsTopic: {d.Partition}}).In(d.Topics) {
		if len(p.Isr) < len(p.Replicas) {
			return false
		}
	}
	return engine.Every(stalls, func(s writeStall) bool { return d.Now-s.Until > 2*replicaLagLimit })
}

// blameWrites returns the event for stalls of which at least one is certain.
func (q *inquiry) blameWrites(stalls []writeStall) fact {
	last := stalls[slices.IndexFunc(stalls, func(s writeStall) bool { return s.isCertain })]
	coordinator := fmt.Sprintf("its coordinator, broker %d,", q.Coordinator)
	if last.isLogged {
		coordinator = "its current or former coordinator"
	}
	f := infer.Recorded(coordinator+" cannot replicate "+q.offsetsPartition()+" in time", last.text).Noting(last.detail).
		FixedBy("Check the disk, CPU and network of the partition's replicas. Do not tune or restart the applications.").
		SharedAs(fmt.Sprint(q.Coordinator))
	if f.IsAfterRepair = q.hasRecoveredFrom(stalls); f.IsAfterRepair {
		f.Clause = "the replication of " + q.offsetsPartition() + " was slow at the time, although it has recovered"
		f.RefinedFix = "The applications need no change. Find out what slowed the partition's replicas, so that it does not recur."
	}
	return f
}

var coordinatorFails = infer.NewQuestion(infer.MetadataLog, func(q *inquiry) fact {
	if f := q.Ask(loadFailureLogged); f.Is == infer.True {
		return f
	}
	stalls, moments := q.writeStalls(), q.moments()
	explained := slices.DeleteFunc(slices.Clone(moments), func(at int64) bool { return !q.wasDuring(stalls, at) })
	hasOutlasted := q.hasRecoveredFrom(stalls) && !q.wasDuring(stalls, slices.Max(moments))
	// A coordinator that stores some of the group's commits does not hold up the others, and it resets no offsets.
	isInScope := (q.Symptom != stalled || len(q.healthy) == 0) && (q.Symptom != repeating || q.Ask(movedWhileStopped).Is != infer.True)
	if 2*len(explained) > len(moments) && isInScope && !hasOutlasted {
		return q.blameWrites(stalls)
	}
	shared, own := q.stopsWithNeighbors(), q.surroundings.neighbors().coordinators[q.Coordinator]
	// The coordinator stores a departure even if no client can reach it, but then its other groups stop too.
	lastWrite := max(q.lastCommit()+q.clockBehind, q.lastDeparture().At, own.lastProgress)
	switch {
	case shared.Is == infer.True:
		return shared
	case hasOutlasted && len(explained) > 0 && !shared.IsHint && !q.mayBeUnloaded():
		return infer.Doubted(stalls[0].text).Noting("The problem has continued since the replicas recovered.")
	case len(explained) > 0 || slices.ContainsFunc(stalls, func(s writeStall) bool { return !s.isCertain }):
		return infer.Hinted(stalls[0].text).Noting(stalls[0].detail)
	case q.mayBeUnloaded():
		return infer.Hinted("The coordinator has stored nothing for the group since it was elected.")
	case shared.IsHint:
		return shared
	case len(stalls) > 0:
		return infer.Unknown(stalls[0].text).Noting(stalls[0].detail)
	case q.hasUnsteadyReplica():
		return infer.Unknown("A broker with a replica of " + q.offsetsPartition() + " was fenced repeatedly around the start of the problem.")
	case !q.tracksLag:
		return infer.Unknown("Without lag monitoring, the coordinator's other groups cannot be compared.")
	case q.replication.Since > q.Onset.From || q.Polled:
		return infer.Unknown("The replication of " + q.offsetsPartition() + " was not observed when the problem began.")
	case q.Now-slices.Min(moments) < replicaLagLimit:
		return infer.Unknown("It is too early to tell whether a replica of " + q.offsetsPartition() + " is lagging.")
	case lastWrite > q.Onset.Until || q.Now-lastWrite < engine.MinGrace || len(q.Members) == 0 && lastWrite > q.Onset.From:
		return infer.Refuted(fmt.Sprintf("The coordinator, broker %d, has stored commits or departures, and no replica of %s has lagged",
			q.Coordinator, q.offsetsPartition()))
	}
	return infer.Unknown("The coordinator has not had to store anything since the problem began.")
})

// hasUnsteadyReplica reports whether a broker that holds the group's offsets was fenced repeatedly around the onset, without
// controlled shutdowns. Each fencing takes it out of the ISR, so writes can time out although it is never seen to lag.
func (q *inquiry) hasUnsteadyReplica() bool {
	fencings := make(map[kafka.NodeID]int)
	isShuttingDown := make(map[kafka.NodeID]bool)
	stops := q.ChangesBetween(q.Onset.From-engine.MaxUptime, q.Onset.From+engine.MaxUptime, delta.BrokerFenced, delta.BrokerShuttingDown)
	for _, c := range slices.Backward(stops) {
		if c.Kind == delta.BrokerFenced && !isShuttingDown[c.Broker] {
			fencings[c.Broker]++
		}
		isShuttingDown[c.Broker] = c.Kind == delta.BrokerShuttingDown
	}
	for _, p := range (partitions{kafka.OffsetsTopic: {q.Partition}}).In(q.Topics) {
		if slices.ContainsFunc(p.Replicas, func(id kafka.NodeID) bool { return fencings[id] >= engine.MinRecurrences }) {
			return true
		}
	}
	return false
}

// minCompanions is the number of other groups from which a shared fault is more plausible than coincidence. One other group
// may be the same application.
const minCompanions = 2

// stopsWithNeighbors returns whether the coordinator's other groups have the same trouble, or the zero value if they do not.
func (q *inquiry) stopsWithNeighbors() fact {
	all := q.surroundings.neighbors().coordinators
	own := all[q.Coordinator]
	stoppedTogether := func(c coordinatorProgress) []stop {
		return c.stopsIn(period{From: q.Onset.From - engine.LateCommitLimit, Until: q.Onset.Until + engine.LateCommitLimit})
	}
	if unstable := len(q.others(own.unstable)); q.Symptom == rebalancing && unstable >= minCompanions && 2*unstable > own.groups {
		return infer.Hinted("Most other groups on the same coordinator keep rebalancing too.")
	}
	// A coordinator that still removes members would also have removed those that cannot reach it. A group that has kept a member
	// has therefore stopped for another reason.
	companions := stoppedTogether(own)
	if slices.ContainsFunc(companions, func(s stop) bool { return s.isEmptied }) {
		if slices.ContainsFunc(companions, func(s stop) bool { return s.group.ID == q.ID && q.outlastsSession(s) }) {
			return fact{}
		}
		companions = slices.DeleteFunc(slices.Clone(companions), q.outlastsSession)
	}
	others := len(companions) - 1
	if others < minCompanions || own.lastProgress > q.Onset.Until+engine.LateCommitLimit {
		return fact{}
	}
	evidence := humanize.Count(others, "other group") + " on that coordinator stopped at the same time, and none has advanced since."
	// Applications can stop together too, so groups on another coordinator must show the difference.
	othersWork, othersStop := false, false
	for id, c := range all {
		hasAdvanced := c.lastProgress > max(q.Onset.Until+engine.LateCommitLimit, q.Now-engine.LateCommitLimit)
		othersWork, othersStop = othersWork || hasAdvanced, othersStop || id != q.Coordinator && len(stoppedTogether(c)) > 0 && !hasAdvanced
	}
	mayBeOneHost := func() bool {
		host := companions[0].host
		return !q.surroundings.neighbors().workingHosts[host] && engine.Every(companions, func(s stop) bool { return s.host == host })
	}
	followsCoordinator := !own.isPartial && othersWork && !othersStop
	if !followsCoordinator || mayBeOneHost() || q.Ask(leftWhileCaughtUp).Is == infer.True {
		return infer.Hinted(evidence)
	}
	return infer.Recorded(fmt.Sprintf("its coordinator, broker %d, is unreachable for clients or has stopped serving groups", q.Coordinator), evidence).
		FixedBy("Check that clients can connect to that broker's listener, and read its log. Do not restart the applications.").
		SharedAs(fmt.Sprint(q.Coordinator))
}

// outlastsSession reports whether a stopped group still has a member that must have sent heartbeats since it stopped. A new
// coordinator restarts every session (GroupMetadataManager.onLoaded).
func (q *inquiry) outlastsSession(s stop) bool {
	since := s.at + engine.LateCommitLimit // the fault may have begun at any time before the next commit was due
	if n := len(q.elections); n > 0 {
		since = max(since, q.elections[n-1].Image.AppendTime+engine.MinGrace)
	}
	return slices.ContainsFunc(s.group.Members, func(m *groups.Member) bool {
		session := q.sessionIn(s.group, m)
		return session > 0 && s.seenAt > since+session
	})
}

var loadFailureLogged = infer.NewQuestion(infer.BrokerLog, func(q *inquiry) fact {
	all := q.linesSinceOnset(brokerlog.LoadFailed, q.offsetsPartition())
	if len(all) == 0 || !q.mayBeUnloaded() || all[0].At < q.elections[len(q.elections)-1].Image.AppendTime-second { // the clocks differ
		return fact{}
	}
	return infer.Recorded(fmt.Sprintf("its coordinator, broker %d, failed to load %s", q.Coordinator, q.offsetsPartition()), quote(all[0])).
		FixedBy("Read that broker's log, and make another in-sync replica the partition's leader. Do not restart the applications.").
		SharedAs(q.offsetsPartition())
})

// electionAtOnset returns the election that made a coordinator load the group when the problem began, or nil. Loading is the only
// time when a coordinator can forget a commit, which shows only when a member next starts from that offset.
func (q *inquiry) electionAtOnset() *history.Election {
	window := q.Onset
	if q.Symptom == repeating {
		window = period{From: q.Finding.Since - engine.LateCommitLimit, Until: q.Finding.Since}
	}
	for i, e := range slices.Backward(q.elections) {
		if e.Epoch > 0 && window.Has(e.Image.AppendTime) && len(q.healthy) == 0 {
			return &q.elections[i]
		}
	}
	return nil
}

var coordinatorMoved = infer.NewQuestion(infer.MetadataLog, func(q *inquiry) fact {
	e := q.electionAtOnset()
	if e == nil {
		return infer.Refuted("The group's coordinator has not changed")
	}
	return q.trigger(e.Image.AppendTime, fmt.Sprintf("its coordinator moved to broker %d", e.Leader))
})

// mayBeUnloaded reports whether the coordinator has changed since the problem began, and has stored nothing for the group. A
// broker loads each __consumer_offsets partition separately, so its other groups prove nothing.
func (q *inquiry) mayBeUnloaded() bool {
	if q.electionAtOnset() == nil {
		return false
	}
	elected := q.elections[len(q.elections)-1].Image.AppendTime
	return q.lastCommit()+q.clockBehind < elected && (len(q.rebalances) == 0 || q.rebalances[0].StartedAt < elected)
}

const tooLarge = "its record no longer fits into a message of __consumer_offsets"

var largeRecordLogged = infer.NewQuestion(infer.BrokerLog, func(q *inquiry) fact {
	all := q.linesSinceOnset(brokerlog.RecordTooLarge)
	if len(all) == 0 || len(q.rebalances) > 0 && all[0].At <= q.rebalances[0].StartedAt {
		return fact{}
	}
	return infer.Recorded(tooLarge, quote(all[0]))
})

// memberOverhead is the size of a member in a group's record in bytes, apart from its names, subscription and assignment
// (GroupMetadataValue).
const memberOverhead = 20

var recordTooLarge = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	r := cmp.Or(q.Rebalancing, new(pipeline.Rebalancing))
	var subscriptions, size int
	for _, m := range q.Members {
		protocol := cmp.Or(m.Classic, new(groups.ClassicMember))
		subscriptions, size = subscriptions+len(protocol.Subscription), size+len(protocol.Assignment)
	}
	for _, j := range r.Members {
		size += subscriptions/max(1, len(q.Members)) + len(j.MemberID) + len(j.InstanceID) + len(j.ClientID) + len(j.ClientHost) + memberOverhead
	}
	text, isSet := q.Configs.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: kafka.OffsetsTopic}, "max.message.bytes")
	if !isSet && !q.PolledMetadata {
		text, _ = q.Configs.Broker(q.Coordinator, "message.max.bytes")
	}
	estimate := fmt.Sprintf("With %s, the group's record has about %s", humanize.Count(len(r.Members), "member"), humanize.Size(int64(size)))
	switch limit, err := strconv.Atoi(text); {
	case q.Type != groups.Classic || q.Rebalancing == nil && q.Finding.Kind != RebalanceWaiting:
		return infer.Refuted("The coordinator has stored the group's last rebalance")
	case err == nil && size > limit:
		return infer.Recorded(tooLarge, estimate+".").Noting("The topic's max.message.bytes is " + humanize.Size(int64(limit)) + ".")
	case (err != nil || limit >= defaultFetchBytes) && 2*size < defaultFetchBytes: // the estimate is too rough for a lowered limit
		return infer.Refuted(estimate)
	}
	return fact{IsHint: r.Restarts > 1, Text: estimate + "."}
})

package group

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "crashLoop", Rank: 120, Problem: engine.ProgressProblem, Symptom: stalled,
	Needs:      engine.State,
	Supersedes: append([]engine.Kind{"memberTimeouts", "rebalanceStorm"}, missingCommits...),
	Was:        "kept losing members without progress{for}",
	Check:      (*diagnosis).checkCrashLoop,
	Manual: engine.Manual{
		Stage:   engine.Stability,
		Meaning: "Members keep leaving the group without getting past the same offset, because they crash or time out.",
		// Without lag, one client must have left 3 times while other partitions advanced. Before the first commit, one client must
		// have left a partition that holds messages 3 times. Critical if a backlog is proven: by the lag, or by a message written
		// after the first assignment.
		Evidence: "Messages are waiting in a partition, and its owner has left the group at least 3 times without " +
			"committing a new offset. For a steady group, 2 times are enough if the stall has lasted 90 s, and the second owner " +
			"lasted exactly one session timeout. The finding is critical if kraftside can confirm the backlog, and otherwise a " +
			"warning. It ends when a new owner has stayed in the group for at least 2 min, and twice as long as the " +
			"previous owners did.",
		Confirm: "The application's log shows the same failure or timeout before each departure.",
		Fix: "Fix the failure. Skip the message only if you know that later messages succeed, because the group will " +
			"never process a skipped message.",
		FalseAlarms: "If the lag is unknown, an idle partition whose owner restarts repeatedly looks the same. So " +
			"does a group that starts at the latest offset and has had nothing to commit.",
	},
})

// A crash loop is at least crashLoopDepartures departures from one partition. It ends after crashLoopEnd without a
// departure, which is longer than the longest restart delay of Kubernetes plus the default max.poll.interval.ms. It ends sooner if
// an owner outlasts its predecessors.
const (
	crashLoopDepartures = 3
	crashLoopEnd        = 11 * minute
)

// checkCrashLoop reports the partitions whose owners keep leaving the group without committing a new offset.
func (d *diagnosis) checkCrashLoop() {
	if len(d.rebalances) < crashLoopDepartures-1 || d.Now-d.rebalances[0].StartedAt > crashLoopEnd {
		return
	}
	left, states := d.departures(), d.lagStates()
	var lastProgress int64
	for i := range d.offsets {
		lastProgress = max(lastProgress, d.offsets[i].UnchangedSince)
	}
	f := engine.Finding{Severity: engine.Warning, Confidence: rebalance.Likely}
	var looping partitions
	var loop crashLoop
	for i := range d.offsets {
		o := &d.offsets[i]
		partition := lag.Partition{Topic: o.Topic, Number: o.Partition}
		since := slices.DeleteFunc(left[partition], func(x ownerDeparture) bool { return x.at <= o.UnchangedSince })
		state := states[partition]
		isSteadyStall := state == lag.Stalled && d.isSteadyIn(o.Topic)
		hasCrashedAgain := isSteadyStall && d.Now-o.UnchangedSince >= stallWarning && replacementCrashed(o, since)
		if len(since) < crashLoopDepartures && !hasCrashedAgain || d.hasStoppedLeaving(partition, since) {
			continue
		}
		if state != lag.Stalled && (state != lag.Unknown || !looksBlocked(o, since, lastProgress)) {
			continue
		}
		loop.HasBacklog = loop.HasBacklog || state == lag.Stalled
		if hasCrashedAgain || isSteadyStall && keepsLosingNewMembers(o, since) {
			f.Pending = max(f.Pending, d.crashLoopPending(o.Topic))
		}
		looping.Add(o.Topic, o.Partition)
		loop.At = append(loop.At, wording.Position{Topic: o.Topic, Partition: o.Partition, Offset: o.Offset})
		loop.Departures, f.Since = max(loop.Departures, len(since)), max(f.Since, o.UnchangedSince)
	}
	for i := range d.uncommitted {
		u := &d.uncommitted[i]
		since := left[u.Partition]
		keepsLeaving := sameClient(since) >= crashLoopDepartures && !d.hasStoppedLeaving(u.Partition, since)
		if !u.Committed && u.Messages > 0 && keepsLeaving {
			looping.Add(u.Topic, u.Number)
			loop.At = append(loop.At, wording.Position{Topic: u.Topic, Partition: u.Number, Offset: -1})
			loop.Departures, loop.HasMessages = max(loop.Departures, len(since)), true
			// Older messages are no backlog for a group that starts at the log end.
			loop.HasBacklog = loop.HasBacklog || u.DeliveredAt > 0 && u.DeliveredAt <= since[0].at
		}
	}
	f.Partitions = looping.Sorted()
	if looping == nil {
		return
	}
	if loop.HasBacklog {
		f.Severity = engine.Critical
	}
	d.add(f, describeCrashLoop(d.ID, loop))
	d.distrustPace()
}

// keepsLosingNewMembers reports whether several owners have both joined and left since a partition's last commit. A deployment removes
// only members that predate it.
func keepsLosingNewMembers(o *groups.CommittedOffset, since []ownerDeparture) bool {
	newMembers := 0
	for _, left := range since {
		if left.joinedAt > o.UnchangedSince {
			newMembers++
		}
	}
	return newMembers >= crashLoopDepartures-1
}

// replacementCrashed reports whether the last owner to leave had replaced another one, and then lasted exactly one session timeout. It
// stopped as soon as it got its first messages, which no deployment or rollback does. Waiting for a third such departure takes long.
func replacementCrashed(o *groups.CommittedOffset, since []ownerDeparture) bool {
	if len(since) < 2 || since[0].joinedAt <= o.UnchangedSince || since[0].sessionTimeout == 0 {
		return false
	}
	excess := since[0].lastedAfter(since[1]) - since[0].sessionTimeout
	return 0 <= excess && excess <= heartbeatSlack
}

// distrustPace marks the partitions with old messages as behind. Members that run only between crashes commit at regular intervals,
// which passes for a habit.
func (d *diagnosis) distrustPace() {
	if d.lag == nil || d.lag.State != lag.Stalled {
		return
	}
	for p := range d.lagging {
		if p.State == lag.KeepsUp && p.Age.Least >= stallWarning && d.designedDelay(p) == 0 {
			p.State, d.isRevised = lag.Behind, true
		}
	}
}

// hasStoppedLeaving reports whether a partition's owners have stopped leaving, given at least two departures, newest
// first. If the partition is still stalled, other rules continue the incident.
func (d *diagnosis) hasStoppedLeaving(p lag.Partition, since []ownerDeparture) bool {
	// The oldest departure may end a long time of normal work, so only the later ones show how long a member takes to fail.
	var longest int64
	for i, left := range since[:min(len(since), crashLoopDepartures)-1] {
		longest = max(longest, left.lastedAfter(since[i+1]))
	}
	// During a classic rebalance, the owners are the last generation's members, which may have left when it began.
	ownedUntil := d.Now
	if r := d.Rebalancing; r != nil && r.Late {
		ownedUntil = 0
	} else if r != nil {
		ownedUntil = r.Since
	}
	hasOutlasted := func(m *groups.Member) bool {
		return ownedUntil-max(d.joinedAt(m.ID), since[0].at) > max(2*longest, stormEnd)
	}
	return d.Now-since[0].at > crashLoopEnd || engine.Every(d.owners(partitions{p.Topic: {p.Number}}), hasOutlasted)
}

// sameClient counts the departures of the client that left last. since is ordered newest first.
func sameClient(since []ownerDeparture) (count int) {
	for i := range since {
		if since[i].client == since[0].client {
			count++
		}
	}
	return count
}

// looksBlocked reports whether the log alone suggests that a partition is blocked rather than idle, for use when its log
// end offset is unknown. That is the case if the partition advanced until shortly before the first departure, one
// client has left it repeatedly, and other partitions advanced in the meantime. since is ordered newest first.
func looksBlocked(o *groups.CommittedOffset, since []ownerDeparture, lastProgress int64) bool {
	mayHaveStoppedThere := since[len(since)-1].stoppedAfter <= o.UnchangedSince
	return mayHaveStoppedThere && sameClient(since) >= crashLoopDepartures && lastProgress > since[1].at
}

// ownerDeparture is the removal of a member that owned a partition.
type ownerDeparture struct {
	at             int64
	stoppedAfter   int64 // the earliest time at which the member can have stopped, given its timeouts
	joinedAt       int64 // 0 if unknown
	client         departure.Key
	sessionTimeout int64 // 0 if unknown
}

// lastedAfter returns how long the member owned the partition, given the departure of the previous owner.
func (left ownerDeparture) lastedAfter(previous ownerDeparture) int64 {
	return left.at - max(left.joinedAt, previous.at)
}

// departures returns the retained departures of each partition's owners, newest first.
func (d *diagnosis) departures() map[lag.Partition][]ownerDeparture {
	all := make(map[lag.Partition][]ownerDeparture)
	for n, r := range d.rebalances {
		for i := range r.Members {
			m := &r.Members[i]
			if !m.Left || r.OfTasks() {
				continue
			}
			e := departure.Evidence{At: r.StartedAt, RebalanceTimeout: int64(m.RebalanceTimeoutMs)}
			left := ownerDeparture{
				at: e.At, stoppedAfter: e.StoppedAfter(), joinedAt: joinTime(d.rebalances[n+1:], m.MemberID),
				client: departure.Client(m.Identity()), sessionTimeout: int64(m.SessionTimeoutMs),
			}
			for _, t := range m.Before {
				for _, number := range t.Partitions {
					p := lag.Partition{Topic: topicName(d.Topics, &t), Number: number}
					all[p] = append(all[p], left)
				}
			}
		}
	}
	return all
}

// lagStates returns the lag state of each partition. A partition that is not in the result has the state lag.Unknown.
func (d *diagnosis) lagStates() map[lag.Partition]lag.State {
	states := make(map[lag.Partition]lag.State)
	for p := range d.lagging {
		states[p.Partition] = p.State
	}
	return states
}

// crashLoop describes partitions whose owners keep leaving without committing a new offset.
type crashLoop struct {
	At         []wording.Position
	Departures int
	// HasBacklog is set if messages are known to be waiting in the partitions.
	HasBacklog bool
	// HasMessages is set if a partition without a committed offset holds messages, which may predate the group.
	HasMessages bool
}

// describeCrashLoop describes a group whose members keep leaving without getting past the same offsets. Whether their
// processes crash is a question of the cause: a member that keeps exceeding its poll interval leaves the same records.
func describeCrashLoop(group string, l crashLoop) findingText {
	d := findingText{
		Summary: fmt.Sprintf("The members of %s left %d times without getting past %s",
			humanize.Name(group), l.Departures, engine.Positions(l.At)),
		Headline: fmt.Sprintf("%s keeps losing members: they left %d times without progress on %s", humanize.Name(group), l.Departures,
			stalledPositions(l.At)),
		Evidence: "Other partitions advanced in the meantime.",
		Detail:   "The log end offset is not known, so the partition may instead be idle.",
	}
	if l.HasBacklog {
		d.Evidence, d.Detail = "Messages are waiting there, and no new offset has been committed since the first departure.", ""
	} else if l.HasMessages {
		d.Evidence = "The log holds messages, but they may predate the group."
		d.Detail = "If it starts at the latest offset, it may have had nothing to commit."
	}
	return d
}

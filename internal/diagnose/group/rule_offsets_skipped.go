package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

var _ = define(rule{
	Kind: "offsetsSkipped", Rank: 180, Problem: engine.LossProblem, LooksBack: true, Symptom: skipping,
	Needs: engine.OffsetEvents,
	Was:   "may have skipped messages",
	Check: (*diagnosis).checkOffsetsSkipped,
	Manual: engine.Manual{
		Stage:   engine.Continuity,
		Meaning: "An offset reset may have skipped messages.",
		// A commit at the moment of rejoining does not count, so on a live cluster, an empty group gets this finding 10 s after the
		// jump. A reset that undoes a rewind, or that has been undone, is no finding.
		Evidence: "Offsets jumped forward after the last member had left. Kafka does not mark a commit as a reset, so " +
			"the finding is only `likely`. It becomes critical when a member starts from the new offsets. A reset that " +
			"looks like a deliberate repair is not critical, and becomes informational after 5 min. That applies if it " +
			"skipped only one message per partition, or was made during a critical incident that lasted long enough to " +
			"page, or within 30 min after it.",
		Confirm: "The application's log shows whether it processed the offsets that the evidence names.",
		Fix:     "Only if the reset was unintended, and the log still has the previous offsets, stop the group and reset it to them.",
		FalseAlarms: "A member that has exceeded `max.poll.interval.ms` may still commit its last batch after it has " +
			"left the group, and that looks like a reset. A jump of up to 500 messages is therefore only informational if " +
			"the last member had exceeded its poll interval, or kept leaving. The finding disappears if a KIP-848 member " +
			"returns with the same member ID, which shows that the application kept running.",
		Limits: "`offsetsJumped` reports a forward jump by a running member, but only if it is large.",
	},
})

// rejoinWait is how long a forward jump may still be retracted, because an evicted member committed it and then
// rejoined. It covers group.initial.rebalance.delay.ms and the delay of reading from a log directory.
const rejoinWait = 10 * second

func (d *diagnosis) checkOffsetsSkipped() {
	d.addEvent(groups.OffsetsAdvancedWhileEmpty, func(e *groups.OffsetEvent, f *engine.Finding) (text findingText) {
		if isPolled(e) || d.mayFinishLastPoll(e) { // with polling, a job that runs between two polls looks the same
			f.Severity = engine.Info
		} else {
			f.Messages = measure.Exact(e.Distance)
		}
		isCanceled := slices.ContainsFunc(d.events, func(rewind groups.OffsetEvent) bool { return restores(e, &rewind) || undoes(&rewind, e) })
		if isCanceled || d.mayBeRetracted(e) || d.keptRunning(e) {
			return text
		}
		f.Confidence, text = rebalance.Likely, wording.OffsetsSkipped(d.ID, changeOf(e))
		text.Remedy = d.adviseOnReset(e)
		switch hasTakenEffect := d.knowsCommits && d.tookEffect(e) > e.Last; {
		case f.Severity == engine.Info || !hasTakenEffect:
		case !d.isRepair(e):
			f.Severity = engine.Critical
		case d.hasStopped(e):
			return d.asHistory(f, text)
		}
		return text
	})
}

// timeToPage is how long a service is stalled before it pages with the default notify.for.
const timeToPage = stallWarning + 2*minute

// isRepair reports whether a forward reset is probably an operator's response to a poison pill or an outage.
func (d *diagnosis) isRepair(e *groups.OffsetEvent) bool {
	return e.Distance <= e.Changes || slices.ContainsFunc(d.incidents.Of(d.ID), func(i *incident.Incident) bool {
		// The stop that a reset requires is critical too, if it takes long enough.
		wasReported := i.AlertKind != "" || i.Start <= e.First-timeToPage
		wasOpen := i.Start <= e.First && (i.IsOpen() || i.End >= e.First-deploymentTime)
		return wasOpen && wasReported && i.Peak.Severity == string(engine.Critical) && !incident.IsLoss(i.Problem)
	})
}

// mayBeRetracted reports whether it is too early to tell a forward reset from the last commit of an evicted member.
func (d *diagnosis) mayBeRetracted(e *groups.OffsetEvent) bool {
	followsLog := !d.Offline && !isPolled(e)
	return followsLog && len(d.Members) == 0 && max(d.Now-e.Last, e.Last-d.Now) < rejoinWait
}

// keptRunning reports whether a member that left before the jump has returned with the same member ID. A KIP-848 client
// keeps its ID for as long as it runs (KIP-1082), so the application was not stopped for a reset.
func (d *diagnosis) keptRunning(e *groups.OffsetEvent) bool {
	emptied := slices.IndexFunc(d.rebalances, func(r *rebalance.Rebalance) bool { return r.Epoch == e.Epoch })
	if emptied < 1 { // the list is newest first
		return false
	}
	return slices.ContainsFunc(d.rebalances[emptied].Members, func(left rebalance.Member) bool {
		return slices.ContainsFunc(d.rebalances[emptied-1].Members, func(m rebalance.Member) bool { return m.MemberID == left.MemberID })
	})
}

// defaultPollRecords is the default of max.poll.records.
const defaultPollRecords = 500

// mayFinishLastPoll reports whether a jump may be the commit of a member that had exceeded its poll interval. Such a member leaves
// while its handler keeps running (KIP-62), and Kafka accepts a commit without a generation while the group is empty. Some clients
// do not send their poll interval, so repeated departures count too.
func (d *diagnosis) mayFinishLastPoll(e *groups.OffsetEvent) bool {
	return e.Distance <= defaultPollRecords && d.wasLastMemberEvicted(e)
}

// mayBeLateCommit reports whether a change in an empty group may come from evicted members, instead of a reset. Each finishes one
// poll, and commits it over whatever its successors have consumed in the meantime.
func (d *diagnosis) mayBeLateCommit(e *groups.OffsetEvent) bool {
	if e.HadMembers || isPolled(e) {
		return false
	}
	wasEvicted, before := d.wasLastMemberEvicted(e), period{From: e.First - stormWindow, Until: e.First}
	for _, left := range rebalance.Departures(d.rebalances) {
		wasEvicted = wasEvicted || before.Has(left.At) && polledLate(left)
	}
	isSmall := e.Distance <= defaultPollRecords*e.Changes || e.Kind == groups.OffsetsRewound && d.isWithinTraffic(e, maxQueued)
	return wasEvicted && isSmall || d.keptRunning(e)
}

func polledLate(left departure.Departure) bool {
	return left.Stall() == departure.PollTimeout || left.Tied
}

// wasLastMemberEvicted reports whether the client that left last before an event had exceeded its poll interval, or kept leaving.
func (d *diagnosis) wasLastMemberEvicted(e *groups.OffsetEvent) bool {
	var own []departure.Departure // of the client that left last
	for _, left := range rebalance.Departures(d.rebalances) {
		if left.At < e.First-stormWindow {
			break
		}
		if left.At <= e.First && (own == nil || departure.Client(left.Member) == departure.Client(own[0].Member)) {
			own = append(own, left)
		}
	}
	// Several members can share a client ID and a host, so only a client that rejoined has left repeatedly.
	keptLeaving := len(own) >= evictionDepartures && d.joins(departure.Client(own[0].Member), own[len(own)-1].At, own[0].At) >= evictionDepartures-1
	return keptLeaving || slices.ContainsFunc(own, polledLate)
}

// joins returns how many rebalances between two times added a member of a client.
func (d *diagnosis) joins(client departure.Key, from, to int64) (n int) {
	isJoin := func(m rebalance.Member) bool { return m.Joined && departure.Client(m.Identity()) == client }
	for _, r := range d.rebalances {
		if from <= r.StartedAt && r.StartedAt <= to && slices.ContainsFunc(r.Members, isJoin) {
			n++
		}
	}
	return n
}

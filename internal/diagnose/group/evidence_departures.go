package group

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

// This file answers why members leave, and why a group keeps rebalancing.

var membersLeft = infer.NewQuestion(infer.GroupHistory, func(q *inquiry) fact {
	if len(q.recentDepartures()) == 0 {
		return infer.Refuted("No member has left the group")
	}
	return infer.Observed("Kafka writes the same records whether a member leaves or times out.")
})

var keepLeaving = infer.NewQuestion(infer.GroupHistory, func(q *inquiry) fact {
	count := len(q.recentDepartures())
	return infer.ObservedIf(count >= crashLoopDepartures, fmt.Sprintf("Members have left %d times.", count))
})

var saysMoreThanSymptom = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if q.Finding.Kind == "crashLoop" {
		return infer.Refuted("That is the symptom, whatever ends the members")
	}
	return fact{}
})

// mayLeaveFor returns the question whether any departure can have had a reason. Only the broker's log excludes one.
func mayLeaveFor(reasons departure.Reasons) *question {
	return infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
		if q.logShowsOnly(^reasons) {
			return infer.Refuted("The broker's log shows another reason for each departure")
		}
		return infer.Observed("")
	})
}

var (
	mayExpire   = mayLeaveFor(departure.SessionTimeout)
	mayPollLate = mayLeaveFor(^departure.Left) // a member that is too slow may be removed by any timer
)

const tiedTimeouts = "The last departure matches both the session timeout and the poll interval"

const adviseOnLatePolls = "Take a thread dump if the process is still running. If it is only slow, poll fewer messages at a time, or " +
	"raise max.poll.interval.ms."

var pollsLate = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	found, remedy := q.timeouts(departure.PollTimeout), q.slowRemedy(q.Onset.From)
	if len(found) == 0 {
		return infer.HintedIf(remedy.Do != "" || q.lastDeparture().Tied, cmp.Or(remedy.Evidence, tiedTimeouts)+".")
	}
	return infer.Recorded("the application does not poll within its limit of "+humanize.Millis(found[0].Timeout(departure.PollTimeout)),
		"The timing of "+humanize.Count(len(found), "departure")+" matches that limit.").
		FixedBy(cmp.Or(remedy.Do, adviseOnLatePolls))
})

var latePollsLogged = infer.NewQuestion(infer.BrokerLog, func(q *inquiry) fact {
	f := q.Ask(pollsLate)
	f.Text = "The broker's log confirms that for each departure."
	if !q.logShowsOnly(departure.PollTimeout) {
		return fact{}
	}
	return f
})

var sessionsExpire = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	found := q.timeouts(departure.SessionTimeout)
	if len(found) < evictionTimeouts {
		return infer.HintedIf(q.lastDeparture().Tied, tiedTimeouts+".")
	}
	return infer.Recorded("its members' heartbeats do not arrive within the session timeout of "+humanize.Millis(found[0].
		Timeout(departure.SessionTimeout)),
		humanize.Count(len(found), "departure")+" match that timeout.").
		FixedBy(cmp.Or(q.slowRemedy(q.Onset.From).Do, "Check whether the process is being killed, or is blocked by garbage "+
			"collection, a busy event loop or the network. If such pauses are expected, raise "+q.sessionSetting()+"."))
})

var normalLeavesLogged = infer.NewQuestion(infer.BrokerLog, func(q *inquiry) fact {
	if q.Symptom != rebalancing || !q.logShowsOnly(departure.Left) {
		return fact{}
	}
	return infer.Recorded("its members keep closing their consumers and joining again", "The broker's log shows that each of them left normally.")
})

// classicHeartbeat is the default heartbeat.interval.ms of Java and librdkafka. Members learn of a rebalance with a heartbeat,
// and the coordinator removes those that have not rejoined within the rebalance timeout (KIP-62).
const classicHeartbeat = 3 * second

func cannotRejoinInTime(d departure.Departure) bool {
	return d.Classic && 0 < d.RebalanceTimeout && d.RebalanceTimeout < classicHeartbeat
}

var evictEachOther = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	all := q.recentDepartures()
	isOneClient := engine.Every(all, func(d departure.Departure) bool { return departure.Client(d.Member) == departure.Client(all[0].Member) })
	// The coordinator applies the longest timeout of all members.
	waitsLonger := slices.ContainsFunc(q.Members, func(m *groups.Member) bool { return m.RebalanceTimeoutMs >= classicHeartbeat })
	isTooShort := engine.Every(all, cannotRejoinInTime) && !waitsLonger
	if !isTooShort || len(all) < crashLoopDepartures || isOneClient || q.Symptom == cannotJoin {
		return infer.HintedIf(isTooShort, "The rebalance timeout is shorter than the default heartbeat interval.")
	}
	return infer.Recorded("its rebalance timeout of "+humanize.Millis(all[0].RebalanceTimeout)+" is too short for the members to rejoin",
		"Members learn of a rebalance with their next heartbeat, so each join evicts the others.")
})

var rebalancesRecur = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact { return infer.ObservedIf(q.Finding.Kind == RebalanceStorm, "") })

var subscriptionsChange = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	found, total := q.mostRebalances(rebalance.Metadata, rebalance.SubscriptionChanged, rebalance.RegexChanged, rebalance.RegexResolved)
	if found == nil {
		return fact{}
	}
	f := infer.Recorded("its topics or subscriptions keep changing",
		fmt.Sprintf("That caused %d of %d rebalances, most recently because %s.", len(found), total, humanize.Escape(found[0].Causes[0].Summary)))
	if kind := found[0].Kind(); kind == rebalance.Metadata || kind == rebalance.RegexResolved {
		return f.At(inCluster)
	}
	return f
})

var membersRejoin = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	found, total := q.mostRebalances(rebalance.ClassicRebalance)
	if found == nil || q.Polled {
		return fact{}
	}
	return infer.Recorded("a running member keeps joining again",
		fmt.Sprintf("The members and their subscriptions stayed the same in %d of %d rebalances.", len(found), total))
})

// mostRebalances returns the rebalances of a storm that have one of the given causes, newest first, if they are the majority.
func (q *inquiry) mostRebalances(kinds ...rebalance.Kind) (found []*rebalance.Rebalance, total int) {
	for _, r := range q.rebalances {
		if q.Finding.Kind == RebalanceStorm && r.StartedAt >= q.Finding.Since && r.Continues == 0 && r.Kind() != rebalance.FollowUp {
			if total++; slices.Contains(kinds, r.Kind()) {
				found = append(found, r)
			}
		}
	}
	if 2*len(found) <= total {
		return nil, total
	}
	return found, total
}

// recentDepartures returns the departures since the problem began, newest first, narrowed by the broker's log.
func (q *inquiry) recentDepartures() []departure.Departure {
	if q.departed != nil || q.Onset.From == 0 {
		return q.departed
	}
	since := q.Onset.From
	for _, p := range q.affected { // a member that drops out may still commit now and then, so the problem is as old as the backlog
		since = min(since, max(q.Now-p.Age.Least, q.Onset.From-stormWindow))
	}
	q.departed = []departure.Departure{}
	for _, left := range rebalance.Departures(rebalance.WithLog(q.rebalances, q.surroundings.brokerLog.Of(q.ID))) {
		if left.At < since {
			break
		}
		q.departed = append(q.departed, left)
	}
	return q.departed
}

// lastDeparture returns the zero value if no member has left since the problem began.
func (q *inquiry) lastDeparture() (last departure.Departure) {
	if all := q.recentDepartures(); len(all) > 0 {
		last = all[0]
	}
	return last
}

// logShowsOnly reports whether the broker's log accounts for every departure, and allows no other than the given reasons.
func (q *inquiry) logShowsOnly(reasons departure.Reasons) bool {
	return engine.Every(q.recentDepartures(), func(d departure.Departure) bool { return d.IsLogged && !d.Possible.Has(^reasons) })
}

// timeouts returns the departures whose timing matches a timeout, if they are the majority.
func (q *inquiry) timeouts(reason departure.Reasons) (found []departure.Departure) {
	for _, left := range q.recentDepartures() {
		matches := left.Stall() == reason || reason == departure.PollTimeout && q.followsPollInterval(&left)
		isImpossible := reason == departure.PollTimeout && left.NoPollInterval && q.becameEmptyAt(left.At)
		if matches && !isImpossible && !left.Likely.Has(departure.Failover) && !cannotRejoinInTime(left) {
			found = append(found, left)
		}
	}
	if 2*len(found) <= len(q.recentDepartures()) {
		return nil
	}
	return found
}

// becameEmptyAt reports whether the last members left at the given time. A slow client without a poll interval is removed only by a
// rebalance that waits for it, which another member must have started.
func (q *inquiry) becameEmptyAt(at int64) bool {
	return slices.ContainsFunc(q.rebalances, func(r *rebalance.Rebalance) bool {
		return r.StartedAt == at && engine.Every(r.Members, func(m rebalance.Member) bool { return m.Left })
	})
}

// followsPollInterval reports whether a member left one poll interval after its partitions had stalled. Package departure assumes
// the default commit interval, whereas a member that commits rarely may poll for a whole interval after its last commit.
func (q *inquiry) followsPollInterval(left *departure.Departure) bool {
	return left.Stall() == 0 && !left.Tied && left.Possible.Has(departure.PollTimeout) && slices.ContainsFunc(q.affected, func(p partition) bool {
		usual := int64(q.baseline.Rhythm(p.Topic).Usual)
		isDistinct := p.State == lag.Stalled && 2*usual < left.RebalanceTimeout // otherwise most departures would match
		return isDistinct && period{From: p.CommittedAt, Until: p.CommittedAt + usual}.Has(left.At-left.RebalanceTimeout)
	})
}

package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"slices"
)

// This file answers what a comparison points to. A question is true if the comparison fits only one cause. Otherwise, the cause that
// fits best is a hint, and the others are plausible.

const (
	doNotSkip        = "Do not skip messages."
	ownersFailAtOnce = "Each owner fails as soon as it starts"
)

// clusterServes is true if the cluster cannot be what has stopped the partitions.
var clusterServes = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	isWell := q.firstNot(infer.False, append(questions{mayAwaitTransaction}, clusterIsWell...)) == nil
	// A member that joins or sends heartbeats reaches the coordinator, so a stall on that broker is not due to the network.
	isReached := slices.ContainsFunc(q.compared().first, func(p partition) bool {
		return q.fetchesFromLeader(p) || p.leader == q.Coordinator && !mayUseFollower(p)
	})
	return infer.ObservedIf(isWell && isReached && q.hasIntactBacklog() && q.Ask(isReadable).Is == infer.True, "")
})

// hasIntactBacklog reports whether messages are known to wait at the stalled offsets, and none is known to be corrupt.
func (q *inquiry) hasIntactBacklog() bool {
	return engine.Every(q.compared().first, func(p partition) bool {
		return p.State == lag.Stalled && p.OutOfRangeSince == 0 && !hasCorruptBatch(p)
	})
}

// failsAtMessage is true if the failure follows a partition from member to member, while new members process the same topic elsewhere.
// That excludes the release, the dependencies, and every fault of the cluster that affects a whole topic.
var failsAtMessage = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	c := q.compared()
	if len(c.successors) == 0 || !c.newMemberAdvanced() || len(engine.Distinct(c.first, topicOf)) > 1 {
		return fact{}
	}
	spared := slices.DeleteFunc(slices.Clone(c.spared), func(p *lag.PartitionLag) bool {
		return p.Topic != c.first[0].Topic || p.CommittedAt <= c.successors[0].until
	})
	message := "the message at or just after " + offsetsOf(c.first)
	if len(c.first) > 1 {
		message = "a message in " + engine.SomePartitions(partitionsOf(c.first))
	}
	var f fact
	switch {
	case len(spared) == 0:
		return f
	case q.isShortLived():
		f = infer.Recorded(message+" stops each consumer (a poison pill)", "")
	case q.outlastsRestart():
		f = infer.Recorded(message+" cannot be processed (a poison pill)", "")
	default:
		return f
	}
	// Partitions with one leader arrive in one fetch response, so a message can hold up all of them. So can that leader.
	mayBeLeader := len(c.first) > 1 && !q.sharesLeader(spared)
	// A few partitions may just avoid the failing code, and a Kafka Streams task takes its state along to each owner.
	mayBeHandler := len(c.first) > len(c.spared) || q.isStreams()
	if mayBeLeader || mayBeHandler || !q.hasIntactBacklog() {
		return fact{IsHint: true}
	}
	return f.FixedBy("Fix the handler. Use a dead letter topic only if the message itself is at fault.").With(q.showMessages())
})

// sharesLeader reports whether any of some partitions has the same leader as one that stopped first.
func (q *inquiry) sharesLeader(others []*lag.PartitionLag) bool {
	leaders := engine.Distinct(q.compared().first, leaderID)
	return slices.ContainsFunc(others, func(p *lag.PartitionLag) bool { return slices.Contains(leaders, leaderOf(q.Topics, p.Partition)) })
}

// outlastsRestart reports whether a single partition stopped under one member, and stays stalled under a new member that consumes
// others. A restart ends a pause, and a fault in the client's state.
func (q *inquiry) outlastsRestart() bool {
	c := q.compared()
	isAlone := len(q.affected) == 1 && q.affected[0].owner != nil && q.hasHealthySibling(q.affected[0])
	if !isAlone || c.onset != underOldMembers || q.isStreams() {
		return false
	}
	return q.joinedAt(q.affected[0].owner.ID) > c.stoppedAt && q.Ask(clusterServes).Is == infer.True
}

// oneMessageFits says whether a single message can have caused the stall.
var oneMessageFits = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	switch c := q.compared(); {
	case !c.isTotal():
	case c.stoppedBeforeHandover():
		return infer.Refuted("Several members stopped together, which one message cannot cause")
	case c.failsDifferently():
		return infer.Refuted("The new members fail in another way than the old ones did")
	case q.wasDeployed():
		return infer.Refuted("All partitions stopped when the members were replaced")
	}
	return q.Ask(stopsAtMessage)
})

// failsEverywhere reports whether the whole group stopped together, and its owners keep failing without being slow.
func (c *comparison) failsEverywhere() bool {
	return c.isTotal() && c.isLooping() && !c.attemptsAll(tenure.endsWithPollInterval)
}

// releaseFits is true if the old members were replaced on purpose, and none of the new members works.
var releaseFits = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	c := q.compared()
	if !c.failsEverywhere() || c.onset != withDeparture && c.onset != beforeExpiry {
		return fact{IsPlausible: c.failsEverywhere() && c.mayHaveShutDown()}
	}
	if q.wasDeployed() && q.Ask(clusterServes).Is == infer.True {
		// A node drain replaces members in the same way as a release.
		return infer.Recorded("the deployment "+engine.Ago(c.stoppedAt)+" is faulty", "").
			FixedBy("If it was a release, roll it back. Otherwise, find out why the new members exit. " + doNotSkip)
	}
	isNoCrash := c.stoppedBeforeHandover() || c.failsDifferently() || c.ranContinuously() && q.leftCaughtUp(likelyAge)
	fitsBest := c.onset == withDeparture && isNoCrash || q.wasDeployed() || c.hasNewClientIDs()
	return fact{IsHint: fitsBest && c.wasReplaced(), IsPlausible: true}.
		CheckedBy("If a deployment began then, roll it back. Otherwise, find out why the process exits. " + doNotSkip)
})

// wasDeployed reports whether the members were replaced on purpose when the partitions stopped. A supervisor that restarts a crashed
// process leaves similar records, but only after the process has failed on a message, and on the same host.
func (q *inquiry) wasDeployed() bool {
	c := q.compared()
	if !c.wasReplaced() {
		return false
	}
	wasShutDown := c.onset == withDeparture && c.ranContinuously() && q.leftCaughtUp(greatestAge)
	// One message can get its consumer evicted, which also moves that consumer to another host.
	mayBeEvicted := c.onset == beforeExpiry && !c.stoppedBeforeHandover()
	return wasShutDown || c.overlaps() || c.hasNewHosts() && !mayBeEvicted
}

func likelyAge(p partition) int64 { return p.Age.Likely }

func greatestAge(p partition) int64 { return p.Age.Most }

// leftCaughtUp reports whether every waiting message was written after the old members had left, so that none can have ended them.
func (q *inquiry) leftCaughtUp(ageOf func(partition) int64) bool {
	var lastLeft int64
	for _, t := range q.compared().incumbents {
		lastLeft = max(lastLeft, t.until)
	}
	return engine.Every(q.compared().first, func(p partition) bool {
		return p.State == lag.Stalled && ageOf(p) != lag.None && q.lag.At-ageOf(p) > lastLeft
	})
}

// allBlocked is true if several members that had not changed stopped together, and are still running.
var allBlocked = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	c := q.compared()
	isSteady := len(c.successors) == 0 && c.onset == underOldMembers && q.hasSteadyMembers()
	hasHabit := engine.Every(c.first, func(p partition) bool { return q.baseline.Rhythm(p.Topic).Usual > 0 })
	isBlocked := c.isTotal() && c.stoppedBeforeHandover() && isSteady && hasHabit
	return infer.ObservedIf(isBlocked && q.Ask(clusterServes).Is == infer.True, "")
})

// sharedFaultFits is true if members that had not changed stopped in all partitions, and one message cannot account for that.
var sharedFaultFits = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	c := q.compared()
	f := infer.Recorded("a dependency has failed, or the message format has changed", "")
	f.RefinedTitle = "a failed dependency"
	if q.Ask(allBlocked).Is == infer.True && q.connector() == "" {
		if mayShareProcess := len(engine.Distinct(c.first, hostOf)) == 1; mayShareProcess {
			return infer.Recorded("something that the members share has failed, such as a dependency or their process", "").
				FixedBy("Check the systems that the application calls, and take a thread dump. " + doNotSkip)
		}
		return f.FixedBy("Check the systems that the application calls. " + doNotSkip)
	}
	if !c.failsEverywhere() {
		return fact{}
	}
	f = f.FixedBy(q.stepAtExit() + " " + doNotSkip)
	mayHaveRunOn := c.onset == underOldMembers || c.onset == beforeExpiry
	fitsBest := mayHaveRunOn && (c.stoppedBeforeHandover() || c.failsDifferently()) && !q.wasDeployed() && !c.hasNewHosts()
	// A single old member may have met one message.
	ranOn := c.onset == underOldMembers && c.stoppedBeforeHandover() && !c.mayHaveShutDown()
	if fitsBest && ranOn && q.Ask(clusterServes).Is == infer.True {
		return f
	}
	return fact{IsHint: fitsBest, IsPlausible: true, RefinedTitle: f.RefinedTitle, RefinedCheck: f.RefinedFix}
})

// sinkBlockedEverywhere needs the connector's status, because a paused connector looks the same.
var sinkBlockedEverywhere = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if q.connector() == "" || q.Ask(lacksConnectorStatus).Fits() || q.Ask(allBlocked).Is != infer.True {
		return fact{}
	}
	return infer.Recorded("its tasks cannot write to their destination", "")
})

// attemptsReachPollInterval is true if each owner has lasted as long as its poll interval, and that is not also its session timeout.
var attemptsReachPollInterval = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	c := q.compared()
	switch {
	case c.attemptsAll(func(t tenure) bool { return t.left.NoPollInterval && t.endsWithRebalanceTimeout() }):
		return fact{IsPlausible: true, RefinedTitle: "processing that outlasts a timeout"}.
			CheckedBy("Check how long the handler takes, and which timeout in the application ends it.")
	case !c.attemptsAll(tenure.endsWithPollInterval):
		return fact{IsPlausible: c.attemptsAll(tenure.endsWithRebalanceTimeout)}
	case c.isTied():
		return infer.Hinted("").CheckedBy("Check whether the process restarts with each attempt. If it keeps running, take a thread dump.")
	case c.attemptsAll(tenure.endsAtOnce): // a crash would take as long
		return infer.Hinted("")
	}
	limit := humanize.Millis(c.failed[len(c.failed)-1].left.RebalanceTimeout)
	return infer.Recorded("the application does not poll within its limit of "+limit, "").FixedBy(adviseOnLatePolls)
})

var mayOutlastPollInterval = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	isTooSoon := q.compared().attemptsAll(tenure.endsBeforePollInterval) && (q.isShortLived() || !q.mayMissHeartbeats())
	if isTooSoon && q.Ask(latePollsReported).Clause == "" {
		return infer.Refuted("The owners left too soon to have exceeded their poll interval")
	}
	return infer.Observed("")
})

// stayFitsPollInterval is false if the old owners left within their poll interval of the oldest waiting message. A member that works
// through a backlog may have polled long before its last commit, but one that keeps up has not.
var stayFitsPollInterval = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	c := q.compared()
	waitingFrom := c.stoppedAt
	for _, p := range c.first {
		if p.State != lag.Stalled || p.Age.Likely == lag.None {
			return fact{}
		}
		waitingFrom = min(waitingFrom, q.lag.At-p.Age.Likely)
	}
	leftTooSoon := len(c.incumbents) > 0 && engine.Every(c.incumbents, func(t tenure) bool {
		t.from = waitingFrom - c.slack
		return t.isFatal && t.endsBeforePollInterval()
	})
	if leftTooSoon && len(c.failed) == 0 && !q.mayMissHeartbeats() {
		return infer.Refuted("The owners left too soon after the stop to have exceeded their poll interval")
	}
	return fact{}
})

// standsAlone reports whether some partitions are all that has stalled, and their owners have not changed since.
func (q *inquiry) standsAlone(set []partition) bool {
	c := q.compared()
	isAll := len(set) == len(q.affected) && len(set) == len(c.first)
	return isAll && len(c.successors) == 0 && q.Symptom == stalled && q.Ask(clusterServes).Is == infer.True
}

// memberStoppedAlone is true if several partitions have stopped, and only their owner sets them apart.
var memberStoppedAlone = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if q.compared().isTied() {
		return fact{IsHint: true, RefinedTitle: "a process that dies just after joining"}
	}
	set := isolate(q, ownerID)
	if len(ownersOf(set)) != 1 || !q.Ask(membersFellSilent).IsHint || !q.standsAlone(set) {
		return fact{}
	}
	return infer.Recorded(namesOf(ownersOf(set))+" is dead, blocked or paused", "All of its partitions stopped together, and other members advance.").
		FixedBy("If that member is running, take a thread dump, and restart it if it is blocked.")
})

var hostStoppedAlone = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	set := isolate(q, hostOf)
	if len(engine.Distinct(set, hostOf)) != 1 || len(ownersOf(set)) < 2 || !q.standsAlone(set) {
		return fact{}
	}
	return infer.Recorded("the members on host "+humanize.Host(hostOf(set[0]))+" share a fault",
		"They stopped together, and members elsewhere advance.")
})

// topicStoppedAlone needs several partitions, because one message stops only its own partition, or else all partitions of its member.
var topicStoppedAlone = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	set := isolate(q, topicOf)
	isOneTopic := len(set) > 1 && len(engine.Distinct(set, topicOf)) == 1
	if !isOneTopic || !engine.Every(set, q.fetchesFromLeader) || q.isStreams() || !q.standsAlone(set) {
		return fact{}
	}
	return infer.Recorded("the application has paused "+humanize.Name(set[0].Topic)+", or is blocked on it",
		"All of its partitions stopped together, and the same members consume other topics.")
})

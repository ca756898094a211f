// Package episode groups a consumer group's rebalances into episodes: the steps of one cooperative rebalance, or the
// rebalances of a deployment. It sees each rebalance only as a Step, so it does not depend on package rebalance.
//
// Times are Unix milliseconds, and durations are milliseconds.
package episode

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance/internal/turnover"
)

// Step holds the facts about one rebalance that determine which episode it belongs to.
type Step struct {
	Type groups.Type
	// ProtocolType is the protocol type of a classic group, such as "consumer" or "connect".
	ProtocolType string
	// StartedAt and CompletedAt are record timestamps. CompletedAt is 0 if the rebalance has not completed.
	StartedAt, CompletedAt int64
	// FollowsUp is set if the rebalance is the next phase of the preceding rebalance, or its direct consequence.
	FollowsUp bool
	// MembershipOnly is set if the rebalance was caused only by members joining or leaving.
	MembershipOnly bool
	// EmptiesGroup is set if the rebalance removed the group's last members.
	EmptiesGroup bool
	// WritesFailed is set if the coordinator logged around that time that it could not store the group's records.
	WritesFailed bool
	Joined       []turnover.Member
	Left         []turnover.Leaver
}

// Episode is a run of consecutive steps that a user would regard as a single event.
type Episode struct {
	// First and End delimit the episode's steps in the input of Split. End is exclusive and greater than First.
	First, End int
	// Members holds the history of every member that joined or left during the episode.
	Members turnover.Members
	turnover.Counts
	// MayHaveRun is set if the members that came back may have kept running and dropped out of the group for another reason.
	MayHaveRun bool
	// Why describes the membership changes if they explain the episode better than its first cause does, and is empty
	// otherwise. The description is an inference, because no record says why a member left.
	Why string
	// LongestRestart is positive if static membership would have avoided the episode, given a session timeout above it.
	LongestRestart int64
	// Advice is harmless and relevant under every explanation of the episode, or empty.
	Advice string
	// CoordinatorFault is set if a member timed out after a coordinator change, or if the coordinator's writes failed. Client
	// settings fix neither.
	CoordinatorFault bool
	// Idle is how long the group was empty during the episode.
	Idle int64

	steps   []Step           // the input of Split from First to End
	tracker turnover.Tracker // builds Members
}

const (
	// deploymentWindow is the longest gap between membership changes of the same deployment. Containers take time to
	// start, and coordinators take time to notice that a member is gone.
	deploymentWindow = 2 * 60_000
	// fewMembers is the minimum number of joining or leaving members for which a change is described as the group
	// growing or shrinking, rather than member by member.
	fewMembers = 3
)

// Split partitions steps into episodes. Both the input and the result are ordered oldest first.
func Split(steps []Step) (all []Episode) {
	for _, e := range merge(steps, 0, len(steps), (*Episode).isDeployedWith) {
		if e.Members.AnyReturned() || e.Joined+e.Left >= fewMembers {
			all = append(all, e)
			continue
		}
		// A few joins and departures are not a deployment, so only follow-up rebalances stay together.
		all = append(all, merge(steps, e.First, e.End, func(_ *Episode, s *Step) bool { return s.FollowsUp })...)
	}
	return all
}

// merge groups steps[first:end] into episodes. extends reports whether a step belongs to the episode that precedes it.
func merge(steps []Step, first, end int, extends func(*Episode, *Step) bool) (all []Episode) {
	for i := first; i < end; i++ {
		if i == first || !extends(&all[len(all)-1], &steps[i]) {
			all = append(all, Episode{First: i})
		}
		e := &all[len(all)-1]
		e.End, e.steps = i+1, steps[e.First:i+1]
		e.trackMembers(&steps[i])
	}
	for i := range all {
		all[i].summarize()
	}
	return all
}

// isDeployedWith reports whether step s may be part of the same application deployment as the episode. If s removes a
// member that first joined during the episode, s is a separate event: the group scaled up and is now losing members.
// The exception is a step that also readmits an absent member, as when members take turns timing out.
func (e *Episode) isDeployedWith(s *Step) bool {
	last := &e.steps[len(e.steps)-1]
	changesMembers := s.MembershipOnly && e.steps[0].MembershipOnly && canMigrate(last.Type, s.Type)
	soon := s.StartedAt-max(last.StartedAt, last.CompletedAt) <= deploymentWindow
	losesNewcomer := slices.ContainsFunc(s.Left, func(l turnover.Leaver) bool { return e.tracker.IsNewcomer(l.Member.ID) })
	scalesBackDown := losesNewcomer && !slices.ContainsFunc(s.Joined, e.tracker.IsAbsent)
	sameDeployment := changesMembers && soon && !scalesBackDown
	return s.FollowsUp || sameDeployment
}

// canMigrate reports whether a group can have both types during one deployment: the types are equal, or are classic
// and consumer.
func canMigrate(from, to groups.Type) bool {
	consumers := []groups.Type{groups.Classic, groups.Consumer}
	return from == to || slices.Contains(consumers, from) && slices.Contains(consumers, to)
}

// trackMembers records the members that joined or left in step s.
func (e *Episode) trackMembers(s *Step) {
	for i := range s.Left {
		e.CoordinatorFault = e.CoordinatorFault || s.Left[i].Likely.Has(departure.Failover)
		e.tracker.Leave(&s.Left[i])
	}
	e.CoordinatorFault = e.CoordinatorFault || s.WritesFailed
	e.tracker.Join(s.StartedAt, s.Joined...)
}

// summarize derives the counts, the description and the advice from the episode's steps and members.
func (e *Episode) summarize() {
	e.Members = e.tracker.Members
	for i := 1; i < len(e.steps); i++ {
		if previous, s := &e.steps[i-1], &e.steps[i]; previous.EmptiesGroup {
			e.Idle += max(s.CompletedAt, s.StartedAt) - previous.StartedAt
		}
	}
	e.Members.PairReplacements()
	e.Counts = e.Members.Count()
	outages, mayHaveRun := e.Members.Outages()
	e.MayHaveRun = mayHaveRun || e.NewThreads > 0
	e.Why = e.describe(outages)
	if !e.CoordinatorFault && e.NewThreads == 0 {
		e.advise()
	}
}

// describe returns Episode.Why. outages holds the possible reasons why members were absent.
func (e *Episode) describe(outages wording.AbsenceReasons) string {
	first := &e.steps[0]
	singleChange := len(e.steps) == 1 && first.MembershipOnly
	hasFailover := slices.ContainsFunc(first.Left, func(l turnover.Leaver) bool { return l.Likely.Has(departure.Failover) })
	switch {
	case e.NewThreads > 0:
		return wording.ThreadsReplaced(e.NewThreads)
	case e.MayHaveRun && slices.ContainsFunc(e.steps, func(s Step) bool { return s.WritesFailed && len(s.Left) > 0 }):
		return wording.BriefWritesFailed
	case len(e.Members) == 1 && e.Members[0].Returns > 0:
		return wording.MemberWasAbsent(wording.MemberInBrief(e.Members[0].Member.GroupMember), e.Members[0].Absence())
	case e.MayHaveRun && outages.MayHaveRun():
		return wording.MembersWereAbsent(outages)
	case singleChange && len(first.Left) == 1 && first.Left[0].Likely.Has(departure.JoinTimeout):
		joined, _ := e.Members.JoinedAndLeft()
		blocker := &first.Left[0].Member
		return wording.BlockedJoin(joined, blocker.GroupMember, blocker.Poll.Ms)
	case singleChange && e.Joined+e.Left > 1 && !hasFailover:
		return wording.JoinedAndLeft(e.Members.JoinedAndLeft())
	}
	return ""
}

// advise sets LongestRestart and Advice.
func (e *Episode) advise() {
	if e.mayUseStaticMembership() && !e.MayHaveRun {
		e.LongestRestart = e.Members.LongestCleanRestart()
	}
	// Each member's own session timeout must cover the restart. Only classic members have one on record.
	isTooShort := func(h turnover.History) bool {
		return h.LongestAway >= cmp.Or(int64(h.Member.SessionMs), brokerconfig.DefaultSessionTimeout)
	}
	switch {
	case e.LongestRestart > 0 && !slices.ContainsFunc(e.Members, isTooShort):
		e.Advice = wording.AdviseStaticMembership(e.Members.Libraries().Describe(clients.InstanceID), e.LongestRestart)
	case len(e.Members) == 1 && e.Members[0].Returns > 0:
		if h := &e.Members[0]; h.Absence().WaitedForPredecessor() && h.Member.InstanceID == "" {
			e.Advice = cmp.Or(h.Member.Libraries.LeaveOnShutdown(e.steps[0].Type == groups.Classic), wording.AdviseLeavingOnShutdown)
		}
	}
}

// mayUseStaticMembership reports whether the group supports static membership. Share groups and Kafka Connect do not, nor do
// streams groups before Kafka 4.4. A single member that rejoins a classic group has not necessarily restarted.
func (e *Episode) mayUseStaticMembership() bool {
	s := &e.steps[0]
	isEligible := s.Type == groups.Consumer || s.ProtocolType == "consumer" && len(e.Members) > 1
	return isEligible && e.Members.Libraries().Supports(clients.InstanceID)
}

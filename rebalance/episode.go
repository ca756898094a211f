package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/clients"
	"github.com/kraftside/kraftside/rebalance/internal/episode"
	"github.com/kraftside/kraftside/rebalance/internal/turnover"
)

// Episode is a sequence of one group's rebalances that a user would regard as a single event: the steps of one
// rebalance, or the rebalances of a deployment. It contains at least one rebalance.
type Episode struct {
	Rebalances []*Rebalance // oldest first
	// Why is a plain-language description of who or what caused the episode, or empty if that is unknown. Confidence
	// applies to Why.
	Why        string
	Confidence Confidence
	// Restarted, Joined and Left count distinct members. MayHaveRun is set if the members counted in Restarted may have
	// kept running and dropped out of the group for another reason.
	Restarted, Joined, Left int
	MayHaveRun              bool
	// Advice says how to make a similar episode cheaper. It is empty if nothing is proven to help.
	Advice string
	// Idle is how long the group was empty during the episode, in milliseconds.
	Idle int64

	_ struct{} // requires keyed literals, so that fields can be added
}

// Episodes partitions a group's rebalances into episodes. Both the input and the result are ordered newest first.
func Episodes(list []*Rebalance) (all []Episode) {
	past := slices.Clone(list)
	slices.Reverse(past)
	for _, found := range slices.Backward(splitEpisodes(past, clients.Unknown)) {
		e := Episode{
			Rebalances: slices.Clip(past[found.First:found.End]), Why: found.Why, Advice: found.Advice, Idle: found.Idle,
			Restarted: found.Restarted, Joined: found.Joined, Left: found.Left, MayHaveRun: found.MayHaveRun,
		}
		if e.Rebalances[0].Polled != nil {
			e.summarizePolled()
		}
		switch first := e.Rebalances[0]; {
		case e.Why != "":
			e.Confidence = Likely
		case first.Explained():
			e.Why, e.Confidence = e.firstCause(list), first.Causes[0].Confidence
		}
		all = append(all, e)
	}
	return all
}

// splitEpisodes returns the episodes of the given rebalances. Both the input and the result are ordered oldest first.
// libraries holds the client libraries that the group may use.
func splitEpisodes(past []*Rebalance, libraries clients.Set) []episode.Episode {
	timeouts := make(map[departureKey]*Pause)
	for _, r := range past {
		for i := range r.Pauses {
			if p := &r.Pauses[i]; p.Timeout > 0 {
				timeouts[departureKey{p.Member, p.Epoch}] = p
			}
		}
	}
	steps := make([]episode.Step, len(past))
	var previous *Rebalance
	for i, r := range past {
		steps[i], previous = r.step(previous, libraries, timeouts), r
	}
	return episode.Split(steps)
}

// departureKey identifies a member's departure by the member ID and the epoch that removed it.
type departureKey struct {
	member string
	epoch  int32
}

// step returns the facts that determine the rebalance's episode. previous is the preceding rebalance, or nil. timeouts
// holds the pauses of the members that timed out.
func (r *Rebalance) step(previous *Rebalance, libraries clients.Set, timeouts map[departureKey]*Pause) episode.Step {
	s := episode.Step{
		Type: r.Type, ProtocolType: r.ProtocolType, StartedAt: r.StartedAt, CompletedAt: r.CompletedAt,
		FollowsUp: previous != nil && r.followsUp(previous), MembershipOnly: r.isMembershipOnly(),
		EmptiesGroup: r.emptiesGroup(),
		StartsGroup:  len(r.Members) > 0 && !slices.ContainsFunc(r.Members, func(m Member) bool { return !m.Joined }),
	}
	if r.Polled != nil {
		s.MembershipOnly, s.StartsGroup, s.EmptiesGroup = false, false, false
		return s // package episode would draw conclusions from the times of the polls
	}
	if r.RecordsMissing && r.Epoch > r.PreviousEpoch+1 {
		s.StartsGroup = false
		return s // its members may have joined or left in any of the missed epochs
	}
	for i := range r.Members {
		m := &r.Members[i]
		if m.Left {
			l := episode.Leaver{
				Member: r.withTimeouts(m, libraries), FailedToRevoke: previous != nil && r.removedForNotRevoking(m, previous),
			}
			l.BlockedJoin = r.waitedOutJoin(m)
			if p := timeouts[departureKey{m.MemberID, r.Epoch}]; p != nil && p.Reason == PauseSilent {
				l.ExpiredSessionMs = p.Timeout
			} else {
				l.PollExpired = p != nil
			}
			for i := range r.Causes {
				if c := &r.Causes[i]; c.Member == m.MemberID && c.CoordinatorChange() != "" {
					l.CoordinatorChange = c.CoordinatorChange()
				}
			}
			s.Left = append(s.Left, l)
		}
		if m.Joined {
			s.Joined = append(s.Joined, r.withTimeouts(m, libraries))
		}
	}
	return s
}

// withTimeouts describes a member of the rebalance for package turnover. group holds the client libraries that the
// group as a whole may use.
func (r *Rebalance) withTimeouts(m *Member, group clients.Set) turnover.Member {
	libraries := r.librariesOf(m).Narrow(group)
	return turnover.Member{
		GroupMember: m.Identity(), Libraries: libraries, Poll: libraries.PollLimit(m.RebalanceTimeoutMs),
		SessionMs: m.SessionTimeoutMs,
	}
}

// followsUp reports whether the rebalance is the next phase, or a direct consequence, of the previous rebalance.
func (r *Rebalance) followsUp(previous *Rebalance) bool {
	if r.Polled != nil || previous.Polled != nil {
		return r.Polled != nil && previous.Polled != nil && previous.Unfinished && r.Kind() == FollowUp
	}
	next := r.Continues == previous.Epoch || r.Epoch == previous.Epoch+1 && r.Kind() == FollowUp
	return next && r.Type == previous.Type || previous.breaksTopology() && r.emptiesGroup()
}

// breaksTopology reports whether a streams group's topics no longer match the group's topology, in which case the
// members shut down one after another.
func (r *Rebalance) breaksTopology() bool {
	return slices.ContainsFunc(r.Causes, func(c Cause) bool {
		return c.Kind == TopologyValidated && slices.Equal(c.After, []string{"-1"})
	})
}

// isMembershipOnly reports whether the rebalance was caused only by members joining or leaving.
func (r *Rebalance) isMembershipOnly() bool {
	return r.Settled && !slices.ContainsFunc(r.Causes, func(c Cause) bool {
		return !slices.Contains([]Kind{MemberJoined, MemberLeft, MemberTimedOut, FollowUp, GroupConverted}, c.Kind)
	})
}

// emptiesGroup reports whether the rebalance removed the group's last members.
func (r *Rebalance) emptiesGroup() bool {
	return len(r.Members) > 0 && !slices.ContainsFunc(r.Members, func(m Member) bool { return !m.Left })
}

// waitedOutJoin reports whether a classic rebalance waited for member m for nearly all of its rebalance timeout. The wait
// is known only from polling the coordinator. A member that had stopped would have been removed by its session timeout.
func (r *Rebalance) waitedOutJoin(m *Member) bool {
	waited, timeout := r.StartedAt-r.SeenAt, int64(m.RebalanceTimeoutMs)
	return r.Type == groups.Classic && r.SeenAt > 0 && waited > int64(m.SessionTimeoutMs)+longWait &&
		waited >= timeout-longWait && waited <= timeout+longWait
}

// removedForNotRevoking reports whether the rebalance removed member m because m blocked the previous rebalance: other
// members waited for m to revoke partitions for its entire rebalance timeout.
func (r *Rebalance) removedForNotRevoking(m *Member, previous *Rebalance) bool {
	return previous.SupersededBy == r.Epoch && m.RebalanceTimeoutMs > 0 &&
		r.StartedAt-previous.StartedAt >= int64(m.RebalanceTimeoutMs) &&
		slices.ContainsFunc(previous.Members, func(other Member) bool {
			return slices.ContainsFunc(other.WaitedFor, func(w Wait) bool { return w.MemberID == m.MemberID })
		})
}

package rebalance

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/protocol/clients"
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
	// Restarted, Joined and Left count distinct members. Restarted counts those that left and came back, except for stream
	// threads that their process replaced. MayHaveRun is set if they may have kept running and dropped out of the group for
	// another reason.
	Restarted, Joined, Left int
	MayHaveRun              bool
	// Replaced is the part of Restarted whose place a member at another address took.
	Replaced int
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
			Restarted: found.Returned, Replaced: found.Replaced, Joined: found.Joined, Left: found.Left, MayHaveRun: found.MayHaveRun,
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
	t, steps := newTimeline(past, libraries), make([]episode.Step, len(past))
	maps.DeleteFunc(t.timeouts, func(_ departureKey, p *Pause) bool { return p.hasDoubtfulTimeout() })
	for i := range past {
		steps[i] = t.step(i)
	}
	return episode.Split(steps)
}

// step returns the facts that determine the episode of past[i].
func (t *timeline) step(i int) episode.Step {
	r := t.past[i]
	s := episode.Step{
		Type: r.Type, ProtocolType: r.ProtocolType, StartedAt: r.StartedAt, CompletedAt: r.CompletedAt,
		FollowsUp: i > 0 && r.followsUp(t.past[i-1]), WritesFailed: r.writesFailed,
	}
	if r.Polled == nil { // otherwise package episode would draw conclusions from the times of the polls
		s.MembershipOnly, s.EmptiesGroup = r.isMembershipOnly(), r.emptiesGroup()
	}
	if !r.showsMemberChanges() {
		return s
	}
	for n := range r.Members {
		m := &r.Members[n]
		if m.Left {
			l := turnover.Leaver{Member: t.withTimeouts(r, m), Departure: t.departure(i, m)}
			if failover := r.failoverOf(m); failover != nil {
				l.CoordinatorChange = failover.Summary
			}
			s.Left = append(s.Left, l)
		}
		if m.Joined {
			s.Joined = append(s.Joined, t.withTimeouts(r, m))
		}
	}
	return s
}

// withTimeouts describes a member of r for package turnover.
func (t *timeline) withTimeouts(r *Rebalance, m *Member) turnover.Member {
	libraries := t.librariesOf(r, m)
	return turnover.Member{
		GroupMember: m.Identity(), Libraries: libraries, Poll: libraries.PollLimit(m.RebalanceTimeoutMs),
		SessionMs: m.SessionTimeoutMs, ProcessID: m.ProcessID,
	}
}

// showsMemberChanges reports whether the members that joined or left did so in this epoch, rather than at some time
// between two polls or in a missed epoch.
func (r *Rebalance) showsMemberChanges() bool {
	skipsEpochs := r.RecordsMissing && r.Epoch > r.PreviousEpoch+1
	return r.Polled == nil && !skipsEpochs
}

// followsUp reports whether the rebalance is the next phase, or a direct consequence, of the previous rebalance.
func (r *Rebalance) followsUp(previous *Rebalance) bool {
	if r.Polled != nil || previous.Polled != nil {
		bothPolled := r.Polled != nil && previous.Polled != nil
		return bothPolled && previous.Unfinished && r.Kind() == FollowUp
	}
	next := r.Continues == previous.Epoch || r.Epoch == previous.Epoch+1 && r.Kind() == FollowUp
	shutsDown := previous.breaksTopology() && r.emptiesGroup()
	return next && r.Type == previous.Type || shutsDown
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

// startsGroup reports whether the rebalance added the group's first members.
func (r *Rebalance) startsGroup() bool {
	return len(r.Members) > 0 && !slices.ContainsFunc(r.Members, func(m Member) bool { return !m.Joined })
}

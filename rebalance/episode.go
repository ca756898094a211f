package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
)

// Episode is rebalances of one group that people would call one: the steps of one, or those of a
// deployment. Each of them has one at least.
type Episode struct {
	Rebalances []*Rebalance // oldest first
	// Why is who or what it was, in words for people who are not at the keyboard; empty if that
	// is not known. Confidence is how sure that is.
	Why        string
	Confidence Confidence
	// Restarted, Joined and Left count members, each once. MayHaveRun: those of Restarted may have run
	// all the time, and been out of the group for another reason.
	Restarted, Joined, Left int
	MayHaveRun              bool
	// Advice is what makes it cheaper the next time, empty where nothing is proven to.
	Advice string
	// Idle is for how long the group had no member in between, in milliseconds.
	Idle int64

	who turnover
}

// together is how long after a member came or went another one still belongs to the same
// deployment, in milliseconds: containers need their time to start, and coordinators theirs to
// notice that one is gone.
const together = 2 * 60_000

// Episodes puts the rebalances of a group, newest first, together. The result is newest
// first, too.
func Episodes(list []*Rebalance) (all []Episode) {
	for _, e := range join(list, (*Episode).deploys) {
		if e.tell(); !e.who.returned() && e.Joined+e.Left < fewMembers {
			slices.Reverse(e.Rebalances)
			steps := join(e.Rebalances, (*Episode).continues)
			for i := range steps {
				steps[i].tell()
			}
			all = append(all, steps...)
			continue
		}
		all = append(all, e)
	}
	slices.Reverse(all)
	return all
}

// fewMembers is how many have to come, or to go, until people speak of a group that grew or
// shrank and not of each member.
const fewMembers = 3

// join makes episodes, oldest first, of rebalances, newest first.
func join(list []*Rebalance, goesOn func(*Episode, *Rebalance) bool) (all []Episode) {
	var earlier, last *Rebalance
	for _, r := range slices.Backward(list) {
		if n := len(all); n == 0 || !goesOn(&all[n-1], r) {
			all = append(all, Episode{})
		}
		e := &all[len(all)-1]
		e.Rebalances = append(e.Rebalances, r)
		e.who.add(earlier, last, r)
		earlier, last = last, r
	}
	return all
}

func (e *Episode) newest() *Rebalance { return e.Rebalances[len(e.Rebalances)-1] }

// continues reports whether a rebalance is the next step of the last one, or what came of it.
func (e *Episode) continues(r *Rebalance) bool {
	last := e.newest()
	next := r.Continues == last.Epoch || r.Epoch == last.Epoch+1 && len(r.Causes) > 0 && r.Causes[0].Kind == FollowUp
	return next && r.Type == last.Type || last.breaksTopology() && r.leavesNone()
}

// breaksTopology reports whether the topics of a streams group do not fit its topology any more. Its
// members end then, one after the other.
func (r *Rebalance) breaksTopology() bool {
	return slices.ContainsFunc(r.Causes, func(c Cause) bool { return c.Kind == TopologyValidated && slices.Equal(c.After, []string{"-1"}) })
}

// deploys reports whether a rebalance may belong to the same deployment. A member that leaves after
// it first came in it is another story: a group that grew has trouble now.
func (e *Episode) deploys(r *Rebalance) bool {
	last := e.newest()
	return e.continues(r) || sameKind(r.Type, last.Type) && r.ofMembers() && e.Rebalances[0].ofMembers() &&
		r.StartedAt-max(last.StartedAt, last.CompletedAt) <= together && !e.who.newLeaves(r)
}

// sameKind reports whether two types are one, or a deployment may lead from one to the other.
func sameKind(a, b groups.Type) bool {
	consumers := []groups.Type{groups.Classic, groups.Consumer}
	return a == b || slices.Contains(consumers, a) && slices.Contains(consumers, b)
}

// ofMembers reports whether nothing but members that came or went is a cause.
func (r *Rebalance) ofMembers() bool {
	return r.Settled && !slices.ContainsFunc(r.Causes, func(c Cause) bool {
		return !slices.Contains([]Kind{MemberJoined, MemberLeft, MemberTimedOut, FollowUp, GroupConverted}, c.Kind)
	})
}

// tell counts who came and went, and says why.
func (e *Episode) tell() {
	for i, r := range e.Rebalances {
		if i > 0 && e.Rebalances[i-1].leavesNone() {
			e.Idle += max(r.CompletedAt, r.StartedAt) - e.Rebalances[i-1].StartedAt
		}
	}
	e.Advice = e.who.advise(e.Rebalances[0])
	e.who.pair()
	for i := range e.who {
		switch a := &e.who[i]; {
		case a.there && a.new:
			e.Joined++
		case a.there:
			e.Restarted++
		case !a.new:
			e.Left++
		}
	}
	e.say()
}

// say finds the words for who or what it was.
func (e *Episode) say() {
	r := e.Rebalances[0]
	outages := e.who.outages(r.Type)
	e.MayHaveRun = outages != ""
	switch {
	case len(e.who) == 1 && e.who[0].returns > 0:
		e.Why, e.Confidence = e.who[0].text(r.Type), Likely
	case e.MayHaveRun:
		e.Why, e.Confidence = outages, Likely
	case len(e.Rebalances) == 1 && r.ofMembers() && e.Joined+e.Left > 1:
		e.Why, e.Confidence = e.who.atOnce(), Likely
	case r.Explained():
		e.Why, e.Confidence = r.inShort(&r.Causes[0])+r.heldUp(), r.Causes[0].Confidence
		if r.breaksTopology() && e.newest().leavesNone() {
			e.Why += ", which does not fit its topology, and the application ended"
		}
	}
}

func (r *Rebalance) leavesNone() bool {
	return len(r.Members) > 0 && !slices.ContainsFunc(r.Members, func(m Member) bool { return !m.Left })
}

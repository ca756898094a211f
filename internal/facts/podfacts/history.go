package podfacts

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// This file relates the times of pods, members and rollouts. Durations are milliseconds.

const second, minute = 1000, 60 * 1000

const (
	// Skew covers the difference between the clocks of Kafka and Kubernetes, and Kubernetes' rounding to seconds.
	Skew = 3 * second
	// LongestSession is how long Kafka may keep a member whose process has died: the default session timeout of 45 s, and a classic
	// group's rebalance. Nothing is matched on time alone beyond that.
	LongestSession = 65 * second
	// RolloutLead is how long a rollout can precede its effect on the group: a Deployment's default progress deadline.
	RolloutLead = 10 * minute
	// RolloutLag is how long a rollout can seem to follow its effect, because an onset is the last commit. With the Recreate strategy,
	// the new revision also appears only once the old pods are gone.
	RolloutLag = 30 * second
	// EventLifetime is how long the API server keeps events by default, less a margin.
	EventLifetime = 50 * minute
)

// Pod returns the pod with a number, which must not be 0.
func (f *Facts) Pod(number int) *Pod { return &f.Pods[number-1] }

// Member returns the member with a number, which must not be 0.
func (f *Facts) Member(number int) *Member { return &f.Members[number-1] }

// HasExit reports whether Kubernetes shows why the member left.
func (m *Member) HasExit() bool { return m.Exit.At != 0 }

// HeldMembers reports whether any member has run in a pod of the workload, even in one that is gone.
func (f *Facts) HeldMembers() bool {
	return slices.ContainsFunc(f.Members, func(m Member) bool { return m.HasPod || m.HasExit() })
}

// IsTied reports whether a pod has to do with the problem. The pods of a possible copy must have appeared with the problem, and a
// member's departure must fit, while events can show that.
func (f *Facts) IsTied(p *Pod, now int64) bool {
	if !f.MayBeCopy || p.HeldMember {
		return true
	}
	isNew := p.CreatedAt >= f.Onset-RolloutLead
	if f.HeldMembers() {
		return isNew
	}
	mayHaveReplacedMembers := len(f.Members) == 0 || now-f.Onset > EventLifetime
	return mayHaveReplacedMembers && isNew && p.CreatedAt <= f.Onset+RolloutLead
}

// Departed returns the members that left in a period, newest first.
func (f *Facts) Departed(from, until int64) (members []int) {
	for i := range f.Members {
		if at := f.Members[i].LeftAt; at != 0 && from <= at && at <= until {
			members = append(members, i+1)
		}
	}
	sorting.StableFunc(members, func(a, b int) int { return cmp.Compare(f.Member(b).LeftAt, f.Member(a).LeftAt) })
	return members
}

// SharedExit returns why some members left, which are ordered newest first. It returns "" unless one cause explains all of those that
// Kubernetes can still know about, and that includes the latest. Of a pod that still exists, only the last run is known.
func (f *Facts) SharedExit(members []int) Cause {
	if len(members) == 0 {
		return ""
	}
	cause := f.Member(members[0]).Exit.Cause
	for _, number := range members {
		m := f.Member(number)
		if isEarlierRun := !m.HasExit() && m.Pod != 0; !isEarlierRun && m.Exit.Cause != cause {
			return ""
		}
	}
	return cause
}

// RolloutAtOnset returns the latest rollout that can have begun the problem, or nil.
func (f *Facts) RolloutAtOnset() *Rollout {
	fits := func(at int64) bool { return f.Onset-RolloutLead <= at && at <= f.Onset+RolloutLag }
	for i, r := range slices.Backward(f.Rollouts) {
		stoppedMember := func(m Member) bool { return m.Exit.Revision == r.Revision && fits(m.Exit.At) }
		if fits(r.At) || slices.ContainsFunc(f.Members, stoppedMember) {
			return &f.Rollouts[i]
		}
	}
	return nil
}

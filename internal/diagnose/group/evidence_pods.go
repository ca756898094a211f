package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"slices"
)

// This file decides which of the pods' facts explain a finding. evidence_pods_steps.go turns them into a fact.

// Problem holds what the pods are compared with: a finding, and the state of its group. It has only what an instance's response
// shows too, so the command line can fill it in.
type Problem struct {
	Kind     engine.Kind
	Severity engine.Severity
	Symptom  rootcause.Symptom
	// Now is the present. Until is the end of the period that is being explained if that is in the past, and otherwise 0.
	Now, Until int64
	HasMembers bool
	// HasLostMembers is set if the cause membersLost is supported.
	HasLostMembers bool
	// Affected holds the IDs of the current members that the finding concerns.
	Affected []string
	Commits  []LastCommit
}

// LastCommit holds the time of a partition's last commit, and the time since which a message has been waiting there.
type LastCommit struct{ At, WaitingSince int64 }

// podInquiry compares the pods with one problem.
type podInquiry struct {
	*podfacts.Facts
	*Problem
}

// podFacts returns what the request has supplied about the group's pods, or nil.
func (d *diagnosis) podFacts() *podfacts.Facts {
	if all := d.surroundings.pods; all != nil && all.Group == d.ID {
		return all
	}
	return nil
}

// problemForPods describes the inquiry's finding.
func (q *inquiry) problemForPods() *Problem {
	f := q.Finding
	p := &Problem{Kind: f.Kind, Severity: f.Severity, Symptom: q.Symptom, Now: q.Now, HasMembers: len(q.Members) > 0}
	p.HasLostMembers = q.Symptom == slow && q.firstNot(infer.True, questions{hasShrunk, consumptionFell}) == nil
	for _, m := range q.Members {
		ownsAffected := slices.ContainsFunc(q.affected, func(p partition) bool { return p.owner == m })
		if ownsAffected || slices.Contains(f.Members, m.ID) || f.Partitions == nil && f.Members == nil {
			p.Affected = append(p.Affected, m.ID)
		}
	}
	for _, measured := range q.progress() {
		if measured.CommittedAt > 0 && measured.Age.Likely >= 0 {
			p.Commits = append(p.Commits, LastCommit{measured.CommittedAt, q.Now - measured.Age.Likely})
		}
	}
	return p
}

// podsExplain is true if the pods show a cause of the finding. They show at most one.
var podsExplain = infer.NewQuestion(infer.PodStatus, (*inquiry).causeInPods)

// causeInPods is empty for a fault in the cluster or the traffic, of which failing pods are only an effect.
func (q *inquiry) causeInPods() fact {
	if q.pods == nil || q.Finding.Place == inCluster || q.Finding.Place == inTraffic {
		return fact{}
	}
	return q.pods.explain()
}

func (p *podInquiry) explain() fact {
	switch {
	case p.Onset == 0:
		return fact{}
	case p.Until != 0:
		return p.explainPast()
	case p.Symptom == "" || p.Symptom == repeating || p.Symptom == skipping:
		return fact{}
	case !p.HasMembers && len(p.activePods()) == 0:
		return p.explainNoPods()
	}
	if failing := p.mostTelling(p.failingPods()); len(failing) > 0 {
		return p.troubleFact(failing)
	}
	keepLeaving := p.Symptom == rebalancing && len(p.Departed(p.Onset-podfacts.Skew, p.Now)) > 1
	switch {
	case p.Symptom == cannotJoin && p.Severity != engine.Info:
		return p.explainNoJoin()
	case keepLeaving || p.HasLostMembers:
		return p.exitFact(p.Departed(p.Onset-podfacts.RolloutLead, p.Now))
	}
	return fact{}
}

// explainPast explains a past incident by the first departures in it. Of a pod that kept crashing, only the last run is known. A pod
// that was stopped on purpose does not explain why the remaining members stalled.
func (p *podInquiry) explainPast() fact {
	members := p.Departed(p.Onset-podfacts.Skew, p.Onset+2*podfacts.LongestSession)
	if len(members) > 0 && p.SharedExit(members) == "" {
		first := p.Member(members[0])
		members = slices.DeleteFunc(p.Departed(p.Onset, p.Until), func(number int) bool {
			m := p.Member(number)
			return !m.Exit.IsOfContainer || m.Pod != first.Pod || m.HasPod != first.HasPod
		})
	}
	cause := p.SharedExit(members)
	isFailure := cause == podfacts.OOMKilled || cause == podfacts.Crashed
	isAboutDepartures := p.Kind == "noConsumers" || p.Kind == "rebalanceStorm"
	isStall := p.Kind == "crashLoop" || p.Kind == "stuck"
	if isAboutDepartures || isFailure && isStall {
		return p.exitFact(members)
	}
	return fact{}
}

func (p *podInquiry) explainNoPods() fact {
	last := p.Departed(p.Onset-podfacts.LongestSession, p.Now)
	hasStoppedMember := len(last) > 0 && p.Member(last[0]).HasExit()
	switch {
	case p.MayBeCopy && !hasStoppedMember: // it may be meant to be stopped
	case p.IsSuspended:
		return shownByPods(podfacts.Reference{Cause: podfacts.Suspended, Step: podfacts.Resume}, "its CronJob is suspended")
	case p.IsJob:
		return p.exitFact(last[:min(len(last), 1)])
	case p.IsScaledToZero:
		return p.zeroReplicasFact()
	case p.CannotCreatePods:
		return shownByPods(podfacts.Reference{Cause: podfacts.CannotStart}, "Kubernetes cannot create its pods")
	}
	return fact{}
}

// explainNoJoin explains why running pods are not members.
func (p *podInquiry) explainNoJoin() fact {
	active := p.activePods()
	for _, number := range active {
		if pod := p.Pod(number); !pod.IsRunning || pod.HeldMember || !p.IsTied(pod, p.Now) {
			return fact{}
		}
	}
	r := p.rolloutBehind(active)
	if r == nil || p.Now-r.At < 2*podfacts.LongestSession {
		return fact{}
	}
	f := shownByPods(podfacts.Reference{Cause: podfacts.RolledOut}, "none of its running pods has joined")
	return p.sinceRollout(f.CheckedBy("Check the group ID and the connection settings of the new pods."), r)
}

func (p *podInquiry) activePods() (numbers []int) {
	for i := range p.Pods {
		if p.Pods[i].IsActive {
			numbers = append(numbers, i+1)
		}
	}
	return numbers
}

// failingPods returns the pods whose troubles explain the finding. A failing pod that has never joined takes nothing from the group
// while other pods run, as in a rolling update.
func (p *podInquiry) failingPods() []int {
	active := p.activePods()
	failing := slices.DeleteFunc(slices.Clone(active), func(number int) bool {
		pod := p.Pod(number)
		return pod.Trouble.Cause == "" || !p.IsTied(pod, p.Now) || p.isUntimely(&pod.Trouble)
	})
	switch {
	case p.HasMembers && !p.HeldMembers(): // the members may run elsewhere
		return nil
	case len(failing) == len(active) || p.HasLostMembers:
		return failing
	case !p.HasMembers: // a running pod has not joined either
		return nil
	}
	return slices.DeleteFunc(failing, func(number int) bool { return !p.holdsUpGroup(number) })
}

// holdsUpGroup reports whether a failing pod owns affected partitions, or its crashes keep the group rebalancing. They do not hold up
// a partition that a healthy pod owns.
func (p *podInquiry) holdsUpGroup(number int) bool {
	t := &p.Pod(number).Trouble
	isDown := t.IsOfContainer && (!t.HasRestarted || t.IsLoop) || t.Cause == podfacts.NodeDown
	followsDepartures := p.Kind == "crashLoop" || p.Symptom != stalled
	return slices.ContainsFunc(p.Members, func(m podfacts.Member) bool {
		if m.Pod != number && m.Exit.Pod != number {
			return false
		}
		return isDown && slices.Contains(p.Affected, m.ID) || followsDepartures && m.LeftAt >= p.Onset
	})
}

// isUntimely reports whether a container that is running again has ended at another time than the problem began, and only once or
// not since.
func (p *podInquiry) isUntimely(t *podfacts.Trouble) bool {
	if t.EndedAt == 0 || !t.HasRestarted {
		return false
	}
	delay, recurs := t.EndedAt-p.Onset, t.IsLoop || t.Cause == podfacts.ProbeFailed
	return delay < -podfacts.LongestSession || delay > podfacts.LongestSession && !recurs
}

// mostTelling returns the largest group of failing pods with one cause. A pod that has lost its member says more than any number of
// pods that never joined.
func (p *podInquiry) mostTelling(failing []int) (most []int) {
	var ofMember podfacts.Cause
	if i := slices.IndexFunc(failing, func(number int) bool { return p.Pod(number).HeldMember }); i >= 0 {
		ofMember = p.Pod(failing[i]).Trouble.Cause
	}
	byCause := make(map[podfacts.Cause][]int)
	for _, number := range failing {
		pod := p.Pod(number)
		cause := pod.Trouble.Cause
		if ofMember != "" && cause != ofMember && !pod.HeldMember {
			continue
		}
		if byCause[cause] = append(byCause[cause], number); len(byCause[cause]) > len(most) {
			most = byCause[cause]
		}
	}
	return most
}

// stoppedBeforeProbe returns when a pod that used to consume last committed in a partition, if messages were already waiting there
// when its liveness probe first failed. The probe then only reports the fault.
func (p *podInquiry) stoppedBeforeProbe(pod *podfacts.Pod) int64 {
	for _, c := range p.Commits {
		if pod.HeldMember && c.At > pod.StartedAt && max(c.At, c.WaitingSince) < pod.Trouble.LivenessFailedAt {
			return c.At
		}
	}
	return 0
}

// settling is how long a member must have been in a group before the onset to show that its revision used to work.
const settling = 30 * second

// rolloutBehind returns the rollout with which the failures of some pods began, or nil. A revision that is merely new is no cause.
func (p *podInquiry) rolloutBehind(pods []int) *podfacts.Rollout {
	r := p.RolloutAtOnset()
	if r == nil || r.Revision != p.Revision || slices.ContainsFunc(pods, func(number int) bool { return p.Pod(number).Revision != r.Revision }) {
		return nil
	}
	usedToWork := slices.ContainsFunc(p.Members, func(m podfacts.Member) bool {
		ranInRevision := m.Pod != 0 && p.Pod(m.Pod).Revision == r.Revision && m.FirstSeen >= p.Pod(m.Pod).CreatedAt
		joinedSince := !m.HasPod && m.SawJoin && m.FirstSeen > r.At
		return (ranInRevision || joinedSince) && m.FirstSeen < p.Onset-settling
	})
	if usedToWork {
		return nil
	}
	return r
}

// podToDump returns the running pod of an affected member, or 0. If no member's pod is known, only a single candidate counts.
func (p *podInquiry) podToDump() int {
	isRunning := func(number int) bool { return p.Pod(number).IsActive && p.Pod(number).Trouble.Cause == "" }
	for _, m := range p.Members {
		if m.Pod != 0 && slices.Contains(p.Affected, m.ID) && isRunning(m.Pod) {
			return m.Pod
		}
	}
	candidates := slices.DeleteFunc(p.activePods(), func(number int) bool { return !isRunning(number) || !p.IsTied(p.Pod(number), p.Now) })
	if len(candidates) != 1 || slices.ContainsFunc(p.Members, func(m podfacts.Member) bool { return m.HasPod }) {
		return 0
	}
	return candidates[0]
}

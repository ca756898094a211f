package workload

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/group"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// This file names the rollout that has changed a group's topics. The findings about a subscription state their own cause, so they have
// no inquiry that the pods could join. No pod is failing either, and the group's lag omits a topic without a subscriber.

// droppedTopics holds the topics with waiting messages that only the pods before a rollout consumed.
type droppedTopics struct {
	rollout  *revision
	names    []string
	messages int64
	// hasOtherLag is set if messages are waiting in the subscribed topics too.
	hasOtherLag bool
	// isCounted is set if the answer is about these messages, and so counts them already.
	isCounted bool
	// why says what the rollout has changed, as a clause that starts with the rollout.
	why string
}

// findDroppedTopics returns nil unless all members run the latest revision, and some topic lost its last owner during its rollout.
func (w *Workload) findDroppedTopics(g *api.Group) *droppedTopics {
	d := &droppedTopics{rollout: w.latestRollout()}
	if d.rollout == nil || d.rollout.at == 0 || g.Lag == nil || !w.onlyRuns(d.rollout) {
		return nil
	}
	for _, p := range g.Lag.Partitions {
		isLeftBehind := p.Note == string(lag.Unsubscribed) && p.Messages != nil && *p.Messages > 0
		if !isLeftBehind || !w.lostOwnerIn(d.rollout, p.Topic) {
			continue
		}
		d.messages += *p.Messages
		if !slices.Contains(d.names, p.Topic) {
			d.names = append(d.names, p.Topic)
		}
	}
	if d.names == nil {
		return nil
	}
	d.hasOtherLag = g.Lag.Messages != nil && *g.Lag.Messages > 0
	d.why = w.describeRollout(d.rollout) + ". The new pods do not subscribe to " + listTopics(d.names, humanize.Or)
	if len(g.SubscribedTopics) > 0 {
		d.why += ", but to " + listTopics(g.SubscribedTopics, humanize.And)
	}
	return d
}

func listTopics(names []string, join func([]string) string) string {
	return join(humanize.Limit(humanize.Names(names), 3))
}

// onlyRuns reports whether the group has members, and all of them are in the pods of a revision, as far as that can be known.
func (w *Workload) onlyRuns(r *revision) bool {
	isElsewhere := func(m *member) bool {
		if p := w.pod(m.pod); p != nil {
			return m.isCurrent && (w.revisionOf(p) == nil || w.revisionOf(p).number != r.number)
		}
		mayBeHidden := !w.knowsAddresses && w.facts.HeldMembers() && m.firstSeen >= r.at-skew
		return m.isCurrent && !mayBeHidden
	}
	return len(w.members) > 0 && w.members[0].isCurrent && !slices.ContainsFunc(w.members, isElsewhere)
}

// lostOwnerIn reports whether the last member that owned a topic was replaced in a rollout.
func (w *Workload) lostOwnerIn(r *revision, topic string) bool {
	for _, rebalance := range w.Rebalances {
		for _, change := range rebalance.Members {
			if change.Before == nil || len((*change.Before)[topic]) == 0 {
				continue
			}
			at := int64(rebalance.StartedAt)
			wasOlder := slices.ContainsFunc(w.members, func(m *member) bool {
				return m.ID == change.MemberID && !m.isCurrent && (m.firstSeen <= r.at || !m.sawJoin)
			})
			return wasOlder && r.at-rolloutLag <= at && at <= r.at+rolloutLead
		}
	}
	return false
}

// hasOwnedAll reports whether there are topics, and each has had an owner. One that is missing now was then deleted, and not misnamed.
func (w *Workload) hasOwnedAll(topics []string) bool {
	owned := make(api.Assignment)
	for _, rebalance := range w.Rebalances {
		for _, change := range rebalance.Members {
			maps.Copy(owned, *cmp.Or(change.Before, new(api.Assignment)))
		}
	}
	return len(topics) > 0 && !slices.ContainsFunc(topics, func(topic string) bool { return len(owned[topic]) == 0 })
}

// isRestartHarmful reports whether a rollback, which restarts every member, would worsen another finding or a failure of the pods.
func (w *Workload) isRestartHarmful(g *api.Group) bool {
	isHarmed := func(f api.Finding) bool { return group.IsRestartHarmful(candidatesOf(f.Differential)) }
	var troubles []rootcause.Candidate
	for _, p := range w.facts.Pods {
		if p.IsActive && p.Trouble.Cause != "" {
			troubles = append(troubles, rootcause.Candidate{Cause: string(p.Trouble.Cause), Verdict: rootcause.Supported})
		}
	}
	return slices.ContainsFunc(g.Diagnosis.Findings, isHarmed) || group.IsRestartHarmful(troubles)
}

// explainDroppedTopics makes the rollout the cause of a leading finding about the subscription. lead may be nil.
func (r *Report) explainDroppedTopics(g *api.Group, lead *api.Finding) {
	w := r.w
	if all := g.Diagnosis.Findings; lead == nil && len(all) > 0 { // it is informational at first
		lead = &all[0]
	}
	if r.dropped = w.findDroppedTopics(g); r.dropped == nil || lead == nil || lead.Parts == nil {
		return
	}
	concernsDropped := slices.ContainsFunc(r.dropped.names, func(topic string) bool { return len(lead.Partitions[topic]) > 0 })
	r.dropped.isCounted = concernsDropped
	isAboutIt := lead.Kind == "topicMissing" && !w.hasOwnedAll(g.SubscribedTopics) || lead.Kind == "topicUnsubscribed" && concernsDropped
	if !isAboutIt || lead.Place == string(rootcause.InCluster) {
		return
	}
	c := &Cause{Cause: string(rolledOut), Revision: r.dropped.rollout.number, Why: "Probably because of " + r.dropped.why + "."}
	step := describe.Finding(lead, w.Clock)
	c.Next, c.Command = step.Next, step.Command
	if w.isRestartHarmful(g) {
		c.Next, c.Command = "Find out whether that change was intended.", ""
	} else if restorable := w.facts.RestorableRevision; restorable > 0 {
		next := fmt.Sprintf("If that was not intended, and revision %d is safe to restore, roll back to it.", restorable)
		c.Next, c.Command = w.nameStep(&api.PodReference{Step: string(podfacts.RollBack)}, next)
	}
	r.name(lead, c)
	r.Cause, r.isPlace = c, lead.Place == string(rootcause.InApplication)
}

// addDroppedTopics shows the messages that the group's lag omits, and the rollout unless that is the answer's cause already.
func (r *Report) addDroppedTopics(a *api.Answer) {
	d := r.dropped
	if d == nil {
		return
	}
	waiting := humanize.Count(d.messages, "message") + " in " + listTopics(d.names, humanize.And) + ", to which no member subscribes"
	if d.hasOtherLag && !d.isCounted && a.Impact != "" {
		waiting = a.Impact + "; also " + waiting
	}
	a.Impact = waiting
	if isCause := a.Kind != "" && r.Cause != nil && r.Cause.Revision == d.rollout.number; !isCause {
		a.Also = slices.Insert(a.Also, 0, "The subscription changed with "+d.why+".")
	}
}

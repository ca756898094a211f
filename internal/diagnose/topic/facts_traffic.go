package topic

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/aclset"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"slices"
	"strings"
)

func (p *trafficProblem) describeCauseToGroup() string {
	switch {
	case p.cause == nil:
		return ""
	case p.cause.isProven:
		return "The writes to " + humanize.Name(p.Topic) + " stopped because " + p.cause.clause + "."
	}
	return "The writes to " + humanize.Name(p.Topic) + " probably stopped because " + p.cause.clause + "."
}

// This file decides which topics have a problem with their traffic, and which of them have the same one.

const (
	// TogetherWithin is how far apart the problems of two topics may begin to be one. One producer's topics stop within a deployment.
	TogetherWithin = 2 * minute
	// maxTrafficProblems limits the separate problems that get a finding without a request for their topic.
	maxTrafficProblems = 100
)

// trafficProblem is a topic whose traffic differs from its normal or misses its objective.
type trafficProblem struct {
	*traffic.Status
	kind     engine.Kind
	severity engine.Severity
	// since is when it began, and dueAt when it became a problem.
	since, dueAt int64
	settings     grouprules.Settings
	// cause is nil if it is unknown.
	cause *writeCause
	// first is the topic that stands for those with the same problem, and together lists them all if that is this one.
	first    *trafficProblem
	together []string
	// hasOtherRepairs is set if this topic stands for others that its repair command does not fix.
	hasOtherRepairs bool
	// sharing is equal for the topics that may have the same problem.
	sharing string
}

// trafficProblems holds the problems of all topics at one time.
type trafficProblems struct {
	byTopic map[string]*trafficProblem
	// firsts lists one topic for each problem, most severe first.
	firsts []*trafficProblem
	// changes holds the changes that can affect producers, newest first.
	changes []writeChange
	// acls is nil until aclsAt has collected them.
	acls *aclset.TopicHistory
	// lastChanged holds the time of the latest change by resource and setting. It is nil until checkIsInForce needs it.
	lastChanged map[[2]string]int64
	// consumers is nil until consumersOf has listed them.
	consumers map[string][]string
}

// whyTrafficIsUnknown returns the reason that applies to all topics, or "".
func (d *diagnosis) whyTrafficIsUnknown() string {
	switch {
	case d.OutdatedMetadata:
		return "kraftside's metadata is not current"
	case d.checker.cluster.HasLostQuorumOrBrokers(): // no ISR can shrink, so a dead follower stops the high watermarks
		return "the cluster has an outage"
	}
	return ""
}

// trafficProblems returns the problems of all topics, which are computed once.
func (d *diagnosis) trafficProblems() *trafficProblems {
	if d.checker.traffic != nil {
		return d.checker.traffic
	}
	all := new(trafficProblems)
	d.checker.traffic = all
	notable := d.View.Traffic.Notable()
	if len(notable) == 0 || d.whyTrafficIsUnknown() != "" {
		return all
	}
	all.byTopic, all.changes = make(map[string]*trafficProblem), d.changesForProducers()
	var found []*trafficProblem
	for i := range notable {
		if p := d.judgeTraffic(&notable[i]); p != nil {
			all.byTopic[p.Topic], found = p, append(found, p)
		}
	}
	all.firsts = combineProblems(found)
	return all
}

// judgeTraffic returns nil for a topic without a problem.
func (d *diagnosis) judgeTraffic(s *traffic.Status) *trafficProblem {
	_, exists := d.Topics.ByName(s.Topic)
	if !exists || s.Problem(d.Now) != "" {
		return nil
	}
	p := trafficProblem{Status: s, kind: topicSilent, severity: engine.Warning, settings: d.GroupRules.ForTopic(s.Topic)}
	p.since = s.SilentSince
	if s.WrittenAt != 0 && !s.WasBlocked {
		p.since = s.WrittenAt
	}
	p.dueAt = p.since + max(baseline.MinSilence, s.LongestPause)
	if s.CutUntil != 0 {
		p.cause = d.findWriteCause(s, engine.Period{From: s.CutFrom, Until: s.CutUntil}, topicSilent)
	} else if s.EarlyCutUntil != 0 {
		d.judgeEarlySilence(&p)
	}
	objective := p.settings.MaxSilence.Milliseconds()
	switch {
	case p.isCutOff():
		p.severity, p.dueAt = engine.Critical, p.since
	case objective > 0 && s.Silence() >= objective:
		p.severity, p.dueAt = engine.Critical, p.since+objective
	case s.IsUnusual || p.cause != nil && s.Silence() >= baseline.MinSilence:
	case !d.judgeShift(&p):
		return nil
	}
	if p.cause == nil && p.kind == topicSilent {
		p.cause = d.refusedWrites(s.Topic, p.since)
	}
	p.sharing = fmt.Sprint(p.kind, p.severity, p.settings.Ignore, p.settings.Labels)
	if p.cause != nil {
		p.sharing += p.cause.name
	}
	return new(p)
}

// judgeEarlySilence gives a short silence its cause if an ACL change has left the topic without a writer. Any other change may concern
// an unused principal or setting, and coincide with a frozen follower or a restart of the producers.
func (d *diagnosis) judgeEarlySilence(p *trafficProblem) {
	cause := d.findWriteCause(p.Status, engine.Period{From: p.EarlyCutFrom, Until: p.EarlyCutUntil}, topicSilent)
	if cause == nil || !cause.deniesAll {
		return
	}
	cut := *p.Status // the registry's status is shared
	cut.CutFrom, cut.CutUntil = cut.EarlyCutFrom, cut.EarlyCutUntil
	p.Status, p.cause = &cut, cause
}

// isCutOff reports whether a recorded change has stopped the topic's writes.
func (p *trafficProblem) isCutOff() bool {
	return p.kind == topicSilent && p.cause != nil && p.cause.isRecorded && !p.cause.onlySlows
}

// judgeShift reports whether the topic's rate or spread has shifted. A recorded cause makes one window enough.
func (d *diagnosis) judgeShift(p *trafficProblem) bool {
	shift := p.Shift
	p.since, p.dueAt, p.cause = shift.Since, shift.Since, nil
	switch shift.Kind {
	case baseline.Dropped:
		p.kind = trafficDropped
		p.cause = d.findWriteCause(p.Status, engine.Period{From: shift.From, Until: shift.Until}, trafficDropped)
		isFallingSilent := p.Rate == 0 || p.CutUntil != 0
		mayBeNormal := p.cause == nil && shift.MayEndBurst(p.WatchedSince, p.Rate)
		hasRecordedCause := p.cause != nil && p.cause.isRecorded
		return shift.Lasts() && !mayBeNormal || hasRecordedCause && !isFallingSilent
	case baseline.Surged:
		p.kind = trafficSurged
	case baseline.Narrowed:
		if engine.MayHoldState(p.Topic) { // its partitions follow an application's tasks, not the keys of any producer
			return false
		}
		p.kind = partitionsIdle
	}
	return shift.Lasts()
}

// combineProblems finds the topics whose problems are alike and began together. The one that was due first stands for the others,
// so that a topic that joins later does not change the alert.
func combineProblems(all []*trafficProblem) (firsts []*trafficProblem) {
	sorting.Func(all, func(a, b *trafficProblem) int {
		return cmp.Or(strings.Compare(a.sharing, b.sharing), cmp.Compare(a.since, b.since))
	})
	for len(all) > 0 {
		n, first := 1, all[0]
		for ; n < len(all) && all[n].sharing == first.sharing && all[n].since-all[0].since <= TogetherWithin; n++ {
			if byDueTime(all[n], first) < 0 {
				first = all[n]
			}
		}
		for _, p := range all[:n] {
			p.first, first.together = first, append(first.together, p.Topic)
			first.hasOtherRepairs = first.hasOtherRepairs || p.cause != nil && p.cause.command != first.cause.command
		}
		slices.Sort(first.together)
		firsts, all = append(firsts, first), all[n:]
	}
	sorting.Func(firsts, func(a, b *trafficProblem) int { return cmp.Or(a.severity.Compare(b.severity), byDueTime(a, b)) })
	return firsts[:min(len(firsts), maxTrafficProblems)]
}

func byDueTime(a, b *trafficProblem) int {
	return cmp.Or(cmp.Compare(a.dueAt, b.dueAt), strings.Compare(a.Topic, b.Topic))
}

// trafficProblemOfKind returns the problem of the topic that is being diagnosed, if it is for the running rule.
func (d *diagnosis) trafficProblemOfKind() *trafficProblem {
	if p := d.trafficProblems().byTopic[d.Subject.Name]; p != nil && p.kind == d.Rule.Kind {
		return p
	}
	return nil
}

// consumersOf returns the sorted groups with members that subscribe to any of some topics with a problem.
func (d *diagnosis) consumersOf(topics []string) (groups []string) {
	all := d.trafficProblems()
	if all.consumers == nil {
		all.consumers = make(map[string][]string)
		for g := range d.View.GroupsFrom("") {
			for _, name := range g.SubscribedTopics {
				if len(g.Members) > 0 && all.byTopic[name] != nil && len(all.consumers[name]) <= engine.MaxVictims {
					all.consumers[name] = append(all.consumers[name], g.ID)
				}
			}
		}
	}
	for _, name := range topics {
		groups = append(groups, all.consumers[name]...)
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// isRetiredTopic reports whether the topic's silence continues, but is no longer a problem.
func (d *diagnosis) isRetiredTopic() bool {
	s := d.View.Traffic.Of(d.Subject.Name)
	return len(d.Findings) == 0 && s.Silence() >= hour
}

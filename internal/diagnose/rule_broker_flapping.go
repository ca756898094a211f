package diagnose

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

var brokerFlapping = define(rule{
	Kind: "brokerFlapping", About: subject.Broker, Stage: Infrastructure, Place: inCluster, Rank: 2, Problem: "brokerDown",
	Symptom: brokerIsDown, Needs: Health, Replaces: []Kind{"brokerDown"}, Alert: Alerting{Kind: "brokerDown", IsAlwaysSent: true},
	Was:   "kept failing{for}",
	Check: (*diagnosis).checkBrokerFlapping,
	Manual: manual{
		Meaning: "A broker keeps crashing, restarting or freezing. Its notification has the kind `brokerDown`.",
		Evidence: "The broker has gone down three times, with at most 10 min between one outage and the next. Rolling " +
			"restarts do not count. It is critical if partitions were unavailable, or if two groups have stopped with it.",
		Confirm: "`kraftside history` shows the broker's outages.",
		Fix:     "Find out why the broker fails. Another restart does not help.",
	},
})

func (d *diagnosis) checkBrokerFlapping() {
	id, c := d.broker(), d.cluster
	e := c.Episodes[id]
	if !e.isRecurring(d.now) {
		return
	}
	outage := c.outageOf(id)
	f := Finding{Severity: c.severityOfFlapping(id), Since: e[0].at, SinceIsBound: e[0].isPolled, numPartitions: outage.UnderMinISR.Count}
	if slices.ContainsFunc(e, func(s brokerStop) bool { return s.isCrash }) {
		f.pending = OutagePending
	}
	lagsAlone := every(d.replicas().lagging, func(one replica) bool { return one.Follower == id })
	catchingUp := outage
	if !c.isDown(id) && lagsAlone {
		catchingUp = c.allPartitions()
	}
	f.reach = reach{
		partition: func(_ string, p *image.Partition) bool { return health.Lacks(p, id) },
		finding: func(effect *Finding) bool {
			if effect.Kind == underReplicated {
				return lagsAlone || c.isDown(id) && d.isEffectOf(&outage, effect)
			}
			return d.isEffectOf(&catchingUp, effect)
		},
	}
	text := findingText{Impact: describeEffects(&outage)}
	if text.Impact == "" && f.Severity == Critical {
		text.Impact = "Partitions are unavailable whenever it is down."
	}
	if stopped := c.groupsStoppedBy(id); len(stopped) >= minStoppedGroups {
		f.Severity = Critical
		f.Groups = stopped[:min(len(stopped), maxNamedVictims)]
		f.MoreGroups = len(stopped) >= maxNamedVictims
		text.Impact = cmp.Or(text.Impact, "Groups have stopped since its first outage.")
		if d.checker != nil && d.isReporterInformed() {
			since := f.Since
			f.reach.group = func(group *diagnosis, effect *Finding) bool { return group.stoppedWith(effect, id, since) }
		}
	}
	outages := ", with " + humanize.Count(len(e), "outage")
	switch {
	case every(e, func(s brokerStop) bool { return s.isControlled }) && len(e) > 1:
		f.clause = d.subject.String() + " keeps being restarted"
		text.Summary = d.subject.Title() + " has kept being restarted" + d.lasting(&f) + ", with " + humanize.Count(len(e), "controlled shutdown")
		text.Remedy = "Find out what stops it, such as a failing liveness probe."
	case e.restartsAfterFailures() >= minRecurrences-1:
		is, hasBeen := " keeps restarting", " has kept restarting"
		if e.provesCrash() {
			is, hasBeen = " is in a crash loop", " has been in a crash loop"
		}
		f.clause = d.subject.String() + is
		text.Summary = d.subject.Title() + hasBeen + d.lasting(&f) + ", with at least " + humanize.Count(e.restartsAfterFailures(), "restart")
		text.Remedy = "Read the end of the log of its last run, and check whether it was killed for lack of memory."
	case e[0].isPolled || e.starts() > 0:
		f.clause = d.subject.String() + " keeps going down"
		text.Summary = d.subject.Title() + " has kept going down" + d.lasting(&f) + outages
		text.Remedy = "Check whether it restarts, and read its log."
	default:
		f.clause = d.subject.String() + " keeps being fenced"
		text.Summary = d.subject.Title() + " has kept freezing or losing its network" + d.lasting(&f) + outages + " and no restart"
		text.Remedy = "Check its garbage collection pauses, swapping, disk latency and connection to the controllers."
	}
	text.Summary = withWorst(text.Summary, &outage)
	if hasReturned := e[0].back > 0; hasReturned {
		text.Impact = cmp.Or(text.Impact, "Clients are interrupted each time.")
	}
	text.Impact = cmp.Or(text.Impact, noneUnavailable)
	f.caution = "Do not restart another broker."
	text.Remedy = joinSentences(text.Remedy, f.caution)
	d.add(f, text)
}

// minStoppedGroups is how many groups must stop for a flapping broker to be their common factor. Such a broker is given its partitions
// and groups back after each outage, although it may be too slow to serve them, and the metadata then shows nothing unavailable.
const minStoppedGroups = 2

// groupsStoppedBy lists each group once, although two witnesses name it while its coordinator moves.
func (s *ClusterState) groupsStoppedBy(id kafka.NodeID) (all []string) {
	for _, n := range s.Readings[id] {
		all = append(all, n.StoppedGroups...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// stoppedWith reports whether a finding says that the group has stopped, for no other reason, since a broker that it depends on began
// to flap.
func (d *diagnosis) stoppedWith(f *Finding, broker kafka.NodeID, since int64) bool {
	lead := f.Differential.Leading()
	hasOwnCause := lead == nil && f.rule.NamesCause || lead != nil && lead.Cause != "coordinatorFault"
	isExplainedByOther := f.cause != nil && f.cause.Subject != subject.OfBroker(broker)
	beganWithIt := f.Since >= since-lateCommitLimit && f.Since <= since+longestFuse
	if !slices.Contains(stopping, f.rule.Symptom) || hasOwnCause || isExplainedByOther || !beganWithIt {
		return false
	}
	for _, needed := range []partitions{f.Partitions, {kafka.OffsetsTopic: {d.Partition}}} {
		for _, p := range needed.in(d.topics) {
			if slices.Contains(p.Replicas, broker) {
				return true
			}
		}
	}
	return false
}

// addStoppedByFlapping names the group for the first flapping broker that it has stopped with, if that is critical for the group.
func (l *lockouts) addStoppedByFlapping(d *diagnosis) {
	if !slices.ContainsFunc(d.Findings, isProblem) {
		return
	}
	for _, cause := range d.checker.diagnoseCluster().causes {
		id := cause.Subject.NodeID()
		isEffect := func(f Finding) bool { return f.Severity == Critical && d.stoppedWith(&f, id, cause.Since) }
		if cause.Kind != brokerFlapping || !slices.ContainsFunc(d.Findings, isEffect) {
			continue
		}
		if l.stopped == nil {
			l.stopped = make(map[kafka.NodeID][]string)
		}
		if len(l.stopped[id]) < maxNamedVictims {
			l.stopped[id] = append(l.stopped[id], d.ID)
		}
		return
	}
}

func (s *ClusterState) severityOfFlapping(id kafka.NodeID) Severity {
	if outage := s.outageOf(id); !s.Episodes[id].hadImpact() {
		return severityOfOutage(&outage)
	}
	return Critical
}

// lasting returns " for 5 min", or "" if the present may be long after the data.
func (d *diagnosis) lasting(f *Finding) string {
	if f.Since == 0 || d.offline || d.outdatedMetadata {
		return ""
	}
	if f.SinceIsBound {
		return " for " + roughly(measure.AtLeast(max(0, d.now-f.Since)))
	}
	return " for " + roughly(measure.Exact(max(0, d.now-f.Since)))
}

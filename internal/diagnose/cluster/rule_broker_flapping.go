package cluster

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

var brokerFlapping = defineForBroker(rule{
	Kind: "brokerFlapping", Place: rootcause.InCluster, Rank: 50, Problem: "brokerDown",
	Symptom: brokerIsDown, Needs: engine.Health, Alert: engine.Alerting{IsAlwaysSent: true},
	Was:        "kept failing{for}",
	Supersedes: []engine.Kind{"brokerDown"},
	Check:      (*diagnosis).checkBrokerFlapping,
	Manual: engine.Manual{
		Meaning: "A broker keeps crashing, restarting or freezing.",
		Evidence: "The broker has gone down three times, with at most 10 min between one outage and the next. Rolling " +
			"restarts do not count, and neither do up to five orderly restarts that left all partitions available. " +
			"It is critical if partitions were unavailable, or if two groups have stopped with it.",
		Confirm: "`kraftside history` shows the broker's outages.",
		Fix:     "Find out why the broker fails. Another restart does not help.",
	},
})

func (d *diagnosis) checkBrokerFlapping() {
	id, c := d.broker(), d.cluster
	e := c.Episodes[id]
	if !c.isFlapping(id, d.Now) {
		return
	}
	outage := c.outageOf(id)
	f := engine.Finding{Severity: c.severityOfFlapping(id), Since: e[0].At, SinceIsBound: e[0].IsPolled, NumPartitions: outage.UnderMinISR.Count}
	if slices.ContainsFunc(e, func(s engine.BrokerStop) bool { return s.IsCrash }) {
		f.Pending = engine.OutagePending
	}
	lagsAlone := engine.Every(d.replicas().lagging, func(one replica) bool { return one.Follower == id })
	catchingUp := outage
	if !c.isDown(id) && lagsAlone {
		catchingUp = c.allPartitions()
	}
	f.Reach = engine.Reach{
		Partition: func(_ string, p *image.Partition) bool { return health.Lacks(p, id) },
		Finding: func(effect *engine.Finding) bool {
			if effect.Kind == underReplicated {
				return lagsAlone || c.isDown(id) && d.isEffectOf(&outage, effect)
			}
			return d.isEffectOf(&catchingUp, effect)
		},
	}
	text := wording.Diagnosis{Impact: describeEffects(&outage)}
	if text.Impact == "" && f.Severity == engine.Critical {
		text.Impact = "Partitions are unavailable whenever it is down."
	}
	if stopped := c.groupsStoppedBy(id); len(stopped) >= minStoppedGroups {
		f.Severity = engine.Critical
		f.Groups = stopped[:min(len(stopped), engine.MaxNamedVictims)]
		f.MoreGroups = len(stopped) >= engine.MaxNamedVictims
		text.Impact = cmp.Or(text.Impact, "Groups have stopped since its first outage.")
		if d.isReporterInformed() {
			since := f.Since
			f.Reach.Group = func(g *pipeline.Group, effect *engine.Finding) bool { return d.StoppedWith(g, effect, id, since) }
		}
	}
	outages := ", with " + humanize.Count(len(e), "outage")
	switch {
	case engine.Every(e, func(s engine.BrokerStop) bool { return s.IsControlled }) && len(e) > 1 && !e.provesCrash():
		span := measure.Exact(e.last().At - e[0].At + minute) // Roughly rounds down
		f.Clause = d.Subject.String() + " keeps being restarted"
		text.Summary = d.Subject.Title() + " has had " + humanize.Count(len(e), "controlled shutdown") + " within " + engine.Roughly(span)
		text.Remedy = "Unless they were planned, find out what stops it, such as a failing liveness probe."
	case e.restartsAfterFailures() >= engine.MinRecurrences-1:
		is, hasBeen := " keeps restarting", " has kept restarting"
		if e.provesCrash() {
			is, hasBeen = " is in a crash loop", " has been in a crash loop"
		}
		f.Clause = d.Subject.String() + is
		text.Summary = d.Subject.Title() + hasBeen + d.lasting(&f) + ", with at least " + humanize.Count(e.restartsAfterFailures(), "restart")
		text.Remedy = "Read the end of the log of its last run, and check whether it was killed for lack of memory."
	case e[0].IsPolled || e.starts() > 0:
		f.Clause = d.Subject.String() + " keeps going down"
		text.Summary = d.Subject.Title() + " has kept going down" + d.lasting(&f) + outages
		text.Remedy = "Check whether it restarts, and read its log."
	default:
		f.Clause = d.Subject.String() + " keeps being fenced"
		text.Summary = d.Subject.Title() + " has kept freezing or losing its network" + d.lasting(&f) + outages + " and no restart"
		text.Remedy = "Check its garbage collection pauses, swapping, disk latency and connection to the controllers."
	}
	text.Summary = withWorst(text.Summary, &outage)
	text.Impact = cmp.Or(text.Impact, noneUnavailable)
	f.Caution = "Do not restart another broker."
	text.Remedy = engine.JoinSentences(text.Remedy, f.Caution)
	d.Add(f, text)
}

// minStoppedGroups is how many groups must stop for a flapping broker to be their common factor. Such a broker is given its partitions
// and groups back after each outage, although it may be too slow to serve them, and the metadata then shows nothing unavailable.
const minStoppedGroups = 2

// groupsStoppedBy lists each group once, although two observers name it while its coordinator moves.
func (s *State) groupsStoppedBy(id kafka.NodeID) (all []string) {
	for _, n := range s.Readings[id] {
		all = append(all, n.StoppedGroups...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func (s *State) severityOfFlapping(id kafka.NodeID) engine.Severity {
	if outage := s.outageOf(id); !s.Episodes[id].hadImpact() {
		return severityOfOutage(&outage)
	}
	return engine.Critical
}

// lasting returns " for 5 min", or "" if the present may be long after the data.
func (d *diagnosis) lasting(f *engine.Finding) string {
	if f.Since == 0 || d.Offline || d.OutdatedMetadata {
		return ""
	}
	if f.SinceIsBound {
		return " for " + engine.Roughly(measure.AtLeast(max(0, d.Now-f.Since)))
	}
	return " for " + engine.Roughly(measure.Exact(max(0, d.Now-f.Since)))
}

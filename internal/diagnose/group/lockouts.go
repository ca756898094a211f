package group

import (
	"cmp"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"slices"
)

// A group's own inquiry decides whether a broker locks it out. Its instance adds that to its readings, because the instance that reports
// the cluster may not follow the group.

// addStopped names the group for the first flapping or slow broker that it has stopped with, if that is critical for the group.
func (l *lockouts) addStopped(d *diagnosis) {
	if !slices.ContainsFunc(d.Findings, engine.IsProblem) {
		return
	}
	for _, cause := range d.others.Causes() {
		id := cause.Subject.NodeID()
		isEffect := func(f engine.Finding) bool {
			return f.Severity == engine.Critical && d.StoppedWith(d.Group, &f, id, cause.Since)
		}
		if cause.Kind != "brokerFlapping" && cause.Kind != "writesSlow" || !slices.ContainsFunc(d.Findings, isEffect) {
			continue
		}
		if l.stopped == nil {
			l.stopped = make(map[kafka.NodeID][]string)
		}
		if len(l.stopped[id]) < engine.MaxNamedVictims {
			l.stopped[id] = append(l.stopped[id], d.ID)
		}
		return
	}
}

// noteBrokers records which brokers may lock the group out, and which one does according to the leading cause.
func (q *inquiry) noteBrokers(all []judgment) {
	switch f, lead := q.Finding, infer.Leader(all); {
	case lead != nil && lead.Blamed != nil:
		isFirm := func(j judgment) bool {
			return j.Verdict == rootcause.Supported && j.IsCommonFactor && *j.Blamed == *lead.Blamed
		}
		fix := engine.JoinSentences(lead.RefinedFix, q.CommandLine(lead.Command))
		f.Blame = &engine.Blame{Broker: *lead.Blamed, Cause: lead.Name, Clause: lead.Clause, Fix: fix, IsCommonFactor: slices.ContainsFunc(all, isFirm)}
	case slices.Contains(engine.Stopping, q.Symptom) && lead == nil && len(q.healthy) == 0:
		for _, on := range q.unreachedBrokers() {
			f.SuspectedBrokers = append(f.SuspectedBrokers, on.broker)
		}
	}
}

// lockouts collects, during a sweep, what the groups' findings say about the brokers.
type lockouts struct {
	victims   map[kafka.NodeID]*readings.Victims
	stalledAt map[kafka.NodeID]int64
	stopped   map[kafka.NodeID][]string // see readings.Node.StoppedGroups
}

// probeAfter is how long a group must be stalled on one broker for its listeners to be probed. The result then arrives before the
// stall is a finding.
const probeAfter = 45 * second

func (l *lockouts) suspect(broker kafka.NodeID, at int64) {
	if l.stalledAt == nil {
		l.stalledAt = make(map[kafka.NodeID]int64)
	}
	l.stalledAt[broker] = max(l.stalledAt[broker], at)
}

// addPartialStall suspects the leaders on which a group is stalled in every partition, while it keeps up on another one.
func (l *lockouts) addPartialStall(d *diagnosis) {
	var stalled map[kafka.NodeID]int64
	for p := range d.lagging {
		if p.State == lag.Stalled && min(p.Age.Least, d.Now-p.CommittedAt) >= probeAfter {
			if stalled == nil {
				stalled = make(map[kafka.NodeID]int64)
			}
			leader := leaderOf(d.Topics, p.Partition)
			stalled[leader] = max(stalled[leader], p.CommittedAt+probeAfter)
		}
	}
	if stalled == nil {
		return
	}
	keepsUp := false
	for p := range d.lagging {
		if p.State == lag.KeepsUp {
			keepsUp = true
			delete(stalled, leaderOf(d.Topics, p.Partition))
		}
	}
	for leader, at := range stalled {
		if keepsUp {
			l.suspect(leader, at)
		}
	}
}

func (l *lockouts) add(d *diagnosis) {
	l.addPartialStall(d)
	l.addStopped(d)
	for i := range d.Findings {
		f := &d.Findings[i]
		for _, id := range f.SuspectedBrokers {
			l.suspect(id, f.Since+probeAfter)
		}
		if f.Blame == nil || f.Severity == engine.Info {
			continue
		}
		if l.victims == nil {
			l.victims = make(map[kafka.NodeID]*readings.Victims)
		}
		v := cmp.Or(l.victims[f.Blame.Broker], &readings.Victims{Cause: f.Blame.Cause, Clause: f.Blame.Clause, Fix: f.Blame.Fix})
		l.victims[f.Blame.Broker] = v
		v.IsCritical = v.IsCritical || f.Severity == engine.Critical
		v.Since = min(cmp.Or(v.Since, never), cmp.Or(f.Since, d.Now))
		if !slices.Contains(v.Groups, d.ID) {
			v.Count++
			if f.Blame.IsCommonFactor {
				v.Firm++
			}
			v.Groups = append(v.Groups, d.ID)[:min(v.Count, engine.MaxNamedVictims)]
		}
	}
}

// publish replaces what this process says about the brokers' victims.
func (l *lockouts) publish(c *Checker) {
	if c.shared.View.Readings == nil {
		return
	}
	for b := range c.shared.View.Image.Cluster().Brokers() {
		c.shared.View.Readings.Update(b.ID, func(n *readings.Node) {
			n.Victims = l.victims[b.ID]
			n.StalledAt = l.stalledAt[b.ID]
			n.StoppedGroups = l.stopped[b.ID]
		})
	}
}

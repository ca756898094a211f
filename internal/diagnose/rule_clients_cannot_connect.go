package diagnose

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// A group's own inquiry decides whether a broker locks it out. Its instance testifies to that, because the instance that reports the
// cluster may not follow the group.

var _ = define(rule{
	Kind: "clientsCannotConnect", About: subject.Broker, Stage: Infrastructure, Place: inCluster, Rank: 11,
	Needs: Health | Metadata, Alert: Alerting{SparesPartitions: true}, Was: "locked clients out{for}",
	Check: (*diagnosis).checkClientsCannotConnect,
	Manual: manual{
		Meaning: "Groups have stalled because they cannot connect to a broker that is running.",
		Evidence: "The root cause of the groups' stalls is the broker's advertised listener, its certificate or its " +
			"connection limit.",
		Confirm: "The clients log connection errors or TLS errors for that broker.",
		Fix:     "Repair the listener. The clients need no change.",
	},
})

// blame is a root cause of a group's finding that lies in one broker's listeners.
type blame struct {
	broker             kafka.NodeID
	cause, clause, fix string
	isCommonFactor     bool // see fact
}

// noteBrokers records which brokers may lock the group out, and which one does according to the leading cause.
func (q *inquiry) noteBrokers(all []judgment) {
	switch f, lead := q.finding, leader(all); {
	case lead != nil && lead.blamed != nil:
		isFirm := func(j judgment) bool {
			return j.verdict == rootcause.Supported && j.isCommonFactor && *j.blamed == *lead.blamed
		}
		fix := joinSentences(lead.fix, q.commandLine(lead.command))
		f.blame = &blame{*lead.blamed, lead.Name, lead.clause, fix, slices.ContainsFunc(all, isFirm)}
	case q.subject.IsGroup() && slices.Contains(stopping, q.symptom) && lead == nil && len(q.healthy) == 0:
		for _, on := range q.unreachedBrokers() {
			f.suspectedBrokers = append(f.suspectedBrokers, on.broker)
		}
	}
}

// maxNamedVictims limits the groups that one instance names for one broker.
const maxNamedVictims = 20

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
		if p.State == lag.Stalled && min(p.Age.Least, d.now-p.CommittedAt) >= probeAfter {
			if stalled == nil {
				stalled = make(map[kafka.NodeID]int64)
			}
			leader := leaderOf(d.topics, p.Partition)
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
			delete(stalled, leaderOf(d.topics, p.Partition))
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
	l.addStoppedByFlapping(d)
	for i := range d.Findings {
		f := &d.Findings[i]
		for _, id := range f.suspectedBrokers {
			l.suspect(id, f.Since+probeAfter)
		}
		if f.blame == nil || f.Severity == Info {
			continue
		}
		if l.victims == nil {
			l.victims = make(map[kafka.NodeID]*readings.Victims)
		}
		v := cmp.Or(l.victims[f.blame.broker], &readings.Victims{Cause: f.blame.cause, Clause: f.blame.clause, Fix: f.blame.fix})
		l.victims[f.blame.broker] = v
		v.IsCritical = v.IsCritical || f.Severity == Critical
		v.Since = min(cmp.Or(v.Since, never), cmp.Or(f.Since, d.now))
		if !slices.Contains(v.Groups, d.ID) {
			v.Count++
			if f.blame.isCommonFactor {
				v.Firm++
			}
			v.Groups = append(v.Groups, d.ID)[:min(v.Count, maxNamedVictims)]
		}
	}
}

// testify replaces what this process says about the brokers' victims.
func (l *lockouts) testify(c *Checker) {
	if c.view.Readings == nil {
		return
	}
	for b := range c.view.Image.Cluster().Brokers() {
		c.view.Readings.Update(b.ID, func(n *readings.Node) {
			n.Victims = l.victims[b.ID]
			n.StalledAt = l.stalledAt[b.ID]
			n.StoppedGroups = l.stopped[b.ID]
		})
	}
}

// victimsOf merges what the witnesses say about the groups that a broker locks out. It returns nil if there are none.
func (s *ClusterState) victimsOf(id kafka.NodeID) (all *readings.Victims) {
	for _, n := range s.Readings[id] {
		switch v := n.Victims; {
		case v == nil:
		case all == nil:
			all = new(*v)
		default:
			all.Groups, all.Count = slices.Concat(all.Groups, v.Groups), all.Count+v.Count
			all.Firm += v.Firm
			all.Since, all.IsCritical = min(all.Since, v.Since), all.IsCritical || v.IsCritical
		}
	}
	return all
}

func (d *diagnosis) checkClientsCannotConnect() {
	id := d.broker()
	v := d.cluster.victimsOf(id)
	if v == nil {
		return
	}
	f := Finding{Severity: Warning, Confidence: rebalance.Likely, Since: v.Since, SinceIsBound: true, Brokers: []kafka.NodeID{id}}
	if v.IsCritical || v.Firm >= 2 { // a group without a baseline may be pausing, but not two on the same broker
		f.Severity = Critical
	}
	f.Groups = slices.Compact(slices.Sorted(slices.Values(v.Groups)))
	f.MoreGroups = v.Count > len(v.Groups)
	for b := range d.surroundings.image.Cluster().Brokers() {
		if other := d.cluster.victimsOf(b.ID); b.ID != id && other != nil && other.Cause == v.Cause {
			f.Brokers = append(f.Brokers, b.ID)
		}
	}
	f.clause = v.Clause
	f.reach.finding = func(effect *Finding) bool {
		isAlike := effect.Kind == "clientsCannotConnect" || effect.Kind == certificateExpiring && v.Cause == "certificateExpired"
		return isAlike && slices.Contains(f.Brokers, effect.Subject.NodeID())
	}
	if d.isReporterInformed() {
		f.reach.group = func(_ *diagnosis, effect *Finding) bool { return effect.blame != nil && effect.blame.broker == id }
	}
	text := findingText{
		Summary: "Clients have been unable to connect to " + d.subject.String() + d.lasting(&f),
		Impact:  "The broker is running, but groups that depend on it have stopped.", Evidence: "Probably because " + v.Clause + ".", Remedy: v.Fix,
	}
	if len(f.Brokers) > 1 {
		text.Detail = "The same holds for " + someNodes("broker", f.Brokers[1:]) + "."
	}
	candidate := rootcause.Candidate{Cause: v.Cause, Title: v.Cause, Verdict: rootcause.Supported, Evidence: text.Evidence}
	if i := slices.IndexFunc(catalog, func(h hypothesis) bool { return h.Name == v.Cause }); i >= 0 {
		candidate.Title = catalog[i].Title
	}
	f.Differential = &rootcause.Result{Symptom: stalled, Candidates: []rootcause.Candidate{candidate}}
	d.add(f, text)
}

// isReporterInformed reports whether the instance that should report the cluster exchanges readings. Otherwise it may run an
// earlier release, and the groups must keep their own notifications.
func (d *diagnosis) isReporterInformed() bool {
	v := d.checker.view
	for b := range v.Image.Cluster().Brokers() {
		if !d.cluster.isDown(b.ID) {
			witnesses := d.cluster.Readings[b.ID]
			return v.Scope == pipeline.All || len(witnesses) > 0 && witnesses[0].IsLocal()
		}
	}
	return false
}

package group

import (
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/kafka"
)

// trigger returns a routine event that only its timing links to the problem. No problem begins before its group exists.
func (q *inquiry) trigger(at int64, clause string) fact {
	if at < q.createdAt() {
		return infer.Unknown("Shortly before the group was created, " + clause + ".")
	}
	return fact{IsHint: true, Clause: clause, Text: "The problem began when " + clause + "."}
}

// inquiry is the search for the cause of one finding.
type inquiry struct {
	*diagnosis
	infer.Inquiry
	// affected holds the partitions that show the symptom, and healthy those that prove that the group works elsewhere.
	affected, healthy []partition
	rates             rates                 // only for the symptom slow
	users             map[string]bool       // see mayUse
	placeholders      *strings.Replacer     // see fill
	departed          []departure.Departure // see recentDepartures
	unreached         []dependence          // see unreachedBrokers
	comparison        *comparison           // see compared
	pods              *podInquiry           // nil unless the request has supplied the pods
}

// partition is a partition that a group consumes, with the things that its progress depends on.
type partition struct {
	*lag.PartitionLag
	leader kafka.NodeID
	source kafka.NodeID   // see sourceOf
	owner  *groups.Member // nil if the partition is unassigned, or if a share group's members consume it together
}

// findCauses finds the place and the cause of each problem.
func (d *diagnosis) findCauses() {
	if d.skipsInquiry {
		d.FindCauses(func(*engine.Finding) {})
		d.explainByCluster()
		return
	}
	d.FindCauses(func(f *engine.Finding) {
		q := d.inquire(f)
		q.conclude()
		q.Memory.Release()
	})
	for i := range d.Findings {
		if f := &d.Findings[i]; f.Severity == engine.Info && !d.SkipsCauses {
			d.consultPods(f)
		}
	}
	d.placeConsequences()
	d.explainByCluster()
}

func (d *diagnosis) inquire(f *engine.Finding) *inquiry {
	q := &inquiry{diagnosis: d, users: make(map[string]bool)}
	q.Inquiry = infer.Start(q, &d.Diagnosis, f, catalog)
	q.IsPolled, q.CompleteSince = d.Polled, d.completeSince
	for _, i := range d.incidents.Of(d.ID) {
		if i.IsOpen() && i.Peak.Kind == string(f.Kind) {
			q.EarlierCauses = append(q.EarlierCauses, i.Peak.Cause)
		}
	}
	q.locate()
	q.IsStall = (q.Symptom == stalled || q.Symptom == cannotJoin) && len(q.affected) > 0
	q.date()
	if pods := d.podFacts(); pods != nil && !f.Rule.NamesCause {
		q.pods, q.Pods = &podInquiry{pods, q.problemForPods()}, podsExplain
	}
	return q
}

// probeCause returns the leading cause for a finding of the running rule, or "". A cause is evidence of a fault. Unlike
// findCauses, it runs in every scrape, so it compares other groups only if that is requested.
func (d *diagnosis) probeCause(f engine.Finding, withNeighbors bool) string {
	q := d.probe(f, withNeighbors)
	defer q.Memory.Release()
	if lead := infer.Leader(q.JudgeAll()); lead != nil {
		return lead.Name
	}
	return ""
}

// probe starts an inquiry whose result may change the severity of a finding of the running rule.
func (d *diagnosis) probe(f engine.Finding, withNeighbors bool) *inquiry {
	probe, around := *d, *d.surroundings
	around.brokerLog, around.client, around.pods = nil, nil, nil // a line can be forged, so it must not raise a severity
	around.distrustsLogs = true
	if probe.surroundings = &around; !withNeighbors {
		around.neighbors = newNeighbors
	}
	f.Kind, f.Rule = d.Rule.Kind, d.Rule
	return probe.inquire(&f)
}

// locate sets q.affected and q.healthy.
func (q *inquiry) locate() {
	owners, all, named := make(map[lag.Partition]*groups.Member), q.progress(), partitions(q.Finding.Partitions)
	for i := 0; q.Type != groups.Share && i < len(q.Members); i++ {
		q.eachAssigned(q.Members[i], func(p lag.Partition, _ *lag.PartitionLag) {
			owners[p] = q.Members[i]
			if named.Contains(p.Topic, p.Number) && q.commitOf(p).Topic == "" {
				all = append(all, &lag.PartitionLag{Partition: p, Committed: -1, CommittedAt: q.Finding.Since})
			}
		})
	}
	var lastProgress int64
	for _, p := range all {
		at := partition{PartitionLag: p, leader: leaderOf(q.Topics, p.Partition), owner: owners[p.Partition]}
		at.source = q.sourceOf(at)
		// The state of a slow member's partitions changes as it takes turns between them.
		isSlowToo := q.Symptom == slow && q.Finding.Kind != "hotPartition" && isWorkingOff(p)
		if named.Contains(p.Topic, p.Number) || named == nil && p.State == lag.Stalled || isSlowToo {
			q.affected, lastProgress = append(q.affected, at), max(lastProgress, p.CommittedAt)
		} else {
			q.healthy = append(q.healthy, at)
		}
	}
	q.healthy = where(q.healthy, func(p partition) bool {
		if q.Symptom == slow {
			return p.State == lag.KeepsUp && p.WriteRate > 0
		}
		// A client commits what it had already fetched for a while after a fault, so only the second half of the stall counts.
		return len(q.affected) > 0 && p.State != lag.Stalled && p.CommittedAt > (lastProgress+q.Now)/2
	})
}

// date sets q.onset.
func (q *inquiry) date() {
	since := q.Finding.Since
	if since == 0 && len(q.rebalances) > 0 {
		since = q.rebalances[0].StartedAt
	}
	switch {
	case q.Symptom == slow:
		q.compareRates()
	case q.Symptom == skipping && q.Finding.Since == 0:
		q.Onset = q.deletionPeriod()
	case q.IsStall:
		q.Onset.From = never
		for _, p := range q.affected {
			stop := q.stopOf(p)
			if q.baseline.Rhythm(p.Topic).Usual == 0 && q.Symptom == stalled { // few applications commit less often
				stop.Until += engine.LateCommitLimit - engine.MinGrace
			}
			q.Onset = period{From: min(q.Onset.From, stop.From), Until: max(q.Onset.Until, stop.Until)}
			q.IsOnsetRough = q.IsOnsetRough || q.wasStalledAtFirstSight(p)
		}
	case since != 0:
		q.Onset = period{From: since - q.longestSession() - engine.MinGrace, Until: since + engine.MinGrace}
		q.IsOnsetRough = q.Rebalancing != nil && q.Rebalancing.Late
	}
}

// wasStalledAtFirstSight reports whether a partition's last commit was not observed.
func (q *inquiry) wasStalledAtFirstSight(p partition) bool {
	return p.State == lag.Stalled && !q.unchangedFor(p.CommittedAt, q.Now).IsExact() && q.lag.At-p.Age.Least < p.CommittedAt-engine.LateCommitLimit
}

// stopOf returns the period in which a fault must have begun to stall a partition: around its last new offset and the first
// message that was left waiting.
func (q *inquiry) stopOf(p partition) period {
	// Had the fault begun more than one interval after the last commit, there would have been another. Before that, a client may
	// work through what it had prefetched for a few intervals.
	usual, stop := int64(q.baseline.Rhythm(p.Topic).Usual), period{From: p.CommittedAt, Until: p.CommittedAt}
	if p.State == lag.Stalled {
		written := period{From: q.lag.At - p.Age.Most, Until: q.lag.At - p.Age.Least}
		if p.Age.Most == lag.None {
			written.From = 0
		}
		stop = period{From: min(stop.From, max(written.From, stop.From-engine.LateCommitLimit)), Until: max(stop.Until, written.Until)}
		if q.wasStalledAtFirstSight(p) {
			stop = period{From: written.Until, Until: written.Until}
		}
	}
	return period{From: stop.From - max(engine.MinGrace, 3*usual), Until: stop.Until + max(engine.MinGrace, usual)}
}

// coincides reports whether an event fits the onset in any of the given partitions, and returns those. For other symptoms than a
// stall, that is all of them or none.
func (q *inquiry) coincides(at int64, candidates []partition) ([]partition, bool) {
	if !q.IsStall {
		return nil, q.Onset.Has(at)
	}
	found := where(candidates, func(p partition) bool { return q.stopOf(p).Has(at) })
	return found, len(found) > 0
}

// createdAt returns the time of the group's first activity, or 0 if the group may be older than its retained rebalances.
func (d *diagnosis) createdAt() int64 {
	oldest := len(d.rebalances) - 1
	if oldest < 0 || !isFirstRebalance(d.rebalances[oldest]) {
		return 0
	}
	return min(d.baseline.FirstSeen, d.rebalances[oldest].StartedAt)
}

func where(list []partition, matches func(partition) bool) []partition {
	found := list[:0:0] // most calls find nothing, and then allocate nothing
	for _, p := range list {
		if matches(p) {
			found = append(found, p)
		}
	}
	return found
}

func partitionsOf(list []partition) (found partitions) {
	for _, p := range list {
		found.Add(p.Topic, p.Number)
	}
	return found.Sorted()
}

package diagnose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/kafka"
)

// inquiry is the search for the cause of one finding.
type inquiry struct {
	*diagnosis
	finding *Finding
	symptom rootcause.Symptom
	// affected holds the partitions that show the symptom, and healthy those that prove that the group works elsewhere.
	affected, healthy []partition
	// onset is when the fault began. If isOnsetRough is set, it may also have begun outside that period.
	onset        period
	isOnsetRough bool
	rates        rates // only for the symptom slow
	memory       *inquiryMemory
	users        map[string]bool       // see mayUse
	placeholders *strings.Replacer     // see fill
	departed     []departure.Departure // see recentDepartures
	unreached    []dependence          // see unreachedBrokers
	comparison   *comparison           // see compared
	pods         *podInquiry           // nil unless the request has supplied the pods
}

// partition is a partition that a group consumes, with the things that its progress depends on.
type partition struct {
	*lag.PartitionLag
	leader kafka.NodeID
	source kafka.NodeID   // see sourceOf
	owner  *groups.Member // nil if the partition is unassigned, or if a share group's members consume it together
}

// findCauses finds the place and the cause of each problem. Healthy groups have none, and pay nothing.
func (d *diagnosis) findCauses() {
	for i := range d.Findings {
		f := &d.Findings[i]
		f.ruleText = f.Text
		if f.Severity == Info && !d.skipsCauses && d.consultPods(f) {
			continue
		}
		if f.Severity == Info || d.skipsCauses {
			f.Place = ""
			continue
		}
		if f.rule.Symptom != "" {
			q := d.inquire(f)
			q.conclude()
			q.memory.release()
		}
		f.Place = cmp.Or(f.Place, rootcause.UnknownPlace)
	}
	d.placeConsequences()
	d.explainByCluster()
}

func (d *diagnosis) inquire(f *Finding) *inquiry {
	q := &inquiry{diagnosis: d, finding: f, symptom: f.rule.Symptom, memory: newInquiryMemory(), users: make(map[string]bool)}
	q.locate()
	q.date()
	if pods := d.podFacts(); pods != nil && !f.rule.NamesCause {
		q.pods = &podInquiry{pods, q.problemForPods()}
	}
	return q
}

// probeCause returns the leading cause for a finding of the running rule, or "". A cause is evidence of a fault. Unlike
// findCauses, it runs in every scrape, so it compares other groups only if that is requested.
func (d *diagnosis) probeCause(f Finding, withNeighbors bool) string {
	if lead := d.probe(f, withNeighbors); lead != nil {
		return lead.Name
	}
	return ""
}

// probe is like probeCause, but returns the judgment, or nil.
func (d *diagnosis) probe(f Finding, withNeighbors bool) *judgment {
	probe, around := *d, *d.surroundings
	around.brokerLog, around.client, around.pods = nil, nil, nil // a line can be forged, so it must not raise a severity
	around.distrustsLogs = true
	if probe.surroundings = &around; !withNeighbors {
		around.neighbors = newNeighbors
	}
	f.Kind, f.rule = d.rule.Kind, d.rule
	return leader(probe.inquire(&f).judgeAll())
}

// locate sets q.affected and q.healthy.
func (q *inquiry) locate() {
	owners, all, named := make(map[lag.Partition]*groups.Member), q.progress(), partitions(q.finding.Partitions)
	for i := 0; q.Type != groups.Share && i < len(q.Members); i++ {
		q.eachAssigned(q.Members[i], func(p lag.Partition, _ *lag.PartitionLag) {
			if owners[p] = q.Members[i]; named.contains(p.Topic, p.Number) && q.commitOf(p).Topic == "" {
				all = append(all, &lag.PartitionLag{Partition: p, Committed: -1, CommittedAt: q.finding.Since})
			}
		})
	}
	var lastProgress int64
	for _, p := range all {
		at := partition{PartitionLag: p, leader: leaderOf(q.topics, p.Partition), owner: owners[p.Partition]}
		at.source = q.sourceOf(at)
		// The state of a slow member's partitions changes as it takes turns between them.
		isSlowToo := q.symptom == slow && q.finding.Kind != "hotPartition" && isWorkingOff(p)
		if named.contains(p.Topic, p.Number) || named == nil && p.State == lag.Stalled || isSlowToo {
			q.affected, lastProgress = append(q.affected, at), max(lastProgress, p.CommittedAt)
		} else {
			q.healthy = append(q.healthy, at)
		}
	}
	q.healthy = where(q.healthy, func(p partition) bool {
		if q.symptom == slow {
			return p.State == lag.KeepsUp && p.WriteRate > 0
		}
		// A client commits what it had already fetched for a while after a fault, so only the second half of the stall counts.
		return len(q.affected) > 0 && p.State != lag.Stalled && p.CommittedAt > (lastProgress+q.now)/2
	})
}

const (
	// minGrace is how far from a fault a client's last commit may be: three default commit intervals.
	minGrace = 15 * second
	// lateCommitLimit is how long after a fault a client may commit what it had consumed before. Some do so only when their
	// session ends, which takes at most 60 s by default.
	lateCommitLimit = minute
)

// date sets q.onset.
func (q *inquiry) date() {
	since := q.finding.Since
	if since == 0 && len(q.rebalances) > 0 {
		since = q.rebalances[0].StartedAt
	}
	switch {
	case q.symptom == slow:
		q.compareRates()
	case q.symptom == skipping && q.finding.Since == 0:
		q.onset = q.deletionPeriod()
	case q.isStall():
		q.onset.from = never
		for _, p := range q.affected {
			stop := q.stopOf(p)
			if q.baseline.Rhythm(p.Topic).Usual == 0 && q.symptom == stalled { // few applications commit less often
				stop.until += lateCommitLimit - minGrace
			}
			q.onset = period{min(q.onset.from, stop.from), max(q.onset.until, stop.until)}
			q.isOnsetRough = q.isOnsetRough || q.wasStalledAtFirstSight(p)
		}
	case since != 0:
		q.onset, q.isOnsetRough = period{since - q.longestSession() - minGrace, since + minGrace}, q.Rebalancing != nil && q.Rebalancing.Late
	}
}

func (q *inquiry) isStall() bool {
	return (q.symptom == stalled || q.symptom == cannotJoin) && len(q.affected) > 0
}

// wasStalledAtFirstSight reports whether a partition's last commit was not observed.
func (q *inquiry) wasStalledAtFirstSight(p partition) bool {
	return p.State == lag.Stalled && !q.unchangedFor(p.CommittedAt, q.now).IsExact() && q.lag.At-p.Age.Least < p.CommittedAt-lateCommitLimit
}

// stopOf returns the period in which a fault must have begun to stall a partition: around its last new offset and the first
// message that was left waiting.
func (q *inquiry) stopOf(p partition) period {
	// Had the fault begun more than one interval after the last commit, there would have been another. Before that, a client may
	// work through what it had prefetched for a few intervals.
	usual, stop := int64(q.baseline.Rhythm(p.Topic).Usual), period{p.CommittedAt, p.CommittedAt}
	if p.State == lag.Stalled {
		written := period{q.lag.At - p.Age.Most, q.lag.At - p.Age.Least}
		if p.Age.Most == lag.None {
			written.from = 0
		}
		stop = period{min(stop.from, max(written.from, stop.from-lateCommitLimit)), max(stop.until, written.until)}
		if q.wasStalledAtFirstSight(p) {
			stop = period{written.until, written.until}
		}
	}
	return period{stop.from - max(minGrace, 3*usual), stop.until + max(minGrace, usual)}
}

// coincides reports whether an event fits the onset in any of the given partitions, and returns those. For other symptoms than a
// stall, that is all of them or none.
func (q *inquiry) coincides(at int64, candidates []partition) ([]partition, bool) {
	if !q.isStall() {
		return nil, q.onset.has(at)
	}
	found := where(candidates, func(p partition) bool { return q.stopOf(p).has(at) })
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

// every reports whether a list is not empty, and all of its elements match.
func every[T any](list []T, matches func(T) bool) bool {
	return len(list) > 0 && !slices.ContainsFunc(list, func(one T) bool { return !matches(one) })
}

func partitionsOf(list []partition) (found partitions) {
	for _, p := range list {
		found.add(p.Topic, p.Number)
	}
	return found.sorted()
}

// distinct returns the sorted values of an attribute.
func distinct[E any, T cmp.Ordered](list []E, attribute func(E) T) (values []T) {
	for _, e := range list {
		values = append(values, attribute(e))
	}
	slices.Sort(values)
	return slices.Compact(values)
}

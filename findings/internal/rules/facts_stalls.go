package rules

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/measure"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/lag"
)

// A stall is a warning after stallWarning, and critical after stallCritical, the default max.poll.interval.ms. A shorter
// stall may be a long commit interval that the lag tracker has not learned yet.
const (
	stallWarning  = 90 * second
	stallCritical = 5 * minute
)

// anyStall stands for all of stalls, because a finding that explains one of them explains the others.
const anyStall Kind = "stuck"

var (
	// stalls lists the kinds that report a committed offset that does not advance.
	stalls = []Kind{anyStall, "noConsumers"}
	// missingCommits also covers partitions that have no committed offset yet.
	missingCommits = append([]Kind{"neverCommitted"}, stalls...)
)

// stall is a set of partitions in which messages are waiting and the committed offset does not advance.
type stall struct {
	partitions partitions
	at         []sentence.Position
	messages   measure.Value
	// lasted is how long the longest-stalled partition had had a message waiting without a commit at the last
	// measurement. since is the latest time at which that can have begun.
	lasted measure.Value
	since  int64
}

// finding returns the finding for the stall, with the given severity.
func (s *stall) finding(severity Severity) Finding {
	return Finding{
		Severity: severity, Partitions: s.partitions, Since: s.since, SinceIsBound: !s.lasted.IsExact(), Messages: s.messages,
	}
}

// stalled returns the stalled partitions that match. It omits a partition whose whole backlog has been deleted.
func (d *diagnosis) stalled(matches func(*lag.PartitionLag) bool) stall {
	s := stall{messages: measure.Exact(0), lasted: measure.Exact(0)}
	for p := range d.lagging {
		isDeleted := p.Lost > 0 && p.Age.Likely <= 0
		if p.State == lag.Stalled && !isDeleted && matches(p) {
			s.partitions.add(p.Topic, p.Number)
			s.at = append(s.at, sentence.Position{Topic: p.Topic, Partition: p.Number, Offset: p.Committed})
			s.messages = s.messages.Plus(waiting(p))
			s.lasted = s.lasted.Max(d.unchangedFor(p.CommittedAt, d.lag.At).Min(ageOf(p)).Within(agePrecision))
			s.since = d.lag.At - s.lasted.Least()
		}
	}
	return s
}

func (d *diagnosis) stallSeverity(s *stall) Severity {
	return d.byDuration("the stall", s.lasted, stallWarning, stallCritical)
}

// unexplainedStall returns the stalled partitions that certainly hold messages, and that no finding accounts for.
func (d *diagnosis) unexplainedStall() stall {
	return d.stalled(func(p *lag.PartitionLag) bool { return !mayBeEmpty(p) && !d.isExplained(anyStall, p.Partition) })
}

func mayBeEmpty(p *lag.PartitionLag) bool {
	return p.Note == lag.MayBeMarker || p.Note == lag.MayBeAborted
}

// stallToReport returns the unexplained stall, unless a rebalance in progress accounts for it. It reports the stalls that
// it cannot judge as not checked.
func (d *diagnosis) stallToReport() stall {
	s := d.unexplainedStall()
	if d.Rebalancing != nil {
		if len(d.Members) == 0 && s.partitions != nil { // rebalanceWaiting needs a previous generation
			d.notChecked("progress (messages are waiting while the first members join)")
		}
		return stall{}
	}
	if d.lag.Problem == "" && d.stalled(mayBeEmpty).partitions != nil {
		d.notChecked(uncheckedLag(sentence.LagMayBeNoMessage))
	}
	return s
}

// findStarved finds the stalled partitions whose owner is working through a backlog in another partition, and revises
// the lag of that owner's partitions. It omits stalls that a finding accounts for.
func (d *diagnosis) findStarved() {
	isUnexplained := func(p *lag.PartitionLag) bool { return !d.isExplained(anyStall, p.Partition) }
	if d.Type == groups.Share || d.stalled(isUnexplained).partitions == nil {
		return
	}
	for _, m := range d.Members {
		var owned []*lag.PartitionLag
		d.eachAssigned(m, func(_ lag.Partition, p *lag.PartitionLag) {
			if p != nil && (p.State != lag.Stalled || isUnexplained(p)) {
				owned = append(owned, p)
			}
		})
		starved := lag.ReviseStarved(owned)
		for _, p := range starved {
			d.starved.add(p.Topic, p.Number)
		}
		for i := 0; starved != nil && i < len(owned); i++ {
			owned[i].CatchUpIn = lag.None // the estimate assumed that the member consumes only this partition
		}
	}
	d.starved.sorted()
	d.lag.State = lag.Sum(d.lag.Partitions).State
}

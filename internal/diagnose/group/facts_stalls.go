package group

import (
	"cmp"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"math"
)

// stallWarning is how long messages must wait before a condition that holds them up is a warning, if no baseline applies.
const stallWarning = 90 * second

// anyStall stands for all of stalls, because a finding that explains one of them explains the others.
const anyStall engine.Kind = "stuck"

const neverCommitted engine.Kind = "neverCommitted"

var (
	// stalls lists the kinds that report a committed offset that does not advance.
	stalls = []engine.Kind{anyStall, "noConsumers"}
	// missingCommits also covers partitions that have no committed offset yet.
	missingCommits = append([]engine.Kind{neverCommitted}, stalls...)
)

// stall is a set of partitions in which messages are waiting and the committed offset does not advance.
type stall struct {
	partitions partitions
	at         []wording.Position
	messages   measure.Value
	// lasted is how long the longest-stalled partition had had a message waiting without a commit at the last
	// measurement. since is the latest time at which that can have begun.
	lasted measure.Value
	since  int64
	// expected holds the limits of the partition that is furthest beyond them, and overdueBy is how far it is beyond the
	// critical limit, which may be negative. judge sets them.
	expected  baseline.Expectation
	overdueBy int64
}

func newStall() stall { return stall{messages: measure.Exact(0), lasted: measure.Exact(0)} }

// finding returns the finding for the stall, with the given severity.
func (s *stall) finding(severity engine.Severity) engine.Finding {
	return engine.Finding{
		Severity: severity, Partitions: s.partitions, Since: s.since, SinceIsBound: !s.lasted.IsExact(), Messages: s.messages,
		Persists: true,
	}
}

// stalled returns the stalled partitions that match. It omits a partition whose whole backlog has been deleted.
func (d *diagnosis) stalled(matches func(*lag.PartitionLag) bool) stall {
	s := newStall()
	for p := range d.lagging {
		if isDeleted := p.Lost > 0 && p.Age.Likely <= 0; p.State == lag.Stalled && !isDeleted && matches(p) {
			d.addToStall(&s, p)
		}
	}
	return s
}

func (d *diagnosis) addToStall(s *stall, p *lag.PartitionLag) {
	s.partitions.Add(p.Topic, p.Number)
	s.at = append(s.at, wording.Position{Topic: p.Topic, Partition: p.Number, Offset: p.Committed})
	s.messages, s.lasted = s.messages.Plus(waiting(p)), s.lasted.Max(d.stalledFor(p))
	s.since = d.lag.At - s.lasted.Least()
}

// overtakenFor returns how long a partition that has lost messages has been without a commit, and 0 for other partitions. Its
// stall is longer than stalledFor says, because retention limits the age of the waiting messages.
func (d *diagnosis) overtakenFor(p *lag.PartitionLag) int64 {
	if p.Lost == 0 {
		return 0
	}
	return d.lag.At - p.CommittedAt
}

// stalledFor returns how long a partition had had a message waiting without a commit at the last measurement.
func (d *diagnosis) stalledFor(p *lag.PartitionLag) measure.Value {
	return d.unchangedFor(p.CommittedAt, d.lag.At).Min(ageOf(p)).Within(agePrecision)
}

// judge returns the finding for a stall, with the severity that the group's baseline or objective gives it. hasCause is set if
// there is evidence of a fault besides lateness, so that an unknown habit is no excuse.
func (d *diagnosis) judge(s *stall, hasCause bool) engine.Finding {
	f, isUndecided := s.finding(engine.Info), false
	s.overdueBy = math.MinInt64
	for i := range d.lag.Partitions {
		p := &d.lag.Partitions[i]
		if !s.partitions.Contains(p.Topic, p.Number) {
			continue
		}
		e, lasted := d.expect(p), d.stalledFor(p)
		switch {
		case d.objective() > 0 && !d.isDisposable():
			e.Warning, e.Critical, e.Due, lasted = d.objective(), d.objective(), 0, ageOf(p)
		case hasCause && e.Habit == baseline.Unknown:
			e.Critical = max(e.Warning, baseline.EstablishedAfter)
		}
		severity := severityOf(lasted, e.Warning, e.Critical)
		isUndecided = isUndecided || e.Warning != baseline.Never && !lasted.IsBelow(e.Warning)
		if by := max(lasted.Least(), d.overtakenFor(p)) - e.Critical; cmp.Or(f.Severity.Compare(severity), cmp.Compare(by, s.overdueBy)) > 0 {
			f.Severity, s.expected, s.overdueBy = severity, e, by
		}
	}
	if f.Severity == engine.Info && isUndecided {
		d.NotChecked("the age of the stall", mayBeOlder)
	}
	switch {
	case s.expected.Due > 0:
		f.Since, f.SinceIsBound = min(s.expected.Due, d.lag.At), false
	case d.objective() == 0 && s.expected.Warning != baseline.Never:
		f.Grace = s.expected.Warning
	default:
		f.Grace = min(d.objective(), s.lasted.Least())
	}
	return f
}

// inheritStall makes a finding critical if the stall that it explains would be.
func (d *diagnosis) inheritStall(f *engine.Finding) {
	s := d.stalled(func(p *lag.PartitionLag) bool {
		return partitions(f.Partitions).Contains(p.Topic, p.Number) && !mayBeEmpty(p)
	})
	if s.lasted.Reaches(stallWarning) && len(d.Members) > 0 {
		if stalled := d.judge(&s, true); stalled.Severity == engine.Critical {
			f.Severity = engine.Critical
		}
	}
}

// unexplainedStall returns the stalled partitions that certainly hold messages, and that no finding accounts for.
func (d *diagnosis) unexplainedStall() stall {
	return d.stalled(func(p *lag.PartitionLag) bool { return !mayBeEmpty(p) && !d.IsExplained(anyStall, p.Partition) })
}

func mayBeEmpty(p *lag.PartitionLag) bool {
	return p.Note == lag.MayBeMarker || p.Note == lag.MayBeAborted
}

// stallToReport returns the unexplained stall, unless a rebalance in progress accounts for it. It reports the stalls that
// it cannot judge as not checked.
func (d *diagnosis) stallToReport() stall {
	s := d.unexplainedStall()
	if d.Rebalancing != nil && !d.hasOnlyCommits() {
		if len(d.Members) == 0 && s.partitions != nil { // rebalanceWaiting needs a previous generation
			d.NotChecked("progress", "messages are waiting while the first members join")
		}
		return stall{}
	}
	if d.lag.Problem == "" && d.stalled(mayBeEmpty).partitions != nil {
		d.NotChecked(shortanswer.ConsumerLag, wording.LagMayBeNoMessage)
	}
	return s
}

// findStarved finds the stalled partitions whose owner is working through a backlog in another partition, and revises
// the lag of that owner's partitions. It omits stalls that a finding accounts for.
func (d *diagnosis) findStarved() {
	isUnexplained := func(p *lag.PartitionLag) bool { return !d.IsExplained(anyStall, p.Partition) }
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
			d.starved.Add(p.Topic, p.Number)
		}
		for i := 0; starved != nil && i < len(owned); i++ {
			owned[i].CatchUpIn = lag.None // the estimate assumed that the member consumes only this partition
		}
	}
	d.isRevised = d.isRevised || d.starved.Sorted() != nil
	d.lag.State = lag.Sum(d.lag.Partitions).State
}

package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

var _ = define(rule{
	Kind: "fallingBehind", Rank: 290, Problem: engine.ProgressProblem, Symptom: slow,
	Needs:      engine.Backlog,
	Supersedes: []engine.Kind{"behind"},
	Was:        "was lagging{for}",
	Check:      (*diagnosis).checkFallingBehind,
	Manual: engine.Manual{
		Stage:   engine.Progress,
		Meaning: "The group's lag is growing, although it commits.",
		Evidence: "The group consumes more slowly than producers write. The finding is a warning from a time lag of 1 " +
			"min, unless that lag is usual, and becomes critical [if the lag keeps growing](baselines.md#time-lag). If " +
			"the group's throughput has fallen below a third of what it was, the shorter [stall " +
			"limit](baselines.md#stalls) makes it critical. The finding also covers partitions that wait while their " +
			"owner works through a backlog in another partition.",
		Confirm:     "Run `kafka-consumer-groups.sh --describe` twice. Both the current offset and the lag grow.",
		Fix:         "It depends on the [cause](root-causes.md). More members help only if the members themselves are the bottleneck.",
		FalseAlarms: "A temporary bulk load by the producers looks the same while it lasts.",
	},
})

func (d *diagnosis) checkFallingBehind() {
	falling, rates, count := d.inState(lag.FallingBehind)
	if falling == nil {
		falling, rates = d.fallingInTurns()
	} else {
		rates.Consumed = d.consumedInTurns(rates.Consumed, count, len(d.owners(falling)))
	}
	if falling != nil {
		f := d.growingLag(falling, rates)
		if f.Severity == engine.Warning && d.hasCollapsed(f, rates) {
			f.Severity = engine.Critical
		}
		d.addLazily(f, func() findingText {
			return d.withUsualLag(describeFallingBehind(d.ID, falling, rates))
		})
	} else {
		d.checkRunsFallBehind()
	}
}

// hasCollapsed reports whether a group has lost most of its throughput, and is as late as in a critical stall. Unlike a burst of
// traffic, that does not pass by itself.
func (d *diagnosis) hasCollapsed(f engine.Finding, current combinedRates) bool {
	const factor = 3
	isLate := f.IsOnlyAbout(func(topic string) bool {
		_, critical := d.lateLimits(topic)
		return current.Age.Reaches(critical)
	})
	if !isLate || factor*current.Consumed >= current.Produced {
		return false
	}
	inquired := new(f) // otherwise f would be allocated in every call
	inquired.Kind, inquired.Rule = d.Rule.Kind, d.Rule
	q := d.inquire(inquired)
	defer q.Memory.Release()
	r := q.rates
	return r.seconds > 0 && factor*r.consumed < r.before
}

// rateMargin is the share of the traffic from which the growth of a lag is more than the error of its samples.
const rateMargin = 0.15

// fallingInTurns returns the backlogged partitions of a group whose total lag grows, although their consume rates do not show
// that, because a member takes turns between them.
func (d *diagnosis) fallingInTurns() (partitions, combinedRates) {
	isLate := func(p *lag.PartitionLag) bool {
		return (isUnrated(p) || d.starved.Contains(p.Topic, p.Number)) && timeLag(p).Reaches(behindWarning)
	}
	hasStall := d.lag.State == lag.Stalled // which would account for the growth
	if len(d.Members) == 0 || hasStall || d.partitionsWhere(isLate) == nil {
		return nil, combinedRates{}
	}
	backlogged, rates, _ := d.combine(isWorkingOff)
	growth := d.lagGrowth()
	if rates.Consumed = rates.Produced - growth; growth < rates.Produced*rateMargin || rates.Consumed <= 0 {
		return nil, combinedRates{}
	}
	return backlogged, rates
}

// checkRunsFallBehind reports a scheduled job whose runs end before they have caught up. Each run consumes faster than
// producers write, so the rates do not show that.
func (d *diagnosis) checkRunsFallBehind() {
	a := &d.baseline.Activity
	period, leftover := a.Period(), int64(a.Leftover)
	if len(d.Members) == 0 {
		leftover = int64(a.Lag)
	}
	limit := int64(d.baseline.TimeLag.Usual) + period
	if period == 0 || leftover < limit || d.objective() > 0 {
		return
	}
	if behind, rates, _ := d.combine(func(p *lag.PartitionLag) bool { return isWorkingOff(p) && p.Age.Least >= limit }); behind != nil {
		severity := severityOf(measure.Exact(leftover), limit, limit+baseline.GrowthLimit)
		d.add(engine.Finding{Severity: severity, Partitions: behind, Messages: rates.Messages}, describeRunsFallBehind(d.ID, behind, leftover, period))
	}
}

// describeRunsFallBehind describes a job that runs every period, and whose last complete run left a time lag behind.
func describeRunsFallBehind(group string, partitions map[string][]int32, leftover, period int64) findingText {
	return findingText{
		Summary: humanize.Name(group) + " is falling behind in " + engine.SomePartitions(partitions) + ": its last run ended with a lag of " +
			humanize.Seconds(leftover),
		Evidence: "It usually runs every " + humanize.Seconds(period) + ".",
		Remedy:   "Let each run consume more messages, or run the job more often.",
	}
}

// describeFallingBehind describes a group that consumes more slowly than producers write.
func describeFallingBehind(group string, partitions map[string][]int32, r combinedRates) findingText {
	return r.noteIn(findingText{
		Summary:  humanize.Name(group) + " is falling behind in " + engine.SomePartitions(partitions) + ", with a lag of " + r.Age.Seconds(),
		Headline: humanize.Name(group) + " is falling behind in " + engine.SomePartitions(partitions),
	})
}

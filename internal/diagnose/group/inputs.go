package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"slices"
)

// takeStock returns the available inputs, and reports the conditions that go unchecked because an input is missing or
// incomplete.
func (d *diagnosis) takeStock() (available engine.Input) {
	if !d.NoMetadata && !d.OutdatedMetadata {
		available |= engine.Metadata
	}
	// Almost every finding compares the two logs, so outdated data would produce false findings.
	if d.outdated {
		d.NotChecked("most conditions", "kraftside's data is not current")
		d.noteOutage()
		return available
	}
	if d.NoMetadata {
		d.NotChecked("topics, partitions and the coordinator", "the metadata log was not read")
	}
	if problem := d.MembersProblem(); problem != "" {
		if d.NotChecked("most conditions", problem); d.hasOnlyCommits() && d.lagInputs()&engine.Backlog != 0 {
			available |= engine.MemberBacklog
		}
		return available
	}
	available |= engine.State | engine.AnyBacklog
	if len(d.Members) > 0 {
		available |= engine.Members
		// Only the difference between two polls shows a rebalance, or a static member that replaces another.
		if d.StandIn.Reason != "" {
			d.NotCheckedFor(string(engine.StabilityProblem), "the group's stability", "", "it has a record from a newer Kafka version")
		} else if d.Polled && d.Now-d.completeSince < minute {
			d.NotCheckedFor(string(engine.StabilityProblem), "the group's stability", "", "it has been polled for less than a minute")
		}
	}
	if len(d.events) > 0 {
		available |= engine.OffsetEvents
	}
	available |= d.commitInputs() | d.lagInputs()
	if len(d.Members) > 0 && available&engine.Backlog != 0 {
		available |= engine.MemberBacklog
	}
	return available
}

// noteOutage adds the outage that hides the metadata, if there is one.
func (d *diagnosis) noteOutage() {
	if !d.OutdatedMetadata || d.others == nil || d.SkipsCauses {
		return
	}
	for _, f := range d.others.Causes() {
		if f.Rule.IsFirsthand() && f.Severity == engine.Critical && f.Clause != "" {
			d.NotChecked(shortanswer.DuringOutage, f.Clause)
			return
		}
	}
}

func (d *diagnosis) commitInputs() engine.Input {
	switch {
	case d.knowsCommits:
		return engine.Commits
	case d.OffsetsProblem() != "":
		d.NotChecked("offset commits", d.OffsetsProblem())
	default:
		d.NotChecked("offset commits", "not available to this server")
	}
	return 0
}

func (d *diagnosis) lagInputs() (available engine.Input) {
	switch {
	case d.distributesWork():
		if slices.ContainsFunc(d.Members, awaitsDepartedWorker) {
			d.NotChecked("the tasks of a departed worker", "Kafka Connect delays their reassignment")
		}
	case !d.tracksLag:
		d.NotChecked(shortanswer.ConsumerLag, "log end offsets are not available")
	case d.lag == nil && (len(d.uncommitted) == 0 || len(d.Members) == 0):
		d.NotChecked(shortanswer.ConsumerLag, "the group has no committed offsets")
	case d.lag != nil && (d.lag.Incomplete() || d.lag.Problem != ""):
		d.NotCheckedIn(shortanswer.ConsumerLag, d.scopeOfLagProblem(), humanize.Escape(d.lag.Problem))
	default:
		if unmeasured := d.unmeasured(); unmeasured != nil {
			d.NotCheckedFor(string(neverCommitted), shortanswer.ConsumerLag, engine.SomePartitions(unmeasured), "no committed offset")
		}
	}
	if d.lag == nil {
		return 0
	}
	for p := range d.lagging {
		if p.State > lag.KeepsUp {
			return engine.Lag | engine.Backlog
		}
	}
	return engine.Lag
}

// scopeOfLagProblem names the partitions whose lag is unknown or outdated, or returns "" if that applies to all of them.
func (d *diagnosis) scopeOfLagProblem() string {
	affected := d.partitionsWhere(func(p *lag.PartitionLag) bool { return p.Problem != "" })
	if affected != nil && d.partitionsWhere(func(p *lag.PartitionLag) bool { return p.Problem == "" }) != nil {
		return engine.SomePartitions(affected)
	}
	return ""
}

// unmeasured returns the assigned partitions whose lag is unknown because they have no committed offset. An empty
// partition has no lag.
func (d *diagnosis) unmeasured() (found partitions) {
	for _, m := range d.Members {
		d.eachAssigned(m, func(partition lag.Partition, p *lag.PartitionLag) {
			if p != nil {
				return
			}
			if u := d.uncommittedState(partition); u == nil || u.Messages != 0 {
				found.Add(partition.Topic, partition.Number)
			}
		})
	}
	return found.Sorted()
}

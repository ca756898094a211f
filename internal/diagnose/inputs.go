package diagnose

import (
	"slices"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// input is a set of things that rules examine. Every input except Metadata and Health includes State.
type input uint16

const (
	// Metadata is the current cluster metadata. A rule needs it if the metadata alone is its evidence, so its findings are
	// only likely if the metadata is polled.
	Metadata input = 1 << iota
	// State is the group's current state and its rebalances, with metadata that is not outdated.
	State
	// Members is available if the group has members.
	Members
	// Commits is the group's committed offsets, of which there may be none.
	Commits
	// OffsetEvents is available if the group's offsets have changed irregularly.
	OffsetEvents
	// Lag is the measured lag of the partitions that have a committed offset.
	Lag
	// Backlog is available if some partition does not keep up. A partition that only waits for its owner to work through
	// another partition is then no longer stalled: see diagnosis.findStarved.
	Backlog
	// Health is the last known state of the brokers, partitions and controllers. Subjects other than groups have no further input
	// but Metadata, which is then the last known image. An instance of an earlier release reports only its health.
	Health
	// stalledCommits is available instead of all inputs but Metadata if only the commits are known, and some partition does not keep
	// up. It suffices for the rules with SurvivesUnknownMembers.
	stalledCommits
)

// takeStock returns the available inputs, and reports the conditions that go unchecked because an input is missing or
// incomplete.
func (d *diagnosis) takeStock() (available input) {
	if !d.subject.IsGroup() {
		return d.clusterInputs()
	}
	if !d.noMetadata && !d.outdatedMetadata {
		available |= Metadata
	}
	// Almost every finding compares the two logs, so outdated data would produce false findings.
	if d.outdated {
		d.notChecked("most conditions", "kraftside's data is not current")
		d.noteOutage()
		return available
	}
	if d.noMetadata {
		d.notChecked("topics, partitions and the coordinator", "the metadata log was not read")
	}
	if problem := d.MembersProblem(); problem != "" {
		if d.notChecked("most conditions", problem); d.hasOnlyCommits() && d.lagInputs()&Backlog != 0 {
			available |= stalledCommits
		}
		return available
	}
	if available |= State; len(d.Members) > 0 {
		available |= Members
		// Only the difference between two polls shows a rebalance, or a static member that replaces another.
		if d.StandIn.Reason != "" {
			d.notCheckedFor(string(stability), "the group's stability", "", "it has a record from a newer Kafka version")
		} else if d.Polled && d.now-d.completeSince < minute {
			d.notCheckedFor(string(stability), "the group's stability", "", "it has been polled for less than a minute")
		}
	}
	if len(d.events) > 0 {
		available |= OffsetEvents
	}
	return available | d.commitInputs() | d.lagInputs()
}

// noteOutage adds the outage that hides the metadata, if there is one.
func (d *diagnosis) noteOutage() {
	if !d.outdatedMetadata || d.checker == nil || d.skipsCauses {
		return
	}
	for _, f := range d.checker.diagnoseCluster().causes {
		if f.rule.IsFirsthand && f.Severity == Critical && f.clause != "" {
			d.notChecked(shortanswer.DuringOutage, f.clause)
			return
		}
	}
}

func (d *diagnosis) commitInputs() input {
	switch {
	case d.knowsCommits:
		return Commits
	case d.OffsetsProblem() != "":
		d.notChecked("offset commits", d.OffsetsProblem())
	default:
		d.notChecked("offset commits", "not available to this server")
	}
	return 0
}

func (d *diagnosis) lagInputs() (available input) {
	switch {
	case d.distributesWork():
		if slices.ContainsFunc(d.Members, awaitsDepartedWorker) {
			d.notChecked("the tasks of a departed worker", "Kafka Connect delays their reassignment")
		}
	case !d.tracksLag:
		d.notChecked(shortanswer.ConsumerLag, "log end offsets are not available")
	case d.lag == nil && (len(d.uncommitted) == 0 || len(d.Members) == 0):
		d.notChecked(shortanswer.ConsumerLag, "the group has no committed offsets")
	case d.lag != nil && (d.lag.Incomplete() || d.lag.Problem != ""):
		d.notCheckedIn(shortanswer.ConsumerLag, d.scopeOfLagProblem(), humanize.Escape(d.lag.Problem))
	default:
		if unmeasured := d.unmeasured(); unmeasured != nil {
			d.notCheckedFor(string(neverCommitted), shortanswer.ConsumerLag, somePartitions(unmeasured), "no committed offset")
		}
	}
	if d.lag == nil {
		return 0
	}
	for p := range d.lagging {
		if p.State > lag.KeepsUp {
			return Lag | Backlog
		}
	}
	return Lag
}

// scopeOfLagProblem names the partitions whose lag is unknown or outdated, or returns "" if that applies to all of them.
func (d *diagnosis) scopeOfLagProblem() string {
	affected := d.partitionsWhere(func(p *lag.PartitionLag) bool { return p.Problem != "" })
	if affected != nil && d.partitionsWhere(func(p *lag.PartitionLag) bool { return p.Problem == "" }) != nil {
		return somePartitions(affected)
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
				found.add(partition.Topic, partition.Number)
			}
		})
	}
	return found.sorted()
}

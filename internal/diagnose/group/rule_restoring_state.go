package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

var _ = define(rule{
	Kind: "restoringState", Rank: 202, Problem: engine.ProgressProblem,
	Needs:      engine.Members | engine.Lag,
	Supersedes: stalls,
	Was:        "was restoring state{for}",
	Check:      (*diagnosis).checkRestoringState,
	Manual: engine.Manual{
		Stage: engine.Progress,
		Meaning: "A Kafka Streams process is restoring a task's state from its changelog, and the task processes " +
			"nothing until that is done.",
		Evidence: "A task that was advancing has moved to another Kafka Streams process, and has not committed since. " +
			"kraftside allows 1 s for every 10 offsets in the changelog, up to 30 min. During that time, the finding is " +
			"informational, unless the group exceeds its `max-lag`. After that time, the group is reported as stalled.",
		Confirm: "The application's log reports \"Restoration in progress\".",
		Fix: "Wait, because a restart may make the restoration begin again. To avoid such pauses, keep `state.dir` on " +
			"a persistent volume, or set `num.standby.replicas`.",
		// A restoration under the same process ID, as after a crash with exactly-once processing, is only a candidate cause of
		// stuck.
		Limits: "Kafka does not record the progress of a restoration, so a process that hangs while it starts looks " +
			"the same.",
	},
})

// slowestRestore is a rate, in changelog records per second, that even a remote store exceeds. It serves only to rule out
// changelogs that are too small to explain a stall.
const slowestRestore = 10

const adviseKeepingState = "Do not restart the instance, because it may have to begin again. To avoid such pauses, keep state.dir " +
	"on a persistent volume, or set num.standby.replicas=1 and run at least two instances."

// restoration is a set of stalled tasks that have moved to instances without their state.
type restoration struct {
	stall
	owners   []wording.GroupMember
	movedAt  int64
	offsets  int64 // in the tasks' changelogs
	isPrompt bool  // the tasks had been advancing until they moved
}

// findRestoration returns a restoration without partitions if there is none.
func (d *diagnosis) findRestoration() (r restoration) {
	if !d.isStreams() {
		return r
	}
	r.isPrompt = true
	r.stall = d.stalled(func(p *lag.PartitionLag) bool {
		h, hasMoved := d.handoverOf(p.Partition)
		// A new owner may commit the position at which it starts.
		if !hasMoved || p.CommittedAt > h.at+engine.MinGrace || d.IsExplained(anyStall, p.Partition) {
			return false
		}
		stalledSince := d.lag.At - d.stalledFor(p).Least()
		r.isPrompt = r.isPrompt && h.at-stalledSince <= d.longestSession()+deploymentGap+int64(d.baseline.Rhythm(p.Topic).Usual)
		if r.movedAt = max(r.movedAt, h.at); !slices.Contains(r.owners, h.owner.Identity()) {
			r.owners = append(r.owners, h.owner.Identity())
		}
		return true
	})
	if r.partitions == nil {
		return r
	}
	// An instance restores its tasks one after the other, so those that have finished took time too.
	var numbers []int32
	for p := range d.lagging {
		if h, hasMoved := d.handoverOf(p.Partition); hasMoved && slices.Contains(r.owners, h.owner.Identity()) {
			numbers = append(numbers, p.Number)
		}
	}
	r.offsets = d.surroundings.changelogSize(d.ID, numbers)
	return r
}

// allowance returns how long the restoration may take.
func (r *restoration) allowance() int64 {
	return min(r.offsets*second/slowestRestore, baseline.UnknownLimit)
}

func (r *restoration) describeMove() string {
	return "The tasks moved " + engine.Ago(r.movedAt) + " to " + engine.SomeMembers(r.owners) +
		", which has another process ID than their previous owner."
}

func (r *restoration) describeSize() string {
	return "Their changelogs hold up to " + humanize.Count(r.offsets, "record") + "."
}

func (d *diagnosis) checkRestoringState() {
	r := d.findRestoration()
	if r.partitions == nil || !r.isPrompt || d.Now-r.movedAt >= r.allowance() || d.partitionsWhere(d.missesObjective) != nil {
		return
	}
	f := r.finding(engine.Info)
	f.Confidence, f.Persists = rebalance.Likely, false
	d.add(f, findingText{
		Summary: humanize.Name(d.ID) + " is probably restoring state for " + engine.SomePartitions(r.partitions) + ", where " +
			r.messages.Plural("message is", "messages are") + " waiting",
		Evidence: r.describeMove(), Detail: r.describeSize(), Remedy: adviseKeepingState,
	})
}

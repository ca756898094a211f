package group

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/pipeline"
	"slices"
	"strings"
)

// RebalanceWaiting is the kind of the findings about the rebalance in progress.
const RebalanceWaiting engine.Kind = "rebalanceWaiting"

var _ = define(rule{
	Kind: RebalanceWaiting, Rank: 50, Problem: engine.ProgressProblem, Symptom: rebalancing,
	Needs: engine.Members | engine.AnyBacklog,
	Was:   "could not finish rebalancing{for}",
	Check: (*diagnosis).checkRebalanceWaiting,
	Manual: engine.Manual{
		Stage:   engine.Stability,
		Meaning: "A rebalance is waiting for members.",
		Evidence: "A classic group has been rebalancing for 10 s, or a member of another type of group has taken 30 s " +
			"to revoke its partitions. A classic rebalance becomes critical when messages have waited longer than the " +
			"[stall limit](baselines.md#stalls), or after 2 min if the lag is unknown. Before that, a wait of up to one " +
			"session timeout is [routine](incidents.md#routine-events).",
		Confirm: "`kafka-consumer-groups.sh --describe --state` keeps showing `PreparingRebalance`, " +
			"`CompletingRebalance` or `Reconciling`.",
		Fix: "Check whether a member is blocked processing a message, and restart it if so.",
	},
})

func (d *diagnosis) checkRebalanceWaiting() {
	if d.Rebalancing != nil {
		d.checkRejoin(d.Rebalancing)
	} else {
		d.checkRevocation()
	}
}

// rebalanceReportAge is the age up to which a coordinator's report counts as current. A prompt coordinator is polled every 2 s.
// The rebalance of a slow one may have ended unnoticed.
const rebalanceReportAge = 3 * second

// checkRejoin reports a classic group's rebalance in progress.
func (d *diagnosis) checkRejoin(r *pipeline.Rebalancing) {
	elapsed := measure.Exact(d.Now - r.Since)
	if r.SeenAt > 0 && d.Now-r.SeenAt > rebalanceReportAge {
		elapsed = measure.AtLeast(r.SeenAt - r.Since)
	}
	// The coordinator does not report which members have rejoined, so it may be waiting for any known member.
	wait := classicWait{Elapsed: elapsed, ForAssignment: r.State == groups.CompletingRebalance, Restarts: r.Restarts}
	silent := d.silentMembers(r)
	var waitedFor []string
	for _, m := range r.Members {
		member := identityOfJoining(m)
		i, known := slices.BinarySearchFunc(d.Members, m.MemberID, func(old *groups.Member, id string) int {
			return strings.Compare(old.ID, id)
		})
		if !known {
			wait.Joining = append(wait.Joining, member)
			continue
		}
		at := len(wait.WaitedFor)
		if slices.Contains(silent, d.Members[i]) { // the summary gives the first member as an example
			at = 0
		}
		waitedFor, wait.WaitedFor = append(waitedFor, m.MemberID), slices.Insert(wait.WaitedFor, at, member)
		wait.TimeoutMs = max(wait.TimeoutMs, d.Members[i].RebalanceTimeoutMs)
	}
	f, evidence := engine.Finding{Severity: engine.Info, Members: waitedFor, Since: r.Since, SinceIsBound: r.Late}, findingText{}
	if r.Late {
		wait.Elapsed, evidence = measure.AtLeast(elapsed.Least()), describeLateStart(d.sinceProgress())
	}
	// The rebalance hides any stall, which may be as old as a late start, or have outlasted earlier attempts.
	s, isUnusual := d.unexplainedStall(), !wait.Elapsed.IsBelow(normalRebalance)
	if isUnusual && s.lasted.Reaches(min(stallWarning, cmp.Or(d.objective(), never))) {
		stalled := d.judge(&s, true)
		f.Severity, f.Messages, f.Grace = stalled.Severity, s.messages, max(0, stalled.Since+stalled.Grace-f.Since)
		evidence.Note("Messages have been waiting for " + s.lasted.Seconds() + ".")
	}
	if f.Severity == engine.Info {
		criticalAfter := int64(never)
		if isLagKnown := d.lag != nil && d.lag.Unknown == 0 && d.unmeasured() == nil; !isLagKnown {
			criticalAfter = max(2*minute, d.expulsionTime())
		}
		f.Severity, f.IsRoutine = d.byDuration("the rebalance", wait.Elapsed, normalRebalance, criticalAfter), wait.Elapsed.IsBelow(d.expulsionTime())
	}
	text := describeClassicRebalanceWaiting(d.ID, wait)
	text.Evidence, text.Detail = evidence.Evidence, evidence.Detail
	d.add(f, text)
}

func identityOfJoining(m pipeline.Joining) wording.GroupMember {
	return wording.GroupMember{ID: m.MemberID, InstanceID: m.InstanceID, ClientID: m.ClientID, Host: m.ClientHost}
}

// isIn reports whether the coordinator still has a member of the last generation during a rebalance.
func isIn(r *pipeline.Rebalancing, m *groups.Member) bool {
	return slices.ContainsFunc(r.Members, func(j pipeline.Joining) bool { return j.MemberID == m.ID })
}

// expulsionTime returns how long a rebalance takes if it waits for a member that exited without leaving the group.
func (d *diagnosis) expulsionTime() int64 {
	return cmp.Or(d.longestSession(), brokerconfig.DefaultSessionTimeout) + normalRebalance
}

// checkRevocation reports members that hold up a rebalance because they have not revoked their partitions.
func (d *diagnosis) checkRevocation() {
	if len(d.rebalances) == 0 {
		if d.State == groups.Reconciling {
			d.NotChecked("the age of the rebalance", "it began before kraftside observed the group")
		}
		return
	}
	if !d.rebalances[0].Open() || d.Now-d.rebalances[0].StartedAt < slowRebalance {
		return
	}
	blocking := slices.DeleteFunc(slices.Clone(d.Members), func(m *groups.Member) bool {
		return m.State != groups.MemberUnrevokedPartitions && m.State != groups.MemberUnrevokedTasks
	})
	if since := d.rebalances[0].StartedAt; len(blocking) > 0 {
		ids, members := describeMembers(blocking)
		elapsed := measure.Exact(d.Now - since)
		if d.rebalances[0].Polled != nil {
			elapsed = measure.AtLeast(d.Now - since)
		}
		d.add(engine.Finding{Severity: engine.Warning, Members: ids, Since: since, SinceIsBound: !elapsed.IsExact(),
			IsRoutine: elapsed.IsBelow(d.expulsionTime())},
			describeRevocationPending(d.ID, elapsed, members, blocking[0].RebalanceTimeoutMs))
	}
}

// classicWait is the state of a classic group's rebalance in progress.
type classicWait struct {
	Elapsed measure.Value
	// ForAssignment is set if all members have joined, and the group leader has yet to assign partitions.
	ForAssignment bool
	// Joining lists the new members. WaitedFor lists the members of the last generation, of which at least one has not
	// rejoined. TimeoutMs is their longest rebalance timeout, or 0 if it is unknown.
	Joining, WaitedFor []wording.GroupMember
	TimeoutMs          int32
	// Restarts counts the attempts that were seen to complete without a generation.
	Restarts int
}

// describeClassicRebalanceWaiting describes a classic group's rebalance in progress.
func describeClassicRebalanceWaiting(group string, w classicWait) findingText {
	text := humanize.Name(group) + " has been rebalancing for " + w.Elapsed.Seconds()
	if w.Restarts > 1 { // one restart may only mean that another member has joined
		return findingText{Summary: fmt.Sprintf("%s in a failing loop: at least %d attempts ended without a stored generation", text, w.Restarts)}
	}
	if w.ForAssignment { // the coordinator may also be waiting to store the assignment
		return findingText{Summary: text + ", and no assignment has been stored yet"}
	}
	switch n := len(w.Joining); {
	case n == 1:
		text += " while " + wording.MemberInBrief(w.Joining[0]) + " waits to join"
	case n > 1:
		text += fmt.Sprintf(" while %s and %s wait to join", wording.MemberInBrief(w.Joining[0]), humanize.Count(n-1, "other"))
	}
	if len(w.WaitedFor) == 0 {
		return findingText{Summary: text}
	}
	who := wording.MemberInBrief(w.WaitedFor[0])
	if n := len(w.WaitedFor); n > 1 {
		who = fmt.Sprintf("one or more of %d members, such as %s,", n, who)
	}
	text += ". It is waiting for " + who + " to rejoin"
	if w.TimeoutMs > 0 && !w.Elapsed.Reaches(int64(w.TimeoutMs)) {
		text += ", for at most " + humanize.Millis(w.TimeoutMs) + " (max.poll.interval.ms in Java and librdkafka)"
	}
	return findingText{Summary: text}
}

// describeLateStart returns the evidence for a rebalance whose start was not observed.
func describeLateStart(sinceProgress measure.Value) findingText {
	text := findingText{Evidence: "The rebalance may have begun before kraftside first saw it."}
	if sinceProgress.Reaches(normalRebalance) {
		text.Detail = "The group has committed no new offset for " + sinceProgress.Seconds() + "."
	}
	return text
}

// describeRevocationPending describes a rebalance that is waiting for members to revoke partitions.
func describeRevocationPending(group string, elapsed measure.Value, members []wording.GroupMember, timeoutMs int32) findingText {
	d := findingText{
		Summary: humanize.Name(group) + " has been rebalancing for " + elapsed.Seconds() + ", waiting for " +
			engine.SomeMembers(members) + " to revoke partitions",
	}
	if timeoutMs > 0 && !elapsed.Reaches(int64(timeoutMs)) {
		d.Evidence = "The coordinator removes the member after its rebalance timeout of " + humanize.Millis(timeoutMs) + "."
	}
	return d
}

// rebalanceSeenAfter is how long after its start a classic rebalance is seen, because coordinators are polled.
const rebalanceSeenAfter = 2 * second

// silentMembers returns the members that own partitions, but have committed nothing since a classic rebalance began.
func (d *diagnosis) silentMembers(r *pipeline.Rebalancing) []*groups.Member {
	return slices.DeleteFunc(slices.Clone(d.Members), func(m *groups.Member) bool {
		last := d.lastCommitOf(m)
		return !isIn(r, m) || last == 0 || last >= r.Since-rebalanceSeenAfter
	})
}

package diagnose

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
)

// This file says which findings are sent before the default notify.for has passed. That wait lets routine events end by themselves, so a
// finding skips it only if no routine event can produce its evidence. See incident.Symptom.Pending.

const (
	// OutagePending outlasts a leader election, and the return of a replica after a short pause.
	OutagePending = 15 * second
	// lastedPending is one further evaluation, for a finding whose evidence has had to last already.
	lastedPending = second
	// stallPending lets the sidecars agree on which of them sends a cause that several groups share.
	stallPending = 10 * second
	// crashLoopPending gives the owner that follows the third departure time to commit.
	crashLoopPending = 30 * second
	// electionPending lets a slow election finish, as when the controllers still have the old address of a restarted voter.
	electionPending = 30 * second
	// logHeadStart is how much sooner a lost quorum is found from the metadata log, whose stop starts the checks of the nodes.
	logHeadStart = 15 * second
	// minBlockedStall is the shortest stall that a recorded change makes critical.
	minBlockedStall = 30 * second
	// diskPollInterval is how long it may take to learn of a failed log directory that the metadata does not show.
	diskPollInterval = 30 * second
)

// pendingFor implements incident.Symptom.Pending. It decides for all rules about unavailable partitions, because the same restart
// can be behind any of them.
func (d *diagnosis) pendingFor(f *Finding) int64 {
	isOfCluster := d.cluster != nil && (d.subject.Kind == subject.Broker || d.subject.Kind == subject.Cluster)
	isAboutPartitions := isOfCluster && !f.rule.IsFirsthand && !f.rule.Alert.SparesPartitions
	isOutage := isAboutPartitions && f.Severity == Critical && d.cluster.UnderMinISR.Count > 0
	switch {
	case !isOutage || d.mayBeRestarting():
		return f.pending
	case d.polledMetadata && len(f.Brokers) == 0: // a failed disk would get a second alert once it is known
		return diskPollInterval + OutagePending
	}
	return OutagePending
}

// mayBeRestarting reports whether a restart can account for the unavailable partitions. A rolling restart takes those with too few
// replicas out of service, but never stops two replicas of one partition. After any restart, a broker needs time to catch up.
func (d *diagnosis) mayBeRestarting() bool {
	c, missingReplicas := d.cluster, 0
	for _, o := range c.Outages {
		missingReplicas += o.UnderMinISR.Count
		if stop := c.Stops[o.Broker]; o.UnderMinISR.Count > 0 && stop.wasFailure() {
			return false
		}
	}
	if missingReplicas > 0 {
		return missingReplicas <= c.UnderMinISR.Count
	}
	return d.changesBetween(d.now-routineOutage, d.now, delta.BrokerUnfenced) != nil
}

// quorumOutlastsRestarts reports whether the quorum is known to keep its majority while one controller restarts. Polled metadata has no
// voters, but the last response to DescribeQuorum has.
func (d *diagnosis) quorumOutlastsRestarts() bool {
	const minVoters = 3
	return max(len(d.cluster.Quorum.Voters), d.checker.view.NumVoters) >= minVoters
}

// pendingWithoutQuorum returns the pending time for a lost quorum. Neither a failover nor a rolling restart stops a majority of the voters,
// so only that is sent as soon as it is found.
func (d *diagnosis) pendingWithoutQuorum(s *sight) int64 {
	// Name servers cache a missing name, so a voter without one may have returned already.
	stopped := slices.DeleteFunc(slices.Clone(s.goneVoters), func(id kafka.NodeID) bool { return slices.Contains(s.unresolvedVoters, id) })
	switch c := d.cluster; {
	case !d.quorumOutlastsRestarts():
		return 0
	case c.lacksMajorityWithout(stopped) && s.knowsAllBrokers: // the notification says whether clients still work
		return lastedPending
	case c.lacksMajorityWithout(s.goneVoters):
		return OutagePending
	case d.polledMetadata:
		return electionPending
	}
	return logHeadStart + electionPending
}

// pendingWithoutBrokers returns the pending time for the loss of all brokers. It is 0 if the only broker may be restarting, or if kraftside's own network may have failed.
func (d *diagnosis) pendingWithoutBrokers(failing []kafka.NodeID) int64 {
	mayBeOwnFault := func(id kafka.NodeID) bool {
		state := d.cluster.contactWith(id).State
		return !state.IsRemote() || state == readings.UnknownHost
	}
	if len(failing) < 2 || every(failing, mayBeOwnFault) {
		return 0
	}
	return OutagePending
}

// isSteadyIn reports whether the group is a service that has long committed at a regular interval in one of some topics. It is
// false for a group with a max-lag objective, which says how long the group may stop.
func (d *diagnosis) isSteadyIn(topics ...string) bool {
	return d.objective() == 0 && !d.isDisposable() && slices.ContainsFunc(topics, func(topic string) bool {
		rhythm := d.baseline.Rhythm(topic)
		return rhythm.IsWellEstablished()
	})
}

// escalateIfBlocked makes a judged stall of a steady group critical if a change in the metadata log has caused it, and is still in force.
func (d *diagnosis) escalateIfBlocked(f *Finding, s *stall) {
	isOverdue := s.expected.Habit == baseline.Commits && s.lasted.Reaches(minBlockedStall)
	if !isOverdue || !d.isSteadyIn(slices.Collect(maps.Keys(f.Partitions))...) {
		return
	}
	// An inquiry is expensive, and most stalls follow no change.
	if d.changesBetween(s.since-metadataMaxAge, d.now, delta.AclCreated, delta.AclDeleted, delta.CredentialChanged) == nil {
		return
	}
	if cause := d.probe(*f, false); cause != nil && cause.Blocks && !cause.isAfterRepair {
		f.Severity, f.pending = Critical, stallPending
	}
}

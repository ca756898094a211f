package cluster

import (
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
)

// This file says which findings are sent before the default notify.for has passed. See engine.OutagePending.

const (
	// electionPending lets a slow election finish, as when the controllers still have the old address of a restarted voter.
	electionPending = 30 * second
	// logHeadStart is how much sooner a lost quorum is found from the metadata log, whose stop starts the checks of the nodes.
	logHeadStart = 15 * second
	// diskPollInterval is how long it may take to learn of a failed log directory that the metadata does not show.
	diskPollInterval = 30 * second
)

// pendingFor implements incident.Symptom.Pending. It decides for all rules about unavailable partitions, because the same restart
// can be behind any of them.
func (d *diagnosis) pendingFor(f *engine.Finding) int64 {
	isAboutPartitions := d.cluster != nil && !f.Rule.IsFirsthand() && !f.Rule.Alert.SparesPartitions
	isOutage := isAboutPartitions && f.Severity == engine.Critical && d.cluster.UnderMinISR.Count > 0
	switch {
	case !isOutage || d.mayBeRestarting():
		return f.Pending
	case d.PolledMetadata && len(f.Brokers) == 0: // a failed disk would get a second alert once it is known
		return diskPollInterval + engine.OutagePending
	}
	return engine.OutagePending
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
	return d.ChangesBetween(d.Now-engine.RoutineOutage, d.Now, delta.BrokerUnfenced) != nil
}

// quorumOutlastsRestarts reports whether the quorum is known to keep its majority while one controller restarts. Polled metadata has no
// voters, but the last response to DescribeQuorum has.
func (d *diagnosis) quorumOutlastsRestarts() bool {
	const minVoters = 3
	return max(len(d.cluster.Quorum.Voters), d.View.NumVoters) >= minVoters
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
		return engine.LastedPending
	case c.lacksMajorityWithout(s.goneVoters):
		return engine.OutagePending
	case d.PolledMetadata:
		return electionPending
	}
	return logHeadStart + electionPending
}

// pendingWithoutBrokers returns the pending time for the loss of all brokers. It is 0 if the only broker may be restarting, or if
// kraftside's own network may have failed.
func (d *diagnosis) pendingWithoutBrokers(failing []kafka.NodeID) int64 {
	mayBeOwnFault := func(id kafka.NodeID) bool {
		state := d.cluster.contactWith(id).State
		return !state.IsRemote() || state == readings.UnknownHost
	}
	if len(failing) < 2 || engine.Every(failing, mayBeOwnFault) {
		return 0
	}
	return engine.OutagePending
}

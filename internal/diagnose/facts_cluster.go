package diagnose

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// ClusterState holds the facts about the brokers, the partitions and the controllers.
type ClusterState struct {
	*health.Health
	// Brokers is the number of registered brokers.
	Brokers     int
	Quorum      health.Quorum
	hasNoTopics bool
	// Stops describes how each broker in Down went down. It lacks those for which that predates the history.
	Stops map[kafka.NodeID]Stop
	// Episodes holds the latest series of outages of the brokers that are down, or recently were.
	Episodes map[kafka.NodeID]episode
	// ClocksBehind holds how far each coordinator's clock is behind the controllers' clock, if that is a minute or more either way.
	ClocksBehind map[kafka.NodeID]int64
	// Readings is empty if the state comes from files, or from an instance of an earlier release.
	Readings readings.Snapshot
	// replication is nil until a rule needs it.
	replication *replicationFacts
	// lostReplicas is computed on demand: see diagnosis.lostReplicas.
	lostReplicas map[kafka.NodeID]*lostReplicas
	sight        *sight           // see diagnosis.sight
	traffic      *trafficProblems // see diagnosis.trafficProblems
}

// Stop is the outage of a broker that is down now.
type Stop struct {
	// The outage began between Earliest and Latest. They differ only if the metadata is polled.
	Earliest, Latest int64
	// IsExact is set if the metadata log has all records of the outage.
	IsExact     bool
	first, last change
	// predatesSnapshot is set if only a snapshot shows the outage, which may then be older than Earliest.
	predatesSnapshot bool
}

// NewClusterState returns the facts in a view, given its health.
func NewClusterState(v *pipeline.View, h *health.Health) *ClusterState {
	s := &ClusterState{
		Health: h, Quorum: QuorumOf(v), Stops: findStops(v.Changes(math.MaxInt64), h.Down), ClocksBehind: make(map[kafka.NodeID]int64),
	}
	s.Episodes = findEpisodes(v.Changes(math.MaxInt64), v.Image.Provenance().AppendTime, h.Down)
	s.Brokers = v.Image.Cluster().NumBrokers()
	s.hasNoTopics = v.Image.Topics().NumTopics() == 0
	for _, p := range slices.Backward(v.Partitions) {
		if p.ClockBehind != 0 && p.Coordinator != kafka.NoNode {
			s.ClocksBehind[p.Coordinator] = p.ClockBehind.Milliseconds()
		}
	}
	return s
}

// QuorumOf returns the state of the controller quorum in v.
func QuorumOf(v *pipeline.View) health.Quorum {
	leader, _ := v.Leader()
	replication := v.Replication
	if !v.MetadataKnown() || !v.Metadata.SilentSince.IsZero() {
		replication = nil
	}
	return health.QuorumOf(v.Image.Cluster(), v.Voters.IDs(), leader, replication)
}

// findStops searches the history, which yields the newest entry first, for the outages of the brokers that are down.
func findStops(entries iter.Seq[*history.Entry], down []kafka.NodeID) map[kafka.NodeID]Stop {
	stops, left := make(map[kafka.NodeID]Stop), slices.Clone(down)
	for e := range entries {
		if len(left) == 0 {
			break
		}
		_, polledBy, isPolled := e.Polled()
		for i := range slices.Backward(e.Changes) {
			c := change{&e.Changes[i], e.Time, e.Offset}
			if !c.OfBroker() || !slices.Contains(left, c.Broker) {
				continue
			}
			isBroker := func(id kafka.NodeID) bool { return id == c.Broker }
			switch c.Kind {
			case delta.BrokerFenced, delta.BrokerShuttingDown, delta.BrokerRestarted, delta.BrokerRegistered:
				later, hasLater := stops[c.Broker]
				if hasLater && later.first.ranBefore(c) {
					left = slices.DeleteFunc(left, isBroker)
					continue
				}
				stops[c.Broker] = Stop{
					Earliest: e.Time, Latest: max(e.Time, polledBy), IsExact: !isPolled && !e.Snapshot && (!hasLater || later.IsExact),
					first: c, last: cmp.Or(later.last, c), predatesSnapshot: e.Snapshot,
				}
			case delta.BrokerUnfenced: // older changes belong to an earlier outage
				left = slices.DeleteFunc(left, isBroker)
			}
		}
	}
	return stops
}

// ranBefore reports whether the broker was running between an earlier change and c. A poll can miss its unfencing.
func (c change) ranBefore(earlier change) bool {
	return c.Kind == delta.BrokerShuttingDown || c.Kind == delta.BrokerFenced && earlier.Kind != delta.BrokerShuttingDown
}

// earliestStop returns the earliest time at which a broker can have gone down, or 0 if that is unknown.
func (s *ClusterState) earliestStop(broker kafka.NodeID) int64 {
	if s.Stops[broker].predatesSnapshot {
		return 0
	}
	return s.Stops[broker].Earliest
}

// mayLackDownBrokers reports whether all partitions with some problem may lack a broker that is down. A partition can be part of
// several outages, so only false is certain.
func (s *ClusterState) mayLackDownBrokers(count func(health.Outage) int) bool {
	left := count(s.allPartitions())
	for _, o := range s.Outages {
		left -= count(o)
	}
	return left <= 0
}

func (s *ClusterState) isDown(broker kafka.NodeID) bool {
	_, found := slices.BinarySearch(s.Down, broker)
	return found
}

// outageOf returns the partitions that lack a broker that is down.
func (s *ClusterState) outageOf(broker kafka.NodeID) health.Outage {
	if i := slices.IndexFunc(s.Outages, func(o health.Outage) bool { return o.Broker == broker }); i >= 0 {
		return s.Outages[i]
	}
	return health.Outage{Broker: broker}
}

// allPartitions returns all partitions that have a replication problem, whichever broker they lack.
func (s *ClusterState) allPartitions() health.Outage {
	return health.Outage{
		Broker: kafka.NoNode, Leaderless: s.Leaderless, UnderMinISR: s.UnderMinISR, OffsetsUnderMinISR: s.OffsetsUnderMinISR,
		UnderReplicated: s.UnderReplicated,
	}
}

// severityOfOutage returns Critical if some of the partitions reject requests, and otherwise Warning.
func severityOfOutage(o *health.Outage) Severity {
	if o.UnderMinISR.Count > 0 { // it includes the offline partitions
		return Critical
	}
	return Warning
}

// broker returns the ID of the broker that is being diagnosed.
func (d *diagnosis) broker() kafka.NodeID { return d.subject.NodeID() }

// clusterInputs implements takeStock for a broker, a topic or the cluster.
func (d *diagnosis) clusterInputs() input {
	switch {
	case d.cluster == nil:
		d.notChecked("brokers and partitions", "the cluster's health is not known")
		return 0
	case d.outdatedMetadata:
		d.notChecked("the current state", "kraftside's metadata is not current")
	case d.cluster.AssumedMinISR && d.cluster.UnderReplicated.Count > 0:
		d.notChecked("min.insync.replicas", "no broker has reported its value")
	}
	if d.checker == nil { // see CheckState
		return Health
	}
	if d.checker.view.Metadata.TopicsHidden && d.subject.Kind == subject.Cluster {
		d.notChecked("some topics", "ACLs may hide them from kraftside")
	}
	return Health | Metadata
}

package api

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/kafka"
)

// ClusterFindings returns [Status.Findings]. For an instance of an earlier release, it runs the same rules on the health that the instance
// reports.
func (s *Status) ClusterFindings() []Finding {
	if s.Findings != nil || s.Health == nil {
		return s.Findings
	}
	found := NewDiagnosis(diagnose.CheckState(s.Health.state(s.Kafka.Brokers), time.Time{}.UnixMilli())).Findings
	if len(found) == 0 {
		return nil
	}
	return found
}

// takeFindings takes the findings from an instance that has fresher metadata. It keeps the affected groups and the clock skews,
// which come from __consumer_offsets.
func (s *Status) takeFindings(fresher *Status) {
	isSkew := func(f Finding) bool { return f.Kind == "clockSkew" }
	own, taken := s.ClusterFindings(), slices.DeleteFunc(slices.Clone(fresher.ClusterFindings()), isSkew)
	addAffectedGroups(taken, own)
	for _, f := range own {
		if isSkew(f) {
			taken = append(taken, f)
		}
	}
	s.Findings = taken
}

// state is the inverse of NewHealth. Like earlier releases, it attributes all partitions to each broker that is down.
func (h *Health) state(brokers int) *diagnose.ClusterState {
	all := health.Outage{Leaderless: h.Leaderless.record(), UnderMinISR: h.UnderMinISR.record(), UnderReplicated: h.UnderReplicated.record()}
	if h.OffsetsUnderMinISR != nil {
		all.OffsetsUnderMinISR = h.OffsetsUnderMinISR.record()
	}
	s := &diagnose.ClusterState{
		Health: &health.Health{
			Leaderless: all.Leaderless, UnderMinISR: all.UnderMinISR, OffsetsUnderMinISR: all.OffsetsUnderMinISR,
			UnderReplicated: all.UnderReplicated, OfflineDirectory: h.OfflineDirectory.record(), Waiting: h.ReassignmentWaits.record(),
		},
		Brokers: brokers, Stops: make(map[kafka.NodeID]diagnose.Stop), ClocksBehind: make(map[kafka.NodeID]int64),
	}
	for _, b := range h.BrokersDown {
		all.Broker = b.Broker
		s.Down, s.Outages = append(s.Down, b.Broker), append(s.Outages, all)
		if b.Since != nil {
			s.Stops[b.Broker] = diagnose.Stop{Earliest: int64(*b.Since), Latest: int64(*b.Since), IsExact: h.Partial == ""}
		}
	}
	for _, c := range h.ClocksOff {
		s.ClocksBehind[c.Broker] = c.BehindMs
	}
	for i := 0; h.Quorum != nil && i < len(h.Quorum.Voters); i++ {
		v := &h.Quorum.Voters[i]
		s.Quorum.Voters = append(s.Quorum.Voters, health.Voter{ID: v.Node, State: v.State, Combined: v.Combined})
	}
	return s
}

func (c *PartitionCount) record() health.Partitions {
	out := health.Partitions{Count: c.Count}
	for _, p := range c.First {
		out.First = append(out.First, health.Partition{Topic: p.Topic, Number: p.Partition, Mends: p.MendedBy, AfterCrash: p.NeededAfterCrash})
	}
	return out
}

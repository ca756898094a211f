package engine

import (
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/subject"
)

// Input is a set of things that rules examine. The inputs from Members to Backlog include State.
type Input uint16

const (
	// Metadata is the current cluster metadata. A rule needs it if the metadata alone is its evidence, so its findings are
	// only likely if the metadata is polled.
	Metadata Input = 1 << iota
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
	// another partition is then no longer stalled.
	Backlog
	// MemberBacklog is like Backlog, for a group that has members, or of which only the commits are known. It does not include State.
	MemberBacklog
	// AnyBacklog is available with State. It is for a rule that examines the backlog if there is one.
	AnyBacklog
	// Health is the last known state of the brokers, partitions and controllers. With it, Metadata is the last known image.
	Health
	// Probes is the results of the sidecars' own connections to the nodes, of which there may be none. It is available with Health. The
	// findings of a rule that needs it are current even if the metadata is not.
	Probes
)

// ReadsBacklog holds the inputs with which a rule examines a group's backlog.
const ReadsBacklog = Backlog | MemberBacklog | AnyBacklog

// ClusterInputs returns the inputs for a broker, a topic or the cluster, and reports the conditions that go unchecked. h is nil if the
// health is not known.
func (d *Diagnosis) ClusterInputs(h *health.Health) Input {
	switch {
	case h == nil:
		d.NotChecked("brokers and partitions", "the cluster's health is not known")
		return 0
	case d.OutdatedMetadata:
		d.NotChecked("the current state", "kraftside's metadata is not current")
	case h.AssumedMinISR && h.UnderReplicated.Count > 0:
		d.NotChecked("min.insync.replicas", "no broker has reported its value")
	}
	if d.View.Metadata.TopicsHidden && d.Subject.Kind == subject.Cluster {
		d.NotChecked("some topics", "ACLs may hide them from kraftside")
	}
	return Health | Metadata | Probes
}

// Package authority decides which sidecar is authoritative when several respond to one question.
//
// Sidecars disagree during an outage. The sidecar of a dead broker, for example, may still consider that broker the coordinator of its
// groups. There is no election, and no sidecar stores a role. ARCHITECTURE.md lists the authority for each question.
//
// Requests and responses between sidecars carry a Kraftside-Metadata header, with the sender's metadata offset and the leader and leader
// epoch of each offsets partition. A peer that learns from it that a partition has moved serves that request from a view without the
// partition (pipeline.View.Ceding). The queried sidecar then passes all claims to Decide, and ignores the groups of any sidecar that owns
// none of the partitions it claimed.
package authority

import (
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// Metadata summarizes one sidecar's cluster metadata. Sidecars exchange it as JSON.
type Metadata struct {
	// Broker is the sidecar's local broker.
	Broker kafka.NodeID `json:"-"`
	// Offset is the offset of the last record in the image. It is kafka.UnknownOffset if the sidecar has no metadata,
	// or has not sent this summary.
	Offset kafka.Offset `json:"offset"`
	// Current is true if the sidecar is following the metadata log.
	Current bool `json:"current"`
	// Polled is true if the sidecar polls the metadata. Its Offset is then unknown.
	Polled bool `json:"polled,omitempty"`
	// Leaders holds the leader of each __consumer_offsets partition, indexed by partition number.
	Leaders []Leader `json:"leaders"`
	// Notifies is true if the sidecar sends notifications, and BrokerUp if its broker is neither fenced nor shutting
	// down. They are set only in responses.
	Notifies bool `json:"notifies,omitempty"`
	BrokerUp bool `json:"brokerUp,omitempty"`
}

// Leader is the leader of a __consumer_offsets partition, or kafka.NoNode, and the partition's leader epoch.
type Leader struct {
	Broker kafka.NodeID `json:"b"`
	Epoch  kafka.Epoch  `json:"e"`
}

// Fresher reports whether m takes precedence over o. The higher offset wins, then current metadata, and then the lower
// broker ID, so every sidecar that compares the same summaries picks the same one. Current polls come first,
// because a peer that still has an offset may have stopped at the record that made this sidecar poll.
func (m *Metadata) Fresher(o *Metadata) bool {
	switch {
	case m.pollsCurrently() != o.pollsCurrently():
		return m.pollsCurrently()
	case m.Offset != o.Offset:
		return m.Offset > o.Offset
	case m.Current != o.Current:
		return m.Current
	}
	return m.Broker < o.Broker
}

func (m *Metadata) hasMetadata() bool { return m.Polled || m.Offset != kafka.UnknownOffset }

func (m *Metadata) pollsCurrently() bool { return m.Polled && m.Current }

// ReportsBefore reports whether m's sidecar takes precedence over o's in sending notifications about the cluster. Unlike
// Fresher, it ignores the offset, which changes twice per second. A sidecar whose broker is down yields, so that it does
// not take over the alert about that broker just before the broker returns.
func (m *Metadata) ReportsBefore(o *Metadata) bool {
	switch {
	case m.Notifies != o.Notifies:
		return m.Notifies
	case m.Current != o.Current:
		return m.Current
	case m.Current && m.BrokerUp != o.BrokerUp:
		return m.BrokerUp
	case !m.Current && m.hasMetadata() != o.hasMetadata(): // outdated metadata still shows which brokers must respond
		return m.hasMetadata()
	}
	return m.Broker < o.Broker
}

// Lost returns the partitions that m's broker leads according to m, but that have a higher leader epoch and another
// leader in newer. The map's values are the new leaders.
func (m *Metadata) Lost(newer *Metadata) map[int32]kafka.NodeID {
	isNewer := newer.Offset > m.Offset
	if m.Polled || newer.Polled {
		isNewer = newer.Current
	}
	if !isNewer { // a re-created topic starts again at epoch 0
		return nil
	}
	lost := make(map[int32]kafka.NodeID)
	for i, was := range m.Leaders[:min(len(m.Leaders), len(newer.Leaders))] {
		if now := newer.Leaders[i]; was.Broker == m.Broker && now.Broker != m.Broker && now.Epoch > was.Epoch {
			lost[int32(i)] = now.Broker
		}
	}
	return lost
}

// AllPartitions stands for every __consumer_offsets partition.
const AllPartitions int32 = -1

// MayLead reports whether the broker leads the partition, or any partition for AllPartitions. It also returns true if m
// does not list the leader.
func (m *Metadata) MayLead(broker kafka.NodeID, partition int32) bool {
	if partition != AllPartitions {
		return int(partition) >= len(m.Leaders) || m.Leaders[partition].Broker == broker
	}
	return len(m.Leaders) == 0 || slices.ContainsFunc(m.Leaders, func(l Leader) bool { return l.Broker == broker })
}

// Sidecar is a sidecar that contributed to a response.
type Sidecar struct {
	Metadata
	// Claims lists the __consumer_offsets partitions whose groups the sidecar reported.
	Claims []int32
}

// Roles says which sidecar is authoritative for each part of a response.
type Roles struct {
	// Cluster is the freshest metadata. Its sidecar answers questions about the cluster.
	Cluster *Metadata

	claims    map[kafka.NodeID][]int32
	owners    map[int32]*Metadata
	partition int32 // see About
}

// Decide assigns the roles among the given sidecars, of which there must be at least one. The result does not depend on
// their order.
func Decide(sidecars []Sidecar) *Roles {
	r := &Roles{
		Cluster: &sidecars[0].Metadata, claims: make(map[kafka.NodeID][]int32), owners: make(map[int32]*Metadata),
		partition: AllPartitions,
	}
	for i := range sidecars {
		if m := &sidecars[i].Metadata; m.Fresher(r.Cluster) {
			r.Cluster = m
		}
	}
	for i := range sidecars {
		s := &sidecars[i]
		r.claims[s.Broker] = s.Claims
		lost := s.Lost(r.Cluster)
		for _, partition := range s.Claims {
			if _, moved := lost[partition]; !moved && r.outranksOwner(&s.Metadata, partition) {
				r.owners[partition] = &s.Metadata
			}
		}
	}
	return r
}

// outranksOwner settles competing claims that leader epochs did not, because a claimant did not send its epochs.
func (r *Roles) outranksOwner(m *Metadata, partition int32) bool {
	owner, leaders := r.owners[partition], r.Cluster.Leaders
	if owner == nil {
		return true
	}
	if partition >= 0 && int(partition) < len(leaders) {
		if leader := leaders[partition].Broker; leader == m.Broker || leader == owner.Broker {
			return leader == m.Broker
		}
	}
	return m.Fresher(owner)
}

// Owned reports whether the partition has an owner among the sidecars.
func (r *Roles) Owned(partition int32) bool { return r.owners[partition] != nil }

// Rejected returns the partitions that the broker's sidecar claimed but does not own.
func (r *Roles) Rejected(broker kafka.NodeID) []int32 {
	return slices.DeleteFunc(slices.Clone(r.claims[broker]), func(partition int32) bool { return r.owns(broker, partition) })
}

// Superseded reports whether the broker's sidecar claimed partitions and owns none of them. The groups that it reported
// must be ignored.
func (r *Roles) Superseded(broker kafka.NodeID) bool {
	return len(r.claims[broker]) > 0 && len(r.Rejected(broker)) == len(r.claims[broker])
}

// About returns the roles for a response that describes only one partition's groups, or AllPartitions.
func (r *Roles) About(partition int32) *Roles {
	about := *r
	about.partition = partition
	return &about
}

// Concerns reports whether the response describes the groups in a partition.
func (r *Roles) Concerns(partition int32) bool {
	return r.partition == AllPartitions || r.partition == partition
}

// Needed reports whether a complete and current response depends on the broker's sidecar: it has the freshest metadata,
// or it owns or its broker leads a partition that the response concerns. While no leaders are known, every sidecar is
// needed.
func (r *Roles) Needed(broker kafka.NodeID) bool {
	isOwner := slices.ContainsFunc(r.claims[broker], func(p int32) bool { return r.Concerns(p) && r.owns(broker, p) })
	isFreshest := broker == kafka.NoNode || broker == r.Cluster.Broker
	return isFreshest || isOwner || r.Cluster.MayLead(broker, r.partition)
}

func (r *Roles) owns(broker kafka.NodeID, partition int32) bool {
	return r.Owned(partition) && r.owners[partition].Broker == broker
}

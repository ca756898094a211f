package api

import "github.com/kraftside/kraftside/kafka"

// Status is the status of an instance, with a summary of its peers.
type Status struct {
	// ClusterID is the Kafka cluster ID, or null until it is known.
	ClusterID *string `json:"clusterId"`
	// Cluster is the configured cluster-name, or null.
	Cluster *string `json:"cluster"`
	// NodeID is the ID of the local broker, or null if there is none.
	NodeID *kafka.NodeID `json:"nodeId"`
	// Ready is true if /readyz returns 200.
	Ready bool `json:"ready"`
	// Reasons lists why the instance is not ready.
	Reasons []Reason `json:"reasons,omitempty"`
	// NoReceiver is true if the instance runs continuously without a receiver for notifications, so that it pages nobody.
	NoReceiver bool `json:"noReceiver,omitempty"`
	// Access describes what the cluster lets the instance read. It is absent if both logs are configured as sources, and
	// until a broker has responded.
	Access *Access `json:"access,omitempty"`
	// Metadata is the status of the metadata log reader.
	Metadata MetadataStatus `json:"metadata"`
	// Groups is the status of the __consumer_offsets reader.
	Groups GroupsStatus `json:"groups"`
	// Store is the status of the store, or null if nothing is persisted.
	Store *StoreStatus `json:"store"`
	// Kafka describes the cluster.
	Kafka KafkaStatus `json:"kafka"`
	// Health holds the state of the brokers and partitions. It is absent if the metadata is unknown or the health check is quarantined.
	Health *Health `json:"health,omitempty"`
	// MetadataFrom is the broker whose sidecar has the freshest metadata and supplied [Status.Kafka] and
	// [Status.Health]. It is absent if that is the queried instance.
	MetadataFrom *kafka.NodeID `json:"metadataFrom,omitempty"`
	// Peers lists the other instances that responded, sorted by broker.
	Peers []PeerStatus `json:"peers"`
	// OpenRebalances lists up to 50 open rebalances of all instances that responded, oldest first.
	OpenRebalances []OpenRebalance `json:"openRebalances"`
	// Busiest lists up to 10 groups with more than one epoch bump in the last 15 minutes, most bumps first.
	Busiest []BusyGroup `json:"busiest"`
	// Findings lists the problems of the cluster and its brokers, most severe first. It omits those that another one explains, and
	// is absent if there are none.
	Findings []Finding `json:"findings,omitempty"`
	// Attention summarizes the groups that have a critical finding or a warning. It is absent if there are none.
	Attention *Attention `json:"attention,omitempty"`
	// Risks is the number of entries in /v1/risks. It is absent if there are none, and can be minutes old in a large cluster.
	Risks int `json:"risks,omitempty"`
	// RiskFacts takes the place of [Status.Risks] in a local response.
	RiskFacts *RiskFacts `json:"riskFacts,omitempty"`
	// IgnoredGroups lists up to 10 groups that would be critical if a group rule did not ignore them, sorted by ID.
	IgnoredGroups []string `json:"ignoredGroups,omitempty"`
	// IgnoreRules lists this instance's rules that ignore brokers, topics or groups now, in that order.
	IgnoreRules []IgnoreRule `json:"ignoreRules,omitempty"`
	// Lag summarizes consumer lag. It is absent if no instance reports lag.
	Lag *LagStatus `json:"lag,omitempty"`
	// RecentChanges lists the last 5 metadata changes, newest first.
	RecentChanges []RecentChange `json:"recentChanges"`
	// Missing lists the instances that did not respond.
	Missing []Missing `json:"missing"`
	// Version is the kraftside version.
	Version string `json:"version"`
	// NotCurrent lists the reasons why the data is not current. It is absent if the data of every instance that the
	// status depends on is current.
	NotCurrent []NotCurrent `json:"notCurrent,omitempty"`
	// Warnings lists this instance's problems that do not affect readiness, such as a panic in the last hour or skipped
	// record types.
	Warnings []Reason `json:"warnings,omitempty"`
	// Quarantined are the components that are partly or wholly disabled after internal errors, on this instance or on a
	// peer, sorted.
	Quarantined []string `json:"quarantined,omitempty"`
}

// Reason explains why an instance is not ready and what an operator can do about it.
type Reason struct {
	// What describes the problem.
	What string `json:"what"`
	// Do says how to fix the problem.
	Do string `json:"do"`
}

// MetadataStatus is the status of the metadata log reader.
type MetadataStatus struct {
	// Source is quorum (fetched from the controllers), dir (read from a log directory), poll (polled from the
	// brokers) or recording (the demo). It is null until the source is chosen.
	Source *string `json:"source"`
	// Offset is the offset of the last record in the image, or null if there is none. It is -1 for polled metadata.
	Offset *kafka.Offset `json:"offset"`
	// Polled is present if the metadata is polled. It covers the time between the last two polls.
	Polled *Polled `json:"polled,omitempty"`
	// Epoch is that record's leader epoch, or null.
	Epoch *kafka.Epoch `json:"epoch"`
	// WrittenAt is when the controller wrote that record, or null.
	WrittenAt *Time `json:"writtenAt"`
	// HighWatermark is the high watermark of the metadata log (exclusive), or null until it is known.
	HighWatermark *kafka.Offset `json:"highWatermark"`
	// BrokerAppliedOffset is the metadata offset that the local broker has applied, or null if it is unknown.
	BrokerAppliedOffset *kafka.Offset `json:"brokerAppliedOffset"`
	// LagMs is 0 if the image includes every committed record, and otherwise the age of its last record. It is null
	// while unknown.
	LagMs *int64 `json:"lagMs"`
	// SilentSince is when the instance lost track of whether the log is advancing. If it is set, the metadata may be
	// outdated.
	SilentSince *Time `json:"silentSince,omitempty"`
	// Leader is the active controller, or null if it is unknown.
	Leader *kafka.NodeID `json:"leader"`
	// Snapshot is set while a snapshot is being downloaded.
	Snapshot *SnapshotProgress `json:"snapshot,omitempty"`
	// Problem is set if the metadata log cannot be read.
	Problem *Problem `json:"problem,omitempty"`
	// Refused describes the rejected record at which replay stopped, if any.
	Refused *string `json:"refused,omitempty"`
}

// SnapshotProgress is the progress of a snapshot download, in bytes.
type SnapshotProgress struct {
	// ID identifies the snapshot by its end offset and epoch.
	ID string `json:"id"`
	// Bytes is the number of bytes downloaded.
	Bytes int64 `json:"bytes"`
	// Size is the size of the snapshot, or 0 until it is known.
	Size int64 `json:"size"`
}

// Problem is an error that prevents the instance from reading the metadata log.
type Problem struct {
	// Kind is the type of problem.
	Kind string `json:"kind"`
	// Message describes the error.
	Message string `json:"message"`
	// Advice says how to fix the problem.
	Advice string `json:"advice"`
	// Since is when the problem began, or null if that is unknown.
	Since *Time `json:"since"`
	// Attempts is the number of failed attempts.
	Attempts int `json:"attempts"`
}

// GroupsStatus is the status of the __consumer_offsets reader.
type GroupsStatus struct {
	// Scope is local if the instance serves the groups that its local broker coordinates, or all if it serves every
	// group.
	Scope string `json:"scope"`
	// Source is kafka (fetched from brokers), dir (read from log directories), poll (polled from the coordinators),
	// recording (the demo) or null.
	Source *string `json:"source"`
	// Partitions lists the partitions of __consumer_offsets that the instance follows.
	Partitions []OffsetsPartition `json:"partitions"`
	// LoadedPercent is the progress of all partitions together. It is absent unless a partition is loading.
	LoadedPercent *int `json:"loadedPercent,omitempty"`
	// Counts tallies the groups that this instance serves. Add the counts of its peers to cover the cluster.
	Counts Counts `json:"counts"`
	// Problem is the error that prevents the instance from determining which partitions to follow.
	Problem *GroupsProblem `json:"problem,omitempty"`
}

// StoreStatus is the status of the on-disk store.
type StoreStatus struct {
	// Format is the version of the on-disk format.
	Format int `json:"format"`
	// Bytes is the size of the store's files.
	Bytes int64 `json:"bytes"`
	// Persisting is false while the store is not writing.
	Persisting bool `json:"persisting"`
	// Reason explains why the store is not writing and what to do, or is null.
	Reason *string `json:"reason"`
}

// KafkaStatus describes the cluster according to its metadata.
type KafkaStatus struct {
	// MetadataVersion is the finalized metadata.version, such as 4.4-IV2, or its level if the name is unknown. It is
	// null while the metadata is unknown.
	MetadataVersion *string `json:"metadataVersion"`
	// Brokers is the number of registered brokers.
	Brokers int `json:"brokers"`
}

// PeerStatus summarizes the status of another instance.
type PeerStatus struct {
	// Broker is the peer's local broker.
	Broker kafka.NodeID `json:"broker"`
	// Host is the peer's host.
	Host string `json:"host"`
	// Ready is true if the peer is ready.
	Ready bool `json:"ready"`
	// Reasons lists why the peer is not ready.
	Reasons []Reason `json:"reasons,omitempty"`
	// Warnings lists the peer's problems that do not affect readiness.
	Warnings []Reason `json:"warnings,omitempty"`
	// Version is the peer's kraftside version.
	Version string `json:"version"`
	// MetadataOffset is the offset of the last record in the peer's image, or null.
	MetadataOffset *kafka.Offset `json:"metadataOffset"`
	// LagMs is the peer's [MetadataStatus.LagMs].
	LagMs *int64 `json:"lagMs"`
	// Answers lists the partitions of __consumer_offsets that the peer serves.
	Answers []int32 `json:"answers"`
	// Loading lists the served partitions that are still loading.
	Loading []int32 `json:"loading"`
	// Counts tallies the groups that the peer serves.
	Counts Counts `json:"counts"`
}

// Peer summarizes s for inclusion in another instance's response.
func (s *Status) Peer(broker kafka.NodeID, host string) PeerStatus {
	p := PeerStatus{
		Broker: broker, Host: host, Ready: s.Ready, Reasons: s.Reasons, Warnings: s.Warnings, Version: s.Version,
		MetadataOffset: s.Metadata.Offset, LagMs: s.Metadata.LagMs, Answers: []int32{}, Loading: []int32{},
		Counts: s.Groups.Counts,
	}
	for _, o := range s.Groups.Partitions {
		if o.Role != RoleAnswers {
			continue
		}
		p.Answers = append(p.Answers, o.Partition)
		if o.Loading {
			p.Loading = append(p.Loading, o.Partition)
		}
	}
	return p
}

// IgnoreRule is a rule in the configuration that keeps the problems of some subjects from being sent.
type IgnoreRule struct {
	// Kind is "broker", "topic" or "group".
	Kind string `json:"kind"`
	// Match is the regular expression that selects the subjects.
	Match string `json:"match"`
	// Until is when the rule ends. It is absent if the rule has no end.
	Until Time `json:"until,omitzero"`
}

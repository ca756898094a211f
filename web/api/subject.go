package api

import "github.com/kraftside/kraftside/kafka"

// Subject is what a finding or an incident is about, if that is not a group.
type Subject struct {
	// Kind is "broker", "topic" or "cluster". Later releases may add kinds.
	Kind string `json:"kind" cbor:"Kind,omitempty"`
	// Name is the broker ID or the topic name. It is absent for the cluster.
	Name string `json:"name,omitempty" cbor:"Name,omitempty"`
}

// FindingID identifies a finding about a broker, a topic or the cluster.
type FindingID struct {
	// Subject is what the finding is about.
	Subject Subject `json:"subject" cbor:"Subject"`
	// Kind is the kind of the finding.
	Kind string `json:"kind" cbor:"Kind"`
}

// Is reports whether id, which may be nil, identifies a finding.
func (id *FindingID) Is(f *Finding) bool {
	return id != nil && f.Subject != nil && *id == FindingID{*f.Subject, f.Kind}
}

// AffectedGroups lists the groups with members whose partitions or coordinator are unavailable because of a finding.
type AffectedGroups struct {
	// Groups holds the sorted group IDs. Each instance contributes at most 200.
	Groups []string `json:"groups"`
	// More is true if other groups may be affected too.
	More bool `json:"more,omitempty"`
}

// SubjectDiagnosis is the response of /v1/diagnosis.
type SubjectDiagnosis struct {
	// Subject is the broker, the topic or the cluster.
	Subject Subject `json:"subject"`
	// Hosts lists the host names that a broker advertises.
	Hosts []string `json:"hosts,omitempty"`
	// Traffic is as in [Topic]. It is absent for other subjects.
	Traffic *TopicTraffic `json:"traffic,omitempty"`
	// Signals lists the signals of a broker or a topic that were measured in the last 90 s, or at `signalsAt`.
	Signals []Signal `json:"signals,omitempty"`
	// DiskHistory holds up to 6 hours of a broker's disk usage, oldest first, as far as this instance has learned it since its start.
	// It is present only on request.
	DiskHistory []DiskSpan `json:"diskHistory,omitempty"`
	// TrafficHistory is present only on request, and only for a topic whose traffic is watched.
	TrafficHistory *TrafficHistory `json:"trafficHistory,omitempty"`
	// AffectedPartitions counts the partitions that have a replica on a broker, and that are offline or lack it in their ISR. It lists
	// up to 50, offline ones first. It is present only on request, and only if there are any.
	AffectedPartitions *PartitionCount `json:"affectedPartitions,omitempty"`
	// LostOffsets lists the offsets of a topic that elections are known to have discarded in the last 30 min. It may be incomplete, and is
	// present only on request.
	LostOffsets []LostOffsets `json:"lostOffsets,omitempty"`
	// Answer is what a reader needs to know first.
	Answer Answer `json:"answer"`
	// Document lays out [SubjectDiagnosis.Answer], without the groups that [Finding.AffectedGroups] lists.
	Document Document `json:"document"`
	// Diagnosis holds the findings. For the cluster, it includes the findings about its brokers, but none that another one explains.
	// For a subject without a problem, it includes an outage of the cluster that hides the metadata.
	Diagnosis Diagnosis `json:"diagnosis"`
	// Incidents lists the subject's incidents, latest start first.
	Incidents []Incident `json:"incidents"`
	Completeness
}

// LostOffsets is a range of offsets that a leader had accepted, and that the next leader lacks.
type LostOffsets struct {
	// Partition is the partition number.
	Partition int32 `json:"partition"`
	// Broker is the former leader.
	Broker kafka.NodeID `json:"broker"`
	// First is the first offset.
	First int64 `json:"first"`
	// Last is the last offset.
	Last int64 `json:"last"`
	// Committed is the number of its messages that were below the high watermark, so that no producer resends them.
	Committed int64 `json:"committed"`
}

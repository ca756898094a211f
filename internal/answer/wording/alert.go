package wording

import (
	"fmt"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/kafka"
)

// PartitionSample is a number of partitions, and the name of one of them.
type PartitionSample struct {
	Count  int
	Topic  string
	Number int32
}

// Describe states a fact about the partitions, with the predicate in the singular or the plural.
func (s PartitionSample) Describe(singular, plural string) string {
	first := "1 partition"
	if s.Topic != "" {
		first = fmt.Sprintf("%s-%d", humanize.Name(s.Topic), s.Number)
	}
	if s.Count == 1 {
		return first + " " + singular
	}
	return fmt.Sprintf("%d partitions %s, including %s", s.Count, plural, first)
}

// ClusterImpact describes the cluster's unhealthy partitions. UnderMinISR includes the Offline partitions.
type ClusterImpact struct {
	Offline, UnderMinISR, UnderReplicated, InFailedDirectory PartitionSample
	// OffsetsAffected is set if a partition of __consumer_offsets is among UnderMinISR.
	OffsetsAffected bool
	// Recovery is the result of PartitionRecovery for an offline partition.
	Recovery string
}

// worst states the most severe problem of the partitions, or returns "" if there is none.
func (c ClusterImpact) worst() string {
	switch {
	case c.Offline.Count > 0:
		return c.Offline.Describe("is offline", "are offline")
	case c.UnderMinISR.Count > 0:
		return c.UnderMinISR.Describe("is below min.insync.replicas", "are below min.insync.replicas")
	case c.UnderReplicated.Count > 0:
		return c.UnderReplicated.Describe("is under-replicated", "are under-replicated")
	}
	return ""
}

// effects returns the sentences on what clients experience.
func (c ClusterImpact) effects() string {
	var all []string
	if c.Offline.Count > 0 {
		all = append(all, "Produce and fetch requests for offline partitions fail.")
	}
	if n := c.UnderMinISR.Count - c.Offline.Count; n > 0 {
		all = append(all, fmt.Sprintf("On %s below min.insync.replicas, producers with acks=all fail and consumers "+
			"receive no new records (Kafka 3.7+).", humanize.Count(n, "partition")))
	}
	if c.OffsetsAffected {
		all = append(all, "Part of __consumer_offsets is affected, so some groups cannot commit offsets or rebalance.")
	}
	if len(all) == 0 {
		return "Every partition has a leader, and none is known to be below min.insync.replicas."
	}
	return strings.Join(append(all, "The affected groups get no alerts of their own."), " ")
}

// recovery returns the sentence on how to recover an offline partition, or else the fallback.
func (c ClusterImpact) recovery(fallback string) string {
	if c.Recovery == "" {
		return fallback
	}
	return strings.ToUpper(c.Recovery[:1]) + c.Recovery[1:] + "."
}

const checkBeforeRestart = " Run kraftside status before restarting another broker."

// BrokerDown reports a broker that is fenced or shutting down, and the state of the cluster's partitions.
func BrokerDown(id kafka.NodeID, c ClusterImpact) Diagnosis {
	d := Diagnosis{
		Summary: fmt.Sprintf("Broker %d is down", id), Evidence: c.effects(),
		Remedy: c.recovery(fmt.Sprintf("Start broker %d, or unregister it if it was removed permanently.", id)) + checkBeforeRestart,
	}
	if worst := c.worst(); worst != "" {
		d.Summary += ", and " + worst
	}
	return d
}

// LogDirectoryOffline reports replicas in a failed log directory of a running broker.
func LogDirectoryOffline(c ClusterImpact) Diagnosis {
	return Diagnosis{
		Summary:  c.InFailedDirectory.Describe("has a replica in a failed log directory", "have a replica in a failed log directory"),
		Evidence: c.effects(), Remedy: "Repair or replace the disk, and then restart its broker." + checkBeforeRestart,
	}
}

// ClusterPartitionsOffline reports partitions that have no leader although all brokers are up.
func ClusterPartitionsOffline(c ClusterImpact) Diagnosis {
	return Diagnosis{
		Summary: c.worst(), Evidence: c.effects(),
		Remedy: c.recovery("If no in-sync replica can return, only an unclean leader election helps, and it can lose records."),
	}
}

// ReplicasOutOfSync reports partitions that are under-replicated or below min.insync.replicas although all brokers are up.
func ReplicasOutOfSync(c ClusterImpact) Diagnosis {
	return Diagnosis{
		Summary: c.worst(), Evidence: c.effects(),
		Remedy: "Check the logs, disks and network of the brokers that are missing from the ISR." + checkBeforeRestart,
	}
}

// QuorumDegraded reports voters that do not keep up with the leader of the controller quorum.
func QuorumDegraded(missing []kafka.NodeID, majority, voters int) Diagnosis {
	ids := make([]string, len(missing))
	for i, id := range missing {
		ids[i] = fmt.Sprint(id)
	}
	subject := "Controllers " + humanize.And(ids) + " are"
	if len(ids) == 1 {
		subject = "Controller " + ids[0] + " is"
	}
	return Diagnosis{
		Summary:  subject + " not keeping up with the metadata quorum",
		Evidence: fmt.Sprintf("The quorum needs %d of its %s.", majority, humanize.Count(voters, "voter")),
		Remedy:   "Check the quorum with kafka-metadata-quorum.sh before restarting another controller.",
	}
}

// MetadataUnavailable reports that neither a sidecar nor the peers that it can reach have current metadata. what and do
// are the reason and the advice that /readyz gives.
func MetadataUnavailable(what, do string) Diagnosis {
	return Diagnosis{
		Summary: "kraftside cannot read current cluster metadata, so it cannot detect new problems",
		Evidence: "The controller quorum may have no leader, or the sidecar may be cut off. Its status is: " +
			humanize.Escape(what) + ".",
		Remedy: "Run kraftside status. The sidecar suggests: " + humanize.Escape(do) + ".",
	}
}

package wording

import (
	"testing"

	"github.com/kraftside/kraftside/internal/kafka"
)

func TestAlertGolden(t *testing.T) {
	one, many := PartitionSample{1, "orders", 0}, PartitionSample{12, "orders", 0}
	offline := ClusterImpact{
		Offline: one, UnderMinISR: many, UnderReplicated: many, OffsetsAffected: true,
		Recovery: PartitionRecovery("orders", 0, []kafka.NodeID{3}, []kafka.NodeID{3}),
	}
	requireGolden(t, "alert", samples{
		"BrokerDown": {
			BrokerDown(3, ClusterImpact{}), BrokerDown(3, ClusterImpact{UnderReplicated: many}), BrokerDown(3, offline),
		},
		"LogDirectoryOffline":      {LogDirectoryOffline(ClusterImpact{InFailedDirectory: many, UnderReplicated: many})},
		"ClusterPartitionsOffline": {ClusterPartitionsOffline(ClusterImpact{Offline: many, UnderMinISR: many})},
		"ReplicasOutOfSync": {
			ReplicasOutOfSync(ClusterImpact{UnderMinISR: one, UnderReplicated: many}),
			ReplicasOutOfSync(ClusterImpact{UnderReplicated: one}),
		},
		"QuorumDegraded":      {QuorumDegraded([]kafka.NodeID{3001}, 2, 3), QuorumDegraded([]kafka.NodeID{3001, 3002}, 3, 5)},
		"MetadataUnavailable": {MetadataUnavailable("no controller is reachable", "check metadata.controllers")},
	})
}

package wording

import (
	"testing"

	"github.com/kraftside/kraftside/kafka"
)

func TestMetadataChangesGolden(t *testing.T) {
	one, several := ChangedPartitions{Topic: "orders", Count: 1}, ChangedPartitions{Topic: "orders", Count: 3}
	requireGolden(t, "metadata_change", samples{
		"ChangeTopicCreated":     {ChangeTopicCreated("orders", 3)},
		"ChangeReplicas":         {ChangeReplicas("orders", 0, []kafka.NodeID{1, 2}, []kafka.NodeID{1, 3})},
		"ChangeReplicaRacks":     {ChangeReplicaRacks("orders", 0, nil, []string{"rack-1", "rack-3"})},
		"ChangeBrokerRegistered": {ChangeBrokerRegistered(2, nil), ChangeBrokerRegistered(2, []string{"rack-2"})},
		"ChangeBrokerUnregistered": {
			ChangeBrokerUnregistered(2, nil),
			ChangeBrokerUnregistered(2, []string{"rack-2"}),
		},
		"ChangeBrokerRack": {ChangeBrokerRack(2, []string{"rack-2"}, []string{"rack-9"})},
		"ChangeListener": {
			ChangeListener(2, "EXTERNAL", EndPoint(3, "kafka-2.example", 9094), EndPoint(0, "fd00::2", 9094)),
			ChangeListener(2, "EXTERNAL", EndPoint(9, "kafka-2.example", 9094), ""),
		},
		"EndPoint":              {EndPoint(1, "kafka-2.example", 9093)},
		"ChangeBrokerRestarted": {ChangeBrokerRestarted(2)},
		"ChangeBrokerFenced": {
			ChangeBrokerFenced(2, ReplicaLoss{}),
			ChangeBrokerFenced(2, ReplicaLoss{Partitions: 15, Leaderless: 1, BelowMinISR: 4}),
		},
		"ChangeBrokerShuttingDown":    {ChangeBrokerShuttingDown(2, ReplicaLoss{Partitions: 15})},
		"ChangeDirectoriesLost":       {ChangeDirectoriesLost(2, 1, ReplicaLoss{Partitions: 1})},
		"ChangeBrokerUnfenced":        {ChangeBrokerUnfenced(2, 0), ChangeBrokerUnfenced(2, 3)},
		"ChangeLeaderLost":            {ChangeLeaderLost(one), ChangeLeaderLost(several)},
		"ChangeLeaderBack":            {ChangeLeaderBack(one), ChangeLeaderBack(several)},
		"ChangeLeaderUnclean":         {ChangeLeaderUnclean(one), ChangeLeaderUnclean(several)},
		"ChangeLeaderEmptied":         {ChangeLeaderEmptied(one), ChangeLeaderEmptied(several)},
		"ChangeMinISRLost":            {ChangeMinISRLost(one), ChangeMinISRLost(several)},
		"ChangeMinISRBack":            {ChangeMinISRBack(one), ChangeMinISRBack(several)},
		"ChangeVoters":                {ChangeVoters("", "1, 2"), ChangeVoters("1, 2", "1, 2, 3")},
		"ChangeControllerElected":     {ChangeControllerElected(1, "7")},
		"ChangeMigratedFromZooKeeper": {ChangeMigratedFromZooKeeper(1, 1), ChangeMigratedFromZooKeeper(2000, 24000)},
		"ChangeLogReplaced":           {ChangeLogReplaced(""), ChangeLogReplaced("120")},
		"ChangeACLCreated":            {ChangeACLCreated("ACL")},
		"ChangeACLDeleted":            {ChangeACLDeleted("ACL")},
		"ChangeCredential": {
			ChangeCredential("SCRAM-SHA-256", "alice", false, true),
			ChangeCredential("SCRAM-SHA-256", "alice", true, true),
			ChangeCredential("SCRAM-SHA-256", "alice", true, false),
		},
		"ChangeSetting": {
			ChangeSetting("retention.ms", "topic orders", "", `"1000"`),
			ChangeSetting("retention.ms", "topic orders", `"1000"`, ""),
			ChangeSetting("group.version", "", "0", "1"),
		},
	})
}

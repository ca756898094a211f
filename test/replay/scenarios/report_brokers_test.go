//go:build unix

package scenarios

import (
	"cmp"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/await"
)

// loseBroker stops downBroker, unless another scenario has.
func (r report) loseBroker() {
	r.breakAt(6)
	r.together("stop", func() { r.must(r.StopBroker(downBroker)) })
}

// brokerRolls is when rolledBroker restarts.
const brokerRolls minute = 7.4

// rollBroker restarts rolledBroker, unless another scenario has.
func (r report) rollBroker() {
	r.at(brokerRolls)
	r.together("roll", func() {
		r.must(r.StopBroker(rolledBroker))
		r.must(r.Restart(rolledBroker))
	})
}

// leader returns the leader of a partition, or -1 if it has none.
func (r report) leader(topic string, partition int32) int32 {
	return r.partitions(topic)[partition].Leader
}

// partitions returns the metadata of a topic's partitions.
func (r report) partitions(topic string) kadm.PartitionDetails {
	var metadata kadm.Metadata
	await.Until(r.t, "the topic is described", func() (err error) {
		time.Sleep(pollInterval)
		metadata, err = r.Admin().Metadata(r.t.Context(), topic)
		return err
	})
	return metadata.Topics[topic].Partitions
}

// restoreLeader makes a restarted broker lead its partitions of a replicatedTopic again, once it is in sync.
func (r report) restoreLeader(topic string, broker int32) {
	await.True(r.t, "the preferred leader is elected", func() bool {
		time.Sleep(time.Second)
		_, err := r.Admin().ElectLeaders(r.t.Context(), kadm.ElectPreferredReplica, kadm.TopicsSet{topic: {0: {}, 2: {}}})
		return err == nil && r.leader(topic, 0) == broker && r.leader(topic, 2) == broker
	})
}

// moveToWitness reassigns a partition, and waits for its new leader.
func (r report) moveToWitness(topic string, partition int32) {
	moved, err := r.Admin().AlterPartitionAssignments(r.t.Context(), kadm.AlterPartitionAssignmentsReq{topic: {partition: {witness}}})
	r.must(cmp.Or(err, moved.Error()))
	await.True(r.t, "the partition has moved", func() bool { return r.leader(topic, partition) == witness })
}

// offsetsPartition returns the group's __consumer_offsets partition.
func (r report) offsetsPartition() int32 {
	return groups.PartitionFor(r.group, int32(len(r.partitions(kafka.OffsetsTopic))))
}

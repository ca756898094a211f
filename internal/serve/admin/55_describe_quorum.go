package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
)

// describeQuorum handles DescribeQuorum v0-2
// (KafkaApis.handleDescribeQuorumRequest, which forwards to the active controller):
//
//   - The leader, epoch and high watermark are the latest values that the metadata log tail received. While the tail
//     receives nothing, the leader is unknown.
//   - Voters come from the control records. The registered controllers are used only if no such record has been read,
//     because a removed voter stays registered.
//   - Only the leader knows the voters' log end offsets. They are reported as unknown, except for the leader's own,
//     which is at least the high watermark. Observers are not listed.
func (c *call) describeQuorum(q *kmsg.DescribeQuorumRequest) *kmsg.DescribeQuorumResponse {
	r := reply[*kmsg.DescribeQuorumResponse](q)
	r.ErrorMessage = new("")
	switch {
	case !c.access.May(acl.OpDescribe, acl.Cluster, acl.ClusterName):
		r.ErrorCode, r.ErrorMessage = codeClusterAuthorizationFailed, errorMessage(codeClusterAuthorizationFailed)
		return r
	case !c.fresh.quorum:
		r.ErrorCode, r.ErrorMessage = codeRequestTimedOut, errorMessage(codeRequestTimedOut)
		return r
	}
	good := false
	for _, t := range q.Topics {
		topic := kmsg.DescribeQuorumResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, c.quorumPartition(t.Topic, p.Partition))
			good = good || topic.Partitions[len(topic.Partitions)-1].ErrorCode == codeNone
		}
		r.Topics = append(r.Topics, topic)
	}
	if !good {
		return r
	}
	for _, voter := range c.voters() {
		r.Nodes = append(r.Nodes, c.quorumNode(&voter))
	}
	return r
}

func (c *call) quorumPartition(topic string, number int32) kmsg.DescribeQuorumResponseTopicPartition {
	r := kmsg.DescribeQuorumResponseTopicPartition{Partition: number}
	if topic != kafka.MetadataTopic || number != 0 {
		r.ErrorCode, r.ErrorMessage = codeUnknownTopicOrPartition, errorMessage(codeUnknownTopicOrPartition)
		return r
	}
	at := &c.view.Metadata
	r.ErrorMessage = new("")
	leader, epoch := c.view.Leader()
	r.LeaderID, r.LeaderEpoch, r.HighWatermark = int32(leader), int32(epoch), int64(at.HighWatermark)
	for _, v := range c.voters() {
		voter := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
		voter.ReplicaID, voter.ReplicaDirectoryID, voter.LogEndOffset = int32(v.ID), v.DirectoryID, unknownOffset
		if v.ID == leader {
			voter.LogEndOffset = int64(at.HighWatermark)
		}
		r.CurrentVoters = append(r.CurrentVoters, voter)
	}
	return r
}

// unknownOffset is the log end offset that DescribeQuorum reports when a replica's offset is unknown. Kafka's quorum
// leader uses the same value.
const unknownOffset = -1

func (c *call) voters() []metadatalog.Voter {
	if voters := c.view.Voters.Voters; len(voters) > 0 {
		return voters
	}
	var registered []metadatalog.Voter
	for controller := range c.view.Image.Cluster().Controllers() {
		registered = append(registered, metadatalog.Voter{ID: controller.ID})
	}
	return registered
}

// quorumNode returns the DescribeQuorum entry for a voter. The listeners come from the voter's controller registration
// or, failing that, from the VotersRecord.
func (c *call) quorumNode(v *metadatalog.Voter) kmsg.DescribeQuorumResponseNode {
	n := kmsg.DescribeQuorumResponseNode{NodeID: int32(v.ID)}
	if c.o.OmitControllerListeners {
		return n
	}
	if registered, ok := c.view.Image.Cluster().Controller(v.ID); ok {
		for _, e := range registered.EndPoints {
			n.Listeners = append(n.Listeners, kmsg.DescribeQuorumResponseNodeListener{
				Name: e.Name, Host: e.Host, Port: e.Port,
			})
		}
		return n
	}
	for _, e := range v.EndPoints {
		n.Listeners = append(n.Listeners, kmsg.DescribeQuorumResponseNodeListener{Name: e.Name, Host: e.Host, Port: e.Port})
	}
	return n
}

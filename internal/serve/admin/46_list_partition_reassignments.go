package admin

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
)

// listPartitionReassignments handles ListPartitionReassignments v0
// (ReplicationControlManager.listPartitionReassignments):
//
//   - A partition is listed while it has adding or removing replicas. Topics without such a partition, and topics that
//     do not exist, are omitted.
//   - A null topic list means all topics.
func (c *call) listPartitionReassignments(
	q *kmsg.ListPartitionReassignmentsRequest,
) *kmsg.ListPartitionReassignmentsResponse {
	r := reply[*kmsg.ListPartitionReassignmentsResponse](q)
	switch {
	case !c.access.May(acl.OpDescribe, acl.Cluster, acl.ClusterName):
		r.ErrorCode, r.ErrorMessage = codeClusterAuthorizationFailed, errorMessage(codeClusterAuthorizationFailed)
		return r
	case !c.fresh.quorum:
		r.ErrorCode, r.ErrorMessage = codeRequestTimedOut, errorMessage(codeRequestTimedOut)
		return r
	}
	topics := c.view.Image.Topics()
	if q.Topics == nil {
		for t := range topics.All() {
			r.Topics = c.appendReassignments(r.Topics, t, nil)
		}
		sorting.Func(r.Topics, func(a, b kmsg.ListPartitionReassignmentsResponseTopic) int {
			return cmp.Compare(a.Topic, b.Topic)
		})
		return r
	}
	for _, asked := range q.Topics {
		if t, ok := topics.ByName(asked.Topic); ok {
			r.Topics = c.appendReassignments(r.Topics, t, asked.Partitions)
		}
	}
	return r
}

// appendReassignments appends topic t to list if any of the given partitions is being reassigned. A nil partitions
// slice selects all of the topic's partitions.
func (c *call) appendReassignments(
	list []kmsg.ListPartitionReassignmentsResponseTopic, t image.Topic, partitions []int32,
) []kmsg.ListPartitionReassignmentsResponseTopic {
	r := kmsg.ListPartitionReassignmentsResponseTopic{Topic: t.Name()}
	add := func(number int32, p *image.Partition) {
		if len(p.AddingReplicas)+len(p.RemovingReplicas) > 0 {
			r.Partitions = append(r.Partitions, kmsg.ListPartitionReassignmentsResponseTopicPartition{
				Partition: number, Replicas: c.ids.of(p.Replicas),
				AddingReplicas: c.ids.of(p.AddingReplicas), RemovingReplicas: c.ids.of(p.RemovingReplicas),
			})
		}
	}
	if partitions == nil {
		for number, p := range t.Partitions() {
			add(number, p)
		}
	}
	var p image.Partition
	for _, number := range partitions {
		if t.Partition(number, &p) {
			add(number, &p)
		}
	}
	if len(r.Partitions) == 0 {
		return list
	}
	return append(list, r)
}

package admin

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
)

// defaultConsumerAssignor is the assignor that a coordinator uses if no member has a preference.
// group.consumer.assignors can override it, but that setting is not in any log.
const defaultConsumerAssignor = "uniform"

// consumerGroupDescribe handles ConsumerGroupDescribe v0-1 (GroupMetadataManager.consumerGroupDescribe):
//
//   - A missing group, or one of another type, returns GROUP_ID_NOT_FOUND.
//   - v1 identifies members that use the classic protocol.
//   - A client learns nothing about a group unless it may describe every topic that the members subscribe to.
func (c *call) consumerGroupDescribe(q *kmsg.ConsumerGroupDescribeRequest) kmsg.Response {
	r := reply[*kmsg.ConsumerGroupDescribeResponse](q)
	s := stream(r, r, 1) // tagged fields follow
	s.count, s.bytes = len(q.Groups), len(q.Groups)*groupBytes
	if !c.auth.Required() && c.groupsComplete() &&
		c.Server.described.use(s, describedState{c.view.GroupsVersion(), c.view.Image.Topics()}, c.cacheKey(q), c.o.Now()) {
		return s
	}
	s.elements = func(yield func(kmsg.Response) bool) {
		one := &kmsg.ConsumerGroupDescribeResponse{
			Version: c.version, Groups: make([]kmsg.ConsumerGroupDescribeResponseGroup, 1),
		}
		for _, id := range q.Groups {
			c.consumerGroup(&one.Groups[0], id, q.IncludeAuthorizedOperations)
			if code := one.Groups[0].ErrorCode; code != codeNone && code != codeGroupIDNotFound {
				s.keep = nil // not cacheable: the response depends on more than group state
			}
			if !yield(one) {
				return
			}
		}
	}
	return s
}

// groupBytes is the approximate encoded size of a single-member group in a ConsumerGroupDescribe response.
const groupBytes = 150

// consumerGroup writes the description of group id to r, reusing r's memory. If operations is true, it includes the
// client's authorized operations.
func (c *call) consumerGroup(r *kmsg.ConsumerGroupDescribeResponseGroup, id string, operations bool) {
	*r = kmsg.ConsumerGroupDescribeResponseGroup{
		Group: id, AuthorizedOperations: acl.NotRequested, Members: r.Members[:0],
	}
	g, code, why := c.findOfType(id, groups.Consumer)
	if code != codeNone {
		r.ErrorCode, r.ErrorMessage = code, why
		return
	}
	r.State, r.Epoch, r.AssignmentEpoch = string(g.State), g.Epoch, g.AssignmentEpoch
	r.AssignorName = g.Assignor
	if r.AssignorName == "" {
		r.AssignorName = defaultConsumerAssignor
	}
	r.AuthorizedOperations = c.access.Operations(operations, acl.Group, id)
	r.Members = slices.Grow(r.Members, len(g.Members))[:len(g.Members)]
	for i, m := range g.Members {
		c.consumerMember(&r.Members[i], m)
	}
}

// consumerMember writes the description of member m to r, reusing r's memory.
func (c *call) consumerMember(r *kmsg.ConsumerGroupDescribeResponseGroupMember, m *groups.Member) {
	r.MemberID, r.InstanceID, r.RackID = m.ID, optional(m.InstanceID), optional(m.RackID)
	r.MemberEpoch, r.ClientID, r.ClientHost = m.Epoch, m.ClientID, m.ClientHost
	r.SubscribedTopics, r.SubscribedTopicRegex = m.SubscribedTopics, &m.SubscribedRegex
	r.Assignment.TopicPartitions = c.appendAssignment(r.Assignment.TopicPartitions[:0], m.Assigned)
	r.TargetAssignment.TopicPartitions = c.appendAssignment(r.TargetAssignment.TopicPartitions[:0], m.Target)
	r.MemberType = -1
	if c.version >= 1 {
		r.MemberType = 1
		if m.ClassicProtocol {
			r.MemberType = 0
		}
	}
}

package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
	"github.com/kraftside/kraftside/pipeline"
)

// describeGroups handles DescribeGroups v0-6 (GroupMetadataManager.describeGroups):
//
//   - Only classic groups are described. For a missing group or one of another type, v0-5 return the state Dead, and v6
//     (KIP-1043) returns GROUP_ID_NOT_FOUND with the reason.
//   - An empty group ID gets no special treatment.
//   - Member metadata and assignments are the bytes that the clients sent.
//   - During a rebalance, the members are those that the broker last reported, without metadata or assignments; see
//     ListGroups.
func (c *call) describeGroups(q *kmsg.DescribeGroupsRequest) *kmsg.DescribeGroupsResponse {
	r := reply[*kmsg.DescribeGroupsResponse](q)
	for _, id := range q.Groups {
		r.Groups = append(r.Groups, c.classicGroup(id, q.IncludeAuthorizedOperations))
	}
	return r
}

// dead is the state that DescribeGroups reports for a group that does not exist.
const dead = "Dead"

func (c *call) classicGroup(id string, operations bool) kmsg.DescribeGroupsResponseGroup {
	r := kmsg.DescribeGroupsResponseGroup{Group: id, AuthorizedOperations: acl.NotRequested}
	g, code := c.find(id)
	switch {
	case code != codeNone:
		r.ErrorCode = code
		return r
	case g == nil || g.Type != groups.Classic:
		r.State = dead
		if c.version >= 6 {
			r.ErrorCode, r.ErrorMessage = codeGroupIDNotFound, notFound(id, g, groups.Classic)
		}
		r.AuthorizedOperations = c.access.Operations(operations && c.version < 6, acl.Group, id)
		return r
	}
	r.State, r.ProtocolType = string(g.CurrentState()), protocolType(g.Group)
	r.AuthorizedOperations = c.access.Operations(operations, acl.Group, id)
	if g.Rebalancing != nil {
		r.Members = joiningMembers(g.Rebalancing)
		return r
	}
	if g.Classic != nil && g.State == groups.Stable {
		r.Protocol = g.Classic.Protocol
	}
	r.Members = classicMembers(g)
	return r
}

func joiningMembers(r *pipeline.Rebalancing) (list []kmsg.DescribeGroupsResponseGroupMember) {
	for _, m := range r.Members {
		list = append(list, kmsg.DescribeGroupsResponseGroupMember{
			MemberID: m.MemberID, InstanceID: optional(m.InstanceID), ClientID: m.ClientID, ClientHost: m.ClientHost,
		})
	}
	return list
}

func classicMembers(g *pipeline.Group) (list []kmsg.DescribeGroupsResponseGroupMember) {
	for _, m := range g.Members {
		member := kmsg.DescribeGroupsResponseGroupMember{
			MemberID: m.ID, InstanceID: optional(m.InstanceID), ClientID: m.ClientID, ClientHost: m.ClientHost,
		}
		if m.Classic != nil {
			member.ProtocolMetadata, member.MemberAssignment = m.Classic.Subscription, m.Classic.Assignment
		}
		list = append(list, member)
	}
	return list
}

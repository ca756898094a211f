package admin

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// listGroups handles ListGroups v0-5 (KafkaApis.handleListGroupsRequest, GroupCoordinatorService.listGroups):
//
//   - The response lists the groups that the connection's broker coordinates. If the connection represents no
//     particular broker, it lists every group that the sidecar is responsible for.
//   - v4 adds a state filter and v5 a type filter. Both are case-insensitive.
//   - While any of the relevant partitions is loading, the whole request fails with COORDINATOR_LOAD_IN_PROGRESS.
//   - For a classic group, __consumer_offsets records only Empty and Stable. The intermediate states during a rebalance
//     are those that the broker last reported.
func (c *call) listGroups(q *kmsg.ListGroupsRequest) kmsg.Response {
	r := reply[*kmsg.ListGroupsResponse](q)
	if !c.groupsComplete() {
		r.ErrorCode = codeLoadInProgress
		return r
	}
	after := 0
	if r.IsFlexible() {
		after = 1 // tagged fields
	}
	s := stream(r, r, after)
	all := c.access.May(acl.OpDescribe, acl.Cluster, acl.ClusterName)
	if all && c.Server.listed.use(s, c.view.GroupsVersion(), c.cacheKey(q), c.o.Now()) {
		return s
	}
	listed := c.wantedGroups(q, all)
	s.count, s.bytes = len(listed), len(listed)*listedBytes
	s.elements = func(yield func(kmsg.Response) bool) {
		one := &kmsg.ListGroupsResponse{Version: c.version, Groups: make([]kmsg.ListGroupsResponseGroup, 1)}
		for _, g := range listed {
			one.Groups[0] = kmsg.ListGroupsResponseGroup{
				Group: g.ID, ProtocolType: protocolType(g.Group), GroupState: string(g.CurrentState()),
				GroupType: g.Type.String(),
			}
			if !yield(one) {
				return
			}
		}
	}
	return s
}

// listedBytes is the approximate encoded size of a group in a ListGroups response.
const listedBytes = 48

// wantedGroups returns the groups that match the request's filters and that the client may describe. If all is true,
// the per-group authorization check is skipped.
func (c *call) wantedGroups(q *kmsg.ListGroupsRequest, all bool) []*pipeline.Group {
	states, types := lower(q.StatesFilter), lower(q.TypesFilter)
	list := make([]*pipeline.Group, 0, c.view.NumGroups())
	for g := range c.view.GroupsFrom("") {
		if c.coordinates(g) && wanted(states, string(g.CurrentState())) && wanted(types, g.Type.String()) &&
			(all || c.access.May(acl.OpDescribe, acl.Group, g.ID)) {
			list = append(list, g)
		}
	}
	return list
}

// coordinates reports whether this connection acts as the coordinator of group g.
func (c *call) coordinates(g *pipeline.Group) bool {
	return c.view.Answers(g) && (c.broker == kafka.NoNode || g.Coordinator == c.broker)
}

// groupsComplete reports whether every __consumer_offsets partition that this connection serves is loaded and fresh.
func (c *call) groupsComplete() bool {
	if !c.fresh.metadata || !c.view.Assignment.Known {
		return false
	}
	for i := range c.view.Partitions {
		p := &c.view.Partitions[i]
		if p.Answers && (c.broker == kafka.NoNode || p.Coordinator == c.broker) && !c.fresh.partition(p) {
			return false
		}
	}
	return true
}

// lower returns a filter as a lowercase set, so that a long filter is not scanned for every group.
func lower(list []string) map[string]bool {
	out := map[string]bool{}
	for _, s := range list {
		out[strings.ToLower(s)] = true
	}
	return out
}

func wanted(filter map[string]bool, value string) bool {
	return len(filter) == 0 || filter[strings.ToLower(value)]
}

// protocolType returns a group's protocol type. For a classic group, it is the type that the clients declared.
func protocolType(g *groups.Group) string {
	if g.Type != groups.Classic {
		return g.Type.String()
	}
	if g.Classic == nil {
		return ""
	}
	return g.Classic.ProtocolType
}

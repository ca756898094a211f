package admin

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
)

// listableResources lists the resource types that ListConfigResources supports, in Kafka's order.
var listableResources = []kmsg.ConfigResourceType{
	kmsg.ConfigResourceTypeTopic, kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeBrokerLogger,
	kmsg.ConfigResourceTypeClientMetrics, kmsg.ConfigResourceTypeGroupConfig,
}

// listConfigResources handles ListConfigResources v0-1 (KafkaApis.handleListConfigResources):
//
//   - v0 lists client metrics subscriptions. v1 (KIP-1142) lists the requested resource types, or all types if none is
//     requested.
//   - Topics and brokers are always listed. Other resources are listed only if they have configs.
func (c *call) listConfigResources(q *kmsg.ListConfigResourcesRequest) *kmsg.ListConfigResourcesResponse {
	r := reply[*kmsg.ListConfigResourcesResponse](q)
	switch {
	case !c.access.May(acl.OpDescribeConfigs, acl.Cluster, acl.ClusterName):
		r.ErrorCode = codeClusterAuthorizationFailed
		return r
	case !c.fresh.metadata:
		r.ErrorCode = codeRequestTimedOut
		return r
	}
	types := listableResources
	if c.version == 0 {
		types = []kmsg.ConfigResourceType{kmsg.ConfigResourceTypeClientMetrics}
	}
	for _, t := range q.ResourceTypes {
		if !slices.Contains(listableResources, kmsg.ConfigResourceType(t)) {
			r.ErrorCode = codeUnsupportedVersion
			return r
		}
	}
	for _, t := range types {
		if len(q.ResourceTypes) > 0 && !slices.Contains(q.ResourceTypes, int8(t)) {
			continue
		}
		for _, name := range c.resources(t) {
			r.ConfigResources = append(r.ConfigResources, kmsg.ListConfigResourcesResponseConfigResource{
				Name: name, Type: int8(t),
			})
		}
	}
	return r
}

func (c *call) resources(t kmsg.ConfigResourceType) (names []string) {
	switch t {
	case kmsg.ConfigResourceTypeTopic:
		for topic := range c.view.Image.Topics().All() {
			names = append(names, topic.Name())
		}
	case kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeBrokerLogger:
		for b := range c.view.Image.Cluster().Brokers() {
			names = append(names, strconv.Itoa(int(b.ID)))
		}
	default:
		for have := range c.view.Image.Configs().All() {
			if have.Type == int8(t) {
				names = append(names, have.Name)
			}
		}
		names = slices.Compact(names)
	}
	return names
}

package admin

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// api is a Kafka API that the endpoint serves, with its version range. The ranges match Kafka 4.0 to 4.4.
type api struct {
	key, min, max int16
	// handle returns nil for a request to which a broker would respond by closing the connection.
	handle func(*call, kmsg.Request) kmsg.Response
}

// newAPIs returns every API that the endpoint serves, indexed by API key.
func newAPIs() map[int16]api {
	return byKey(
		serve(1, 11, (*call).listOffsets),
		serve(0, 13, (*call).metadata),
		serve(1, 10, (*call).offsetFetch),
		serve(0, 6, (*call).findCoordinator),
		serve(0, 6, (*call).describeGroups),
		serve(0, 5, (*call).listGroups),
		serve(1, 1, (*call).saslHandshake),
		serve(0, 5, (*call).apiVersions),
		serve(1, 3, (*call).describeACLs),
		serve(1, 4, (*call).describeConfigs),
		serve(0, 2, (*call).saslAuthenticate),
		serve(1, 3, (*call).describeDelegationToken),
		serve(0, 0, (*call).listPartitionReassignments),
		serve(0, 1, (*call).describeClientQuotas),
		serve(0, 0, (*call).describeUserScramCredentials),
		serve(0, 2, (*call).describeQuorum),
		serve(0, 2, (*call).describeCluster),
		serve(0, 1, (*call).consumerGroupDescribe),
		serve(0, 1, (*call).listConfigResources),
		serve(0, 0, (*call).describeTopicPartitions),
		serve(0, 1, (*call).shareGroupDescribe),
		serve(0, 1, (*call).streamsGroupDescribe),
	)
}

// serve builds an api from its handler method and its supported version range.
func serve[Q kmsg.Request, R kmsg.Response](from, to int16, handle func(*call, Q) R) api {
	var request Q
	return api{request.Key(), from, to, func(c *call, q kmsg.Request) kmsg.Response {
		if r := handle(c, q.(Q)); any(r) != any(*new(R)) {
			return r
		}
		return nil
	}}
}

func byKey(list ...api) map[int16]api {
	m := make(map[int16]api, len(list))
	for _, a := range list {
		m[a.key] = a
	}
	return m
}

// reply returns an empty response with the same version as the request.
func reply[R kmsg.Response](q kmsg.Request) R { return q.ResponseKind().(R) }

// needsLog lists the requests whose responses come from parts of the metadata log that polls do not fetch. An empty
// response would claim that there are no ACLs, quotas or settings.
var needsLog = []kmsg.Key{
	kmsg.DescribeACLs, kmsg.DescribeConfigs, kmsg.DescribeDelegationToken, kmsg.ListPartitionReassignments,
	kmsg.DescribeClientQuotas, kmsg.DescribeUserSCRAMCredentials, kmsg.DescribeQuorum, kmsg.ListConfigResources,
	kmsg.DescribeTopicPartitions,
}

// canServe reports whether the view has the data for requests with the given key.
func (c *call) canServe(key int16) bool {
	return !c.view.Image.Provenance().Polled() || !slices.Contains(needsLog, kmsg.Key(key))
}

// respond returns the response to q, which is a request of API a.
func (c *call) respond(a api, q kmsg.Request) kmsg.Response {
	if !c.canServe(q.Key()) {
		return c.refuse(q)
	}
	return a.handle(c, q)
}

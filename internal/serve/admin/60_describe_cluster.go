package admin

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
)

// These are the endpoint types of a DescribeCluster request.
const (
	brokerEndpoints     = 1
	controllerEndpoints = 2
)

// describeCluster handles DescribeCluster v0-2 (KafkaApis.handleDescribeCluster):
//
//   - Addresses and the controller are the same as in Metadata.
//   - Only controllers serve controller endpoints. A broker returns MISMATCHED_ENDPOINT_TYPE, and so does a sidecar.
//   - From v2, fenced brokers are included on request.
func (c *call) describeCluster(q *kmsg.DescribeClusterRequest) *kmsg.DescribeClusterResponse {
	r := reply[*kmsg.DescribeClusterResponse](q)
	r.EndpointType = brokerEndpoints
	r.ClusterAuthorizedOperations = acl.NotRequested
	if code, message := endpointTypeError(q.EndpointType); code != codeNone {
		r.ErrorCode, r.ErrorMessage = code, &message
		return r
	}
	if !c.fresh.metadata {
		r.ErrorCode, r.ErrorMessage = codeRequestTimedOut, errorMessage(codeRequestTimedOut)
		return r
	}
	r.ClusterID = c.o.ClusterID()
	r.ControllerID = int32(c.controller())
	r.ClusterAuthorizedOperations = c.access.ClusterOperations(q.IncludeClusterAuthorizedOperations)
	for b := range c.view.Image.Cluster().Brokers() {
		if b.Fenced && !q.IncludeFencedBrokers {
			continue
		}
		host, port := c.address(b.ID)
		r.Brokers = append(r.Brokers,
			kmsg.DescribeClusterResponseBroker{
				NodeID: int32(b.ID), Host: host, Port: port, Rack: b.Rack, IsFenced: b.Fenced,
			})
	}
	return r
}

func endpointTypeError(kind int8) (code int16, message string) {
	switch kind {
	case brokerEndpoints:
		return codeNone, ""
	case controllerEndpoints:
		return codeMismatchedEndpointType,
			"The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER"
	}
	return codeUnsupportedEndpointType, fmt.Sprintf("Unsupported endpoint type %d", kind)
}

package admin

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// parsedRequests lists the requests that the endpoint can parse, in order to serve or refuse them. These are the requests of
// admin clients, producers and consumers. Any other request closes the connection, as it does on a listener that does not
// serve it. kmsg.RequestForKey would also link the codecs of the inter-broker, Raft and Streams protocols into the sidecar.
var parsedRequests = []kmsg.Request{
	(*kmsg.ProduceRequest)(nil),
	(*kmsg.FetchRequest)(nil),
	(*kmsg.ListOffsetsRequest)(nil),
	(*kmsg.MetadataRequest)(nil),
	(*kmsg.OffsetCommitRequest)(nil),
	(*kmsg.OffsetFetchRequest)(nil),
	(*kmsg.FindCoordinatorRequest)(nil),
	(*kmsg.JoinGroupRequest)(nil),
	(*kmsg.HeartbeatRequest)(nil),
	(*kmsg.LeaveGroupRequest)(nil),
	(*kmsg.SyncGroupRequest)(nil),
	(*kmsg.DescribeGroupsRequest)(nil),
	(*kmsg.ListGroupsRequest)(nil),
	(*kmsg.SASLHandshakeRequest)(nil),
	(*kmsg.ApiVersionsRequest)(nil),
	(*kmsg.CreateTopicsRequest)(nil),
	(*kmsg.DeleteTopicsRequest)(nil),
	(*kmsg.DeleteRecordsRequest)(nil),
	(*kmsg.InitProducerIDRequest)(nil),
	(*kmsg.OffsetForLeaderEpochRequest)(nil),
	(*kmsg.AddPartitionsToTxnRequest)(nil),
	(*kmsg.AddOffsetsToTxnRequest)(nil),
	(*kmsg.EndTxnRequest)(nil),
	(*kmsg.WriteTxnMarkersRequest)(nil),
	(*kmsg.TxnOffsetCommitRequest)(nil),
	(*kmsg.DescribeACLsRequest)(nil),
	(*kmsg.CreateACLsRequest)(nil),
	(*kmsg.DeleteACLsRequest)(nil),
	(*kmsg.DescribeConfigsRequest)(nil),
	(*kmsg.AlterConfigsRequest)(nil),
	(*kmsg.AlterReplicaLogDirsRequest)(nil),
	(*kmsg.DescribeLogDirsRequest)(nil),
	(*kmsg.SASLAuthenticateRequest)(nil),
	(*kmsg.CreatePartitionsRequest)(nil),
	(*kmsg.CreateDelegationTokenRequest)(nil),
	(*kmsg.RenewDelegationTokenRequest)(nil),
	(*kmsg.ExpireDelegationTokenRequest)(nil),
	(*kmsg.DescribeDelegationTokenRequest)(nil),
	(*kmsg.DeleteGroupsRequest)(nil),
	(*kmsg.ElectLeadersRequest)(nil),
	(*kmsg.IncrementalAlterConfigsRequest)(nil),
	(*kmsg.AlterPartitionAssignmentsRequest)(nil),
	(*kmsg.ListPartitionReassignmentsRequest)(nil),
	(*kmsg.OffsetDeleteRequest)(nil),
	(*kmsg.DescribeClientQuotasRequest)(nil),
	(*kmsg.AlterClientQuotasRequest)(nil),
	(*kmsg.DescribeUserSCRAMCredentialsRequest)(nil),
	(*kmsg.AlterUserSCRAMCredentialsRequest)(nil),
	(*kmsg.DescribeQuorumRequest)(nil),
	(*kmsg.UpdateFeaturesRequest)(nil),
	(*kmsg.DescribeClusterRequest)(nil),
	(*kmsg.DescribeProducersRequest)(nil),
	(*kmsg.UnregisterBrokerRequest)(nil),
	(*kmsg.DescribeTransactionsRequest)(nil),
	(*kmsg.ListTransactionsRequest)(nil),
	(*kmsg.ConsumerGroupHeartbeatRequest)(nil),
	(*kmsg.ConsumerGroupDescribeRequest)(nil),
	(*kmsg.ListConfigResourcesRequest)(nil),
	(*kmsg.DescribeTopicPartitionsRequest)(nil),
	(*kmsg.ShareGroupHeartbeatRequest)(nil),
	(*kmsg.ShareGroupDescribeRequest)(nil),
	(*kmsg.AddRaftVoterRequest)(nil),
	(*kmsg.RemoveRaftVoterRequest)(nil),
	(*kmsg.StreamsGroupDescribeRequest)(nil),
	(*kmsg.DescribeShareGroupOffsetsRequest)(nil),
	(*kmsg.AlterShareGroupOffsetsRequest)(nil),
	(*kmsg.DeleteShareGroupOffsetsRequest)(nil),
	(*kmsg.UnregisterControllerRequest)(nil),
}

// newRequest returns a request with its default values, or nil if parsedRequests has none with that key.
func newRequest(key int16) kmsg.Request {
	for _, q := range parsedRequests {
		if q.Key() == key {
			return newWithDefaults(reflect.TypeOf(q).Elem()).Interface().(kmsg.Request)
		}
	}
	return nil
}

// newWithDefaults returns a pointer to a new value of a kmsg struct type, whose fields have the protocol's defaults.
func newWithDefaults(t reflect.Type) reflect.Value {
	v := reflect.New(t)
	v.Interface().(interface{ Default() }).Default()
	return v
}

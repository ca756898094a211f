package admin

import "github.com/twmb/franz-go/pkg/kerr"

// These are the Kafka error codes used in responses. No other package produces Kafka error codes.
var (
	codeNone                               = int16(0)
	codeUnknownServerError                 = kerr.UnknownServerError.Code
	codeUnknownTopicOrPartition            = kerr.UnknownTopicOrPartition.Code
	codeLeaderNotAvailable                 = kerr.LeaderNotAvailable.Code
	codeNotLeaderOrFollower                = kerr.NotLeaderForPartition.Code
	codeRequestTimedOut                    = kerr.RequestTimedOut.Code
	codeReplicaNotAvailable                = kerr.ReplicaNotAvailable.Code
	codeLoadInProgress                     = kerr.CoordinatorLoadInProgress.Code
	codeCoordinatorNotAvailable            = kerr.CoordinatorNotAvailable.Code
	codeNotCoordinator                     = kerr.NotCoordinator.Code
	codeInvalidTopic                       = kerr.InvalidTopicException.Code
	codeInvalidGroupID                     = kerr.InvalidGroupID.Code
	codeUnknownMemberID                    = kerr.UnknownMemberID.Code
	codeTopicAuthorizationFailed           = kerr.TopicAuthorizationFailed.Code
	codeGroupAuthorizationFailed           = kerr.GroupAuthorizationFailed.Code
	codeClusterAuthorizationFailed         = kerr.ClusterAuthorizationFailed.Code
	codeUnsupportedSaslMechanism           = kerr.UnsupportedSaslMechanism.Code
	codeIllegalSaslState                   = kerr.IllegalSaslState.Code
	codeSaslAuthenticationFailed           = kerr.SaslAuthenticationFailed.Code
	codeUnsupportedVersion                 = kerr.UnsupportedVersion.Code
	codeInvalidRequest                     = kerr.InvalidRequest.Code
	codeTransactionalIDAuthorizationFailed = kerr.TransactionalIDAuthorizationFailed.Code
	codeDelegationTokenRequestNotAllowed   = kerr.DelegationTokenRequestNotAllowed.Code
	codeGroupIDNotFound                    = kerr.GroupIDNotFound.Code
	codeFencedLeaderEpoch                  = kerr.FencedLeaderEpoch.Code
	codeUnknownLeaderEpoch                 = kerr.UnknownLeaderEpoch.Code
	codeOffsetNotAvailable                 = kerr.OffsetNotAvailable.Code
	codeUnstableOffsetCommit               = kerr.UnstableOffsetCommit.Code
	codeResourceNotFound                   = kerr.ResourceNotFound.Code
	codeDuplicateResource                  = kerr.DuplicateResource.Code
	codeUnknownTopicID                     = kerr.UnknownTopicID.Code
	codeStaleMemberEpoch                   = kerr.StaleMemberEpoch.Code
	codeMismatchedEndpointType             = kerr.MismatchedEndpointType.Code
	codeUnsupportedEndpointType            = kerr.UnsupportedEndpointType.Code
)

// messages maps error codes to Kafka's error messages, for the codes whose message differs in franz-go's kerr package.
var messages = map[int16]string{
	codeTopicAuthorizationFailed:   "Topic authorization failed.",
	codeGroupAuthorizationFailed:   "Group authorization failed.",
	codeClusterAuthorizationFailed: "Cluster authorization failed.",
}

// errorMessage returns Kafka's message for an error code, or nil if there is no error.
func errorMessage(code int16) *string {
	if message, ok := messages[code]; ok {
		return &message
	}
	if e := kerr.TypedErrorForCode(code); e != nil {
		return &e.Description
	}
	return nil
}

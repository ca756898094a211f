package backpressure

import (
	"errors"
	"net"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/requests/refusal"
)

// HasReachedBroker reports whether a request that failed may have cost the broker anything. A broker that is down does not
// notice connection attempts, and its return should be seen promptly.
func HasReachedBroker(err error) bool {
	network, isNetwork := errors.AsType[*net.OpError](err)
	isDown := isNetwork && network.Op == "dial"
	return !isDown && !refusal.IsPermanent(err)
}

// troubleCodes are the errors with which a broker says that it cannot serve a valid request. Callers remember refusals
// themselves.
var troubleCodes = errorCodes{
	kerr.UnknownServerError.Code, kerr.RequestTimedOut.Code, kerr.BrokerNotAvailable.Code, kerr.NetworkException.Code,
	kerr.CoordinatorLoadInProgress.Code, kerr.CoordinatorNotAvailable.Code, kerr.KafkaStorageError.Code,
	kerr.ThrottlingQuotaExceeded.Code,
}

// optionalTroubleCodes adds the errors of a leader or coordinator move. Required requests must follow a move promptly.
var optionalTroubleCodes = append(errorCodes{kerr.NotLeaderForPartition.Code, kerr.NotCoordinator.Code}, troubleCodes...)

// reportsTrouble reports whether a response has failed as a whole, or for each of its elements. An error for only some
// partitions or groups must not delay the others.
func reportsTrouble(resp kmsg.Response, isOptional bool) bool {
	fields := reflect.Indirect(reflect.ValueOf(resp))
	if isOptional {
		return optionalTroubleCodes.cover(fields)
	}
	return troubleCodes.cover(fields)
}

type errorCodes []int16

// cover reports whether a struct has one of the codes, or holds a list of structs that all do. The responses have no common
// interface, but kmsg names the field alike in all of them.
func (codes errorCodes) cover(v reflect.Value) bool {
	if v.Kind() != reflect.Struct {
		return false
	}
	if code := v.FieldByName("ErrorCode"); code.IsValid() && slices.Contains(codes, int16(code.Int())) {
		return true
	}
	for _, list := range v.Fields() {
		if list.Kind() == reflect.Slice && list.Len() > 0 && codes.coverAll(list) {
			return true
		}
	}
	return false
}

func (codes errorCodes) coverAll(list reflect.Value) bool {
	for i := range list.Len() {
		if !codes.cover(list.Index(i)) {
			return false
		}
	}
	return true
}

// excessBytes returns how far a response of the given size exceeds largeBytes. The content of a log does not count, because it is
// read only once, at a pace that its reader sets.
func excessBytes(resp kmsg.Response, bytes int) int {
	switch r := resp.(type) {
	case *kmsg.FetchResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				bytes -= len(r.Topics[i].Partitions[j].RecordBatches)
			}
		}
	case *kmsg.FetchSnapshotResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				bytes -= len(r.Topics[i].Partitions[j].Bytes)
			}
		}
	}
	return max(0, bytes-largeBytes)
}

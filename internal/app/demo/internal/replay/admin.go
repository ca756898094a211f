package replay

import (
	"context"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/serve/admin"
	"github.com/kraftside/kraftside/kafka"
)

// AdminOptions returns the options of an Admin API endpoint for the part of the recording that has been played. The
// recorded cluster no longer exists, and other processes may own its addresses, so the endpoint neither dials nor
// returns them.
func (r *Replay) AdminOptions() admin.Options {
	return admin.Options{
		View:                    r.Pipeline.View,
		Offsets:                 r.Pipeline.Offsets,
		Broker:                  func(kafka.NodeID) kmsg.Requestor { return recordedOffsets{r} },
		ClusterID:               func() string { return r.clusterID },
		OmitControllerListeners: true,
		MaxStaleness:            math.MaxInt64, // a recording does not age
		SyntheticConfigs:        true,
		Now:                     r.Now,
	}
}

// These are values of a ListOffsets request.
const (
	latestTimestamp   = -1
	earliestTimestamp = -2
	readUncommitted   = 0
)

// recordedOffsets serves ListOffsets in place of the brokers. It is safe for concurrent use.
type recordedOffsets struct{ *Replay }

// Request implements kmsg.Requestor. A recording has only the log start offsets and high watermarks of consumed partitions,
// so other lookups fail with UNSUPPORTED_VERSION, like the requests that the endpoint does not serve.
func (r recordedOffsets) Request(_ context.Context, request kmsg.Request) (kmsg.Response, error) {
	q, ok := request.(*kmsg.ListOffsetsRequest)
	if !ok {
		return nil, fmt.Errorf("%s was not recorded", kmsg.NameForKey(request.Key()))
	}
	response := kmsg.NewPtrListOffsetsResponse()
	for _, t := range q.Topics {
		topic := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			one := kmsg.ListOffsetsResponseTopicPartition{Partition: p.Partition, Timestamp: -1, Offset: -1, LeaderEpoch: -1}
			s, ok := r.brokers.latest(lag.Partition{Topic: t.Topic, Number: p.Partition})
			switch isKnown := ok && s.Problem == ""; {
			case isKnown && p.Timestamp == earliestTimestamp:
				one.Offset = s.Start
			case isKnown && p.Timestamp == latestTimestamp && q.IsolationLevel == readUncommitted:
				one.Offset = r.highWatermark(s)
			default:
				one.ErrorCode = kerr.UnsupportedVersion.Code
			}
			topic.Partitions = append(topic.Partitions, one)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response, nil
}

// highWatermark returns the sampled high watermark, raised to any offset that a group has committed since. Clients assume
// that the response is current, so they would otherwise compute a negative lag.
func (r recordedOffsets) highWatermark(s sample) int64 {
	end := s.End.End
	for g := range r.Pipeline.View().GroupsFrom("") {
		for _, c := range r.Pipeline.Offsets(g.ID) {
			if c.Topic == s.Topic && c.Partition == s.Number && c.CommitTimestamp >= s.at-s.Age {
				end = max(end, c.Offset)
			}
		}
	}
	return end
}

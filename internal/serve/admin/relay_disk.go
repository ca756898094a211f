package admin

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
)

func (r *relay) hasDisk() bool { return r.o.Disk != nil && r.o.View().NodeID == r.id }

// queryDisk resolves ListOffsets lookups from the broker's disk when the broker denies the sidecar access or does not
// respond. The disk provides log start and end offsets, but not the last stable offset or offsets by timestamp.
func (r *relay) queryDisk(ctx context.Context, q *kmsg.ListOffsetsRequest, some []*lookup) {
	var starts []*lookup
	for _, l := range some {
		switch code, epoch := l.response.ErrorCode, l.request.CurrentLeaderEpoch; {
		case code != codeTopicAuthorizationFailed && code != codeLeaderNotAvailable:
		case epoch != -1 && epoch < l.epoch:
			l.response.ErrorCode = codeFencedLeaderEpoch
		case epoch > l.epoch:
			l.response.ErrorCode = codeUnknownLeaderEpoch
		case l.leader != r.id:
			l.response.ErrorCode = codeNotLeaderOrFollower
		case l.request.Timestamp == earliestTimestamp:
			starts = append(starts, l)
		case l.request.Timestamp == latestTimestamp && q.IsolationLevel == readUncommitted:
			l.found(r.o.Disk.LogEnd(l.Partition), l.epoch)
		}
	}
	if len(starts) > 0 {
		r.readStarts(ctx, starts)
	}
}

func (r *relay) readStarts(ctx context.Context, some []*lookup) {
	partitions := make([]lag.Partition, len(some))
	for i, l := range some {
		partitions[i] = l.Partition
	}
	starts, _ := r.o.Disk.Starts(ctx, partitions) // an error leaves every offset missing
	for _, l := range some {
		l.found(starts[l.Partition], -1)
	}
}

// found sets the lookup's result to an offset that was read from the broker's disk. A new partition is not in the
// broker's checkpoint files yet, so a missing offset gets a retriable error.
func (l *lookup) found(o logends.Offset, epoch int32) {
	if o.Err != nil || o.At.IsZero() {
		l.response.ErrorCode = codeLeaderNotAvailable
		return
	}
	l.response.ErrorCode, l.response.Offset, l.response.LeaderEpoch = codeNone, o.Offset, epoch
}

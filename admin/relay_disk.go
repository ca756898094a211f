package admin

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/lag/logends"
)

func (r *relay) hasDisk() bool { return r.o.Disk != nil && r.o.View().NodeID == r.id }

// askDisk answers in the place of a broker that refuses the sidecar or does not answer. The disk
// tells where logs start and end, but no last stable offset and no offset of a timestamp.
func (r *relay) askDisk(ctx context.Context, q *kmsg.ListOffsetsRequest, some []*lookup) {
	var starts []*lookup
	for _, l := range some {
		switch code, epoch := l.answer.ErrorCode, l.asked.CurrentLeaderEpoch; {
		case code != codeTopicAuthorizationFailed && code != codeLeaderNotAvailable:
		case epoch != -1 && epoch < l.epoch:
			l.answer.ErrorCode = codeFencedLeaderEpoch
		case epoch > l.epoch:
			l.answer.ErrorCode = codeUnknownLeaderEpoch
		case l.leader != r.id:
			l.answer.ErrorCode = codeNotLeaderOrFollower
		case l.asked.Timestamp == earliestTimestamp:
			starts = append(starts, l)
		case l.asked.Timestamp == latestTimestamp && q.IsolationLevel == readUncommitted:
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
	starts, _ := r.o.Disk.Starts(ctx, partitions) // after an error none is found
	for _, l := range some {
		l.found(starts[l.Partition], -1)
	}
}

// found takes what the disk tells. A new partition is in no checkpoint yet, so the client is to try again.
func (l *lookup) found(o logends.Offset, epoch int32) {
	if o.Err != nil || o.At.IsZero() {
		l.answer.ErrorCode = codeLeaderNotAvailable
		return
	}
	l.answer.ErrorCode, l.answer.Offset, l.answer.LeaderEpoch = codeNone, o.Offset, epoch
}

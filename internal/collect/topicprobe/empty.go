package topicprobe

import (
	"context"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/pipeline"
)

// maxOffsetReadings limits the readings of one broker in a window. Each takes two requests.
const maxOffsetReadings = 10

// EmptyPartitions counts the partitions without messages in some topics, which must be sorted by name.
//
// A size of 0 does not prove that, because it omits tiered storage, and is cached. Neither do equal start and end offsets, because the high
// watermark omits the messages that are not replicated yet. A partition needs both.
func (s *Sizer) EmptyPartitions(ctx context.Context, v *pipeline.View, topics []image.Topic) map[string]int {
	counts := make(map[string]int)
	for _, one := range s.measure(ctx, v, byLeader(topics), (*leader).findEmpty) {
		counts[one.Topic]++
	}
	return counts
}

func (l *leader) findEmpty(ctx context.Context, replicas []replica, limit int) []size {
	empty := slices.DeleteFunc(l.measure(ctx, replicas, limit), func(s size) bool { return s.bytes != 0 })
	if len(empty) == 0 || l.offsetReadings.Add(1) > maxOffsetReadings {
		return nil
	}
	partitions := make([]lag.Partition, len(empty))
	for i := range empty {
		partitions[i] = empty[i].Partition
	}
	ctx, cancel := inflight.WithTimeout(backpressure.Optional(context.WithoutCancel(ctx)), requestTimeout)
	defer cancel()
	// A partition that could not be read has no offset, and so does not count.
	starts, _ := l.reader.Starts(ctx, partitions)
	ends, _ := l.reader.Ends(ctx, partitions)
	return slices.DeleteFunc(empty, func(s size) bool {
		start, hasStart := starts[s.Partition]
		end, hasEnd := ends[s.Partition]
		isRead := hasStart && hasEnd && start.Err == nil && end.Err == nil
		return !isRead || start.Offset != end.Offset
	})
}

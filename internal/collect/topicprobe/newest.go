package topicprobe

import (
	"context"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// maxDatedPerBroker limits the partitions of one broker whose newest message is read in a window, because each may take a disk read.
const maxDatedPerBroker = 1000

type datedPartition struct {
	lag.Partition
	newest int64 // the timestamp of its newest message
}

// AddNewest adds the time of each topic's newest message to a result of Sizes. The topics must be sorted by name.
func (s *Sizer) AddNewest(ctx context.Context, v *pipeline.View, topics []image.Topic, to api.LeaderSizes) {
	for _, one := range s.measure(ctx, v, byLeader(topics), (*leader).date) {
		sum := to[one.Topic]
		sum.DatedPartitions, sum.Newest = sum.DatedPartitions+1, max(sum.Newest, one.newest)
		to[one.Topic] = sum
	}
}

func (l *leader) date(ctx context.Context, replicas []replica, limit int) (all []datedPartition) {
	if !l.takeTurn(ctx) {
		return nil
	}
	defer func() { <-l.turn }()
	var missing []replica
	var partitions []lag.Partition
	for _, r := range replicas {
		if _, isCached := l.newest[r]; !isCached && len(l.newest)+len(missing) < min(limit, maxDatedPerBroker) {
			missing, partitions = append(missing, r), append(partitions, r.Partition)
		}
	}
	if len(missing) > 0 && l.err == nil {
		ctx, cancel := inflight.WithTimeout(backpressure.Optional(context.WithoutCancel(ctx)), requestTimeout)
		defer cancel()
		found := l.reader.Newest(ctx, partitions)
		for _, r := range missing {
			l.newest[r] = found[r.Partition]
		}
	}
	for _, r := range replicas {
		if at := l.newest[r]; at != 0 {
			all = append(all, datedPartition{r.Partition, at})
		}
	}
	return all
}

package logends

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
)

// NoMessage is the result of Reader.Newest for an empty log.
const NoMessage = -1

// Newest implements Reader with the header of each log's last batch.
func (d *Dir) Newest(ctx context.Context, partitions []lag.Partition) map[lag.Partition]int64 {
	now, newest := d.read(), make(map[lag.Partition]int64, len(partitions))
	for _, p := range partitions {
		on := now.of(p)
		if on == nil || ctx.Err() != nil {
			continue
		}
		files, err := logdir.List(on.dir(p))
		if err != nil || len(files.Segments) == 0 {
			continue
		}
		if end := files.End(); end == files.Segments[0].Base {
			newest[p] = NoMessage
		} else {
			_ = files.Headers(end-1, func(h *recordbatch.Header) bool { // on error, the time stays unknown
				if h.MaxTimestamp > 0 {
					newest[p] = h.MaxTimestamp
				}
				return false
			})
		}
	}
	return newest
}

// Newest implements Reader. The broker reads one batch of each partition, so the requests are small, and end after a late response.
func (b *Broker) Newest(ctx context.Context, partitions []lag.Partition) map[lag.Partition]int64 {
	const maxTimestamp, perRequest = -3, 50 // KIP-734
	newest := make(map[lag.Partition]int64, len(partitions))
	for some := range slices.Chunk(partitions, perRequest) {
		req, began := newListOffsets(readUncommitted), time.Now()
		for _, p := range some {
			if b.denied.of(kmsg.ListOffsets, p.Topic) == nil {
				addTo(req, p, maxTimestamp)
			}
		}
		err := b.list(ctx, req, func(p lag.Partition, o Offset, timestamp int64) {
			if o.Err == nil {
				newest[p] = max(timestamp, NoMessage)
			}
		})
		if err != nil || time.Since(began) >= backpressure.Late {
			break
		}
	}
	return newest
}

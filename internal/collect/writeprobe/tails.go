package writeprobe

import (
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
)

// This file reads the last batches of the local broker's logs as soon as its process is gone. A broker that is restarted immediately
// truncates them about a second after the election, which is sooner than the election can be examined.

const (
	// tailsInterval is the least time between two readings, because a broken connection looks like an exit too.
	tailsInterval = time.Minute
	// maxTailRuns limits the memory of one partition, and maxTailBatches its reading.
	maxTailRuns, maxTailBatches = 256, 100_000
)

// batchRun is a range of offsets whose producers are all idempotent, or all not.
type batchRun struct {
	first, next  int64
	isIdempotent bool
}

// readTail returns the batches of a tenure from an offset on, or nil if there are none.
func (p *Prober) readTail(ctx context.Context, t tenure, from int64) (tail []batchRun) {
	batches := 0
	_ = p.Disk.Headers(ctx, t.Partition, from, func(h *recordbatch.Header) bool { // a Disk returns no error
		// A batch of a later epoch shows that the broker has already truncated its log, and follows the new leader.
		if h.LeaderEpoch > t.Epoch.Epoch {
			return false
		}
		run := batchRun{int64(h.BaseOffset), int64(h.NextOffset()), h.ProducerID >= 0}
		if last := len(tail) - 1; last >= 0 && tail[last].isIdempotent == run.isIdempotent {
			tail[last].next = run.next
		} else {
			tail = append(tail, run)
		}
		batches++
		return len(tail) < maxTailRuns && batches < maxTailBatches
	})
	return tail
}

// keepTails reads what follows the high watermarks if a request has failed because the local broker may have exited.
func (r *round) keepTails(ctx context.Context, err error) {
	mayBeRunning := errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, backpressure.ErrResting) || ctx.Err() != nil
	if mayBeRunning || r.Disk == nil || r.id != r.view.NodeID || time.Since(r.tailsAt) < tailsInterval {
		return
	}
	r.tailsAt = time.Now()
	tenures := slices.Collect(maps.Keys(r.active))
	for _, t := range r.partitions() {
		if r.active[t] == nil && len(tenures) < maxSearched {
			tenures = append(tenures, t)
		}
	}
	partitions := make([]lag.Partition, len(tenures))
	for i, t := range tenures {
		partitions[i] = t.Partition
	}
	watermarks, _ := r.Disk.Ends(ctx, partitions) // without them, the files are read after the election
	tails := make(map[tenure][]batchRun)
	for _, t := range tenures {
		if w, isKnown := watermarks[t.Partition]; isKnown && w.Err == nil {
			tails[t] = r.readTail(ctx, t, w.Offset)
		}
	}
	r.leader.mu.Lock()
	defer r.leader.mu.Unlock()
	r.tails = tails
}

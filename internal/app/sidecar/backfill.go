package sidecar

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// backfillInterval is the time between two backfill rounds. Later rounds fill compaction gaps, and copy what only
	// the coordinator's sidecar observes, such as catch-up times.
	backfillInterval = 30 * time.Second
	// backfillRetry is the first delay after an incomplete round. It is short, because the next peer in a rolling
	// restart is about to lose its history too.
	backfillRetry = 2 * time.Second
	// maxExportDelay is how long the export loop waits for the first backfill round.
	maxExportDelay = 15 * time.Second
)

// backfill copies missing history from the peers until ctx is done.
func (s *Sidecar) backfill(ctx context.Context) {
	if s.scope == pipeline.All {
		return
	}
	for !s.View().MetadataKnown() { // the metadata identifies the peers
		if pause.For(ctx, 200*time.Millisecond) != nil {
			return
		}
	}
	for failures, total := 0, 0; ; {
		copied, err := s.server.handler.BackfillFromPeers(ctx, s.pipeline)
		if !isClosed(s.backfilled) {
			close(s.backfilled)
		}
		if copied > 0 && total == 0 {
			s.log.Info("copying history from peers", "events", copied)
		}
		total += copied
		delay := backfillInterval
		if failures++; err == nil {
			failures = 0
		} else {
			s.log.Debug("the history backfill is incomplete", "error", err) // status reports unreachable peers
			delay = pause.Backoff(failures, backfillRetry, backfillInterval, rand.Float64)
		}
		if pause.For(ctx, delay) != nil {
			return
		}
	}
}

// export runs the exporter. It first gives the peers time to report what this sidecar's predecessor has exported.
func (s *Sidecar) export(ctx context.Context) {
	if s.scope != pipeline.All {
		select {
		case <-s.backfilled:
		case <-time.After(maxExportDelay):
		case <-ctx.Done():
		}
	}
	s.exporter.Run(ctx)
}

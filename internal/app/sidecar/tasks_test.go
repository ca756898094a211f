package sidecar

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/pause"
)

// sourceRuns is a sidecar with one source, which runs until it is canceled. It must be used in a synctest bubble.
type sourceRuns struct {
	*Sidecar
	clusterIDs []string     // with which the source was started, in order
	running    atomic.Int32 // atomic because advancing the fake clock does not order a read before the next write
	failures   []error      // passed to markFailed
}

func startSource(t *testing.T) *sourceRuns {
	log := slog.New(slog.DiscardHandler)
	s := &sourceRuns{Sidecar: &Sidecar{identified: make(chan struct{}), log: log, guard: fault.NewGuard(log)}}
	s.clusterID.Store(new(""))
	go s.runSource(t.Context(), "the source", nil, func(ctx context.Context) error {
		s.clusterIDs = append(s.clusterIDs, s.ClusterID())
		fault.Point("source", "")
		s.running.Add(1)
		<-ctx.Done()
		s.running.Add(-1)
		return ctx.Err()
	}, func(err error) error {
		s.failures = append(s.failures, err)
		return nil
	})
	synctest.Wait()
	return s
}

func advance(t *testing.T, d time.Duration) {
	require.NoError(t, pause.For(t.Context(), d))
	synctest.Wait()
}

// A source that was created before the cluster ID was known accepts any cluster, so it is restarted once when the ID
// becomes known.
func TestSourcesStartAgainWhenTheClusterIsKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSource(t)
		s.clusterID.Store(new("c"))
		close(s.identified)
		advance(t, time.Hour)
		require.Equal(t, []string{"", "c"}, s.clusterIDs)
		require.Equal(t, int32(1), s.running.Load())
	})
}

func TestSourceRestsAfterARollback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSource(t)
		s.guard.RolledBack()
		advance(t, panicInterval-time.Millisecond)
		require.Zero(t, s.running.Load())
		advance(t, time.Millisecond)
		require.Equal(t, int32(1), s.running.Load())
	})
}

func TestSourceThatKeepsPanickingStops(t *testing.T) {
	defer fault.Inject("source", "", fault.Always)()
	synctest.Test(t, func(t *testing.T) {
		s := startSource(t)
		advance(t, time.Minute)
		require.Len(t, s.clusterIDs, 2)
		require.Len(t, s.failures, 2)
		require.EqualError(t, s.failures[1], "internal error in the source")
	})
}

func TestTaskRestartsAfterAPanic(t *testing.T) {
	for panics, want := range map[int][2]int{0: {1, 1}, 1: {2, 1}, fault.Always: {2, 0}} {
		remove := fault.Inject("task", "", panics)
		synctest.Test(t, func(t *testing.T) {
			s := &Sidecar{guard: fault.NewGuard(slog.New(slog.DiscardHandler))}
			started, finished := 0, 0
			s.supervise(t.Context(), "the task", func(context.Context) {
				started++
				fault.Point("task", "")
				finished++
			})
			require.Equal(t, want, [2]int{started, finished})
		})
		remove()
	}
}

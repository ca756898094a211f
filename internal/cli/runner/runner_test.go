package runner

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/platform/supervisor"
)

// A sidecar that hangs during shutdown is forced to exit, and one that stops in time is not.
func TestEndAnyway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var codes []int
		note := func(code int) { codes = append(codes, code) }
		ctx, stop := context.WithCancel(t.Context())
		defer forceExitAfterLimit(ctx, note)()
		cancel := forceExitAfterLimit(ctx, func(int) { t.Error("forced to exit after a clean stop") })
		time.Sleep(time.Hour)
		require.Empty(t, codes)
		stop()
		time.Sleep(time.Second)
		cancel()
		time.Sleep(supervisor.StopLimit)
		synctest.Wait()
		require.Equal(t, []int{int(cli.Failed)}, codes)
	})
}

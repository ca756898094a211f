package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/platform/fault"
)

func TestOfflinePanicIsAShortError(t *testing.T) {
	dir := unpackRecording(t, "trigger-after-the-rebalance")
	// The first panics during replay, and the second on the goroutine that serves the request.
	for point, subject := range map[string]string{"explain": "mailer", "health": ""} {
		t.Run(point, func(t *testing.T) {
			defer fault.Inject(point, subject, fault.Always)()
			args := []string{"status", "--metadata-dir", dir, "--offsets-dir", dir}
			t.Setenv("GOTRACEBACK", "")
			o := runArgs(args)
			require.Equal(t, cli.Failed, o.code)
			require.Empty(t, o.stdout)
			require.Contains(t, o.stderr, "internal error")
			require.Equal(t, 1, strings.Count(o.stderr, "\n"), o.stderr)

			t.Setenv("GOTRACEBACK", "all")
			require.Contains(t, runArgs(args).stderr, "fault.Point")
		})
	}
}

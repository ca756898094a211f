package sidecar

import (
	"context"
	"log/slog"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/manualurl"
	"github.com/kraftside/kraftside/test/harness/await"
)

func TestTrustLoopback(t *testing.T) {
	for trust, want := range map[bool]int{true: http.StatusOK, false: http.StatusForbidden} {
		c := reachable(t, freeAddress(t))
		c.HTTP.TrustLoopback = trust
		s, err := Start(c, "aaaaaaaaaaaaaaaaaaaaaa", "test", slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		ctx, stop := context.WithCancel(t.Context())
		stopped := make(chan error, 1)
		go func() { stopped <- s.Wait(ctx) }()
		await.True(t, "the HTTP server listens", func() bool { return healthy(c.HTTP.Listen) })
		resp, err := http.Get("http://" + c.HTTP.Listen + "/v1/status")
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		stop()
		require.NoError(t, <-stopped)
		require.Equal(t, want, resp.StatusCode, "http.trust-loopback=%t", trust)
	}
}

func TestManualURL(t *testing.T) {
	for _, test := range []struct{ setting, want string }{
		{"https://git.example/docs/", "https://git.example/docs"},
		{"", manualurl.Default}, // as after a reload that removes the setting
	} {
		c := reachable(t, freeAddress(t))
		c.ManualURL = test.setting
		s, err := Start(c, "aaaaaaaaaaaaaaaaaaaaaa", "test", slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		converted := convert.Incident(&incident.Incident{Peak: incident.Diagnosis{Kind: "crashLoop"}}, time.Time{})
		ctx, stop := context.WithCancel(t.Context())
		stop()
		require.NoError(t, s.Wait(ctx))
		require.Equal(t, test.want+"/findings.md#crashloop", converted.Finding.ManualURL)
	}
}

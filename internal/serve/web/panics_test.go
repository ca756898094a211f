package web

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/kraftside/kraftside/web/api"
)

// guardedServer returns a function that requests a path from a ready sidecar. edit modifies the view used for each
// request.
func guardedServer(t *testing.T, edit func(*pipeline.View)) func(path string, into any) (status int) {
	c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	c.Metadata(
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
	)
	c.Groups(0, `3 {"groupId":"g"} {"epoch":1}`)
	s, err := New(Options{
		View: func() *pipeline.View {
			v := *c.View()
			edit(&v)
			return &v
		},
		Now: c.Now, Access: Access{AllowAnonymous: true}, Guard: fault.NewGuard(slog.New(slog.DiscardHandler)),
	})
	require.NoError(t, err)
	return func(path string, into any) int {
		w := httptest.NewRecorder()
		s.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		require.NoError(t, json.Unmarshal(w.Body.Bytes(), into))
		return w.Code
	}
}

func TestPanicFailsOnlyItsRequest(t *testing.T) {
	get := guardedServer(t, func(*pipeline.View) { fault.Point("view", "") })
	defer fault.Inject("view", "", 3)()
	for range 3 {
		var failed api.Error
		require.Equal(t, http.StatusInternalServerError, get("/v1/groups", &failed))
		require.Equal(t, codeInternal, failed.Error.Code)
		require.NotContains(t, failed.Error.Message, "injected", "the panic value is only logged")
	}
	var ready api.Status
	require.Equal(t, http.StatusOK, get("/readyz", &ready))
	require.Len(t, ready.Warnings, 1)
	require.Contains(t, ready.Warnings[0].What, "internal error in an HTTP request")
}

func TestPanicInTheHealthCheck(t *testing.T) {
	for panics, wantHealth := range map[int]bool{1: true, fault.Always: false} {
		get := guardedServer(t, func(*pipeline.View) {})
		remove := fault.Inject("health", "", panics)
		var status api.Status
		require.Equal(t, http.StatusOK, get("/v1/status", &status))
		remove()
		require.Equal(t, 1, status.Groups.Counts.Groups)
		require.Equal(t, [2]bool{wantHealth, wantHealth}, [2]bool{status.Health != nil, status.Ready})
		if wantHealth {
			require.Len(t, status.Warnings, 1)
			require.Empty(t, status.Quarantined)
		} else {
			require.Equal(t, []string{"health"}, status.Quarantined)
			require.Contains(t, status.Reasons[0].What, "internal error in the cluster health check")
		}
	}
}

func TestSkippedTypesAreAWarning(t *testing.T) {
	get := guardedServer(t, func(v *pipeline.View) { v.SkippedTypes = []record.Type{29, 40} })
	for _, path := range []string{"/readyz", "/v1/status"} {
		var status api.Status
		require.Equal(t, http.StatusOK, get(path, &status))
		require.True(t, status.Ready)
		require.Len(t, status.Warnings, 1)
		require.Contains(t, status.Warnings[0].What, "unknown type ids [29 40] were skipped")
	}
}

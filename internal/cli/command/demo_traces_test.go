package command

import (
	"encoding/hex"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// The demo sends only traces, prints exactly their IDs, and links to the trace that the manual shows.
func TestDemoTraces(t *testing.T) {
	sampling.Skip(t)
	var mu sync.Mutex
	spans := make(map[string][]string) // by trace ID
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		var request collector.ExportTraceServiceRequest
		body, err := io.ReadAll(q.Body)
		if err != nil || q.URL.Path != "/v1/traces" || proto.Unmarshal(body, &request) != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		for _, s := range request.ResourceSpans[0].ScopeSpans[0].Spans {
			id := hex.EncodeToString(s.TraceId)
			spans[id] = append(spans[id], s.Name)
		}
	}))
	defer receiver.Close()

	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", receiver.URL)
	t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf")
	require.Zero(t, runLine("demo --once --until 1m").code)
	require.Empty(t, spans, "only the flag enables the export")

	const export = " --once --telemetry.otlp.protocol http --telemetry.otlp.endpoint "
	o := runLine("demo" + export + receiver.URL)
	require.Zero(t, o.code, o.stderr)
	printed := regexp.MustCompile(`(?m)^  ([0-9a-f]{32})  `).FindAllStringSubmatch(o.stderr, -1)
	require.Len(t, printed, 6)
	require.Len(t, spans, len(printed))
	for _, id := range printed {
		require.Contains(t, spans[id[1]], "rebalance")
	}
	link := regexp.MustCompile(`http://127.0.0.1:16686/trace/(\w+)`).FindStringSubmatch(o.stderr)
	require.Subset(t, spans[link[1]], []string{"trigger", "hash changed", "epoch bump"})
	page, err := os.ReadFile("../../../docs/traces.md")
	require.NoError(t, err)
	require.Contains(t, string(page), link[0])

	o = runLine("demo --until 1m" + export + receiver.URL + "/rejected")
	require.Equal(t, cli.Failed, o.code)
	require.Contains(t, o.stderr, "export traces to "+receiver.URL)
	require.NotContains(t, o.stderr, "Exported")
}

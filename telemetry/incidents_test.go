package telemetry

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	coltrace "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/test/harness/lagtest"
)

type namedWorld struct{ *lagtest.World }

func (namedWorld) ClusterID() string { return "c" }

func TestEndedIncidentIsExportedOnce(t *testing.T) {
	r, w := newReceiver(t), lagtest.New(t, nil)
	w.Topic("orders", 0)
	w.Reader("g", "orders", 0)
	b := newFixture(t, OTLP{Endpoint: r.URL, Protocol: "http"})
	b.o.Cluster = namedWorld{w}
	export := func() {
		b.incidents.next = time.Time{}
		b.exportIncidents(t.Context())
	}
	began := time.Now().Add(-time.Hour).UnixMilli()
	b.incidents.closedUntil = began
	stuck := incident.Symptom{Problem: "progress", Since: began,
		Kind: "stuck", Severity: "critical", Summary: "g is stalled", Cause: "quota", Alternatives: "Ruled out: an ACL change."}
	observe := func(after time.Duration, symptoms ...incident.Symptom) {
		w.View().Incidents.Observe(&incident.Observation{Group: "g", At: began + after.Milliseconds(), Symptoms: symptoms, Outcome: incident.Recovered})
	}
	observe(time.Minute, stuck)
	export()
	require.Zero(t, r.requests, "the incident is open")

	observe(5 * time.Minute)
	observe(30 * time.Minute)
	r.answer = func(string) int { return http.StatusServiceUnavailable }
	export()
	r.answer = nil
	export()
	export()
	require.Len(t, r.traces, 1)

	var request coltrace.ExportTraceServiceRequest
	require.NoError(t, proto.Unmarshal(r.traces[0], &request))
	span, attributes := request.ResourceSpans[0].ScopeSpans[0].Spans[0], make(map[string]string)
	for _, a := range span.Attributes {
		attributes[a.Key] = a.Value.GetStringValue()
	}
	require.Equal(t, "incident", span.Name)
	require.EqualValues(t, began*1e6, span.StartTimeUnixNano)
	require.Equal(t, "g was stalled for at least 1 min", span.Status.Message)
	require.Subset(t, attributes, map[string]string{
		"messaging.consumer.group.name": "g", "kraftside.finding.cause": "quota", "kraftside.finding.alternatives": "Ruled out: an ACL change.",
		"kraftside.answer.what": span.Status.Message,
	})
}

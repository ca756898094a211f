package telemetry

import (
	"context"
	"crypto/sha256"
	"slices"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/metric"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/incident"
)

// These are the attribute keys of an incident's span.
const (
	incidentIDKey   attribute.Key = "kraftside.incident.id"
	problemKey      attribute.Key = "kraftside.incident.problem"
	outcomeKey      attribute.Key = "kraftside.incident.outcome"
	findingKindKey  attribute.Key = "kraftside.finding.kind"
	severityKey     attribute.Key = "kraftside.finding.severity"
	findingCauseKey attribute.Key = "kraftside.finding.cause"
	sharedIDKey     attribute.Key = "kraftside.finding.shared_id"
	evidenceKey     attribute.Key = "kraftside.finding.evidence"
	remedyKey       attribute.Key = "kraftside.finding.remedy"
	placeKey        attribute.Key = "kraftside.finding.place"
	whatKey         attribute.Key = "kraftside.answer.what"
	whereKey        attribute.Key = "kraftside.answer.where"
	whyKey          attribute.Key = "kraftside.answer.why"
	nextKey         attribute.Key = "kraftside.answer.next"
	alternativesKey attribute.Key = "kraftside.finding.alternatives"
)

// incidentInterval is how often ended incidents are exported.
const incidentInterval = 15 * time.Second

// incidentExports tracks which incidents have been exported. It is not stored, so an incident that ends just before a restart
// is not exported.
type incidentExports struct {
	closedUntil int64 // the latest Incident.ClosedAt that needs no export, in Unix milliseconds
	next        time.Time
}

// exportIncidents sends a span for each incident of this sidecar's groups that has ended since the last call. After a failure,
// the next call repeats them.
func (e *Exporter) exportIncidents(ctx context.Context) {
	if e.o.Cluster == nil || e.clients.traces == nil || time.Now().Before(e.incidents.next) {
		return
	}
	e.incidents.next = time.Now().Add(incidentInterval)
	v := e.o.Cluster.View()
	ended := slices.DeleteFunc(v.Incidents.OfGroups(), func(i *incident.Incident) bool {
		p, _ := v.Partition(i.Partition)
		// One diagnosis closes many incidents with the same time, and may still be running.
		isSettled := time.Since(time.UnixMilli(i.ClosedAt)) >= incidentInterval
		return i.ClosedAt <= e.incidents.closedUntil || !isSettled || i.Reconstructed || !p.Answers
	})
	closedUntil := e.incidents.closedUntil
	for chunk := range slices.Chunk(ended, requestSpans) {
		var spans []*span
		for _, i := range chunk {
			spans, closedUntil = append(spans, e.converter.incidentSpan(e.o.Cluster.ClusterID(), i)), max(closedUntil, i.ClosedAt)
		}
		result := resultOf(send(ctx, request{signalTraces, func(ctx context.Context) error {
			return e.clients.traces.ExportSpans(ctx, readOnly(spans))
		}}))
		e.o.Meter.exports.Add(ctx, 1, metric.WithAttributes(exportAttributes(signalTraces, result)...))
		if result != accepted && result != refused {
			return
		}
	}
	e.incidents.closedUntil = closedUntil
}

// incidentSpan returns the only span of an ended incident's trace. Its IDs derive from the cluster and the incident.
func (c *converter) incidentSpan(clusterID string, i *incident.Incident) *span {
	id, f := sha256.Sum256([]byte("incident\x00"+clusterID+"\x00"+i.ID)), &i.Peak
	ended := convert.Incident(i, time.Time{})
	story, answer := describe.Story(&ended), describe.IncidentAnswer(&ended)
	s := &span{
		name: "incident", context: spanContext(trace.TraceID(id[:16]), trace.SpanID(id[16:24])), resource: c.resource,
		from: i.Start, to: max(i.Start, i.End), attributes: []attribute.KeyValue{semconv.MessagingSystemKafka},
	}
	for _, a := range []struct {
		key   attribute.Key
		value string
	}{
		{semconv.MessagingConsumerGroupNameKey, i.Group}, {clusterIDKey, clusterID}, {clusterNameKey, c.clusterName},
		{incidentIDKey, i.ID}, {problemKey, i.Problem}, {outcomeKey, string(i.Outcome)}, {summaryKey, f.Summary},
		{findingKindKey, f.Kind}, {severityKey, f.Severity}, {findingCauseKey, f.Cause}, {sharedIDKey, f.SharedID},
		{evidenceKey, f.Evidence}, {remedyKey, f.Remedy}, {alternativesKey, f.Alternatives}, {placeKey, f.Place},
		{whatKey, story}, {whereKey, answer.Where}, {whyKey, answer.Why}, {nextKey, strings.TrimSpace(answer.Next + " " + answer.Command)},
	} {
		if a.value != "" {
			s.attributes = append(s.attributes, str(a.key, a.value))
		}
	}
	for _, p := range i.Phases {
		s.event("finding", p.At, str(findingKindKey, p.Kind), str(severityKey, p.Severity), str(summaryKey, p.Summary))
	}
	if f.Severity == string(diagnose.Critical) {
		s.status = sdktrace.Status{Code: codes.Error, Description: sanitize(story)}
	}
	return s
}

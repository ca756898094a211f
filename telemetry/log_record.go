package telemetry

import (
	"context"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/log"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	"go.opentelemetry.io/otel/sdk/resource"
	"go.opentelemetry.io/otel/trace"
)

// eventName is the event name of rebalance log records, which distinguishes them from other records in a logging
// backend.
const eventName = "kraftside.rebalance"

// recorder builds log records. Only an SDK logger can attach a resource to a record, so recorder acts as a logger's
// processor and captures what it emits. It is not safe for concurrent use.
type recorder struct {
	logger log.Logger
	made   sdklog.Record
}

func newRecorder(r *resource.Resource) *recorder {
	rec := new(recorder)
	// Ignore the limits set in the environment. attributes.go already bounds the sizes, and every sidecar must send the
	// same record.
	provider := sdklog.NewLoggerProvider(sdklog.WithResource(r), sdklog.WithProcessor(rec),
		sdklog.WithAttributeCountLimit(-1), sdklog.WithAttributeValueLengthLimit(-1))
	rec.logger = provider.Logger(scope.Name)
	return rec
}

// Enabled implements sdklog.Processor.
func (*recorder) Enabled(context.Context, sdklog.EnabledParameters) bool { return true }

// OnEmit implements sdklog.Processor.
func (rec *recorder) OnEmit(_ context.Context, record *sdklog.Record) error {
	rec.made = record.Clone()
	return nil
}

// Shutdown implements sdklog.Processor.
func (*recorder) Shutdown(context.Context) error { return nil }

// ForceFlush implements sdklog.Processor.
func (*recorder) ForceFlush(context.Context) error { return nil }

// record returns the log record for item. The record has the root span's attributes, and the span's end time as its
// timestamp.
func (rec *recorder) record(item Item, root *span) sdklog.Record {
	var r log.Record
	name, body := eventName, sentence(item.Rebalance)
	if item.Recovery {
		name, body = eventName+".recovery", recoverySentence(item.Rebalance)
	}
	r.SetEventName(name)
	r.SetTimestamp(root.EndTime())
	r.SetObservedTimestamp(root.EndTime()) // the wall clock would differ on each retry
	r.SetSeverity(log.SeverityInfo)
	r.SetSeverityText("INFO")
	if item.Incomplete {
		r.SetSeverity(log.SeverityWarn)
		r.SetSeverityText("WARN")
	}
	r.SetBody(attribute.StringValue(sanitize(body)))
	r.AddAttributes(root.attributes...)
	rec.logger.Emit(trace.ContextWithSpanContext(context.Background(), root.context), r)
	return rec.made
}

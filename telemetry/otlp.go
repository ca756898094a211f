package telemetry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploggrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploghttp"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
)

// These are the names of the OTLP signals, as they appear in metric labels.
const (
	signalTraces = "traces"
	signalLogs   = "logs"
)

// OTLP configures the destination of traces and log records. The OpenTelemetry environment variables supply any empty
// field, as well as headers, TLS, compression and timeouts. A signal-specific variable overrides both the field and the
// general variable.
type OTLP struct {
	Endpoint string // http[s]://HOST:PORT[/PATH], for both signals
	Protocol string // grpc or http
}

// Enabled reports whether any signal is exported.
func (o OTLP) Enabled() bool { return o.on(signalTraces) || o.on(signalLogs) }

// on reports whether an OTLP signal is exported, which requires an explicitly configured endpoint. OpenTelemetry's
// default endpoint is not used, because it is on localhost, where usually nothing is listening.
func (o OTLP) on(signal string) bool {
	if strings.EqualFold(os.Getenv("OTEL_SDK_DISABLED"), "true") ||
		os.Getenv("OTEL_"+strings.ToUpper(signal)+"_EXPORTER") == "none" {
		return false
	}
	return o.Endpoint != "" || variableOf(signal, "ENDPOINT") != ""
}

// variableOf returns the value of an OTLP exporter environment variable, preferring the signal-specific variable to the
// general one.
func variableOf(signal, name string) string {
	return cmp.Or(os.Getenv(ownVariable(signal, name)), os.Getenv("OTEL_EXPORTER_OTLP_"+name))
}

func ownVariable(signal, name string) string {
	return "OTEL_EXPORTER_OTLP_" + strings.ToUpper(signal) + "_" + name
}

// isHTTP reports whether a signal uses HTTP rather than gRPC. It fails if the configured protocol is unsupported.
func (o OTLP) isHTTP(signal string) (bool, error) {
	protocol := cmp.Or(os.Getenv(ownVariable(signal, "PROTOCOL")), o.Protocol, os.Getenv("OTEL_EXPORTER_OTLP_PROTOCOL"), "grpc")
	switch {
	case protocol == "grpc":
		return false, nil
	case protocol == "http", protocol == "http/protobuf":
		return true, nil
	}
	return false, fmt.Errorf("OTLP protocol for %s is %q; expected grpc or http/protobuf", signal, protocol)
}

// url returns the endpoint to pass to a signal's exporter, or "" if the exporter reads it from the environment.
func (o OTLP) url(signal string, http bool) string {
	if o.Endpoint == "" || os.Getenv(ownVariable(signal, "ENDPOINT")) != "" {
		return ""
	}
	if http {
		return strings.TrimSuffix(o.Endpoint, "/") + "/v1/" + signal
	}
	return o.Endpoint
}

// clients holds the OpenTelemetry exporters, which are configured not to retry. An exporter is nil if its signal is
// disabled.
type clients struct {
	traces sdktrace.SpanExporter
	logs   sdklog.Exporter
}

func (o OTLP) newClients(ctx context.Context) (c clients, err error) {
	if o.on(signalTraces) {
		if c.traces, err = o.newTraces(ctx); err != nil {
			return c, fmt.Errorf("create the trace exporter: %w", err)
		}
	}
	if o.on(signalLogs) {
		if c.logs, err = o.newLogs(ctx); err != nil {
			return c, errors.Join(fmt.Errorf("create the log exporter: %w", err), c.close(ctx))
		}
	}
	return c, nil
}

func (o OTLP) newTraces(ctx context.Context) (sdktrace.SpanExporter, error) {
	http, err := o.isHTTP(signalTraces)
	if err != nil {
		return nil, err
	}
	url := o.url(signalTraces, http)
	// Exporter does its own retries, so disable the client's.
	if http {
		options := []otlptracehttp.Option{otlptracehttp.WithRetry(otlptracehttp.RetryConfig{})}
		if url != "" {
			options = append(options, otlptracehttp.WithEndpointURL(url))
		}
		return otlptrace.New(ctx, otlptracehttp.NewClient(options...))
	}
	options := []otlptracegrpc.Option{otlptracegrpc.WithRetry(otlptracegrpc.RetryConfig{})}
	if url != "" {
		options = append(options, otlptracegrpc.WithEndpointURL(url))
	}
	return otlptrace.New(ctx, otlptracegrpc.NewClient(options...))
}

func (o OTLP) newLogs(ctx context.Context) (sdklog.Exporter, error) {
	http, err := o.isHTTP(signalLogs)
	if err != nil {
		return nil, err
	}
	url := o.url(signalLogs, http)
	// Exporter does its own retries, so disable the client's.
	if http {
		options := []otlploghttp.Option{otlploghttp.WithRetry(otlploghttp.RetryConfig{})}
		if url != "" {
			options = append(options, otlploghttp.WithEndpointURL(url))
		}
		return otlploghttp.New(ctx, options...)
	}
	options := []otlploggrpc.Option{otlploggrpc.WithRetry(otlploggrpc.RetryConfig{})}
	if url != "" {
		options = append(options, otlploggrpc.WithEndpointURL(url))
	}
	return otlploggrpc.New(ctx, options...)
}

func (c *clients) close(ctx context.Context) (err error) {
	if c.traces != nil {
		err = c.traces.Shutdown(ctx)
	}
	if c.logs != nil {
		err = errors.Join(err, c.logs.Shutdown(ctx))
	}
	return err
}

// newResource returns the OpenTelemetry resource that describes the sender: a service name, plus any attributes from
// the OpenTelemetry environment variables. It omits process and host attributes, so that all sidecars in a cluster send
// identical data.
func newResource(ctx context.Context) (*resource.Resource, error) {
	r, err := resource.New(ctx, resource.WithSchemaURL(semconv.SchemaURL),
		resource.WithAttributes(semconv.ServiceName("kraftside")), resource.WithFromEnv())
	if err != nil {
		return nil, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %w", err)
	}
	return r, nil
}

// requestSpans limits the spans per request, because receivers accept at most 4 MiB.
const requestSpans = 64

// request is a single OTLP request.
type request struct {
	signal string
	send   func(context.Context) error
}

// requests returns the requests that export item, with the trace first.
func (e *Exporter) requests(item Item) (out []request) {
	spans := e.converter.spans(item)
	if e.clients.traces != nil {
		for chunk := range slices.Chunk(spans, requestSpans) {
			out = append(out, request{signalTraces, func(ctx context.Context) error {
				return e.clients.traces.ExportSpans(ctx, readOnly(chunk))
			}})
		}
	}
	if e.clients.logs != nil {
		out = append(out, request{signalLogs, func(ctx context.Context) error {
			return e.clients.logs.Export(ctx, []sdklog.Record{e.recorder.record(item, spans[0])})
		}})
	}
	return out
}

func readOnly(spans []*span) []sdktrace.ReadOnlySpan {
	out := make([]sdktrace.ReadOnlySpan, len(spans))
	for i, s := range spans {
		out[i] = s
	}
	return out
}

// exportAttributes returns the labels for the OTLP request counter.
func exportAttributes(signal, result string) []attribute.KeyValue {
	return []attribute.KeyValue{attribute.String("signal", signal), attribute.String("result", result)}
}

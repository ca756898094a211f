package config

import "time"

// Telemetry configures how rebalances are reported.
type Telemetry struct {
	SlowAfter time.Duration
	OTLP      OTLP
}

// OTLP configures the export of traces and log records. Other options, such as certificates and headers (which are
// secrets), come from the OpenTelemetry environment variables.
type OTLP struct {
	Endpoint string // http[s]://HOST:PORT[/PATH]; empty defers to the environment
	Protocol Protocol
	MaxAge   time.Duration // 0 means no limit
}

// Protocol is an OTLP transport protocol.
type Protocol string

// These are the valid values of Protocol. An empty value defers to the OpenTelemetry environment variables.
const (
	GRPC         Protocol = "grpc"
	HTTPProtobuf Protocol = "http"
)

func (t *Telemetry) settings() []setting {
	o := &t.OTLP
	return []setting{
		{"slow-after", duration(&t.SlowAfter),
			"how long a rebalance may be in progress before it counts as slow. A slow rebalance gets a metric " +
				"labeled with its group, is exported as incomplete, and is logged when it ends"},
		{"otlp.endpoint", endpoint(&o.Endpoint),
			"URL to export each rebalance to, as a trace and a log record. Default: OTEL_EXPORTER_OTLP_ENDPOINT; if " +
				"neither is set, nothing is exported. Use the OpenTelemetry environment variables for headers, " +
				"certificates, timeouts and separate trace and log endpoints: see traces.md"},
		{"otlp.protocol", choice(&o.Protocol, GRPC, HTTPProtobuf),
			"OTLP protocol. Default: OTEL_EXPORTER_OTLP_PROTOCOL, or grpc if that is unset"},
		{"otlp.max-age", duration(&o.MaxAge),
			"rebalances older than this when first seen, for example on first start, are stored but not exported, " +
				"counted or logged; 0 means no limit"},
	}
}

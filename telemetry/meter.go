// Package telemetry reports the state of the cluster and the sidecar to monitoring systems. It provides the metrics in
// docs/metrics.md, exports each rebalance through OpenTelemetry as the trace and log record described in
// docs/traces.md, and logs a line for each rebalance.
//
// State metrics are read from the latest view at scrape time, and events are counted as they happen. Cardinality is
// bounded. No label identifies a client, and groups and topics appear in labels only if they have a problem or were
// selected in the configuration, up to a limit. The optional per-partition series bypass the registry (stream.go).
//
// A trace is a pure function of the rebalance and of settings that all sidecars in a cluster share. The exporter leaves
// each rebalance in an outbox until it is accepted, so each is sent at least once, and always as the same bytes.
package telemetry

import (
	"context"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/prometheus/otlptranslator"
	exporter "go.opentelemetry.io/otel/exporters/prometheus"
	"go.opentelemetry.io/otel/metric"
	sdk "go.opentelemetry.io/otel/sdk/metric"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/supervisor"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
)

// Options supplies the data sources for a Meter's metrics. Its function fields are called on the goroutine that serves
// the scrape.
type Options struct {
	// Version is the kraftside version.
	Version string
	// ClusterName, if set, is added to every metric as the kafka_cluster label.
	ClusterName string
	// ClusterID returns the cluster ID, or "" while it is unknown.
	ClusterID func() string
	// View returns the latest state. If it is nil, the worker is not running, and the meter reports only that and why.
	View  func() *pipeline.View
	Stats func() pipeline.Stats
	// Worker is the supervisor's record of worker failures. It is zero without a supervisor.
	Worker supervisor.State
	// BrokerApplied returns the metadata offset that the local broker has applied, or false if that is unknown. It may
	// be nil.
	BrokerApplied func() (kafka.Offset, bool)
	// Health is a cache shared with other components that check the same cluster. If it is nil, the meter uses its own.
	Health *health.Cache
	// Risks counts the subjects with each kind of risk. It may be nil. Its types are internal, and only for kraftside's own packages.
	Risks func(*pipeline.View, *diagnose.Checker) map[string]int
	// Ready reports whether the sidecar is ready.
	Ready func() bool
	// Store returns the state of the store. It is nil without a store.
	Store func() store.Status
	// SlowAfter is how long a rebalance must be open before its group gets its own series.
	SlowAfter time.Duration
	// Lag returns the consumer lag tracker. Both the function and its result may be nil.
	Lag       func() *lag.Tracker
	LagSeries LagSeries
	// Commits returns a group's committed offsets. If it is nil, findings that depend on commits are not counted.
	Commits diagnose.CommitsFunc
	// GroupRules returns the rules in groups.rules. Both the function and its result may be nil.
	GroupRules func() *grouprules.List
	// Exporter returns the rebalance exporter, or nil if export is disabled. The function itself may be nil.
	Exporter func() *Exporter
	// AdminConnections returns the number of Kafka clients connected to the Admin API endpoint. It is nil if the
	// endpoint is disabled.
	AdminConnections func() int
	// Guard records panics and provides their metrics, and is set by the sidecar. It may be nil.
	Guard *fault.Guard
	// Now defaults to time.Now.
	Now func() time.Time
}

// Meter produces the sidecar's metrics. It is safe for concurrent use.
type Meter struct {
	o        Options
	registry *prometheus.Registry
	provider *sdk.MeterProvider
	gauges   map[string]observer
	findings diagnosisCache
	requests metric.Int64Counter
	connects metric.Int64Counter

	adminRequests metric.Int64Counter
	notifications metric.Int64Counter

	rebalances metric.Int64Counter
	exports    metric.Int64Counter
	durations  metric.Float64Histogram
}

// NewMeter returns a meter with its own registry. It shares no state with other meters in the process.
func NewMeter(o Options) (*Meter, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.GroupRules == nil {
		o.GroupRules = func() *grouprules.List { return nil }
	}
	if o.Health == nil {
		o.Health = new(health.Cache)
	}
	m := &Meter{o: o, registry: prometheus.NewRegistry(), gauges: make(map[string]observer)}
	var all prometheus.Registerer = m.registry
	if o.ClusterName != "" {
		all = prometheus.WrapRegistererWith(prometheus.Labels{"kafka_cluster": o.ClusterName}, all)
	}
	all.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	reader, err := exporter.New(exporter.WithRegisterer(all), exporter.WithoutScopeInfo(), exporter.WithoutTargetInfo(),
		exporter.WithTranslationStrategy(otlptranslator.UnderscoreEscapingWithSuffixes))
	if err != nil {
		return nil, err
	}
	m.provider = sdk.NewMeterProvider(sdk.WithReader(reader))
	return m, m.register(m.provider.Meter("kraftside"))
}

// maxScrapes limits concurrent scrapes. Further scrapes are rejected and must be retried.
const maxScrapes = 4

// Handler serves the metrics in the OpenMetrics format if the client accepts it, and otherwise in the Prometheus
// format.
func (m *Meter) Handler() http.Handler {
	return m.withStreams(promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{
		EnableOpenMetrics: true, MaxRequestsInFlight: maxScrapes, Timeout: 10 * time.Second,
	}))
}

// Shutdown releases the meter's resources. The meter cannot be used afterward.
func (m *Meter) Shutdown(ctx context.Context) error { return m.provider.Shutdown(ctx) }

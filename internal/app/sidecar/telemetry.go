package sidecar

import (
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/telemetry"
)

// newRebalances creates the observer that counts and logs rebalances.
func (s *Sidecar) newRebalances() *telemetry.Rebalances {
	t := &s.config.Telemetry
	return telemetry.NewRebalances(telemetry.RebalanceOptions{
		Meter: s.meter, Log: s.log, MaxAge: t.OTLP.MaxAge, SlowAfter: t.SlowAfter,
		Answers: func(number int32) bool {
			v := s.View()
			p, followed := v.Partition(number)
			return followed && p.Answers && (v.Scope == pipeline.All || v.MetadataKnown())
		},
	})
}

// otlp returns the OTLP destination for exported rebalances.
func (s *Sidecar) otlp() telemetry.OTLP {
	o := &s.config.Telemetry.OTLP
	return telemetry.OTLP{Endpoint: o.Endpoint, Protocol: string(o.Protocol)}
}

// exports selects the rebalances that the pipeline must retain until they are exported. It returns nil if export is
// disabled.
func (s *Sidecar) exports() *pipeline.Exports {
	if s.isOneShot() || !s.otlp().Enabled() {
		return nil
	}
	t := &s.config.Telemetry
	return &pipeline.Exports{MaxAge: t.OTLP.MaxAge, SlowAfter: t.SlowAfter}
}

// openExporter creates the exporter, if export is enabled.
func (s *Sidecar) openExporter() (err error) {
	if s.isOneShot() || !s.otlp().Enabled() {
		return nil
	}
	s.exporter, err = telemetry.NewExporter(telemetry.ExporterOptions{
		OTLP: s.otlp(), ClusterName: s.config.ClusterName, SlowAfter: s.config.Telemetry.SlowAfter,
		Outbox: s.pipeline, Meter: s.meter, Log: s.log, Guard: s.guard, Cluster: s,
	})
	return err
}

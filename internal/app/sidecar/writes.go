package sidecar

import (
	"context"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/batchheaders"
	"github.com/kraftside/kraftside/internal/collect/batchwatch"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/collect/writeprobe"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
)

var _ = declare("the write probe", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.clients.queries == nil || !s.config.Kafka.ProbeWrites {
		return nil
	}
	p := &writeprobe.Prober{Broker: s.queriedBroker, View: s.View, Readings: s.readings}
	if s.node != kafka.NoNode && len(s.localDirs()) > 0 {
		p.Disk = batchheaders.Disk{Reader: logends.NewDir(s.offsetsDirs()), Dirs: s.offsetsDirs()}
	}
	if s.config.Kafka.ProbeListeners {
		p.ProbeLocally = s.probeLocally
	}
	return p.Measurement()
})

var _ = declare("the batch check", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if !s.isOnBrokersHost() {
		return nil
	}
	dirs := s.offsetsDirs()
	return (&batchwatch.Watcher{Node: s.node, Dirs: dirs, Reader: logends.NewDir(dirs), View: s.View, Readings: s.readings}).Measurement()
})

// probeLocally reports whether the local broker has responded at a bootstrap address on the loopback interface. The port must be one of
// its own, because several brokers may share a host.
func (s *Sidecar) probeLocally(ctx context.Context) bool {
	b, isRegistered := s.View().Image.Cluster().Broker(s.node)
	if !isRegistered {
		return false
	}
	for _, address := range s.config.Kafka.Bootstrap {
		hasPort := func(e image.EndPoint) bool { return int(e.Port) == portOf(address) }
		if isLoopback(address) && slices.ContainsFunc(b.EndPoints, hasPort) {
			access := s.clients.brokerAccess
			return access.Probe(ctx, address, access.UsesTLS(), s.clients.budget).State == readings.Responds
		}
	}
	return false
}

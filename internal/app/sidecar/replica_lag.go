package sidecar

import (
	"context"
	"time"

	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/replicalag"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
)

const (
	replicaLagInterval = 15 * time.Second
	replicaLagTimeout  = 2 * time.Second
)

var _ = declare("replica lag polling", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	var meter replicalag.Meter
	return &schedule.Measurement{
		Every: schedule.Fixed(replicaLagInterval), IsDelayed: true,
		Take: func(ctx context.Context) { s.readReplicaLag(ctx, &meter) },
	}
})

// readReplicaLag measures the out-of-sync replicas of the brokers that this process is responsible for.
func (s *Sidecar) readReplicaLag(ctx context.Context, meter *replicalag.Meter) {
	v := s.View()
	if s.clients.queries == nil || !v.MetadataKnown() {
		return
	}
	h := s.healthOf(v)
	if h == nil {
		return
	}
	isOwn := func(id kafka.NodeID) bool { return s.node == kafka.NoNode || id == s.node }
	cluster := replicalag.Cluster{
		Health: h,
		Measures: func(id kafka.NodeID) bool {
			b, exists := v.Image.Cluster().Broker(id)
			return isOwn(id) && exists && !b.Fenced && !b.InControlledShutdown
		},
		Broker: func(id kafka.NodeID) logends.Reader {
			return logends.NewBroker(id, s.queriedBroker(id))
		},
	}
	ctx, cancel := inflight.WithTimeout(ctx, replicaLagTimeout)
	defer cancel()
	lags := meter.Read(ctx, cluster, time.Now().UnixMilli())
	for b := range v.Image.Cluster().Brokers() {
		if isOwn(b.ID) {
			s.readings.Update(b.ID, func(n *readings.Node) { n.Replicas = lags[b.ID] })
		}
	}
}

package sidecar

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/connection/backpressure"
	"github.com/kraftside/kraftside/internal/connection/inflight"
	"github.com/kraftside/kraftside/internal/facts/testimony"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/process/pause"
	"github.com/kraftside/kraftside/sidecar/internal/replicalag"
)

const (
	replicaLagInterval = 15 * time.Second
	replicaLagTimeout  = 2 * time.Second
)

// pollReplicaLag measures the out-of-sync replicas of the brokers that this process is responsible for.
func (s *Sidecar) pollReplicaLag(ctx context.Context) {
	var meter replicalag.Meter
	for pause.About(ctx, replicaLagInterval) == nil {
		s.readReplicaLag(ctx, &meter)
	}
}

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
		Broker: func(id kafka.NodeID) kmsg.Requestor { return backpressure.Broker(s.clients.queries, id) },
	}
	ctx, cancel := inflight.WithTimeout(ctx, replicaLagTimeout)
	defer cancel()
	readings := meter.Read(ctx, cluster, time.Now().UnixMilli())
	for b := range v.Image.Cluster().Brokers() {
		if isOwn(b.ID) {
			s.testimony.Update(b.ID, func(n *testimony.Node) { n.Replicas = readings[b.ID] })
		}
	}
}

package sidecar

import (
	"context"
	"time"

	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
)

// appliedInterval is how often the local broker is polled for its applied metadata offset.
const appliedInterval = 2 * time.Second

// The metadata offset that the local broker has applied is the only way for an operator to see that a broker is lagging. Without a
// local broker, any broker is polled, for use by the Admin API endpoint.
var _ = declare("broker metadata offset polling", withSources, func(s *Sidecar, ctx context.Context) *schedule.Measurement {
	if chosen := s.awaitSources(ctx); s.clients.brokers == nil || chosen == nil || chosen.pollsMetadata {
		return nil
	}
	bound := &metadatalog.AppliedBound{Client: s.clients.brokers, Node: s.node}
	take := func(ctx context.Context) {
		if id := s.ClusterID(); id != bound.ClusterID { // the cluster ID has become known
			bound = &metadatalog.AppliedBound{Client: s.clients.brokers, Node: s.node, ClusterID: id}
		}
		end, err := bound.CommittedEnd(ctx)
		if err != nil {
			end = kafka.UnknownOffset + 1
		}
		s.applied.Store(int64(end) - 1)
	}
	return &schedule.Measurement{Every: schedule.Fixed(appliedInterval), Take: take}
})

// anyApplied returns the metadata offset that the local broker has applied, or that any broker has applied if there is
// no local broker.
func (s *Sidecar) anyApplied() (kafka.Offset, bool) {
	offset := kafka.Offset(s.applied.Load())
	return offset, offset >= 0
}

// brokerApplied returns the metadata offset that the local broker has applied.
func (s *Sidecar) brokerApplied() (kafka.Offset, bool) {
	offset, known := s.anyApplied()
	return offset, known && s.node != kafka.NoNode
}

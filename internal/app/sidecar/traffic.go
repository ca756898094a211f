package sidecar

import (
	"context"
	"errors"

	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/collect/trafficwatch"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/kafka"
)

var _ = declare("topic traffic polling", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.traffic == nil {
		return nil
	}
	return s.traffic.Measurement()
})

// newTrafficWatcher returns nil if the topics' traffic is not watched. A one-shot query is too short to learn a baseline.
func (s *Sidecar) newTrafficWatcher() *trafficwatch.Watcher {
	if s.isOneShot() || !s.config.Topics.Traffic || !s.readsEnds() {
		return nil
	}
	return trafficwatch.New(trafficwatch.Config{
		View: s.View, Registry: traffic.NewRegistry(), Rules: s.groupRules, NewReader: s.recentReader,
		ReadsDisk: s.config.EndsSource() == config.LagDir,
		AskPeer: func(ctx context.Context, broker kafka.NodeID, request []byte) ([]byte, error) {
			return s.server.handler.AskPeerForTraffic(ctx, broker, request) // the server is created later
		},
	})
}

// readsEnds reports whether newEndsReader has a source.
func (s *Sidecar) readsEnds() bool {
	source := s.config.EndsSource()
	return source == config.LagDir || source == config.LagKafka
}

func (s *Sidecar) trafficRegistry() *traffic.Registry {
	if s.traffic == nil {
		return nil
	}
	return s.traffic.Registry
}

var errNoTraffic = errors.New("this instance does not watch the topics' traffic")

func (s *Sidecar) serveTraffic(ctx context.Context, request []byte) ([]byte, error) {
	if s.traffic == nil {
		return nil, errNoTraffic
	}
	return s.traffic.Serve(ctx, request)
}

package sidecar

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/connectstatus"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// statusInterval is how often Kafka Connect's status topics are read, and statusCatchUp how often while records are left.
	statusInterval = 5 * time.Second
	statusCatchUp  = time.Second
)

// readConnectStatus follows the topics in connect.status-topics. s.statusRead is set while none has records left to read.
func (s *Sidecar) readConnectStatus(ctx context.Context) {
	var readers []*connectstatus.Reader
	for _, topic := range s.config.Connect.StatusTopics {
		s.View().Connectors.Reset(topic)
		readers = append(readers, &connectstatus.Reader{
			Topic: topic, Broker: func(id kafka.NodeID) kmsg.Requestor { return backpressure.Broker(s.clients.queries, id) },
		})
	}
	for failed := make(map[string]bool); ; {
		v, interval := s.View(), statusInterval
		if !v.MetadataKnown() {
			interval = lookInterval
		}
		for i := 0; v.MetadataKnown() && i < len(readers); i++ {
			hasMore, err := readers[i].Round(ctx, v.Image.Topics(), v.Connectors)
			if topic := readers[i].Topic; err != nil && !failed[topic] && !errors.Is(err, context.Canceled) {
				s.log.Warn("cannot read a Kafka Connect status topic", "topic", topic, "error", err)
			}
			if failed[readers[i].Topic] = err != nil; hasMore {
				interval = statusCatchUp
			}
		}
		if s.statusRead.Store(interval == statusInterval); pause.For(ctx, interval) != nil {
			return
		}
	}
}

package sidecar

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/collect/connectstatus"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// statusInterval is how often Kafka Connect's status topics are read, and statusCatchUp how often while records are left.
	statusInterval = 5 * time.Second
	statusCatchUp  = time.Second
	// statusDiscoveryInterval is how often the metadata is searched for status topics.
	statusDiscoveryInterval = 30 * time.Second
)

// statusTopics returns the topics in connect.status-topics, or by default those that the metadata suggests.
func (s *Sidecar) statusTopics(v *pipeline.View) []string {
	switch c := s.config; {
	case !c.ReadsConnectStatus():
		return nil
	case len(c.Connect.StatusTopics) > 0:
		return c.Connect.StatusTopics
	}
	found := connectstatus.Discover(v.Image.Topics())
	return found[:min(len(found), config.MaxStatusTopics)]
}

var _ = declare("the Kafka Connect status tail", withSources, (*Sidecar).measureConnectStatus)

// measureConnectStatus follows the status topics. s.statusRead is set while none has records left to read.
func (s *Sidecar) measureConnectStatus(context.Context) *schedule.Measurement {
	if !s.config.ReadsConnectStatus() {
		return nil
	}
	var readers []*connectstatus.Reader
	var discoveredAt time.Time
	var interval time.Duration
	failed := make(map[string]bool)
	take := func(ctx context.Context) {
		v := s.View()
		interval = statusInterval
		if !v.MetadataKnown() {
			interval = lookInterval
		} else if time.Since(discoveredAt) >= statusDiscoveryInterval {
			readers, discoveredAt = s.updateStatusReaders(readers, v), time.Now()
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
		s.statusRead.Store(interval == statusInterval)
	}
	return &schedule.Measurement{Every: func() time.Duration { return interval }, Take: take}
}

// updateStatusReaders returns one reader for each status topic. It keeps the previous readers of the topics that remain.
func (s *Sidecar) updateStatusReaders(previous []*connectstatus.Reader, v *pipeline.View) []*connectstatus.Reader {
	topics := s.statusTopics(v)
	var readers []*connectstatus.Reader
	for _, r := range previous {
		if slices.Contains(topics, r.Topic) {
			readers = append(readers, r)
		} else {
			v.Connectors.Remove(r.Topic)
		}
	}
	for _, topic := range topics {
		if !slices.ContainsFunc(readers, func(r *connectstatus.Reader) bool { return r.Topic == topic }) {
			readers = append(readers, &connectstatus.Reader{
				Topic: topic, Broker: s.queriedBroker,
			})
		}
	}
	return readers
}

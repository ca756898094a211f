package sidecar

import (
	"context"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/collect/contact"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
)

var _ = declare("the listener checks", withSources, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.contacts == nil || s.config.Focus != "" {
		return nil
	}
	return s.contacts.Measurement()
})

// newContacts returns the watcher of the brokers' and the controllers' listeners, or nil without bootstrap brokers.
func (s *Sidecar) newContacts() *contact.Watcher {
	if s.clients.brokers == nil {
		return nil
	}
	c := contact.Config{
		View: s.View, Readings: s.readings, Local: kafka.NoNode, Bootstrap: s.config.Kafka.Bootstrap,
		Brokers:     s.networkOf(s.clients.brokerAccess, s.clients.budget),
		Controllers: s.networkOf(s.clients.controllerAccess, nil),
		IsHurried:   func() bool { return s.isOneShot() && !s.hasAnswered.Load() },
		Offset: func(ctx context.Context, id kafka.NodeID) (kafka.Offset, error) {
			resp, err := kafkaclient.APIVersions(ctx, s.queriedBroker(id))
			if err != nil {
				return kafka.UnknownOffset, err
			}
			return kafka.Offset(resp.FinalizedFeaturesEpoch), nil
		},
		Quorum: func(ctx context.Context, via kafka.NodeID) error {
			_, err := metadatalog.DescribeReplication(ctx, backpressure.Broker(s.clients.quorum, via))
			return err
		},
	}
	if s.scope == pipeline.Local {
		c.Local = s.node
	}
	// A source that fetches from the controllers may need all connections that invariant 8 allows, and its attempts show the same.
	m := &s.config.Metadata
	if readsFiles := m.Dir != "" && (len(m.Controllers) == 0 || m.Source == config.SourceDir); !readsFiles {
		c.Controllers.Probe = nil
	}
	return contact.New(c)
}

func (s *Sidecar) networkOf(access *kafkaclient.Access, budget *kafkaclient.Budget) contact.Network {
	n := contact.Network{LastAttempt: access.LastAttempt, UsesTLS: access.UsesTLS()}
	if s.config.Kafka.ProbeListeners {
		n.Probe = func(ctx context.Context, address string, usesTLS bool) kafkaclient.Attempt {
			return access.Probe(ctx, address, usesTLS, budget)
		}
	}
	return n
}

// The readings are exchanged every readingsInterval, and more often while something is wrong.
const (
	readingsInterval       = 15 * time.Second
	urgentReadingsInterval = 5 * time.Second
)

// stallUrgency is how long a group's stall on one broker makes the exchange urgent. If the broker locks its clients out, their
// owners report that within this time, and the broker's page waits for those reports.
const stallUrgency = 2 * time.Minute

// A sidecar fetches what its peers have read about their brokers.
var _ = declare("the readings exchange", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.scope != pipeline.Local {
		return nil
	}
	var last time.Time
	take := func(ctx context.Context) {
		v := s.View()
		isDue := time.Since(last) >= readingsInterval-time.Second
		if v.MetadataKnown() && (isDue || s.isReadingsUrgent(v, time.Now())) {
			last = time.Now()
			s.readings.Learn(s.server.handler.PeerReadings(ctx), last.UnixMilli())
		}
	}
	return &schedule.Measurement{Stage: schedule.Reuse, Every: schedule.Fixed(urgentReadingsInterval), IsDelayed: true, Take: take}
})

func (s *Sidecar) isReadingsUrgent(v *pipeline.View, now time.Time) bool {
	if v.Freshness(now).Metadata() != pipeline.Current || hasFencedBroker(v) {
		return true
	}
	hasClusterIncident := slices.ContainsFunc(v.Incidents.AllOpen(), func(i *incident.Incident) bool { return !i.Subject.IsGroup() })
	return hasClusterIncident || s.readings.HasStallSince(now.Add(-stallUrgency).UnixMilli(), now.UnixMilli())
}

func hasFencedBroker(v *pipeline.View) bool {
	for b := range v.Image.Cluster().Brokers() {
		if b.Fenced {
			return true
		}
	}
	return false
}

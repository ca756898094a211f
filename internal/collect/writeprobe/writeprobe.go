// Package writeprobe measures the write path without writing: how fast each broker responds, how long its newest messages take to be
// replicated, and whether an election has discarded any. A sidecar probes its own broker, and a standalone process all of them.
//
// A round costs a broker one ListOffsets request for a bounded sample of its partitions, and a second one if any has new messages. Only
// messages that are still not replicated then are checked again.
package writeprobe

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/batchheaders"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	interval = 5 * time.Second
	// roundTimeout outlasts the client's own timeouts, because a canceled request would close a connection that others share.
	roundTimeout = time.Minute
)

// Prober publishes the protocol's signals and the discarded messages as readings.
type Prober struct {
	Broker   func(kafka.NodeID) kmsg.Requestor
	View     func() *pipeline.View
	Readings *readings.Registry
	// Disk reads the local broker's logs. It is nil if they are not mounted.
	Disk batchheaders.Source
	// ProbeLocally sends a request to the local broker without its advertised address, and reports whether that has responded. It
	// may be nil.
	ProbeLocally func(context.Context) bool

	index    index
	poll     schedule.Poll[signals.Reading]
	losses   losses
	searches inflight.Set[kafka.NodeID]
}

// Measurement returns the rounds of probing.
func (p *Prober) Measurement() *schedule.Measurement {
	p.poll = schedule.Poll[signals.Reading]{
		Broker: p.Broker, Timeout: roundTimeout, Backoff: schedule.Backoff{First: interval, Max: 6 * interval},
		Targets: p.targets, Request: p.probe, Handle: p.publish,
	}
	stop := func() {
		p.poll.Stop()
		p.searches.Finish()
	}
	return &schedule.Measurement{
		Stage: schedule.Reuse, Every: schedule.Fixed(interval), Pace: schedule.FromStart, IsDelayed: true, Take: p.round, Stop: stop,
	}
}

func (p *Prober) round(ctx context.Context) {
	v, now := p.View(), time.Now()
	if v.Freshness(now).Metadata() == pipeline.Current {
		p.losses.suspect(p.index.update(v, now), now)
	}
	// The metadata may have stopped with the local broker, or seem current for some more seconds.
	if l := p.index.leader(v.NodeID); l != nil {
		p.losses.suspect(l.presumeFailed(v.Image, now), now)
	}
	p.searchLosses(ctx, v, now)
	p.poll.Start(ctx)
}

// targets omits a broker that leads nothing. If it holds up writes, it does so as a follower, which the leaders show.
func (p *Prober) targets() (all []schedule.Target) {
	for b := range p.View().Image.Cluster().Brokers() {
		if l := p.index.leader(b.ID); !b.Fenced && l != nil && len(l.partitions()) > 0 {
			all = append(all, schedule.Target{Broker: b.ID, Epoch: b.Epoch})
		}
	}
	return all
}

func (p *Prober) probe(ctx context.Context, to kmsg.Requestor, id kafka.NodeID) (signals.Reading, error) {
	l := p.index.leader(id)
	if l == nil { // it has just been unregistered
		return signals.Reading{}, context.Canceled
	}
	r := round{Prober: p, leader: l, view: p.View(), requestor: to, broker: logends.NewBroker(id, to)}
	return r.run(ctx)
}

func (p *Prober) publish(t schedule.Target, r signals.Reading, _ error) {
	if len(r.Values) > 0 {
		r.Origin, r.At = signals.Protocol, time.Now().UnixMilli()
		p.Readings.Publish(t.Broker, r)
	}
}

func (p *Prober) brokerOf(id kafka.NodeID) *logends.Broker {
	return logends.NewBroker(id, p.Broker(id))
}

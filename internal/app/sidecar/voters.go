package sidecar

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// votersInterval allows one request in any 5 s, which is what the log sources leave of the budget (invariant 8).
	votersInterval = 5 * time.Second
	votersTimeout  = 2 * time.Second
	// promptVoters is the longest query that does not postpone the next one.
	promptVoters = 100 * time.Millisecond
)

var votersBackoff = schedule.Backoff{First: votersInterval, Max: time.Minute, Denied: 5 * time.Minute}

var _ = declare("quorum voter polling", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.clients.quorum == nil {
		return nil
	}
	return measureVoters(s.pipeline, s.node, s.contacts.IsStalled, func(ctx context.Context, via kafka.NodeID) ([]metadatalog.Replication, error) {
		voters, err := metadatalog.DescribeReplication(ctx, backpressure.Broker(s.clients.quorum, via))
		if err != nil {
			s.log.Debug("cannot query the quorum's voters", "broker", via, "error", err)
		}
		return voters, err
	})
})

// measureVoters keeps the replication state of the quorum's voters up to date. It queries them through a running broker, starting with
// via, and chooses another one after a failure. The backoff applies to all brokers, because they forward the query to the same controller.
func measureVoters(
	p *pipeline.Pipeline, via kafka.NodeID, isStalled func() bool,
	query func(context.Context, kafka.NodeID) ([]metadatalog.Replication, error),
) *schedule.Measurement {
	// A source that is searching for the leader may use the whole request budget, so a query is sent only if the source
	// also worked at the previous check.
	worked, failures, interval := true, 0, votersInterval
	take := func(ctx context.Context) {
		began, v := time.Now(), p.View()
		works := v.MetadataKnown() && v.Metadata.Problem == nil && v.Metadata.SilentSince.IsZero()
		if failures > 0 && isStalled() { // another query that hangs would delay the listener checks, which detect a lost quorum
			interval = votersInterval
			return
		}
		var voters []metadatalog.Replication
		var err error
		if via = runningBroker(v, via); works && worked && via != kafka.NoNode {
			limited, cancel := inflight.WithTimeout(ctx, votersTimeout)
			voters, err = query(limited, via)
			cancel()
		}
		p.SetReplication(voters)
		worked, interval = works, votersInterval
		if failures++; err == nil {
			failures = 0
		} else {
			via, interval = kafka.NoNode, votersBackoff.After(failures, err)
		}
		if time.Since(began) > promptVoters {
			interval += time.Second / 2 // the request may have been sent late, so the interval must not be rounded down
		}
	}
	return &schedule.Measurement{
		Every: func() time.Duration { return interval }, IsDelayed: true, Take: take, Stop: func() { p.SetReplication(nil) },
	}
}

// runningBroker returns the preferred broker if it is running, and otherwise any running broker or kafka.NoNode.
func runningBroker(v *pipeline.View, preferred kafka.NodeID) kafka.NodeID {
	var running []kafka.NodeID
	for b := range v.Image.Cluster().Brokers() {
		if !b.Fenced && !b.InControlledShutdown {
			running = append(running, b.ID)
		}
	}
	switch {
	case slices.Contains(running, preferred):
		return preferred
	case len(running) == 0:
		return kafka.NoNode
	}
	return running[rand.IntN(len(running))]
}

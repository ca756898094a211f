package sidecar

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// votersInterval allows one request in any 5 s, which is what the log sources leave of the budget (invariant 8).
	votersInterval = 5 * time.Second
	votersTimeout  = 2 * time.Second
	// votersMaxBackoff limits the delay, which doubles with each consecutive failure.
	votersMaxBackoff = time.Minute
	// votersDenied is the delay after a refusal, which brokers log.
	votersDenied = 5 * time.Minute
)

// pollVoters keeps the replication state of the quorum's voters up to date.
func (s *Sidecar) pollVoters(ctx context.Context) {
	if s.clients.quorum == nil {
		return
	}
	defer s.pipeline.SetReplication(nil) // in case of a panic
	watchVoters(ctx, s.pipeline, s.node, func(ctx context.Context, via kafka.NodeID) ([]metadatalog.Replication, error) {
		voters, err := metadatalog.DescribeReplication(ctx, backpressure.Broker(s.clients.quorum, via))
		if err != nil {
			s.log.Debug("cannot query the quorum's voters", "broker", via, "error", err)
		}
		return voters, err
	})
}

// watchVoters queries the voters through a running broker until ctx ends. It starts with the broker via, and chooses
// another one after a failure.
func watchVoters(
	ctx context.Context, p *pipeline.Pipeline, via kafka.NodeID,
	query func(context.Context, kafka.NodeID) ([]metadatalog.Replication, error),
) {
	// A source that is searching for the leader may use the whole request budget, so a query is sent only if the source
	// also worked at the previous check.
	worked, failures := true, 0
	for delay := votersInterval; pause.For(ctx, delay) == nil; {
		v := p.View()
		works := v.MetadataKnown() && v.Metadata.Problem == nil && v.Metadata.SilentSince.IsZero()
		var voters []metadatalog.Replication
		var err error
		if via = runningBroker(v, via); works && worked && via != kafka.NoNode {
			limited, cancel := inflight.WithTimeout(ctx, votersTimeout)
			voters, err = query(limited, via)
			cancel()
		}
		p.SetReplication(voters)
		worked, delay = works, votersInterval
		switch {
		case refusal.IsPermanent(err):
			delay = votersDenied
		case err != nil: // every broker forwards the query to the same controller
			failures++
			via, delay = kafka.NoNode, min(votersInterval<<min(failures-1, 4), votersMaxBackoff)
		default:
			failures = 0
		}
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

// Package replicalag measures how far out-of-sync replicas are behind their leaders, and whether they are catching up.
//
// DescribeLogDirs cannot do that, because its OffsetLag is relative to the replica's own high watermark. Any replica answers ListOffsets
// with its log end offset if the replica ID is -2 (ReplicaManager.fetchOffset).
package replicalag

import (
	"context"
	"slices"
	"sync"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// maxReplicas limits the replicas that are measured per broker and kind, and maxTotal limits their sum.
	maxReplicas = 500
	maxTotal    = 5000
	// maxExamined limits the search for those replicas.
	maxExamined = 50_000
)

type partition = lag.Partition

// set identifies a broker's established replicas, or those that are being added to it.
type set struct {
	follower kafka.NodeID
	isAdding bool
}

// selection holds the leaders of a set's replicas that are out of sync.
type selection struct {
	leaders   map[partition]kafka.NodeID
	isPartial bool
}

// Cluster is what a Meter reads.
type Cluster struct {
	Health *health.Health
	// Measures reports whether a broker's replicas should be measured.
	Measures func(kafka.NodeID) bool
	Broker   func(kafka.NodeID) logends.Reader
}

// Meter keeps the trends between readings. The zero value is ready to use. It is not safe for concurrent use.
type Meter struct {
	trends map[set]*trend
}

// Read returns a reading for each broker whose out-of-sync replicas could be measured. It sends at most two requests to each broker
// that is involved, and none if all replicas are in sync.
func (m *Meter) Read(ctx context.Context, c Cluster, now int64) map[kafka.NodeID]*readings.Replicas {
	selected := selectReplicas(c)
	readEnds := func(r logends.Reader, of []partition) map[partition]logends.Offset { return r.LogEnds(ctx, of) }
	readStarts := func(r logends.Reader, of []partition) map[partition]logends.Offset {
		starts, _ := r.Starts(ctx, of) // the findings omit the lag
		return starts
	}
	ends := listOffsets(c, readEnds, selected, func(s set, _ partition, leader kafka.NodeID) []kafka.NodeID {
		return []kafka.NodeID{s.follower, leader}
	})
	// An empty replica is at offset 0, but need not copy the messages that retention has deleted.
	starts := listOffsets(c, readStarts, selected, func(s set, p partition, leader kafka.NodeID) []kafka.NodeID {
		if end, isKnown := ends[s.follower][p]; isKnown && end == 0 {
			return []kafka.NodeID{leader}
		}
		return nil
	})
	lags, trends := make(map[kafka.NodeID]*readings.Replicas), make(map[set]*trend)
	for s, replicas := range selected {
		positions := make(map[partition]position)
		for p, leader := range replicas.leaders {
			own, hasOwn := ends[s.follower][p]
			leaders, hasLeaders := ends[leader][p]
			start, hasStart := starts[leader][p]
			if hasOwn && hasLeaders && (own > 0 || hasStart) {
				positions[p] = position{min(max(own, start), leaders), leaders}
			}
		}
		if trends[s] = m.trends[s]; trends[s] == nil {
			trends[s] = new(trend)
		}
		if len(positions) == 0 {
			continue
		}
		measured := trends[s].add(positions, replicas, now)
		if lags[s.follower] == nil {
			lags[s.follower] = &readings.Replicas{At: now}
		}
		if s.isAdding {
			lags[s.follower].Adding = measured
		} else {
			lags[s.follower].Lagging = measured
		}
	}
	m.trends = trends
	return lags
}

func selectReplicas(c Cluster) map[set]*selection {
	all, examined, total := make(map[set]*selection), 0, 0
	for p := range c.Health.OutOfSync {
		if examined++; examined > maxExamined {
			for _, replicas := range all {
				replicas.isPartial = true
			}
			break
		}
		for _, id := range p.Replicas {
			if p.Leader == kafka.NoNode || slices.Contains(p.Isr, id) || !c.Measures(id) {
				continue
			}
			s := set{id, slices.Contains(p.AddingReplicas, id)}
			if all[s] == nil {
				all[s] = &selection{leaders: make(map[partition]kafka.NodeID)}
			}
			if len(all[s].leaders) == maxReplicas || total == maxTotal {
				all[s].isPartial = true
				continue
			}
			all[s].leaders[partition{Topic: p.Topic, Number: p.Number}] = p.Leader
			total++
		}
	}
	return all
}

// listOffsets queries brokers concurrently, and omits the offsets that they do not return. sources names the brokers to query about a replica.
func listOffsets(
	c Cluster, read func(logends.Reader, []partition) map[partition]logends.Offset,
	selected map[set]*selection, sources func(set, partition, kafka.NodeID) []kafka.NodeID,
) map[kafka.NodeID]map[partition]int64 {
	wanted := make(map[kafka.NodeID][]partition)
	for s, replicas := range selected {
		for p, leader := range replicas.leaders {
			for _, id := range sources(s, p, leader) {
				wanted[id] = append(wanted[id], p)
			}
		}
	}
	all := make(map[kafka.NodeID]map[partition]int64)
	var requests sync.WaitGroup
	for id, partitions := range wanted {
		offsets, broker := make(map[partition]int64), c.Broker(id)
		all[id] = offsets
		sorting.Func(partitions, partition.Compare)
		requests.Go(func() {
			for p, o := range read(broker, slices.Compact(partitions)) { // a broker rejects duplicates
				if o.Err == nil && o.Offset >= 0 {
					offsets[p] = o.Offset
				}
			}
		})
	}
	requests.Wait()
	return all
}

// Package replicalag measures how far out-of-sync replicas are behind their leaders, and whether they are catching up.
//
// DescribeLogDirs cannot do that, because its OffsetLag is relative to the replica's own high watermark. Any replica answers ListOffsets
// with its log end offset if the replica ID is -2 (ReplicaManager.fetchOffset).
package replicalag

import (
	"context"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// maxReplicas limits the replicas that are measured per broker and kind, and maxTotal limits their sum.
	maxReplicas = 500
	maxTotal    = 5000
	// maxExamined limits the search for those replicas.
	maxExamined = 50_000

	debuggingReplicaID = -2
	latest, earliest   = -1, -2
)

type partition struct {
	topic  string
	number int32
}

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
	Broker   func(kafka.NodeID) kmsg.Requestor
}

// Meter keeps the trends between readings. The zero value is ready to use. It is not safe for concurrent use.
type Meter struct {
	trends map[set]*trend
}

// Read returns a reading for each broker whose out-of-sync replicas could be measured. It sends at most two requests to each broker
// that is involved, and none if all replicas are in sync.
func (m *Meter) Read(ctx context.Context, c Cluster, now int64) map[kafka.NodeID]*readings.Replicas {
	selected := selectReplicas(c)
	ends := listOffsets(ctx, c, latest, selected, func(s set, _ partition, leader kafka.NodeID) []kafka.NodeID {
		return []kafka.NodeID{s.follower, leader}
	})
	// An empty replica is at offset 0, but need not copy the messages that retention has deleted.
	starts := listOffsets(ctx, c, earliest, selected, func(s set, p partition, leader kafka.NodeID) []kafka.NodeID {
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
		lag := trends[s].add(positions, replicas, now)
		if lags[s.follower] == nil {
			lags[s.follower] = &readings.Replicas{At: now}
		}
		if s.isAdding {
			lags[s.follower].Adding = lag
		} else {
			lags[s.follower].Lagging = lag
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
			all[s].leaders[partition{p.Topic, p.Number}] = p.Leader
			total++
		}
	}
	return all
}

// listOffsets queries brokers concurrently, and omits the offsets that they do not return. sources names the brokers to query about a replica.
func listOffsets(
	ctx context.Context, c Cluster, timestamp int64, selected map[set]*selection, sources func(set, partition, kafka.NodeID) []kafka.NodeID,
) map[kafka.NodeID]map[partition]int64 {
	wanted := make(map[kafka.NodeID]map[string][]int32)
	for s, replicas := range selected {
		for p, leader := range replicas.leaders {
			for _, id := range sources(s, p, leader) {
				if wanted[id] == nil {
					wanted[id] = make(map[string][]int32)
				}
				if !slices.Contains(wanted[id][p.topic], p.number) { // a broker rejects duplicates
					wanted[id][p.topic] = append(wanted[id][p.topic], p.number)
				}
			}
		}
	}
	all := make(map[kafka.NodeID]map[partition]int64)
	var requests sync.WaitGroup
	for id, topics := range wanted {
		offsets, broker := make(map[partition]int64), c.Broker(id)
		all[id] = offsets
		requests.Go(func() { query(ctx, broker, timestamp, topics, offsets) })
	}
	requests.Wait()
	return all
}

func query(ctx context.Context, broker kmsg.Requestor, timestamp int64, topics map[string][]int32, offsets map[partition]int64) {
	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID = debuggingReplicaID
	for name, numbers := range topics {
		topic := kmsg.ListOffsetsRequestTopic{Topic: name}
		for _, number := range numbers {
			p := kmsg.NewListOffsetsRequestTopicPartition()
			p.Partition = number
			p.Timestamp = timestamp
			topic.Partitions = append(topic.Partitions, p)
		}
		req.Topics = append(req.Topics, topic)
	}
	resp, err := req.RequestWith(ctx, broker)
	if err != nil { // the findings omit the lag
		return
	}
	for _, topic := range resp.Topics {
		for i := range topic.Partitions {
			if p := &topic.Partitions[i]; p.ErrorCode == 0 && p.Offset >= 0 {
				offsets[partition{topic.Topic, p.Partition}] = p.Offset
			}
		}
	}
}

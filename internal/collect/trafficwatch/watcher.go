// Package trafficwatch reads the high watermarks of all partitions, and passes them to a traffic.Registry. A standalone process
// queries every leader. A sidecar reads only its own broker, and fetches the rest from its peers, so each broker has one reader.
// If a peer is missing, a sidecar queries that peer's broker, or reads the partitions from the disks of their followers.
//
// A topic's baseline learns only from a round that read all of its partitions. All sidecars therefore have similar baselines and the
// same incidents, and a new one copies the baselines from a peer.
package trafficwatch

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// minInterval is the time between two rounds in a small cluster. In a large one, partitionSpacing and peerSpacing limit a process
	// to 5,000 partitions and 2 peers per second, up to maxInterval.
	minInterval      = 15 * time.Second
	maxInterval      = 4 * time.Minute
	partitionSpacing = time.Second / 5000
	peerSpacing      = time.Second / 2
	// maxInFlight limits the leaders that are queried concurrently.
	maxInFlight = 8
)

// Config holds a Watcher's sources.
type Config struct {
	View     func() *pipeline.View
	Registry *traffic.Registry
	Rules    func() *grouprules.List
	// NewReader returns a reader for the high watermarks of a broker.
	NewReader func(kafka.NodeID) logends.Reader
	// ReadsDisk is set if those readers read the local broker's disk, and cannot query another broker.
	ReadsDisk bool
	// AskPeer sends a request to a broker's sidecar, whose Watcher serves it.
	AskPeer func(ctx context.Context, broker kafka.NodeID, request []byte) ([]byte, error)
}

// Watcher reads the high watermarks in rounds.
type Watcher struct {
	Config

	mu      sync.Mutex
	leaders map[kafka.NodeID]*leader
	// followed reads the partitions that the local broker follows. It is nil until a sidecar is missing.
	followed *leader
}

// New returns a Watcher that has not started.
func New(c Config) *Watcher { return &Watcher{Config: c, leaders: make(map[kafka.NodeID]*leader)} }

// Measurement returns the rounds of reading.
func (w *Watcher) Measurement() *schedule.Measurement {
	const retryInterval = time.Second
	interval, hasCopied := retryInterval, false
	take := func(ctx context.Context) {
		v := w.View()
		if v.Freshness(time.Now()).Metadata() != pipeline.Current { // the leaders and the ISRs may have changed
			interval = retryInterval
			return
		}
		if !hasCopied && v.Scope == pipeline.Local {
			w.copyBaselines(ctx, v)
			v, hasCopied = w.View(), true
		}
		w.round(ctx, v)
		interval = intervalFor(v)
	}
	return &schedule.Measurement{
		Stage: schedule.Reuse, Every: func() time.Duration { return interval }, Pace: schedule.FromStart, IsDelayed: true, Take: take,
	}
}

func intervalFor(v *pipeline.View) time.Duration {
	interval := max(minInterval, time.Duration(v.Image.Topics().NumPartitions())*partitionSpacing)
	if v.Scope == pipeline.Local {
		interval = max(interval, time.Duration(v.Image.Cluster().NumBrokers())*peerSpacing)
	}
	return min(interval, maxInterval)
}

func (w *Watcher) round(ctx context.Context, v *pipeline.View) {
	topics := v.Image.Topics()
	isOwn := func(id kafka.NodeID) bool { return v.Scope == pipeline.All || id == v.NodeID }
	led := partitionsByLeader(topics, isOwn)
	var leaders []kafka.NodeID
	for id := range led {
		leaders = append(leaders, id)
	}
	slices.Sort(leaders)
	missing := make(map[kafka.NodeID]bool)
	for some := range slices.Chunk(leaders, maxInFlight) {
		var requests inflight.Set[kafka.NodeID]
		for _, id := range some {
			requests.Start(id, func() func() {
				var read traffic.Watermarks
				isRead := true
				if isOwn(id) {
					read = w.leader(id).read(ctx, v, intervalFor(v), func() []lag.Partition { return led[id] })
				} else {
					read, isRead = w.readPeer(ctx, v, id)
				}
				if !isRead {
					return func() { missing[id] = true }
				}
				w.Registry.Add(topics, id, &read, time.Now().UnixMilli())
				return func() {}
			})
		}
		requests.Finish()
	}
	if len(missing) > 0 {
		w.readFromFollowers(ctx, v, missing)
	}
	if ctx.Err() != nil {
		return
	}
	// The latest view also has a partition that failed during the round.
	w.Registry.EndRound(RoundOf(w.View(), w.Rules(), time.Now().UnixMilli(), intervalFor(v)))
}

// RoundOf describes a round of readings that ends now, in Unix milliseconds.
func RoundOf(v *pipeline.View, rules *grouprules.List, now int64, interval time.Duration) traffic.Round {
	minISR := v.Configs().MinISR()
	return traffic.Round{
		Topics: v.Image.Topics(), Now: now, Interval: interval.Milliseconds(),
		IsBlocked:  func(t image.Topic) bool { return IsBlocked(t, minISR) },
		MaxSilence: func(topic string) int64 { return rules.ForTopic(topic).MaxSilence.Milliseconds() },
	}
}

// partitionsByLeader has an entry for every leader, but lists only the partitions of the selected ones, sorted.
func partitionsByLeader(topics *image.TopicsImage, selects func(kafka.NodeID) bool) map[kafka.NodeID][]lag.Partition {
	led := make(map[kafka.NodeID][]lag.Partition)
	for _, t := range topics.Sorted() {
		for number, p := range t.Partitions() {
			switch {
			case p.Leader == kafka.NoNode:
			case selects(p.Leader):
				led[p.Leader] = append(led[p.Leader], lag.Partition{Topic: t.Name(), Number: number})
			default:
				led[p.Leader] = nil
			}
		}
	}
	return led
}

// IsBlocked reports whether a partition of the topic is offline or below min.insync.replicas, which stops its high watermark.
// It assumes the worst of an under-replicated partition whose min.insync.replicas is not known.
func IsBlocked(t image.Topic, minISR *brokerconfig.MinISR) bool {
	for _, p := range t.Partitions() {
		if p.Leader == kafka.NoNode {
			return true
		}
		if len(p.Isr) >= len(p.Replicas)-len(p.AddingReplicas) {
			continue
		}
		if needed, isKnown := minISR.Needed(t.Name(), p); len(p.Isr) < needed || !isKnown && len(p.Isr) == 1 {
			return true
		}
	}
	return false
}

func (w *Watcher) leader(id kafka.NodeID) *leader {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.leaders[id] == nil {
		w.leaders[id] = w.newLeader(id)
	}
	return w.leaders[id]
}

func (w *Watcher) newLeader(id kafka.NodeID) *leader {
	return &leader{id: id, reader: w.NewReader(id), deniedAt: make(map[string]time.Time)}
}

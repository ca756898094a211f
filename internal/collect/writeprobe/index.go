package writeprobe

import (
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// These limit the partitions that are followed, and so the memory, to about 5 MB.
	maxPerLeader = 20_000
	maxInAll     = 50_000
	// relistPause is the least time between two scans of the metadata, per partition in the cluster.
	relistPause = 20 * time.Microsecond
)

// tenure is a partition in one leader epoch.
type tenure struct {
	logends.Epoch
	topicID kafka.TopicID
}

// position is what a leader has last reported about a partition.
type position struct{ end, watermark int64 }

// leader is the state of one broker.
type leader struct {
	id kafka.NodeID

	mu        sync.Mutex
	led       []tenure // sorted, and never modified
	positions map[tenure]position
	// silentSince is as in readings.Node. isPresumedFailed is set once presumeFailed has acted on it.
	silentSince      time.Time
	isPresumedFailed bool
	// tails is set from the moment when the broker's process seems to be gone until it responds again.
	tails map[tenure][]batchRun

	probing // belongs to the round that is under way
}

// index holds the partitions that each of this process's brokers leads.
type index struct {
	mu      sync.Mutex // guards the map, which update replaces
	leaders map[kafka.NodeID]*leader

	image     *image.MetadataImage
	notBefore time.Time
}

func (x *index) leader(id kafka.NodeID) *leader {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.leaders[id]
}

// update follows the metadata, and returns the tenures that have ended in a way that can discard messages.
func (x *index) update(v *pipeline.View, now time.Time) (ended []election) {
	before, after := x.image, v.Image
	isSame := before != nil && before.Topics() == after.Topics() && before.Cluster() == after.Cluster()
	if isSame || now.Before(x.notBefore) {
		return nil
	}
	x.image, x.notBefore = after, now.Add(time.Duration(after.Topics().NumPartitions())*relistPause)
	led, next := listLed(v), make(map[kafka.NodeID]*leader)
	for id, l := range x.leaders {
		ended = append(ended, l.replace(led[id], before, after)...)
	}
	for id, list := range led {
		if next[id] = x.leaders[id]; next[id] == nil {
			next[id] = &leader{id: id, led: list, positions: make(map[tenure]position)}
		}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.leaders = next
	return ended
}

// listLed has an entry for each broker that this process is responsible for.
func listLed(v *pipeline.View) map[kafka.NodeID][]tenure {
	led := make(map[kafka.NodeID][]tenure)
	for b := range v.Image.Cluster().Brokers() {
		if v.Scope == pipeline.All || b.ID == v.NodeID {
			led[b.ID] = nil
		}
	}
	limit := min(maxPerLeader, maxInAll/max(1, len(led)))
	for _, t := range v.Image.Topics().Sorted() {
		for number, p := range t.Partitions() {
			if list, isOurs := led[p.Leader]; isOurs && len(list) < limit {
				epoch := logends.Epoch{Topic: t.Name(), Number: number, Epoch: p.LeaderEpoch}
				led[p.Leader] = append(list, tenure{epoch, t.ID()})
			}
		}
	}
	return led
}

func (l *leader) replace(led []tenure, before, after *image.MetadataImage) (ended []election) {
	l.mu.Lock()
	defer l.mu.Unlock()
	b, isRegistered := after.Cluster().Broker(l.id)
	earlier, wasRegistered := before.Cluster().Broker(l.id)
	hasRestarted := isRegistered && wasRegistered && b.Epoch != earlier.Epoch
	hasFailed := isRegistered && b.Fenced && !b.InControlledShutdown && !hasRestarted
	// A new registration hides how the last one ended, but a controlled shutdown would have moved the leaders before the process exited.
	hasFailed = hasFailed || hasRestarted && l.tails != nil && !earlier.InControlledShutdown
	kept := make(map[tenure]position, len(l.positions))
	var old, now image.Partition
	for _, t := range l.led {
		last, isKnown := l.positions[t]
		switch exists := t.find(after, &now); {
		case !exists:
		case now.LeaderEpoch == t.Epoch.Epoch:
			if isKnown {
				kept[t] = last
			}
		case t.find(before, &old) && !slices.Contains(old.Isr, now.Leader): // which includes having no leader
			// The new leader may also have just joined the ISR, as in a rolling restart.
			ended = append(ended, election{tenure: t, position: last, oldLeader: l.id, hasFailed: hasFailed, mayBeUnclean: hasFailed, tail: l.tails[t]})
		case hasFailed, hasRestarted:
			ended = append(ended, election{tenure: t, position: last, oldLeader: l.id, hasFailed: hasFailed, tail: l.tails[t]})
		}
	}
	l.led, l.positions = led, kept
	return ended
}

// presumeFailed returns all tenures of a broker that has exited, or been silent for long enough to be fenced, once. A sidecar that reads its broker's
// copy of the metadata log does not see that, and the broker truncates its logs as soon as it returns.
func (l *leader) presumeFailed(m *image.MetadataImage, now time.Time) (ended []election) {
	const sessionTimeout = 9 * time.Second // the default
	l.mu.Lock()
	defer l.mu.Unlock()
	if b, isRegistered := m.Cluster().Broker(l.id); !isRegistered || b.InControlledShutdown {
		return nil
	}
	isGone := l.tails != nil || !l.silentSince.IsZero() && now.Sub(l.silentSince) >= sessionTimeout
	if !isGone || l.isPresumedFailed {
		return nil
	}
	l.isPresumedFailed = true
	for _, t := range l.led {
		ended = append(ended, election{tenure: t, position: l.positions[t], oldLeader: l.id, hasFailed: true, tail: l.tails[t]})
	}
	return ended
}

// setSilent notes whether the broker responds, and returns since when it has not, in Unix milliseconds, or 0.
func (l *leader) setSilent(isSilent bool) (since int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !isSilent {
		l.silentSince, l.isPresumedFailed, l.tails = time.Time{}, false, nil
		return 0
	}
	if l.silentSince.IsZero() {
		l.silentSince = time.Now()
	}
	return l.silentSince.UnixMilli()
}

// find reads the partition from an image, and reports whether it exists there.
func (t *tenure) find(m *image.MetadataImage, p *image.Partition) bool {
	topic, exists := m.Topics().ByID(t.topicID)
	return exists && topic.Partition(t.Number, p)
}

// advance notes a partition's offsets, of which either may be 0, and returns its position before that.
func (l *leader) advance(t tenure, end, watermark int64) (before position, wasKnown bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before, wasKnown = l.positions[t]
	l.positions[t] = position{max(before.end, end, watermark), max(before.watermark, watermark)}
	return before, wasKnown
}

func (l *leader) partitions() []tenure {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.led
}

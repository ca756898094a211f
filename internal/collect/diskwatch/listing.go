package diskwatch

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/diskforecast"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/platform/volume"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// These are Kafka's defaults for segment.bytes and segment.ms.
const (
	defaultSegmentBytes = 1 << 30
	defaultSegmentMs    = 7 * 24 * 3_600_000
)

// lister adds what the cluster knows to the sizes of a broker's replicas. It is safe to use outside the Watcher's goroutine.
type lister struct {
	view   *pipeline.View
	broker kafka.NodeID
	// requestor is nil if the leaders cannot be queried.
	requestor func(kafka.NodeID) kmsg.Requestor
	// deny suspends the Watcher's requests.
	deny func()
}

func (w *Watcher) listerOf(v *pipeline.View, id kafka.NodeID) lister {
	l := lister{view: v, broker: id, deny: w.deny}
	if !w.isDenied() {
		l.requestor = w.Broker
	}
	return l
}

func (w *Watcher) deny()          { w.deniedUntil.Store(time.Now().Add(deniedInterval).UnixMilli()) }
func (w *Watcher) isDenied() bool { return time.Now().UnixMilli() < w.deniedUntil.Load() }

// list sums up replicas by topic.
func (l lister) list(ctx context.Context, replicas []volume.Partition) *diskforecast.Listing {
	sorting.Func(replicas, func(a, b volume.Partition) int { return strings.Compare(a.Topic, b.Topic) })
	listing := new(diskforecast.Listing)
	copies := make(map[kafka.NodeID][]volume.Partition) // by leader
	for _, r := range replicas {
		if n := len(listing.Topics); n == 0 || listing.Topics[n-1].Name != r.Topic {
			listing.Topics = append(listing.Topics, l.limitsOf(r.Topic))
		}
		t := &listing.Topics[len(listing.Topics)-1]
		t.Replicas++
		t.Bytes += r.Bytes
		t.Files += r.Files
		t.Dirty += r.Dirty
		if leader := l.copiesFrom(r); leader != kafka.NoNode {
			t.IsCopying = true
			copies[leader] = append(copies[leader], r)
		}
	}
	for leader, copying := range copies {
		sizes := l.leaderSizes(ctx, leader, copying)
		for _, r := range copying {
			i, _ := slices.BinarySearchFunc(listing.Topics, r.Topic, func(t diskforecast.Topic, name string) int { return strings.Compare(t.Name, name) })
			size, isKnown := sizes[partition{r.Topic, r.Index}]
			if t := &listing.Topics[i]; isKnown && t.ToCopy != diskforecast.Unknown {
				t.ToCopy += max(0, size-r.Bytes)
			} else {
				t.ToCopy = diskforecast.Unknown
			}
		}
	}
	return listing
}

func (l lister) limitsOf(topic string) diskforecast.Topic {
	configs := l.view.Configs()
	setting := func(name, brokerName string, otherwise int64) int64 {
		text, isSet := configs.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: topic}, name)
		if !isSet {
			text, _ = configs.Broker(l.broker, brokerName)
		}
		if n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64); err == nil && n > 0 {
			return n
		}
		return otherwise
	}
	retention := configs.LocalRetention(topic, l.broker)
	return diskforecast.Topic{
		Name: topic, RetentionMs: retention.Ms, RetentionBytes: retention.Bytes,
		SegmentBytes: setting("segment.bytes", "log.segment.bytes", defaultSegmentBytes),
		SegmentMs:    setting("segment.ms", "log.roll.ms", defaultSegmentMs),
	}
}

// copiesFrom returns the leader of a replica that is catching up, and otherwise kafka.NoNode.
func (l lister) copiesFrom(r volume.Partition) kafka.NodeID {
	var p image.Partition
	topic, exists := l.view.Image.Topics().ByName(r.Topic)
	if !exists || !topic.Partition(r.Index, &p) {
		return kafka.NoNode
	}
	if r.IsFuture || slices.Contains(p.Replicas, l.broker) && !slices.Contains(p.Isr, l.broker) {
		return p.Leader
	}
	return kafka.NoNode
}

type partition struct {
	topic string
	index int32
}

// leaderSizes returns the sizes of some partitions, which are sorted by topic, on their leader. It omits those that are unknown.
func (l lister) leaderSizes(ctx context.Context, leader kafka.NodeID, of []volume.Partition) map[partition]int64 {
	if l.requestor == nil {
		return nil
	}
	var topics []kmsg.DescribeLogDirsRequestTopic
	for _, r := range of {
		if len(topics) == 0 || topics[len(topics)-1].Topic != r.Topic {
			topics = append(topics, kmsg.DescribeLogDirsRequestTopic{Topic: r.Topic})
		}
		last := &topics[len(topics)-1]
		last.Partitions = append(last.Partitions, r.Index)
	}
	dirs, err := describe(ctx, l.requestor(leader), topics)
	if refusal.IsDenied(err) {
		l.deny()
	}
	sizes := make(map[partition]int64)
	for i := range dirs {
		for _, r := range partitionsIn(&dirs[i]) {
			if !r.IsFuture {
				sizes[partition{r.Topic, r.Index}] = r.Bytes
			}
		}
	}
	return sizes
}

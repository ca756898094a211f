package logends

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/protocol/sharerecord"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// shareStateBytes limits one poll of __share_group_state, across all brokers.
	shareStateBytes = 1 << 20
	// maxShareBacklog is the number of unread records at which a partition is skipped to its end.
	maxShareBacklog = 100_000
	// dropsKept is how long dropped records are reported, and how long skipping makes their absence unknown.
	dropsKept = time.Hour
	// archived is the delivery state of a record that is never delivered again, although it was not accepted.
	archived = 4
)

// shareState tails the partitions of __share_group_state that hold the state of the wanted share partitions, to find the
// records that were dropped. The topic holds offsets and delivery counts, and no user data.
type shareState struct {
	topic  kafka.TopicID
	tails  map[int32]*shareTail
	wanted map[shareKey]*drops
	denied denials

	requests  inflight.Set[kafka.NodeID]
	hasFailed map[kafka.NodeID]bool // by leader, whether its last Fetch failed
	patience  time.Duration         // see Shares.Patience

	batches recordbatch.Decoder
	records sharerecord.Decoder
}

// shareKey identifies a share partition, which is one group's state in one partition.
type shareKey struct {
	group     string
	topic     kafka.TopicID
	partition int32
}

// shareTail is the read position in a partition of __share_group_state.
type shareTail struct {
	next      int64 // -1 until the log start offset is known
	caughtUp  bool  // the last poll reached the high watermark
	skippedAt time.Time
}

// drops is the state of a wanted share partition.
type drops struct {
	lag.Dropped
	counted int64 // the highest offset that has been counted, or -1
	home    int32 // the partition of __share_group_state
	epoch   int32 // the state epoch, which changes when the group's offsets are reset
	// next is the offset in home after the last record that was applied. It is positive once a record has confirmed home.
	next kafka.Offset
	// undatedAt is the timestamp of the last snapshot that revealed drops of unknown age, in Unix milliseconds.
	undatedAt int64
}

// poll reads what is new in the log, and sets Dropped in the given offsets where it is known.
func (s *shareState) poll(
	ctx context.Context, topics *image.TopicsImage, broker func(kafka.NodeID) kmsg.Requestor, of map[string]shareOffsets,
) {
	log, exists := topics.ByName(kafka.ShareStateTopic)
	if !exists || log.NumPartitions() == 0 || s.denied.of(kmsg.Fetch, "") != nil {
		return
	}
	if s.topic != log.ID() {
		s.topic, s.tails, s.wanted = log.ID(), make(map[int32]*shareTail), nil
		s.hasFailed = make(map[kafka.NodeID]bool)
	}
	targets := s.want(topics, int32(log.NumPartitions()), of)
	for _, t := range s.tails {
		t.caughtUp = false
	}
	s.requests.Collect(0)
	byLeader := make(map[kafka.NodeID]positions)
	var p image.Partition
	for number, t := range s.tails {
		if log.Partition(number, &p) && p.Leader != kafka.NoNode {
			if byLeader[p.Leader] == nil {
				byLeader[p.Leader] = make(positions)
			}
			byLeader[p.Leader][number] = t.next
		}
	}
	for leader, before := range byLeader {
		maxBytes := int32(shareStateBytes / len(byLeader))
		if s.hasFailed[leader] {
			maxBytes = backpressure.ProbeBytes
		}
		s.requests.Start(leader, func() func() {
			b, from := NewBroker(leader, broker(leader)), maps.Clone(before)
			fetched := s.fetch(ctx, b, log.ID(), from, maxBytes)
			return func() {
				s.hasFailed[leader] = fetched == nil
				if s.topic == log.ID() {
					s.takeAll(fetched, before, from)
				}
			}
		})
	}
	collect(&s.requests, s.patience)
	for o, d := range targets {
		if time.Since(time.UnixMilli(d.Last)) > dropsKept {
			d.Records = 0
		}
		t := s.tails[d.home]
		isRead := d.next > 0 && t.caughtUp && time.Since(t.skippedAt) > dropsKept
		if d.Records > 0 || isRead && time.Since(time.UnixMilli(d.undatedAt)) > dropsKept {
			o.Dropped = new(d.Dropped)
		}
	}
}

// want replaces the set of wanted share partitions, and returns the state of each by its offset.
func (s *shareState) want(topics *image.TopicsImage, homes int32, of map[string]shareOffsets) map[*lag.ShareOffset]*drops {
	targets, wanted, used := make(map[*lag.ShareOffset]*drops), make(map[shareKey]*drops), make(map[int32]bool)
	for key, d := range s.wanted {
		if of[key.group].err != nil { // the coordinator is unavailable for now
			wanted[key], used[d.home] = d, true
		}
	}
	for group, offsets := range of {
		for i := range offsets.list {
			o := &offsets.list[i]
			topic, exists := topics.ByName(o.Topic)
			if !exists {
				continue
			}
			key := shareKey{group, topic.ID(), o.Number}
			d := s.wanted[key]
			if d == nil {
				// See SharePartitionKey.asCoordinatorKey. The partition's earlier records may have been read and ignored.
				d = &drops{home: groups.PartitionFor(fmt.Sprintf("%s:%s:%d", group, key.topic, o.Number), homes)}
				s.tails[d.home] = cmp.Or(s.tails[d.home], new(shareTail))
				d.counted, s.tails[d.home].next = -1, -1
			}
			targets[o], wanted[key], used[d.home] = d, d, true
		}
	}
	s.wanted = wanted
	maps.DeleteFunc(s.tails, func(number int32, _ *shareTail) bool { return !used[number] })
	return targets
}

// positions holds shareTail.next by partition.
type positions map[int32]int64

// fetch reads up to about maxBytes from the given positions, and fills in those that are unknown. It returns nil after a failure.
// It may run concurrently with the other methods.
func (s *shareState) fetch(ctx context.Context, b *Broker, id kafka.TopicID, from positions, maxBytes int32) []kmsg.FetchResponseTopic {
	ctx, cancel := inflight.WithTimeout(ctx, readTimeout)
	defer cancel()
	s.findStarts(ctx, b, from)
	topic := kmsg.FetchRequestTopic{Topic: kafka.ShareStateTopic, TopicID: id}
	for _, number := range slices.Sorted(maps.Keys(from)) {
		if next := from[number]; next >= 0 {
			p := kmsg.NewFetchRequestTopicPartition()
			p.Partition, p.FetchOffset, p.PartitionMaxBytes = number, next, max(1, maxBytes/int32(len(from)))
			topic.Partitions = append(topic.Partitions, p)
		}
	}
	if len(topic.Partitions) == 0 {
		return nil
	}
	req := kmsg.NewPtrFetchRequest()
	req.MaxBytes, req.Topics = maxBytes, []kmsg.FetchRequestTopic{topic}
	resp, err := req.RequestWith(ctx, b.broker)
	if err != nil {
		return nil
	}
	return resp.Topics
}

// takeAll applies a response to the partitions that have not been repositioned since the request, when they were at before.
func (s *shareState) takeAll(fetched []kmsg.FetchResponseTopic, before, from positions) {
	for _, topic := range fetched {
		for i := range topic.Partitions {
			p := &topic.Partitions[i]
			if t := s.tails[p.Partition]; t != nil && t.next == before[p.Partition] {
				t.next = from[p.Partition]
				s.take(t, p)
			}
		}
	}
}

// findStarts sets the unknown positions to the log start offsets.
func (s *shareState) findStarts(ctx context.Context, b *Broker, from positions) {
	var unknown []lag.Partition
	for _, number := range slices.Sorted(maps.Keys(from)) {
		if from[number] < 0 {
			unknown = append(unknown, lag.Partition{Topic: kafka.ShareStateTopic, Number: number})
		}
	}
	starts, _ := b.Starts(ctx, unknown) // on error, the next poll tries again
	for _, p := range unknown {
		if start, ok := starts[p]; ok && start.Err == nil {
			from[p.Number] = start.Offset
		}
	}
	if err := b.denied.of(kmsg.ListOffsets, kafka.ShareStateTopic); err != nil {
		_ = s.denied.add(kmsg.Fetch, "", err) // the error is never shown
	}
}

// take applies one partition of a Fetch response.
func (s *shareState) take(t *shareTail, p *kmsg.FetchResponseTopicPartition) {
	switch p.ErrorCode {
	case 0:
	case kerr.TopicAuthorizationFailed.Code:
		_ = s.denied.add(kmsg.Fetch, "", kerr.TopicAuthorizationFailed) // the error is never shown
		return
	case kerr.OffsetOutOfRange.Code: // the coordinator has pruned unread records, or the log was truncated
		t.next, t.skippedAt = -1, time.Now()
		for _, d := range s.wanted {
			if d.home == p.Partition {
				d.next = min(d.next, 1) // a truncated log reuses offsets
			}
		}
		return
	default:
		return
	}
	for rest := p.RecordBatches; len(rest) > 0; {
		batch, after, err := recordbatch.Split(rest)
		if err != nil { // usually the size limit cut the last batch short
			break
		}
		if !batch.IsControl() && s.replay(&batch) != nil {
			t.skippedAt = time.Now()
		}
		t.next, rest = max(t.next, int64(batch.NextOffset())), after
	}
	if p.HighWatermark-t.next > maxShareBacklog {
		t.next, t.skippedAt = p.HighWatermark, time.Now()
	}
	t.caughtUp = t.next >= p.HighWatermark
}

// replay counts the dropped records that a batch reports.
func (s *shareState) replay(batch *recordbatch.Batch) error {
	if err := s.batches.Start(batch); err != nil {
		return err
	}
	for r := (recordbatch.Record{}); s.batches.Next(&r); {
		key, err := s.records.Key(r.Key)
		if err != nil {
			return err
		}
		var d *drops
		switch k := key.(type) {
		case *sharerecord.ShareSnapshotKey:
			d = s.wanted[shareKey{k.GroupID, k.TopicID, k.Partition}]
		case *sharerecord.ShareUpdateKey:
			d = s.wanted[shareKey{k.GroupID, k.TopicID, k.Partition}]
		}
		if d == nil || r.Offset < d.next { // the log is read again whenever another share partition is wanted
			continue
		}
		if d.next = r.Offset + 1; r.Value == nil { // the state was deleted, and any offset may be delivered again
			d.counted = -1
			continue
		}
		value, _, err := s.records.Value(key.Type(), r.Value)
		if err != nil {
			return err
		}
		switch v := value.(type) {
		case *sharerecord.ShareSnapshotValue:
			d.applySnapshot(v, r.Timestamp)
		case *sharerecord.ShareUpdateValue:
			d.count(v.StateBatches, r.Timestamp)
		}
	}
	return s.batches.Err()
}

// applySnapshot counts the dropped records that a snapshot reveals. The coordinator rewrites an idle partition's snapshot
// every few minutes with a new write timestamp (ShareCoordinatorShard.snapshotColdPartitions), so drops that first appear
// in such a snapshot may be as old as its create timestamp.
func (d *drops) applySnapshot(v *sharerecord.ShareSnapshotValue, at int64) {
	if v.StateEpoch != d.epoch {
		d.epoch, d.counted = v.StateEpoch, -1
	}
	if v.WriteTimestamp-v.CreateTimestamp <= dropsKept.Milliseconds() {
		d.count(v.StateBatches, at)
		return
	}
	for _, b := range v.StateBatches {
		if d.isNewDrop(b) {
			d.counted, d.undatedAt = b.LastOffset, at
		}
	}
}

// isNewDrop reports whether b holds uncounted records that were archived after several deliveries. A record that is
// archived on its first delivery was rejected on purpose, or is a gap in the log. Snapshots repeat earlier updates, so
// only higher offsets count.
func (d *drops) isNewDrop(b sharerecord.StateBatch) bool {
	return b.DeliveryState == archived && b.DeliveryCount >= 2 && b.LastOffset > d.counted && b.FirstOffset <= b.LastOffset
}

// count adds the dropped records in states, which were written at the given time.
func (d *drops) count(states []sharerecord.StateBatch, at int64) {
	for _, b := range states {
		if !d.isNewDrop(b) {
			continue
		}
		if d.Records == 0 || at-d.Last > dropsKept.Milliseconds() {
			d.Records, d.First = 0, at
		}
		d.Records += b.LastOffset - max(b.FirstOffset-1, d.counted)
		d.Last, d.Offset, d.counted, d.Deliveries = at, b.LastOffset, b.LastOffset, b.DeliveryCount
	}
}

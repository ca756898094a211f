package offsetslog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// fetchBytes and partitionBytes limit the size of a response and of each partition in it. The rate limit may lower
	// them, and a single batch may exceed them.
	fetchBytes     = 2 << 20
	partitionBytes = 1 << 20
	// lonePartitionBytes replaces both while only one partition is read, which round trips would otherwise slow down.
	lonePartitionBytes = 8 << 20

	earliest = -2 // ListOffsetsRequest.EARLIEST_TIMESTAMP
)

// list requests the log start offsets of partitions.
func (k *Kafka) list(ctx context.Context, b *broker, partitions []*kafkaPartition) {
	req := kmsg.NewPtrListOffsetsRequest()
	topic := kmsg.NewListOffsetsRequestTopic()
	topic.Topic = kafka.OffsetsTopic
	slices.SortFunc(partitions, func(a, b *kafkaPartition) int { return cmp.Compare(a.id, b.id) })
	for _, p := range partitions {
		rp := kmsg.NewListOffsetsRequestTopicPartition()
		rp.Partition, rp.CurrentLeaderEpoch, rp.Timestamp = p.id, int32(p.leaderEpoch), earliest
		topic.Partitions = append(topic.Partitions, rp)
	}
	req.Topics = append(req.Topics, topic)
	b.markSent()
	k.goRequest(ctx, responseTimeout, func(ctx context.Context) func() error {
		resp, err := req.RequestWith(ctx, backpressure.Broker(k.config.Client, b.id))
		return func() error { return k.listed(b, partitions, resp, err) }
	})
}

func (k *Kafka) listed(b *broker, partitions []*kafkaPartition, resp *kmsg.ListOffsetsResponse, err error) error {
	starts := make(map[int32]*kmsg.ListOffsetsResponseTopicPartition)
	if err == nil {
		for i := range resp.Topics {
			for j := range resp.Topics[i].Partitions {
				rp := &resp.Topics[i].Partitions[j]
				starts[rp.Partition] = rp
			}
		}
	}
	if failed := k.finishRequest(b, resp, err, partitions); failed != nil || err != nil {
		return failed
	}
	for _, p := range partitions {
		if !k.leads(b, p) || !p.startDue {
			continue
		}
		if err := k.startAt(p, b, starts[p.id]); err != nil {
			return err
		}
	}
	if resp.ThrottleMillis == 0 {
		b.notBefore = time.Time{} // start fetching immediately
	}
	return nil
}

func (k *Kafka) startAt(p *kafkaPartition, b *broker, rp *kmsg.ListOffsetsResponseTopicPartition) error {
	switch {
	case rp == nil || rp.ErrorCode == 0 && rp.Offset < 0:
		return k.failPartition(p, b.id, errNoAnswer)
	case rp.ErrorCode != 0:
		return k.failPartition(p, b.id, kerr.ErrorForCode(rp.ErrorCode))
	}
	p.startsAt(kafka.Offset(rp.Offset))
	return nil
}

// fetch sends a Fetch request for the given partitions, or returns the time at which the rate limit will allow the
// request. The due argument is the time of the broker's next non-Fetch request, and caps the long-poll wait.
//
// Partition order matters. Kafka fills a response in request order up to the size limit, and only the first partition
// may exceed that limit (KIP-74). With a fixed order, the last partitions would starve while the first ones are
// loading.
func (k *Kafka) fetch(ctx context.Context, b *broker, ready []*kafkaPartition, due, now time.Time) time.Time {
	if first := k.partitions[k.config.Order.First()]; first != nil && first.isLoading() {
		ready = slices.DeleteFunc(ready, func(p *kafkaPartition) bool { return p != first && p.behind && p.at.Loading })
		due = earlier(due, now.Add(maxWait))
	}
	isLimited := k.budget.free.After(now)
	includesBacklog := !isLimited || now.Sub(b.backlogFetched) >= maxBacklogPause
	if includesBacklog {
		b.backlogFetched = now
	}
	if isLimited {
		// The rate limit is exhausted. Caught-up partitions are still fetched, because they have little to read and
		// users are waiting for their updates.
		n := len(ready)
		ready = slices.DeleteFunc(ready, func(p *kafkaPartition) bool { return p.behind && (p.at.Loading || !includesBacklog) })
		if len(ready) < n {
			due = earlier(due, k.budget.free)
		}
	}
	if len(ready) == 0 {
		return due
	}
	slices.SortFunc(ready, func(a, b *kafkaPartition) int {
		return cmp.Or(compareBool(b.first, a.first), compareBool(a.behind, b.behind), cmp.Compare(a.turn, b.turn),
			cmp.Compare(a.id, b.id))
	})
	wait := max(0, min(maxWait, due.Sub(now)))
	if slices.ContainsFunc(ready, func(p *kafkaPartition) bool { return !p.started }) {
		wait = 0 // report promptly that loading is complete, even with nothing to read
	}
	req := k.fetchRequest(ready, wait)
	if b.failures > 0 {
		req.MaxBytes = backpressure.ProbeBytes
	}
	offsets := make([]kafka.Offset, len(ready))
	for i, p := range ready {
		k.turn++
		p.turn, offsets[i] = k.turn, p.next
	}
	b.markSent()
	k.goRequest(ctx, wait+responseTimeout, func(ctx context.Context) func() error {
		resp, err := req.RequestWith(ctx, backpressure.Broker(k.config.Client, b.id))
		return func() error { return k.fetched(b, ready, offsets, wait, resp, err) }
	})
	return now.Add(time.Hour)
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

func (k *Kafka) fetchRequest(partitions []*kafkaPartition, wait time.Duration) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = int32(wait.Milliseconds()), 1, k.budget.most(fetchBytes)
	topic := kmsg.NewFetchRequestTopic()
	topic.Topic, topic.TopicID = kafka.OffsetsTopic, k.metadata.topic
	topic.Partitions = make([]kmsg.FetchRequestTopicPartition, 0, len(partitions))
	for _, p := range partitions {
		rp := kmsg.NewFetchRequestTopicPartition()
		rp.Partition, rp.CurrentLeaderEpoch = p.id, int32(p.leaderEpoch)
		rp.FetchOffset, rp.LastFetchedEpoch, rp.PartitionMaxBytes = int64(p.next), int32(p.epoch), p.maxBytes
		if _, isAlone := k.config.Order.Only(k.metadata.count); isAlone {
			rp.PartitionMaxBytes = max(p.maxBytes, k.budget.most(lonePartitionBytes))
		}
		topic.Partitions = append(topic.Partitions, rp)
		req.MaxBytes = max(req.MaxBytes, rp.PartitionMaxBytes)
	}
	req.Topics = append(req.Topics, topic)
	return req
}

// fetched handles the response to a Fetch request for the given partitions and offsets. It ignores any partition whose
// leader changed or that was restarted while the request was in flight, because the returned data no longer continues
// from the partition's position.
func (k *Kafka) fetched(
	b *broker, asked []*kafkaPartition, offsets []kafka.Offset, wait time.Duration, resp *kmsg.FetchResponse, err error,
) error {
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err := k.finishRequest(b, resp, err, asked); err != nil {
		return err
	}
	if err != nil || resp.ThrottleMillis > 0 && len(resp.Topics) == 0 {
		return nil // the request failed or was throttled
	}
	found, bytes := make(map[int32]*kmsg.FetchResponseTopicPartition, len(asked)), 0
	for i := range resp.Topics {
		for j := range resp.Topics[i].Partitions {
			rp := &resp.Topics[i].Partitions[j]
			found[rp.Partition] = rp
			bytes += len(rp.RecordBatches)
		}
	}
	k.budget.spend(bytes, time.Now())
	moved, again, groupRecords := false, false, k.groupRecords
	for i, p := range asked {
		if !k.leads(b, p) || p.startDue || p.next != offsets[i] {
			continue // the leader or position changed in the meantime
		}
		err := k.handlePartition(p, b, found[p.id], i == 0)
		if err != nil {
			return err
		}
		if p.next != offsets[i] {
			moved, again = true, again || p.behind
		}
	}
	if b.onlyCommits++; !moved || k.groupRecords != groupRecords {
		b.onlyCommits = 0
	}
	isCaughtUp := true // including the partitions that the rate limit kept out of this request
	for _, p := range k.partitions {
		isCaughtUp = isCaughtUp && !(p.leader == b.id && p.behind)
	}
	if isCaughtUp && bytes < busyBytes && cap(k.records) > partitionBytes/2 {
		k.records = nil // it has grown during a load
	}
	switch {
	case again && resp.ThrottleMillis == 0:
		b.notBefore = time.Time{}
	case !moved:
		// A healthy broker delays an empty response. Avoid a busy loop if this one does not. The wait is shorter than
		// maxWait if loading partitions are due to continue.
		b.notBefore = later(b.notBefore, b.sent.Add(cmp.Or(wait, maxWait)))
	case isCaughtUp && b.onlyCommits >= steadyResponses:
		// Fetch just before the periodic tasks run, so that consumer lag is computed from recent commits.
		b.notBefore = later(b.notBefore, pause.Align(b.sent.Add(commitsInterval)).Add(-pause.Lead))
	case isCaughtUp && bytes >= busyBytes:
		b.notBefore = later(b.notBefore, b.sent.Add(busyInterval))
	}
	return nil
}

// handlePartition handles one partition of a Fetch response. first is true if the partition came first in the request.
func (k *Kafka) handlePartition(p *kafkaPartition, b *broker, rp *kmsg.FetchResponseTopicPartition, first bool) error {
	switch {
	case rp == nil:
		return k.failPartition(p, b.id, errNoAnswer)
	case rp.ErrorCode == kerr.OffsetOutOfRange.Code, rp.DivergingEpoch.Epoch >= 0 || rp.DivergingEpoch.EndOffset >= 0:
		p.startOver(Diverged) // startsAt changes this to LogStartPassed if appropriate
		return k.report(&p.partition)
	case rp.ErrorCode != 0:
		return k.failPartition(p, b.id, kerr.ErrorForCode(rp.ErrorCode))
	case k.wentStale(&p.partition):
		// The log cleaner may have removed tombstones that were never read, in which case the deleted state would be
		// retained permanently.
		p.startOver(AwayTooLong)
		return k.report(&p.partition)
	}
	end := kafka.Offset(rp.HighWatermark)
	p.fetchedAt = b.sent
	if !p.started {
		if err := k.begin(&p.partition, end); err != nil {
			return err
		}
	}
	before := p.next
	err := k.deliverBatches(p, rp.RecordBatches, end)
	if damage := (*recordbatch.Error)(nil); errors.As(err, &damage) {
		return k.failPartition(p, b.id, damage)
	}
	if err != nil {
		return err
	}
	p.behind = p.next < end
	if p.behind && p.next == before && !p.exhausted(len(rp.RecordBatches), first, end) {
		if p.maxBytes <= recordbatch.MaxSize {
			// The retry may wait long for the rate limit. Without the new high watermark, the partition would look idle meanwhile,
			// and its groups stalled.
			p.at.End = end
			return k.report(&p.partition)
		}
		p.maxBytes = k.budget.most(partitionBytes)
		return k.failPartition(p, b.id, errNoBatch)
	}
	p.first, p.maxBytes = false, k.budget.most(partitionBytes)
	return k.settle(&p.partition, end)
}

// deliverBatches passes the record batches in rest that are below the high watermark, end, to the sink. rest comes from
// a Fetch response and may end with a partial batch.
func (k *Kafka) deliverBatches(p *kafkaPartition, rest []byte, end kafka.Offset) error {
	// A sink's per-partition scratch state still points to the last records that it saw. Without the copy, each
	// partition would keep a whole response alive.
	k.records = append(k.records[:0], rest...)
	for rest = k.records; len(rest) > 0; {
		batch, after, err := recordbatch.Split(rest)
		switch {
		case errors.Is(err, recordbatch.ErrPartial):
			return nil
		case err != nil:
			return err
		case batch.NextOffset() > end:
			return nil
		}
		if batch.NextOffset() > p.next {
			if err := k.deliver(&p.partition, &batch); err != nil {
				return err
			}
		}
		rest = after
	}
	return nil
}

// exhausted reports whether a response without usable batches proves that no batches remain below the high watermark,
// end. bytes is the amount of data returned for the partition, and first is true if the partition came first in the
// request.
//
// The response may instead have been filled by other partitions, or have truncated an oversized batch, so exhausted
// first arranges a retry with the partition at the front and with a larger limit. The first partition of a request
// always gets at least one batch. If it gets nothing, compaction has removed the last batches, which can happen once
// their segment has been rolled.
func (p *kafkaPartition) exhausted(bytes int, first bool, end kafka.Offset) bool {
	switch {
	case !p.first || !first:
		p.first = true
		return false
	case bytes > 0:
		p.maxBytes = larger(p.maxBytes)
		return false
	}
	// The record before end has been removed, so its epoch is unknown.
	p.next, p.epoch, p.behind = end, kafka.UnknownEpoch, false
	return true
}

// larger returns the next fetch size to try, in bytes. Once maxBytes has reached recordbatch.MaxSize, it returns a
// value above that limit.
func larger(maxBytes int32) int32 {
	if maxBytes < recordbatch.MaxSize {
		return min(8*maxBytes, recordbatch.MaxSize)
	}
	return recordbatch.MaxSize + 1
}

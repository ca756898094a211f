package logends

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
)

// The find methods in this file add details to search results, which are in the same order as the lookups. Each method
// returns its cost in requests. Details that the broker does not report are omitted.

// maxMarkers is the maximum number of trailing offsets that may all be transaction markers. There is one marker for
// each producer whose transaction ended after the last message.
const maxMarkers = 16

// producersKept is how long a broker is assumed to remember an idle producer. producer.id.expiration.ms defaults to a
// day, but operators lower it to save memory.
const producersKept = time.Hour

const (
	// maxTransaction is the default of transaction.max.timeout.ms.
	maxTransaction = 15 * time.Minute
	// spreadSteps is the number of later writes, each maxTransaction apart, after which a backlog counts as messages.
	spreadSteps = 5
)

func index(lookups []lag.Lookup, topic string, partition int32) int {
	return slices.IndexFunc(lookups, func(l lag.Lookup) bool { return l.Topic == topic && l.Number == partition })
}

// byTopic returns the partitions of the lookups for which chosen returns true, grouped by topic.
func byTopic(lookups []lag.Lookup, chosen func(i int) bool) map[string][]int32 {
	topics := make(map[string][]int32)
	for i := range lookups {
		if l := &lookups[i]; chosen(i) {
			topics[l.Topic] = append(topics[l.Topic], l.Number)
		}
	}
	return topics
}

// findOpen sets the note lag.OpenTransaction on the lookup results for stalled consumers that are at the last stable
// offset, or at the transaction marker just before it. It returns the number of requests sent.
func (b *Broker) findOpen(ctx context.Context, lookups []lag.Lookup, found []lag.Found) (cost int) {
	req := newListOffsets(readCommitted)
	for i := range lookups {
		if lookups[i].Stuck {
			addTo(req, lookups[i].Partition, latest)
			found[i].Unfinished = true
		}
	}
	_ = b.list(ctx, req, func(p lag.Partition, stable Offset, _ int64) { // on error, the results stay unfinished
		if i := index(lookups, p.Topic, p.Number); i >= 0 && stable.Err == nil {
			found[i].Unfinished = false
			if gap := stable.Offset - lookups[i].Offset; stable.Offset < lookups[i].End && (gap == 0 || gap == 1) {
				found[i].Note = lag.OpenTransaction
			}
		}
	})
	return min(1, len(req.Topics))
}

// findMarkers detects the partitions in which a stalled consumer has, or may have, no message left to read, and updates
// their results in found. It returns the cost in requests. ListOffsets does not distinguish markers and aborted
// records from messages, and Fetch would return user data that kraftside must not read, so findMarkers uses
// DescribeProducers. That reports when each producer ended its last transaction, but not whether it was aborted.
func (b *Broker) findMarkers(ctx context.Context, lookups []lag.Lookup, found []lag.Found) (cost int) {
	unexplained := func(i int) bool { return lookups[i].Stuck && found[i].Note == "" && !found[i].Unfinished }
	producers, cost := b.producers(ctx, byTopic(lookups, unexplained))
	for i, l := range lookups {
		list, described := producers[l.Partition]
		switch left := l.End - l.Offset; {
		case !unexplained(i):
		case left <= min(maxMarkers, markers(list, &found[i])):
			found[i] = lag.Found{Partition: l.Partition, Offset: l.End}
		case described && provesMessage(list, &found[i], left):
		case left == 1:
			found[i].Note = lag.MayBeMarker
		default:
			found[i].Note = lag.MayBeAborted
		}
	}
	return cost
}

// provesMessage reports whether a partition's producers show that its last left offsets hold a message, given that they
// are not all markers. f is the lookup result for the first of those offsets.
func provesMessage(producers []producer, f *lag.Found, left int64) bool {
	if len(producers) == 0 { // the producer is not idempotent, or it has expired
		return time.Since(time.UnixMilli(f.Earliest)) < producersKept
	}
	// An aborted transaction takes at least two offsets. Only a marker sets a producer's coordinator epoch.
	// A producer that has begun its next transaction is not counted as a marker, although it may have written one here.
	wroteMarker := func(p producer) bool { return p.CoordinatorEpoch >= 0 }
	movedOn := func(p producer) bool { return wroteMarker(p) && p.CurrentTxnStartOffset >= 0 }
	return left == 1 && f.Earliest > 0 && !slices.ContainsFunc(producers, movedOn) ||
		!slices.ContainsFunc(producers, wroteMarker)
}

// findSpread clears the note lag.MayBeAborted from the results whose backlog was written over too long a time to be a
// few aborted transactions. It returns the number of requests sent. Each request steps at least maxTransaction ahead.
func (b *Broker) findSpread(ctx context.Context, lookups []lag.Lookup, found []lag.Found) (cost int) {
	reached := make([]int64, len(lookups)) // timestamp of the last step, or 0 once the backlog has ended
	for i := range found {
		if found[i].Note == lag.MayBeAborted {
			reached[i] = found[i].Latest
		}
	}
	for range spreadSteps {
		req := newListOffsets(readUncommitted)
		for i, at := range reached {
			if reached[i] = 0; at > 0 && at < unbounded/2 {
				addTo(req, lookups[i].Partition, at+maxTransaction.Milliseconds())
			}
		}
		cost += min(1, len(req.Topics))
		_ = b.list(ctx, req, func(p lag.Partition, o Offset, timestamp int64) { // on error, the notes remain
			if i := index(lookups, p.Topic, p.Number); i >= 0 && o.Err == nil && o.Offset > lookups[i].Offset {
				reached[i] = timestamp
			}
		})
	}
	for i, at := range reached {
		if at > 0 {
			found[i].Note = ""
		}
	}
	return cost
}

// markers counts the producers whose last record is a transaction marker that is no older than the record in lookup
// result f.
func markers(producers []producer, f *lag.Found) (n int64) {
	for _, p := range producers {
		if p.CoordinatorEpoch >= 0 && p.CurrentTxnStartOffset < 0 && f.Earliest > 0 && p.LastTimestamp >= f.Earliest {
			n++
		}
	}
	return n
}

// findSizes fills in the partition log sizes that the lookups request, and returns the cost in requests.
func (b *Broker) findSizes(ctx context.Context, lookups []lag.Lookup, found []lag.Found) (cost int) {
	sizes, cost, _ := b.sizes(ctx, byTopic(lookups, func(i int) bool { return lookups[i].Size })) // a lookup can do without
	for i := range lookups {
		if size, isReported := sizes[lookups[i].Partition]; isReported {
			found[i].Bytes = size
		}
	}
	return cost + b.findLocalStarts(ctx, lookups, found)
}

// findLocalStarts fills in where the local segments of tiered partitions begin, and returns the number of requests sent.
func (b *Broker) findLocalStarts(ctx context.Context, lookups []lag.Lookup, found []lag.Found) (cost int) {
	req := newListOffsets(readUncommitted)
	for i := range lookups {
		if lookups[i].Tiered && found[i].Bytes > 0 {
			addTo(req, lookups[i].Partition, earliestLocal)
		}
	}
	_ = b.list(ctx, req, func(p lag.Partition, o Offset, _ int64) { // on error, the offsets stay unknown
		if i := index(lookups, p.Topic, p.Number); i >= 0 && o.Err == nil && o.Offset >= 0 {
			found[i].LocalStart = &o.Offset
		}
	})
	return min(1, len(req.Topics))
}

// Sizes implements Reader with one request. It needs DESCRIBE on the cluster.
func (b *Broker) Sizes(ctx context.Context, partitions []lag.Partition) (map[lag.Partition]int64, error) {
	topics := make(map[string][]int32)
	for _, p := range partitions {
		topics[p.Topic] = append(topics[p.Topic], p.Number)
	}
	sizes, _, err := b.sizes(ctx, topics)
	return sizes, err
}

var (
	errNoSizes     = errors.New("a leader did not respond to DescribeLogDirs")
	errSizesDenied = errors.New("the principal lacks DESCRIBE on the cluster")
)

// sizes returns the log sizes of some partitions, and the cost in requests.
func (b *Broker) sizes(ctx context.Context, topics map[string][]int32) (_ map[lag.Partition]int64, cost int, err error) {
	req := kmsg.NewPtrDescribeLogDirsRequest()
	for topic, partitions := range topics {
		req.Topics = append(req.Topics, kmsg.DescribeLogDirsRequestTopic{Topic: topic, Partitions: partitions})
	}
	switch err := b.denied.of(kmsg.DescribeLogDirs, ""); {
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		return nil, 0, errSizesDenied
	case err != nil || len(req.Topics) == 0:
		return nil, 0, err
	}
	resp, load := askFor[*kmsg.DescribeLogDirsResponse](ctx, b, req)
	if load.isLate {
		b.denied.addFor(lateDetailPause, kmsg.DescribeLogDirs, "", errTooCostly)
	}
	if resp == nil {
		return nil, load.cost(), errNoSizes
	}
	if resp.ErrorCode == kerr.ClusterAuthorizationFailed.Code {
		_ = b.denied.add(kmsg.DescribeLogDirs, "", kerr.ClusterAuthorizationFailed) // errSizesDenied is shown instead
		return nil, load.cost(), errSizesDenied
	}
	sizes := make(map[lag.Partition]int64)
	for _, dir := range resp.Dirs {
		for _, t := range dir.Topics {
			for _, p := range t.Partitions {
				if !p.IsFuture {
					sizes[lag.Partition{Topic: t.Topic, Number: p.Partition}] = p.Size
				}
			}
		}
	}
	return sizes, load.cost(), nil
}

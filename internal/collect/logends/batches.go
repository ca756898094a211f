package logends

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// headerAt returns the header of the first batch that ends at or after an offset, or nil if it cannot be read. It
// first passes the batch to inspect, which may read its bytes.
type headerAt func(offset int64, inspect inspector) *recordbatch.Header

type inspector func(*recordbatch.Header, io.ReaderAt)

// maxVerified is the size of the largest batch whose checksum is verified, in bytes: about twice the default max.message.bytes.
const maxVerified = 2 << 20

// maxSkipped is the number of transaction markers that may lie between a stalled offset and the batches next to it.
const maxSkipped = 2

// batchesAt describes the first batch of messages from an offset on, and the batch before it. It returns nil if there is none.
func batchesAt(offset int64, read headerAt) *lag.Batches {
	found := new(lag.Batches)
	// A broker sends a batch from its disk without verifying it, so only the consumer notices corruption.
	verify := func(h *recordbatch.Header, batch io.ReaderAt) {
		if !h.IsControl() && h.Size <= maxVerified {
			err := h.Verify(batch)
			found.Intact, found.Corrupt = err == nil, errors.Is(err, recordbatch.ErrCorrupt)
		}
	}
	next := read(offset, verify)
	for i := 0; next != nil && next.IsControl() && i < maxSkipped; i++ {
		next = read(int64(next.NextOffset()), verify)
	}
	if next == nil || next.IsControl() {
		return nil
	}
	found.Next = describeBatch(next)
	before := min(offset, int64(next.BaseOffset))
	for i := 0; before > 0 && i <= maxSkipped; i++ {
		h := read(before-1, func(*recordbatch.Header, io.ReaderAt) {})
		if h == nil || int64(h.BaseOffset) >= before { // retention or compaction has removed it
			break
		}
		if before = int64(h.BaseOffset); !h.IsControl() {
			found.Previous = new(describeBatch(h))
			break
		}
	}
	return found
}

func describeBatch(h *recordbatch.Header) lag.Batch {
	return lag.Batch{
		Offset: int64(h.BaseOffset), Records: h.Count, Bytes: int32(h.Size), Codec: h.Compression().String(),
		ProducerID: h.ProducerID, Transactional: h.IsTransactional(),
	}
}

// headersIn reads batch headers from a partition's segments.
func headersIn(files *logdir.Listing) headerAt {
	return func(offset int64, inspect inspector) (found *recordbatch.Header) {
		_ = files.Batches(kafka.Offset(offset), func(h *recordbatch.Header, batch io.ReaderAt) bool { // on error, the result is nil
			inspect(h, batch)
			found = new(*h)
			return false
		})
		return found
	}
}

const (
	// maxInspected is the number of lookups per question for which batches are fetched.
	maxInspected = 4
	// fetchCost is the least that one Fetch counts as for rate limiting, because the broker may have to read its disk.
	fetchCost = 5
)

// WithBatchHeaders makes b fetch the record batches at stalled offsets, which needs READ on the topic, and returns b. Kafka
// cannot return a header alone, so the records arrive too. They are neither decoded nor kept.
func (b *Broker) WithBatchHeaders() *Broker {
	b.fetchesBatches = true
	return b
}

// limitInspections omits the lookups that would fetch too many batches. The caller repeats them in its next question.
func (b *Broker) limitInspections(lookups []lag.Lookup) (kept []lag.Lookup) {
	inspected := 0
	for _, l := range lookups {
		if b.fetchesBatches && l.Batches {
			if inspected++; inspected > maxInspected {
				continue
			}
		}
		kept = append(kept, l)
	}
	return kept
}

// findBatches fills in the batches that the lookups request, and returns the cost in requests.
func (b *Broker) findBatches(ctx context.Context, lookups []lag.Lookup, found []lag.Found) (cost int) {
	for i, l := range lookups {
		if b.fetchesBatches && l.Batches && found[i].Offset < l.End && b.denied.of(kmsg.Fetch, l.Topic) == nil {
			found[i].Batches = batchesAt(found[i].Offset, func(offset int64, inspect inspector) *recordbatch.Header {
				header, load := b.fetchHeader(ctx, l.Partition, offset, inspect)
				cost += max(fetchCost, load.cost())
				return header
			})
		}
	}
	return cost
}

// FetchByName limits a Fetch request to the versions that identify topics by name.
type FetchByName struct{ *kmsg.FetchRequest }

// MaxVersion implements kmsg.Request.
func (FetchByName) MaxVersion() int16 { return 12 }

// NewFetch returns a request for up to maxBytes of one partition, from an offset on.
func NewFetch(p lag.Partition, offset int64, maxBytes int32) FetchByName {
	req, partition := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	partition.Partition, partition.FetchOffset, partition.PartitionMaxBytes = p.Number, offset, maxBytes
	req.MaxBytes = maxBytes
	req.Topics = []kmsg.FetchRequestTopic{{Topic: p.Topic, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	return FetchByName{req}
}

// fetchHeader requests a single byte, to which a broker responds with exactly one batch (KIP-74).
func (b *Broker) fetchHeader(ctx context.Context, p lag.Partition, offset int64, inspect inspector) (*recordbatch.Header, load) {
	resp, load := askFor[*kmsg.FetchResponse](ctx, b, NewFetch(p, offset, 1))
	if resp == nil && load.isLate {
		b.denied.addFor(lateDetailPause, kmsg.Fetch, p.Topic, errTooCostly)
	}
	if resp == nil || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, load
	}
	fetched := &resp.Topics[0].Partitions[0]
	if fetched.ErrorCode == kerr.TopicAuthorizationFailed.Code {
		_ = b.denied.add(kmsg.Fetch, p.Topic, kerr.TopicAuthorizationFailed) // the error is never shown
	}
	if len(fetched.RecordBatches) < recordbatch.HeaderSize {
		return nil, load
	}
	h, err := recordbatch.ParseHeader((*[recordbatch.HeaderSize]byte)(fetched.RecordBatches))
	if err != nil {
		return nil, load
	}
	inspect(&h, bytes.NewReader(fetched.RecordBatches))
	return &h, load
}

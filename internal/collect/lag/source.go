package lag

import (
	"cmp"
	"context"
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// Source answers a Question about the partitions that a broker leads, by reading the broker's disks, querying the
// broker, or querying the broker's sidecar. It is called concurrently. Sidecars exchange Question and Answer as JSON.
type Source func(ctx context.Context, leader kafka.NodeID, q *Question) (*Answer, error)

// Partition is a partition of a topic.
type Partition struct {
	// Topic is the topic name.
	Topic string `json:"topic"`
	// Number is the partition number.
	Number int32 `json:"partition"`
}

// Compare orders partitions by topic and number.
func (p Partition) Compare(o Partition) int {
	return cmp.Or(cmp.Compare(p.Topic, o.Topic), cmp.Compare(p.Number, o.Number))
}

// MaxLookups is the maximum number of lookups in a Question.
const MaxLookups = 64

// Question is a request for the end offsets and timestamps of partitions that one broker leads.
type Question struct {
	// Ends lists the partitions whose start and end offsets are requested.
	Ends []Partition `json:"ends,omitempty"`
	// Lookups lists the messages to look up. They must name distinct partitions, because ListOffsets accepts each
	// partition only once.
	Lookups []Lookup `json:"lookups,omitempty"`
}

// Without returns a copy of q that excludes the partitions for which omit returns true.
func (q *Question) Without(omit func(Partition) bool) *Question {
	return &Question{
		Ends:    slices.DeleteFunc(slices.Clone(q.Ends), omit),
		Lookups: slices.DeleteFunc(slices.Clone(q.Lookups), func(l Lookup) bool { return omit(l.Partition) }),
	}
}

// Answer is the response to a Question. It may be partial, in which case the rest is requested again later.
type Answer struct {
	// Ends holds the start and end offsets of the requested partitions.
	Ends []End `json:"ends,omitempty"`
	// Found holds the results of the lookups.
	Found []Found `json:"found,omitempty"`
}

// End holds the start and end offsets of a partition's log.
type End struct {
	Partition
	// Start is the log start offset, or -1 if it is unknown.
	Start int64 `json:"start"`
	// End is the high watermark.
	End int64 `json:"end"`
	// Age is how long ago the high watermark was sampled, in milliseconds. It is not a timestamp because sidecar clocks
	// differ.
	Age int64 `json:"ageMs"`
	// Problem, if set, explains why the other fields are unknown.
	Problem string `json:"problem,omitempty"`
}

// Lookup requests the timestamp of the first message in the offset range [Offset, End).
type Lookup struct {
	Partition
	// Offset is the start of the offset range, inclusive.
	Offset int64 `json:"offset"`
	// End is the end of the offset range, exclusive.
	End int64 `json:"end"`
	// Guess is the timestamp at which the search starts.
	Guess int64 `json:"guess"`
	// Stuck requests a check for transactions that hold a consumer at [Lookup.Offset].
	Stuck bool `json:"stuck,omitempty"`
	// Batches requests the headers of the record batches at [Lookup.Offset].
	Batches bool `json:"batches,omitempty"`
	// Size requests the size of the log.
	Size bool `json:"size,omitempty"`
	// Tiered is set with Size if a part of the log may be in tiered storage. It requests [Found.LocalStart].
	Tiered bool `json:"tiered,omitempty"`
	// LogEnd requests [Found.LogEnd] instead of a message.
	LogEnd bool `json:"logEnd,omitempty"`
}

// Found is the result of a Lookup.
type Found struct {
	Partition
	// Offset is the offset of the message. It exceeds the requested offset if transaction markers, aborted records or a
	// compaction gap come first. It is [Lookup.End] if there is no message.
	Offset int64 `json:"offset"`
	// Earliest is the lower bound of the message's timestamp in Unix milliseconds, or 0 if it is unknown.
	Earliest int64 `json:"earliest"`
	// Latest is the upper bound of the message's timestamp in Unix milliseconds, or 0 if it is unknown.
	Latest int64 `json:"latest"`
	// Note is set if the offset range may hold only transaction markers and aborted records, or if an open transaction
	// holds the consumer.
	Note Note `json:"note,omitempty"`
	// Bytes is the size of the log's local segments, if it was requested.
	Bytes int64 `json:"bytes,omitempty"`
	// LocalStart is the first offset in those segments. It is nil if it is unknown or was not requested.
	LocalStart *int64 `json:"localStart,omitempty"`
	// LogEnd is the leader's log end offset, which also counts the records that its followers lack. It is nil if it is unknown or
	// was not requested.
	LogEnd *int64 `json:"logEnd,omitempty"`
	// Unfinished reports that the lookup ran out of time and is worth retrying.
	Unfinished bool `json:"unfinished,omitempty"`
	// Transaction is the oldest open transaction in the partition, if one holds the consumer and its ID is known.
	Transaction *Transaction `json:"transaction,omitempty"`
	// Batches describes the batch that holds the message, if that was requested and the source may read it.
	Batches *Batches `json:"batches,omitempty"`
}

// Batches describes the record batches at the offset where a consumer has stalled.
type Batches struct {
	// Next is the batch that holds the first uncommitted message.
	Next Batch `json:"next"`
	// Previous is the last batch of messages before Next, or nil if it is unknown.
	Previous *Batch `json:"previous,omitempty"`
	// Intact is set if the next batch was verified and matches its checksum.
	Intact bool `json:"intact,omitempty"`
	// Corrupt is set if the next batch was verified and does not match its checksum.
	Corrupt bool `json:"corrupt,omitempty"`
}

// Batch holds facts from the header of a record batch. It never holds a key or a value.
type Batch struct {
	// Offset is the base offset.
	Offset int64 `json:"offset"`
	// Records is the number of records.
	Records int32 `json:"records"`
	// Bytes is the size of the batch as it is stored and fetched.
	Bytes int32 `json:"bytes"`
	// Codec is "none", "gzip", "snappy", "lz4" or "zstd".
	Codec string `json:"codec"`
	// ProducerID is -1 unless the producer is idempotent or transactional.
	ProducerID int64 `json:"producerId"`
	// Transactional is true if the batch is part of a transaction.
	Transactional bool `json:"transactional,omitempty"`
}

// Transaction is an open transaction, as its coordinator reports it.
type Transaction struct {
	// ID is the producer's transactional.id.
	ID string `json:"id"`
	// StartedAt is when the transaction began, in Unix milliseconds.
	StartedAt int64 `json:"startedAt"`
	// TimeoutMs is the time after which the coordinator aborts the transaction, in milliseconds.
	TimeoutMs int32 `json:"timeoutMs"`
	// Ending is "PrepareCommit" or "PrepareAbort" if the coordinator has decided the outcome, but has not written all markers. It is
	// empty while the transaction is ongoing.
	Ending string `json:"ending,omitempty"`
}

// ShareOffset is a share group's progress in one partition (KIP-1226).
type ShareOffset struct {
	Partition
	At int64 // when the coordinator was queried
	// Start is the start offset; all earlier records have been processed. The most recently acknowledged records may be
	// at or after Start, because Kafka persists a new start offset only with the next acknowledgement. Start is -1
	// if it is unknown.
	Start int64
	// Lag is the number of unprocessed records from Start onward, or -1 before Kafka 4.2.
	Lag int64
	// Problem, if set, is the coordinator's error for this partition. Start is then -1.
	Problem string
	// Dropped is nil if the share coordinator's log has not been read.
	Dropped *Dropped
}

// Dropped describes the records of a partition that a share group archived after delivering them more than once. Kafka
// archives a record that reaches the delivery limit, or that a consumer rejects.
type Dropped struct {
	// Records is a lower bound on their number since First. It is 0 if there were none in the last hour.
	Records int64
	// First and Last are when the first and the last of them were archived.
	First, Last int64
	// Offset and Deliveries are the offset and the delivery count of the last record.
	Offset     int64
	Deliveries int16
}

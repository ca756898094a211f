package lagtest

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Log is the in-memory log of a simulated single-partition topic.
type Log struct {
	// Rate is the producer's rate in messages per second. Clock is how far the producer's clock is ahead.
	Rate  float64
	Clock time.Duration
	// Start is the log start offset.
	Start int64
	// LocalStart is the first offset that is on the broker's disk, if earlier messages are only in tiered storage.
	LocalStart int64
	// Unreplicated is the number of offsets by which the log end offset exceeds the high watermark.
	Unreplicated int64
	// Denied lists the APIs that fail authorization for this topic.
	Denied []kmsg.Key
	// Stateless means that the broker has no producer state, because the producer is not idempotent or has expired.
	Stateless bool

	onTransaction func() // may be nil

	records []entry
	open    int64   // first offset of the open transaction, or -1
	due     float64 // fraction of a message carried over to the next tick
}

type entry struct {
	written   time.Time
	timestamp int64
	marker    bool
}

// MessageBytes is the size of each simulated message, in bytes.
const MessageBytes = 100

// End returns the high watermark.
func (l *Log) End() int64 { return int64(len(l.records)) }

// Age returns the true age of the message at offset.
func (l *Log) Age(offset int64) time.Duration { return time.Since(l.records[offset].written) }

// Write appends messages at the current time.
func (l *Log) Write(messages int) {
	for range messages {
		l.records = append(l.records, entry{written: time.Now(), timestamp: time.Now().Add(l.Clock).UnixMilli()})
	}
}

// Begin begins a transaction.
func (l *Log) Begin() {
	if l.open = l.End(); l.onTransaction != nil {
		l.onTransaction()
	}
}

// Commit ends the transaction by appending a marker. It also stands for an abort, which looks the same in the responses
// that Broker serves.
func (l *Log) Commit() {
	l.Begin()
	l.records, l.open = append(l.records, entry{time.Now(), time.Now().UnixMilli(), true}), -1
}

// Cut truncates the log at the given end offset, as an unclean leader election does.
func (l *Log) Cut(end int64) { l.records = l.records[:end] }

// Broker serves the requests that package logends sends, from in-memory logs.
type Broker struct {
	Logs     map[string]*Log
	Away     bool
	Busy     bool // serves start and end offsets, but timestamp searches time out
	Requests int  // number of requests received
}

var errAway = errors.New("connection refused")

// Request implements kmsg.Requestor.
func (b *Broker) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if b.Requests++; b.Away {
		return nil, errAway
	}
	switch req := req.(type) {
	case *kmsg.ListOffsetsRequest:
		if b.Busy && req.Topics[0].Partitions[0].Timestamp >= 0 {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		resp := kmsg.NewPtrListOffsetsResponse()
		for _, t := range req.Topics {
			p := b.Logs[t.Topic].list(t.Partitions[0].Timestamp, req.IsolationLevel == 1)
			if req.ReplicaID == -2 {
				p.Offset += b.Logs[t.Topic].Unreplicated
			}
			resp.Topics = append(resp.Topics, kmsg.ListOffsetsResponseTopic{
				Topic: t.Topic, Partitions: []kmsg.ListOffsetsResponseTopicPartition{p},
			})
		}
		return resp, nil
	case *kmsg.DescribeProducersRequest:
		resp := kmsg.NewPtrDescribeProducersResponse()
		for _, t := range req.Topics {
			p := b.Logs[t.Topic].producers()
			resp.Topics = append(resp.Topics, kmsg.DescribeProducersResponseTopic{
				Topic: t.Topic, Partitions: []kmsg.DescribeProducersResponseTopicPartition{p},
			})
		}
		return resp, nil
	case *kmsg.DescribeLogDirsRequest:
		var dir kmsg.DescribeLogDirsResponseDir
		for _, t := range req.Topics {
			l := b.Logs[t.Topic]
			sizes := []kmsg.DescribeLogDirsResponseDirTopicPartition{{Size: (l.End() - max(l.Start, l.LocalStart)) * MessageBytes}}
			dir.Topics = append(dir.Topics, kmsg.DescribeLogDirsResponseDirTopic{Topic: t.Topic, Partitions: sizes})
		}
		return &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{dir}}, nil
	}
	return nil, kerr.UnsupportedVersion
}

func (l *Log) list(timestamp int64, committed bool) (p kmsg.ListOffsetsResponseTopicPartition) {
	p.Offset, p.Timestamp = -1, -1
	switch {
	case slices.Contains(l.Denied, kmsg.ListOffsets):
		p.ErrorCode = kerr.TopicAuthorizationFailed.Code
	case timestamp == -1 && committed && l.open >= 0:
		p.Offset = l.open
	case timestamp == -1:
		p.Offset = l.End()
	case timestamp == -2:
		p.Offset = l.Start
	case timestamp == -4:
		p.Offset = max(l.Start, l.LocalStart)
	default:
		kept := l.records[l.Start:]
		if i := slices.IndexFunc(kept, func(e entry) bool { return e.timestamp >= timestamp }); i >= 0 {
			p.Offset, p.Timestamp = l.Start+int64(i), kept[i].timestamp
		}
	}
	return p
}

func (l *Log) producers() (p kmsg.DescribeProducersResponseTopicPartition) {
	if slices.Contains(l.Denied, kmsg.DescribeProducers) {
		p.ErrorCode = kerr.TopicAuthorizationFailed.Code
		return p
	}
	if l.Stateless {
		return p
	}
	last := l.records[len(l.records)-1]
	p.ActiveProducers = []kmsg.DescribeProducersResponseTopicPartitionActiveProducer{
		{LastTimestamp: last.timestamp, CoordinatorEpoch: -1, CurrentTxnStartOffset: l.open},
	}
	if slices.ContainsFunc(l.records, func(e entry) bool { return e.marker }) {
		p.ActiveProducers[0].CoordinatorEpoch = 0
	}
	return p
}

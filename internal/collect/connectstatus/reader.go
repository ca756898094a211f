// Package connectstatus reads a Kafka Connect status topic into connect.Statuses.
package connectstatus

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/connect"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// maxBytes limits the response to one request. A broker exceeds it only to return a single batch.
	maxBytes = 1 << 20
	// maxPartitions is far above Kafka Connect's default of 5.
	maxPartitions = 200
	timeout       = 5 * time.Second
	// askAfterDenial is the time until a denied topic is requested again, because the broker logs each denial.
	askAfterDenial = 5 * time.Minute
)

var errDenied = errors.New("kraftside needs READ on it")

// Reader follows one topic. It is not safe for concurrent use.
type Reader struct {
	Topic  string
	Broker func(kafka.NodeID) kmsg.Requestor

	into      *connect.Statuses
	id        kafka.TopicID
	next      map[int32]int64
	rejected  error                 // why the topic is never read again
	hasFailed map[kafka.NodeID]bool // by leader, whether its last Fetch failed
	deniedAt  time.Time
	decoder   recordbatch.Decoder
}

// Round sends one Fetch request to each leader of the topic, and reports whether records are left. It records an error in into,
// and also returns it.
func (r *Reader) Round(ctx context.Context, topics *image.TopicsImage, into *connect.Statuses) (hasMore bool, err error) {
	if into != r.into { // the pipeline has been rebuilt
		r.into, r.next = into, nil
	}
	began := time.Now()
	if hasMore, err = r.read(ctx, topics); err != nil {
		r.into.Fail(r.Topic, err)
	} else if !hasMore {
		r.into.CaughtUp(r.Topic, began.UnixMilli())
	}
	return hasMore && err == nil, err
}

func (r *Reader) read(ctx context.Context, topics *image.TopicsImage) (hasMore bool, err error) {
	topic, exists := topics.ByName(r.Topic)
	switch {
	case !exists:
		return false, errors.New("it does not exist, or kraftside may not describe it")
	case r.next == nil || topic.ID() != r.id:
		r.id, r.next, r.rejected = topic.ID(), make(map[int32]int64), nil
		r.hasFailed = make(map[kafka.NodeID]bool)
		r.into.Reset(r.Topic)
	case r.rejected != nil:
		return false, r.rejected
	case time.Since(r.deniedAt) < askAfterDenial:
		return false, errDenied
	}
	byLeader := make(map[kafka.NodeID][]kmsg.FetchRequestTopicPartition)
	var p image.Partition
	for number := int32(0); topic.Partition(number, &p); number++ {
		if number == maxPartitions {
			return false, fmt.Errorf("it has more than %d partitions", maxPartitions)
		}
		if p.Leader == kafka.NoNode {
			return false, fmt.Errorf("its partition %d has no leader", number)
		}
		one := kmsg.NewFetchRequestTopicPartition()
		one.Partition, one.FetchOffset, one.PartitionMaxBytes = number, r.next[number], maxBytes
		byLeader[p.Leader] = append(byLeader[p.Leader], one)
	}
	for leader, partitions := range byLeader {
		more, err := r.fetch(ctx, leader, partitions)
		if hasMore = hasMore || more; err != nil {
			return false, err
		}
	}
	return hasMore, nil
}

// fetchByName limits a Fetch request to the versions that identify topics by name, because polled metadata may lack their IDs.
type fetchByName struct{ *kmsg.FetchRequest }

func (fetchByName) MaxVersion() int16 { return 12 }

func (r *Reader) fetch(ctx context.Context, leader kafka.NodeID, partitions []kmsg.FetchRequestTopicPartition) (hasMore bool, err error) {
	ctx, cancel := inflight.WithTimeout(ctx, timeout)
	defer cancel()
	req := kmsg.NewPtrFetchRequest()
	req.MaxBytes, req.Topics = maxBytes, []kmsg.FetchRequestTopic{{Topic: r.Topic, Partitions: partitions}}
	if r.hasFailed[leader] {
		req.MaxBytes = backpressure.ProbeBytes
	}
	broker := r.Broker(leader)
	raw, err := broker.Request(ctx, fetchByName{req})
	r.hasFailed[leader] = err != nil
	if err != nil {
		return false, err
	}
	resp, isFetch := raw.(*kmsg.FetchResponse)
	if !isFetch || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != len(partitions) {
		return false, errors.New("the broker did not return it") // a throttled response is empty
	}
	for i := range resp.Topics[0].Partitions {
		p := &resp.Topics[0].Partitions[i]
		switch p.ErrorCode {
		case 0:
			err = r.apply(p)
		case kerr.OffsetOutOfRange.Code:
			err, hasMore = r.rewind(ctx, broker, p.Partition), true
		case kerr.TopicAuthorizationFailed.Code:
			err, r.deniedAt = errDenied, time.Now()
		default:
			err = refusal.ForCode(p.ErrorCode)
		}
		if hasMore = hasMore || r.next[p.Partition] < p.HighWatermark; err != nil {
			return false, err
		}
	}
	return hasMore, nil
}

// apply passes the complete batches in a response to r.into.
func (r *Reader) apply(p *kmsg.FetchResponseTopicPartition) error {
	var record recordbatch.Record
	for b, rest, err := recordbatch.Split(p.RecordBatches); err == nil; b, rest, err = recordbatch.Split(rest) {
		if err := r.decoder.Start(&b); err != nil {
			return err
		}
		for !b.IsControl() && r.decoder.Next(&record) {
			if r.rejected = r.into.Apply(r.Topic, record.Key, record.Value, record.Timestamp); r.rejected != nil {
				r.into.Reset(r.Topic)
				return r.rejected
			}
		}
		r.next[p.Partition] = int64(b.NextOffset())
	}
	return nil
}

// rewind continues a partition at its log start offset.
func (r *Reader) rewind(ctx context.Context, broker kmsg.Requestor, partition int32) error {
	const earliest = -2
	req, p := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition, p.Timestamp = partition, earliest
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: r.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
	resp, err := req.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 || resp.Topics[0].Partitions[0].ErrorCode != 0 {
		return errors.New("the broker did not return its log start offset")
	}
	r.next[partition] = resp.Topics[0].Partitions[0].Offset
	return nil
}

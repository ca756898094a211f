package main

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/platform/pause"
)

const partitions = 3

// topic is a topic with a producer and a consumer group of the same name.
type topic struct {
	name string
	// The producer writes bursts of this many messages, at random intervals with a mean of every.
	messages int
	every    time.Duration

	writes atomic.Bool
	reads  atomic.Pointer[float64] // messages per second
}

func (r *run) set(write bool, speed float64) {
	for _, t := range r.topics {
		t.writes.Store(write)
		t.reads.Store(new(speed * float64(t.messages) / t.every.Seconds()))
	}
}

func (r *run) startTopics(ctx context.Context) error {
	r.topics = []*topic{
		{name: "steady", messages: 3, every: 50 * time.Millisecond},
		{name: "bursty", messages: 900, every: 15 * time.Second},
		{name: "idle", messages: 1, every: 10 * time.Second},
	}
	r.set(false, 0)
	for n, t := range r.topics {
		if _, err := r.Admin().CreateTopic(ctx, partitions, 1, nil, t.name); err != nil {
			return err
		}
		client, err := kgo.NewClient(kgo.SeedBrokers(r.Bootstrap()...), kgo.WithContext(ctx), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()),
			kgo.ConsumerGroup(t.name), kgo.ConsumeTopics(t.name), kgo.GreedyAutoCommit())
		if err != nil {
			return err
		}
		r.running.Go(func() { t.produce(ctx, client, rand.New(rand.NewPCG(uint64(n), 0))) })
		r.running.Go(func() { t.consume(ctx, client) })
	}
	return nil
}

func (t *topic) produce(ctx context.Context, client *kgo.Client, random *rand.Rand) {
	for pause.For(ctx, time.Duration(random.Int64N(int64(2*t.every)))) == nil {
		for n := 0; n < t.messages && t.writes.Load(); n++ {
			client.Produce(ctx, &kgo.Record{Topic: t.name, Value: binary.BigEndian.AppendUint64(nil, uint64(time.Now().UnixMilli()))}, nil)
		}
	}
}

// consume consumes the topic and commits offsets every 5 s, as most clients do.
func (t *topic) consume(ctx context.Context, client *kgo.Client) {
	const step = 200 * time.Millisecond
	for due := 0.0; pause.For(ctx, step) == nil; due -= float64(int(due)) {
		if due += *t.reads.Load() * step.Seconds(); due >= 1 {
			brief, cancel := context.WithTimeout(ctx, step/10)
			client.PollRecords(brief, int(due))
			cancel()
		}
	}
}

// written returns the write time embedded in each of a topic's messages, by partition and offset.
func (r *run) written(ctx context.Context, topic string) (times [partitions][]int64, err error) {
	ends, err := r.Admin().ListEndOffsets(ctx, topic)
	if err != nil {
		return times, err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(r.Bootstrap()...), kgo.ConsumeTopics(topic))
	if err != nil {
		return times, err
	}
	defer client.Close()
	for p, end := range ends[topic] {
		for int64(len(times[p])) < end.Offset && ctx.Err() == nil {
			client.PollFetches(ctx).EachRecord(func(m *kgo.Record) {
				times[m.Partition] = append(times[m.Partition], int64(binary.BigEndian.Uint64(m.Value)))
			})
		}
	}
	return times, ctx.Err()
}

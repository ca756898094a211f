package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/bench/traffic"
)

const (
	topicName         = "orders"
	partitions        = 6 // of the topic, and therefore records per commit
	offsetsPartitions = 50
	// commitEvery is the default commit interval of Kafka consumers, which determines the rate outside the measurements.
	commitEvery = 5 * time.Second
	// roundEvery is how often the generator writes the commits that are due.
	roundEvery = 20 * time.Millisecond
	// maxRound bounds the commits in one round, and so the size of a batch, when the broker cannot keep up.
	maxRound = 10_000
	// maxJoins limits the groups that join concurrently.
	maxJoins = 64
)

// load produces messages, and commits the log end offsets for all groups in turn.
type load struct {
	client   *kgo.Client
	producer traffic.Producer
	topicID  kafka.UUID
	groups   []group

	rate    atomic.Int64 // the target, in commits per second
	commits atomic.Int64 // acknowledged by the broker
}

// group holds the parts of a group's commit records that never change.
type group struct {
	offsetsPartition int32
	keys             [partitions][]byte
}

func groupID(i int) string { return fmt.Sprintf("group-%d", i) }

// newLoad creates the topic, and stable groups with one member each.
func newLoad(ctx context.Context, brokers []string) (*load, error) {
	// Kafka lets only this client ID write to an internal topic. Coordinators write without compression or a producer ID.
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ClientID("__admin_client"), kgo.DisableIdempotentWrite(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.MaxBufferedRecords(2*maxRound*partitions))
	if err != nil {
		return nil, err
	}
	l := &load{client: client, producer: traffic.Producer{Client: client, Topics: []string{topicName}, Partitions: partitions}}
	l.relax()
	if err := l.populate(ctx); err != nil {
		client.Close()
		return nil, err
	}
	return l, nil
}

func (l *load) populate(ctx context.Context) error {
	created, err := kadm.NewClient(l.client).CreateTopic(ctx, partitions, 1, nil, topicName)
	if err != nil {
		return fmt.Errorf("create the topic: %w", err)
	}
	l.topicID = kafka.UUID(created.ID)
	topic := traffic.Topic{Name: topicName, ID: created.ID, Partitions: partitions}
	for i := range *groupCount {
		g, err := newGroup(groupID(i))
		if err != nil {
			return err
		}
		l.groups = append(l.groups, g)
	}
	joining, ctx := errgroup.WithContext(ctx)
	joining.SetLimit(maxJoins)
	for i := range l.groups {
		joining.Go(func() error {
			g := traffic.NewGroup(l.client, groupID(i), topic)
			if err := g.Join(ctx, "member-0"); err != nil {
				return err
			}
			return g.Settle(ctx)
		})
	}
	return joining.Wait()
}

func newGroup(id string) (g group, err error) {
	g.offsetsPartition = groups.PartitionFor(id, offsetsPartitions)
	for i := range g.keys {
		key := &record.OffsetCommitKey{Group: id, Topic: topicName, Partition: int32(i)}
		if g.keys[i], err = record.AppendKey(nil, key); err != nil {
			return g, err
		}
	}
	return g, nil
}

// relax returns to the commit rate of consumers with default settings.
func (l *load) relax() {
	l.rate.Store(max(1, int64(float64(*groupCount)/commitEvery.Seconds())))
}

// start runs the load until stop is called. The returned context is canceled if the load fails, and stop returns that error.
func (l *load) start(ctx context.Context) (_ context.Context, stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	running, ctx := errgroup.WithContext(ctx)
	running.Go(func() error { return l.producer.Run(ctx) })
	running.Go(func() error { return l.commit(ctx) })
	return ctx, func() error {
		cancel()
		return running.Wait()
	}
}

func (l *load) commit(ctx context.Context) error {
	due := 0.0
	previous := time.Now()
	for tick := time.Tick(roundEvery); ctx.Err() == nil; <-tick {
		now := time.Now()
		due = min(maxRound, due+now.Sub(previous).Seconds()*float64(l.rate.Load()))
		previous = now
		count := int64(due)
		if err := l.writeCommits(context.WithoutCancel(ctx), count); err != nil {
			return fmt.Errorf("write commits: %w", err)
		}
		due -= float64(count)
	}
	return nil
}

// writeCommits writes one commit for each of the next count groups.
func (l *load) writeCommits(ctx context.Context, count int64) error {
	commit := &record.OffsetCommitValue{
		Offset: l.producer.End(), LeaderEpoch: -1, CommitTimestamp: time.Now().UnixMilli(), ExpireTimestamp: -1, TopicID: l.topicID,
	}
	value, err := record.AppendValue(nil, commit, commit.Type().HighestVersion())
	if err != nil {
		return err
	}
	records := make([]*kgo.Record, 0, count*partitions)
	first := l.commits.Load()
	for i := range count {
		g := &l.groups[(first+i)%int64(len(l.groups))]
		for _, key := range g.keys {
			records = append(records, &kgo.Record{Topic: kafka.OffsetsTopic, Partition: g.offsetsPartition, Key: key, Value: value})
		}
	}
	if err := l.client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	l.commits.Add(count)
	return nil
}

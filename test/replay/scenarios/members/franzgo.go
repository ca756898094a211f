package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func newFranzGo(m *member, topics []string) (func(context.Context), error) {
	options := []kgo.Opt{kgo.SeedBrokers(m.brokers...), kgo.ConsumerGroup(m.group), kgo.ClientID(m.client), kgo.ConsumeTopics(topics...)}
	if m.commit != "" {
		options = append(options, kgo.DisableAutoCommit())
	}
	for key, value := range m.settings {
		more, err := franzGoOptions(key, value)
		if err != nil {
			return nil, err
		}
		options = append(options, more...)
	}
	client, err := kgo.NewClient(options...)
	return func(ctx context.Context) {
		defer client.Close()
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		for ctx.Err() == nil {
			m.mu.Lock()
			client.PauseFetchTopics(m.paused...)
			m.mu.Unlock()
			fetches := client.PollRecords(ctx, 1)
			if err := fetches.Err(); err != nil && ctx.Err() == nil {
				log.Print(err)
				time.Sleep(time.Second)
			}
			fetches.EachRecord(func(r *kgo.Record) { m.handleRecord(ctx, client, r, stop) })
		}
	}, err
}

func franzGoOptions(key, value string) ([]kgo.Opt, error) {
	switch key + "=" + value {
	case "group.protocol=classic", "auto.offset.reset=earliest":
		return nil, nil
	case "group.protocol=consumer":
		return []kgo.Opt{kgo.ServerSideBalancer()}, nil
	case "isolation.level=read_committed":
		return []kgo.Opt{kgo.FetchIsolationLevel(kgo.ReadCommitted())}, nil
	case "partition.assignment.strategy=range":
		return []kgo.Opt{kgo.Balancers(kgo.RangeBalancer())}, nil
	}
	switch key {
	case "session.timeout.ms":
		return []kgo.Opt{kgo.SessionTimeout(milliseconds(value))}, nil
	case "max.poll.interval.ms":
		return []kgo.Opt{kgo.RebalanceTimeout(milliseconds(value))}, nil
	case "client.id":
		return []kgo.Opt{kgo.ClientID(value)}, nil
	case "fetch.max.wait.ms":
		return []kgo.Opt{kgo.FetchMaxWait(milliseconds(value))}, nil
	case "group.instance.id":
		return []kgo.Opt{kgo.InstanceID(value)}, nil
	case "receive.message.max.bytes":
		limit := int32(number(value))
		return []kgo.Opt{kgo.BrokerMaxReadBytes(limit), kgo.FetchMaxBytes(limit)}, nil
	case "sasl.username":
		return []kgo.Opt{kgo.SASL(scram.Auth{User: value, Pass: value}.AsSha256Mechanism())}, nil
	}
	return nil, fmt.Errorf("unsupported setting %s=%s", key, value)
}

func (m *member) handleRecord(ctx context.Context, client *kgo.Client, r *kgo.Record, stop func()) {
	_, err := m.handle(int(r.Partition), r.Offset)
	switch {
	case errors.Is(err, errRetry):
		client.SetOffsets(map[string]map[int32]kgo.EpochOffset{r.Topic: {r.Partition: {Epoch: r.LeaderEpoch, Offset: r.Offset}}})
	case errors.Is(err, errClose):
		stop()
	case err != nil:
		log.Fatal(err)
	case m.commit != "":
		if err := client.CommitRecords(kgo.PreCommitFnContext(ctx, m.addMetadata), r); err != nil {
			log.Print(err)
		}
	}
}

func (m *member) addMetadata(req *kmsg.OffsetCommitRequest) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, topic := range req.Topics {
		for i := 0; m.metadata != "" && i < len(topic.Partitions); i++ {
			topic.Partitions[i].Metadata = new(m.metadata)
		}
	}
	return nil
}

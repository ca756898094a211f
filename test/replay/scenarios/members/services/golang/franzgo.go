package main

import (
	"context"
	"crypto/tls"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// runFranzGo logs as logfmt. The library itself logs nothing by default.
func runFranzGo(ctx context.Context) error {
	slog.SetDefault(slog.New(slog.NewTextHandler(os.Stderr, nil)))
	client, err := kgo.NewClient(franzGoOptions()...)
	if err != nil {
		return err
	}
	defer client.Close()
	go refreshRates()
	slog.Info("starting", "group", group, "topic", topic)
	for ctx.Err() == nil {
		fetches := client.PollRecords(ctx, 1)
		fetches.EachError(func(topic string, partition int32, err error) {
			slog.Error("fetch failed", "topic", topic, "partition", partition, "err", err)
			time.Sleep(time.Second)
		})
		fetches.EachRecord(func(r *kgo.Record) { handleRecord(ctx, client, r) })
	}
	return nil
}

func franzGoOptions() []kgo.Opt {
	options := []kgo.Opt{kgo.SeedBrokers(bootstrap), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit()}
	if timeout := sessionTimeout(); timeout > 0 {
		options = append(options, kgo.SessionTimeout(timeout))
	}
	if limit := int32(number("MAX_RESPONSE_BYTES")); limit > 0 {
		options = append(options, kgo.BrokerMaxReadBytes(limit), kgo.FetchMaxBytes(limit))
	}
	if user := os.Getenv("SASL_USER"); user != "" {
		options = append(options, kgo.SASL(scram.Auth{User: user, Pass: required("SASL_PASSWORD")}.AsSha256Mechanism()))
	}
	if os.Getenv("TLS") != "" {
		options = append(options, kgo.DialTLSConfig(new(tls.Config)))
	}
	return options
}

func handleRecord(ctx context.Context, client *kgo.Client, r *kgo.Record) {
	response, err := store(int(r.Partition), r.Value)
	if err != nil {
		slog.Error("processing failed", "topic", r.Topic, "partition", r.Partition, "offset", r.Offset, "err", err)
		time.Sleep(time.Second)
		client.SetOffsets(map[string]map[int32]kgo.EpochOffset{r.Topic: {r.Partition: {Epoch: r.LeaderEpoch, Offset: r.Offset}}})
		return
	}
	switch response {
	case "skip-commit":
		return
	case "pause":
		client.PauseFetchPartitions(map[string][]int32{r.Topic: {r.Partition}})
	case "annotate":
		ctx = kgo.PreCommitFnContext(ctx, func(req *kmsg.OffsetCommitRequest) error {
			req.Topics[0].Partitions[0].Metadata = new(strings.Repeat("m", 5000))
			return nil
		})
	}
	if err := client.CommitRecords(ctx, r); err != nil {
		slog.Error("commit failed", "err", err)
	}
}

func refreshRates() {
	for range time.Tick(2 * time.Second) {
		if _, err := query("/rates"); err != nil {
			slog.Error("could not refresh the exchange rates", "err", err)
		}
	}
}

package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/segmentio/kafka-go"
)

func newKafkaGo(m *member, topics []string) (func(context.Context), error) {
	config := kafka.ReaderConfig{
		Brokers: m.brokers, GroupID: m.group, GroupTopics: topics, ErrorLogger: log.Default(),
		Dialer: &kafka.Dialer{ClientID: m.client, Timeout: kafka.DefaultDialer.Timeout},
	}
	commits := true
	for key, value := range m.settings {
		switch key {
		case "session.timeout.ms":
			config.SessionTimeout = milliseconds(value)
		case "heartbeat.interval.ms":
			config.HeartbeatInterval = milliseconds(value)
		case "max.poll.interval.ms":
			config.RebalanceTimeout = milliseconds(value)
		case "fetch.max.wait.ms":
			config.MaxWait = milliseconds(value)
		case "enable.auto.commit":
			commits = value == "true" || m.commit != ""
		case "auto.commit.interval.ms":
			config.CommitInterval = milliseconds(value)
		case "auto.offset.reset":
			if value == "latest" {
				config.StartOffset = kafka.LastOffset
			}
		case "isolation.level":
			if value == "read_committed" {
				config.IsolationLevel = kafka.ReadCommitted
			}
		default:
			return nil, fmt.Errorf("unsupported setting %s", key)
		}
	}
	return func(ctx context.Context) {
		reader := kafka.NewReader(config)
		defer reader.Close()
		for ctx.Err() == nil {
			message, err := reader.FetchMessage(ctx)
			if err != nil {
				log.Print(err)
				time.Sleep(time.Second)
				continue
			}
			offset, err := m.handle(message.Partition, message.Offset)
			if err != nil {
				log.Fatal(err)
			}
			if commits {
				message.Offset = offset - 1 // CommitMessages adds one
				if err := reader.CommitMessages(ctx, message); err != nil {
					log.Print(err)
				}
			}
		}
	}, config.Validate()
}

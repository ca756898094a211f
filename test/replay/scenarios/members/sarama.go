package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/IBM/sarama"
)

func newSarama(m *member, topics []string) (func(context.Context), error) {
	sarama.Logger = log.Default()
	config := sarama.NewConfig()
	config.ClientID = m.client
	c := &config.Consumer
	for key, value := range m.settings {
		switch key {
		case "session.timeout.ms":
			c.Group.Session.Timeout = milliseconds(value)
		case "heartbeat.interval.ms":
			c.Group.Heartbeat.Interval = milliseconds(value)
		case "max.poll.interval.ms":
			c.Group.Rebalance.Timeout = milliseconds(value)
		case "fetch.max.wait.ms":
			c.MaxWaitTime = milliseconds(value)
		case "enable.auto.commit":
			c.Offsets.AutoCommit.Enable = value == "true"
		case "auto.commit.interval.ms":
			c.Offsets.AutoCommit.Interval = milliseconds(value)
		case "auto.offset.reset":
			if value == "earliest" {
				c.Offsets.Initial = sarama.OffsetOldest
			}
		case "receive.message.max.bytes":
			sarama.MaxResponseSize = int32(number(value))
		case "isolation.level":
			if value == "read_committed" {
				c.IsolationLevel = sarama.ReadCommitted
			}
		default:
			return nil, fmt.Errorf("unsupported setting %s", key)
		}
	}
	group, err := sarama.NewConsumerGroup(m.brokers, m.group, config)
	return func(ctx context.Context) {
		defer group.Close()
		for ctx.Err() == nil { // Consume returns at every rebalance
			if err := group.Consume(ctx, topics, saramaHandler{m}); err != nil {
				log.Print(err)
				time.Sleep(time.Second)
			}
		}
	}, err
}

type saramaHandler struct{ *member }

func (saramaHandler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (h saramaHandler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		offset, err := h.handle(int(message.Partition), message.Offset)
		if errors.Is(err, errDiscarded) {
			session.MarkOffset(message.Topic, message.Partition, offset, "")
		}
		if err != nil {
			return err
		}
		session.MarkOffset(message.Topic, message.Partition, offset, "")
		if h.commit != "" {
			session.Commit()
		}
	}
	return nil
}

package main

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"
)

// runSarama sets the logger that sarama's examples use. By default, sarama discards its log.
func runSarama(ctx context.Context) error {
	sarama.Logger = log.New(os.Stderr, "[sarama] ", log.LstdFlags)
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial, config.Consumer.MaxWaitTime = sarama.OffsetOldest, time.Second
	if timeout := sessionTimeout(); timeout > 0 {
		config.Consumer.Group.Session.Timeout = timeout
	}
	if limit := number("MAX_RESPONSE_BYTES"); limit > 0 {
		sarama.MaxResponseSize = int32(limit)
	}
	if sasl := &config.Net.SASL; os.Getenv("SASL_USER") != "" {
		sasl.Enable, sasl.Mechanism = true, sarama.SASLTypeSCRAMSHA256
		sasl.User, sasl.Password = required("SASL_USER"), required("SASL_PASSWORD")
		sasl.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return new(scramClient) }
	}
	consumer, err := sarama.NewConsumerGroup([]string{bootstrap}, group, config)
	if err != nil {
		return err
	}
	defer consumer.Close()
	for ctx.Err() == nil { // Consume returns at every rebalance
		if err := consumer.Consume(ctx, []string{topic}, claimHandler{}); err != nil {
			log.Printf("Error from consumer: %v", err)
		}
		time.Sleep(5 * time.Second)
	}
	return nil
}

type claimHandler struct{}

func (claimHandler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (claimHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (claimHandler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		if _, err := store(int(message.Partition), message.Value); err != nil {
			return err
		}
		session.MarkMessage(message, "")
	}
	return nil
}

type scramClient struct{ *scram.ClientConversation }

func (c *scramClient) Begin(user, password, authzID string) error {
	client, err := scram.SHA256.NewClient(user, password, authzID)
	if err == nil {
		c.ClientConversation = client.NewConversation()
	}
	return err
}

package main

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl/scram"
)

// runKafkaGo sets the error logger, without which kafka-go reports no error of the group.
func runKafkaGo(ctx context.Context) (err error) {
	dialer := *kafka.DefaultDialer
	if user := os.Getenv("SASL_USER"); user != "" {
		if dialer.SASLMechanism, err = scram.Mechanism(scram.SHA256, user, required("SASL_PASSWORD")); err != nil {
			return err
		}
	}
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: []string{bootstrap}, GroupID: group, Topic: topic, Dialer: &dialer, SessionTimeout: sessionTimeout(),
		ErrorLogger: log.Default(),
	})
	defer reader.Close()
	for {
		message, err := reader.FetchMessage(ctx)
		if err != nil {
			return err
		}
		storeWithRetries(message)
		if err := reader.CommitMessages(ctx, message); err != nil {
			log.Print("failed to commit messages: ", err)
		}
	}
}

func storeWithRetries(message kafka.Message) {
	for {
		_, err := store(message.Partition, message.Value)
		if err == nil {
			return
		}
		log.Printf("failed to handle the message at topic/partition/offset %v/%v/%v: %v", message.Topic, message.Partition, message.Offset, err)
		time.Sleep(2 * time.Second)
	}
}

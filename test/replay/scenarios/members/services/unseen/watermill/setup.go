package main

import (
	"os"
	"os/signal"
	"runtime/pprof"
	"strconv"
	"syscall"
	"time"

	"github.com/IBM/sarama"
	"github.com/ThreeDotsLabs/watermill-kafka/v3/pkg/kafka"
	"github.com/xdg-go/scram"
)

func saramaConfig() *sarama.Config {
	config := kafka.DefaultSaramaSubscriberConfig()
	config.Consumer.Offsets.Initial, config.Consumer.MaxWaitTime = sarama.OffsetOldest, time.Second
	if ms, err := strconv.Atoi(os.Getenv("SESSION_TIMEOUT_MS")); err == nil {
		config.Consumer.Group.Session.Timeout = time.Duration(ms) * time.Millisecond
	}
	if sasl := &config.Net.SASL; os.Getenv("SASL_USER") != "" {
		sasl.Enable, sasl.Mechanism = true, sarama.SASLTypeSCRAMSHA256
		sasl.User, sasl.Password = required("SASL_USER"), required("SASL_PASSWORD")
		sasl.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return new(scramClient) }
	}
	return config
}

type scramClient struct{ *scram.ClientConversation }

func (c *scramClient) Begin(user, password, authzID string) error {
	client, err := scram.SHA256.NewClient(user, password, authzID)
	if err == nil {
		c.ClientConversation = client.NewConversation()
	}
	return err
}

func dumpOnSignal() {
	requests := make(chan os.Signal, 1)
	signal.Notify(requests, syscall.SIGUSR1)
	for range requests {
		_ = pprof.Lookup("goroutine").WriteTo(os.Stderr, 2) // there is nowhere else to report an error
	}
}

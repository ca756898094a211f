// Command golang publishes numbered, keyed events with sarama. Its arguments are BOOTSTRAP TOPIC ACKS RETRIES.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/IBM/sarama"
)

const eventsPerTick, keys = 4, 50

func main() {
	log.SetFlags(0)
	sarama.Logger = log.New(os.Stderr, "[sarama] ", 0)
	topic := os.Args[2]
	config := sarama.NewConfig()
	config.ClientID = topic + "-agent"
	config.Producer.RequiredAcks = sarama.RequiredAcks(number(os.Args[3]))
	config.Producer.Retry.Max = number(os.Args[4])
	config.Producer.Retry.Backoff = time.Second
	config.Producer.Return.Successes = true
	producer, err := sarama.NewAsyncProducer(strings.Split(os.Args[1], ","), config)
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	go publish(ctx, producer, topic)
	report(producer)
}

func number(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		log.Fatal(err)
	}
	return n
}

func publish(ctx context.Context, producer sarama.AsyncProducer, topic string) {
	defer producer.AsyncClose()
	ticks := time.Tick(2 * time.Second)
	for id := 0; ctx.Err() == nil; <-ticks {
		for range eventsPerTick {
			producer.Input() <- &sarama.ProducerMessage{
				Topic: topic, Metadata: id,
				Key: sarama.StringEncoder(fmt.Sprint("key-", id%keys)), Value: sarama.StringEncoder(fmt.Sprintf(`{"id":%d}`, id)),
			}
			id++
		}
	}
}

// report logs each failure and a periodic summary, until the producer is closed.
func report(producer sarama.AsyncProducer) {
	var sent, failed int
	for ticks := time.Tick(30 * time.Second); ; {
		select {
		case _, isOpen := <-producer.Successes():
			if !isOpen {
				return
			}
			sent++
		case failure, isOpen := <-producer.Errors():
			if !isOpen {
				return
			}
			failed++
			log.Printf("ERROR Could not send event %d: %v", failure.Msg.Metadata, failure)
		case <-ticks:
			log.Printf("INFO Sent %d events in the last 30 s, %d failed", sent, failed)
			sent, failed = 0, 0
		}
	}
}

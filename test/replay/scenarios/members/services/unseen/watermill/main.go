// Command watermill is a service that uses Watermill with the logger and the middleware of its getting started guide.
// ../../README.md describes it.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"

	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill-kafka/v3/pkg/kafka"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/ThreeDotsLabs/watermill/message/router/middleware"
	"github.com/ThreeDotsLabs/watermill/message/router/plugin"
)

var database = required("DATABASE_URL")

func main() {
	go dumpOnSignal()
	logger := watermill.NewStdLogger(false, false)
	subscriber, err := kafka.NewSubscriber(kafka.SubscriberConfig{
		Brokers: []string{required("BOOTSTRAP")}, ConsumerGroup: required("GROUP"),
		Unmarshaler: kafka.DefaultMarshaler{}, OverwriteSaramaConfig: saramaConfig(),
	}, logger)
	if err != nil {
		panic(err)
	}
	router, err := message.NewRouter(message.RouterConfig{}, logger)
	if err != nil {
		panic(err)
	}
	router.AddPlugin(plugin.SignalsHandler)
	retry := middleware.Retry{MaxRetries: 3, InitialInterval: 100 * time.Millisecond, Logger: logger}
	router.AddMiddleware(middleware.CorrelationID, retry.Middleware, middleware.Recoverer)
	router.AddConsumerHandler("store_order", required("TOPIC"), subscriber, store)
	if err := router.Run(context.Background()); err != nil {
		panic(err)
	}
}

func store(msg *message.Message) error {
	var order struct{ ID int }
	if err := json.Unmarshal(msg.Payload, &order); err != nil {
		return err
	}
	partition, _ := kafka.MessagePartitionFromCtx(msg.Context())
	response, err := http.Get(fmt.Sprint(database, "/store?partition=", partition))
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func required(name string) string {
	value, isSet := os.LookupEnv(name)
	if !isSet {
		log.Fatalf("%s is required", name)
	}
	return value
}

// Command golang is a service that uses the Go library that its argument names. ../README.md describes it.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"runtime/pprof"
	"strconv"
	"syscall"
	"time"
)

var bootstrap, group, topic, database = required("BOOTSTRAP"), required("GROUP"), required("TOPIC"), required("DATABASE_URL")

func main() {
	go dumpOnSignal()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	services := map[string]func(context.Context) error{
		"franz-go": runFranzGo, "sarama": runSarama, "kafka-go": runKafkaGo,
		"joins-late": joinLate, "abandons-joins": abandonJoins,
	}
	if err := services[cmp.Or(os.Getenv("DEFECT"), os.Args[1])](ctx); err != nil && ctx.Err() == nil {
		log.Panic(err)
	}
}

func dumpOnSignal() {
	requests := make(chan os.Signal, 1)
	signal.Notify(requests, syscall.SIGUSR1)
	for range requests {
		_ = pprof.Lookup("goroutine").WriteTo(os.Stderr, 2) // there is nowhere else to report an error
	}
}

func required(name string) string {
	value, isSet := os.LookupEnv(name)
	if !isSet {
		panic(name + " is not set")
	}
	return value
}

// number returns the value of an optional variable, or 0.
func number(name string) int {
	n, _ := strconv.Atoi(os.Getenv(name))
	return n
}

func sessionTimeout() time.Duration {
	return time.Duration(number("SESSION_TIMEOUT_MS")) * time.Millisecond
}

func query(path string) (string, error) {
	response, err := http.Get(database + path)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", errors.New(response.Status)
	}
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

// store processes a message, and returns the database's response.
func store(partition int, value []byte) (string, error) {
	var order struct{ ID int }
	if err := json.Unmarshal(value, &order); err != nil {
		return "", err
	}
	return query(fmt.Sprint("/store?partition=", partition))
}

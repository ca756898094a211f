// Command members runs a sarama, kafka-go or franz-go group member. README.md describes its commands.
package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

// member holds the configuration of a group member. Only the fields that mu guards may change while the member is running.
type member struct {
	brokers       []string
	group, client string
	settings      map[string]string
	commit        string // "next", "same", or empty if the handler does not commit

	mu       sync.Mutex
	work     time.Duration
	special  map[string]string // what the handler does instead of work, by "PARTITION OFFSET" or everyMessage
	paused   []string
	metadata string
}

// A library validates the member's settings, and returns a function that consumes until its context is done.
type library func(m *member, topics []string) (consume func(context.Context), err error)

func main() {
	newConsumer := map[string]library{"sarama": newSarama, "kafka-go": newKafkaGo, "franz-go": newFranzGo}[os.Args[1]]
	m := &member{
		brokers: strings.Split(os.Args[2], ","), group: os.Args[3], client: os.Args[4],
		settings: make(map[string]string), special: make(map[string]string),
	}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	var running sync.WaitGroup
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var err error
		switch words := strings.Fields(lines.Text()); words[0] {
		case "set":
			m.settings[words[1]] = words[2]
		case "commit":
			m.commit = words[1]
		case "work", "at", "pause", "metadata":
			err = m.changeHandler(words)
		case "start":
			var consume func(context.Context)
			if consume, err = newConsumer(m, words[1:]); err == nil {
				running.Go(func() { consume(ctx) })
			}
		case "await":
			running.Wait()
		case "stop":
			stop()
			running.Wait()
		default:
			err = errors.New("unknown command")
		}
		if err != nil {
			fmt.Println("error", err)
		} else {
			fmt.Println("ok")
		}
	}
	os.Exit(0) // without leaving the group
}

// changeHandler executes a command that may arrive while the member is running.
func (m *member) changeHandler(words []string) (err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch words[0] {
	case "work":
		m.work, err = time.ParseDuration(words[1] + "ms")
	case "at":
		m.special[words[1]+" "+words[2]] = strings.Join(words[3:], " ")
	case "pause":
		m.paused = words[1:]
	case "metadata":
		var size int
		size, err = strconv.Atoi(words[1])
		m.metadata = strings.Repeat("m", size)
	}
	return err
}

var (
	errRetry     = errors.New("the message must be retried")
	errDiscarded = errors.New("the message was discarded")
	errClose     = errors.New("the consumer must be closed")
)

const everyMessage = "* *"

// handle processes a message, and returns the offset to commit for it.
func (m *member) handle(partition int, offset int64) (int64, error) {
	m.mu.Lock()
	work, special := m.work, cmp.Or(m.special[fmt.Sprint(partition, offset)], m.special[everyMessage])
	m.mu.Unlock()
	action, ending, _ := strings.Cut(special, " ")
	switch action {
	case "":
	case "fail":
		return 0, fmt.Errorf("cannot process offset %d of partition %d", offset, partition)
	case "discard":
		return offset + 1, errDiscarded
	case "retry":
		time.Sleep(work)
		return 0, errRetry
	default:
		work = milliseconds(action)
	}
	time.Sleep(work)
	switch ending {
	case "exit":
		log.Fatalf("cannot process offset %d of partition %d", offset, partition)
	case "close":
		return 0, errClose
	}
	if m.commit == "same" {
		return offset, nil
	}
	return offset + 1, nil
}

func milliseconds(value string) time.Duration { return time.Duration(number(value)) * time.Millisecond }

func number(value string) int {
	n, err := strconv.Atoi(value)
	if err != nil {
		log.Fatal(err)
	}
	return n
}

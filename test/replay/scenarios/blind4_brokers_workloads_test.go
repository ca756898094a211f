//go:build unix

package scenarios

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/harness/jvm"
)

const (
	// steadyInterval is the time between the events of a steady workload. A shorter interval would enlarge the recording.
	steadyInterval = 4 * time.Second
	// summaryInterval is the time between the summaries that an application logs.
	summaryInterval = 30 * time.Second
)

const producerLogSuffix = ".producer.log"

// stampedLines prefixes each write with its time, as kubectl logs --timestamps does.
type stampedLines struct{ file *os.File }

func (w stampedLines) Write(line []byte) (int, error) {
	_, err := fmt.Fprintf(w.file, "%s %s", time.Now().UTC().Format("2006-01-02T15:04:05.000Z"), line)
	return len(line), err
}

// openLog returns a writer that appends lines to the scenario's log with the given suffix.
func (b *brokerTrial) openLog(suffix string) io.Writer {
	file, err := os.OpenFile(filepath.Join(b.clientLogs, b.group+suffix), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	b.must(err)
	b.t.Cleanup(func() { file.Close() })
	return stampedLines{file}
}

func (b *brokerTrial) producerLog() string {
	content, err := os.ReadFile(filepath.Join(b.clientLogs, b.group+producerLogSuffix))
	b.must(err)
	return string(content)
}

// consumedEvents is the set of event IDs that a consumer has processed.
type consumedEvents struct {
	mu  sync.Mutex
	ids map[int]bool
}

// missing returns the IDs that were skipped, apart from the latest events, which may still be in transit.
func (e *consumedEvents) missing() (ids []int) {
	const inTransit = 12
	e.mu.Lock()
	defer e.mu.Unlock()
	newest := 0
	for id := range e.ids {
		newest = max(newest, id)
	}
	for id := range newest - inTransit {
		if !e.ids[id] {
			ids = append(ids, id)
		}
	}
	return ids
}

// runConsumer creates the topic, and starts a franz-go consumer with an address of its own. configs are key-value pairs.
func (b *brokerTrial) runConsumer(replicas [][]int32, configs ...string) *consumedEvents {
	b.placeReplicas(b.group, replicas, configs...)
	output := b.openLog(".log")
	events := &consumedEvents{ids: make(map[int]bool)}
	var processed atomic.Int64
	handle := func(_ context.Context, _ *kgo.Client, record *kgo.Record) {
		processed.Add(1)
		var event struct{ ID int }
		if json.Unmarshal(record.Value, &event) == nil {
			events.mu.Lock()
			defer events.mu.Unlock()
			events.ids[event.ID] = true
		}
	}
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(b.position+1))}, Timeout: 10 * time.Second}
	member := groupmember.ForTest(b.t, handle, kgo.SeedBrokers(b.Bootstrap()...), kgo.Dialer(dialer.DialContext),
		kgo.ConsumerGroup(b.group), kgo.ClientID(b.group), kgo.ConsumeTopics(b.group),
		kgo.WithLogger(kgo.BasicLogger(output, kgo.LogLevelInfo, nil)))
	b.t.Cleanup(member.Kill)
	b.summarize(func() { fmt.Fprintf(output, "[INFO] processed %d events in the last 30 s\n", processed.Swap(0)) })
	return events
}

// summarize calls logSummary after every summaryInterval.
func (b *brokerTrial) summarize(logSummary func()) {
	started := time.Now()
	b.every(summaryInterval, func(context.Context) {
		if time.Since(started) > summaryInterval/2 {
			logSummary()
		}
	})
}

func (b *brokerTrial) newLoggingProducer(output io.Writer, options ...kgo.Opt) *kgo.Client {
	logger := kgo.WithLogger(kgo.BasicLogger(output, kgo.LogLevelInfo, nil))
	return b.newClient(append(options, logger, kgo.ClientID(b.group+"-producer"))...)
}

// numberedEvent returns an event for a topic with spreadReplicas.
func (b *brokerTrial) numberedEvent(id int) *kgo.Record {
	return &kgo.Record{Topic: b.group, Partition: int32(id % len(spreadReplicas)), Value: fmt.Appendf(nil, `{"id":%d}`, id)}
}

// runSteadyWorkload starts a consumer, and a franz-go producer that writes to the partitions in turn.
func (b *brokerTrial) runSteadyWorkload() (producer *kgo.Client) {
	b.runConsumer(spreadReplicas)
	output := b.openLog(producerLogSuffix)
	producer = b.newLoggingProducer(output)
	var sent atomic.Int64
	id := 0
	b.every(steadyInterval, func(ctx context.Context) {
		producer.TryProduce(ctx, b.numberedEvent(id), func(_ *kgo.Record, err error) {
			if err == nil {
				sent.Add(1)
			} else if ctx.Err() == nil {
				fmt.Fprintf(output, "[ERROR] could not send an event: %v\n", err)
			}
		})
		id++
	})
	b.summarize(func() { fmt.Fprintf(output, "[INFO] sent %d events in the last 30 s\n", sent.Swap(0)) })
	return producer
}

// javaPublisher returns the command line of members/publishers/EventPublisher.java, without its arguments.
func (s *reproduction) javaPublisher() []string {
	const source, logging = "publishers/EventPublisher.java", "publishers/log4j2.properties"
	jars, err := jvm.ClassPath(s.t.Context(), s.Version())
	s.must(err)
	dir := s.install("java-publisher", `cp `+logging+` "$DIR" && javac -proc:none -cp "`+jars+`" -d "$DIR" `+source, source, logging)
	return []string{
		"java", "-Xmx64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Duser.timezone=UTC",
		"-cp", dir + string(os.PathListSeparator) + jars, "shop.EventPublisher",
	}
}

// saramaPublisher returns the path of the binary of members/publishers/golang.
func (s *reproduction) saramaPublisher() string {
	dir := s.install("go-publisher", `go build -trimpath -o "$DIR/publisher" ./publishers/golang`, "go.sum", "publishers/golang/main.go")
	return filepath.Join(dir, "publisher")
}

// publishWithJava starts a Java producer of events with the given size. settings have the form KEY=VALUE.
func (b *brokerTrial) publishWithJava(bytes int, settings ...string) (stop func()) {
	line := append(b.javaPublisher(), b.group, fmt.Sprint(bytes), "bootstrap.servers="+b.bootstrap(), "client.id="+b.group+"-producer")
	return b.runPublisher(append(line, settings...)...)
}

// publishWithSarama starts a sarama producer, which waits a second before each retry.
func (b *brokerTrial) publishWithSarama(acks, retries int) (stop func()) {
	return b.runPublisher(b.saramaPublisher(), b.bootstrap(), b.group, fmt.Sprint(acks), fmt.Sprint(retries))
}

// runPublisher runs a command, and adds its output to the producer log, until stop is called or the scenario ends.
func (b *brokerTrial) runPublisher(line ...string) (stop func()) {
	logger := log.New(b.openLog(producerLogSuffix), "", 0)
	ctx, cancel := context.WithCancel(b.t.Context())
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second
	jvm.DieWithParent(cmd)
	output, err := cmd.StdoutPipe()
	b.must(err)
	cmd.Stderr = cmd.Stdout
	b.must(cmd.Start())
	var running sync.WaitGroup
	running.Go(func() {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			logger.Print(lines.Text())
		}
		_ = cmd.Wait() // it reports the signal
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	b.t.Cleanup(stop)
	return stop
}

// silentlyLost returns the IDs of the events that the consumer never received, although the producer reported no error.
func (b *brokerTrial) silentlyLost(events *consumedEvents) (ids []int) {
	logged := b.producerLog()
	for _, id := range events.missing() {
		if !strings.Contains(logged, fmt.Sprintf("Could not send event %d:", id)) {
			ids = append(ids, id)
		}
	}
	return ids
}

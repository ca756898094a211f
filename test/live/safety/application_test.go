//go:build e2e && linux

package safety

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// worker is a client with the goroutines that use it.
type worker struct {
	*kgo.Client
	ctx       context.Context
	cancel    context.CancelFunc
	routines  sync.WaitGroup
	monitor   *monitor
	functions []string
}

func (c *cluster) newWorker(options ...kgo.Opt) *worker {
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(c.Bootstrap()...),
		kgo.MetadataMinAge(probeInterval),
		kgo.MetadataMaxAge(2 * time.Second),
		kgo.RetryBackoffFn(func(int) time.Duration { return probeInterval }),
	}, options...)...)
	require.NoError(c.t, err)
	w := &worker{Client: client, monitor: c.monitor}
	w.ctx, w.cancel = context.WithCancel(context.Background())
	c.t.Cleanup(w.stop)
	return w
}

// repeat calls attempt until the worker stops. The result of attempt is whether the named function worked.
func (w *worker) repeat(function string, attempt func() bool) {
	w.functions = append(w.functions, function)
	w.routines.Go(func() {
		for ; w.ctx.Err() == nil; time.Sleep(probeInterval) {
			if attempt() {
				w.monitor.succeeded(function)
			}
		}
	})
}

// stop closes the client, and stops monitoring its functions. It does nothing if w is nil or already stopped.
func (w *worker) stop() {
	if w == nil || w.ctx.Err() != nil {
		return
	}
	w.cancel()
	w.Close()
	w.routines.Wait()
	for _, function := range w.functions {
		w.monitor.forget(function)
	}
}

// message identifies a message by its partition and the producer's sequence number.
type message struct {
	partition int32
	sequence  int
}

// application is the producer and the consumer of one topic.
type application struct {
	cluster            *cluster
	topic              string
	producer, consumer *worker

	mu           sync.Mutex
	acknowledged []message
	received     map[message]bool
}

// newApplication creates an idempotent acks=all producer, which writes nothing until produceTo is called.
func (c *cluster) newApplication(topic string, options ...kgo.Opt) *application {
	options = append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RequiredAcks(kgo.AllISRAcks()), kgo.ProducerLinger(0))
	return &application{cluster: c, topic: topic, producer: c.newWorker(options...), received: map[message]bool{}}
}

func writeTo(topic string, partition int32) string {
	return fmt.Sprintf("write to %s-%d", topic, partition)
}

func (a *application) produceTo(partition int32) {
	function := writeTo(a.topic, partition)
	sequence := 0
	isKnown := false // before the first write, the client may not know that the partition exists
	a.producer.repeat(function, func() bool {
		sequence++
		record := &kgo.Record{Topic: a.topic, Partition: partition, Key: []byte(strconv.Itoa(sequence))}
		if err := a.producer.ProduceSync(a.producer.ctx, record).FirstErr(); err != nil {
			if isKnown {
				a.cluster.monitor.failed(function, err)
			}
			return false
		}
		isKnown = true
		a.mu.Lock()
		defer a.mu.Unlock()
		a.acknowledged = append(a.acknowledged, message{partition, sequence})
		return true
	})
}

func (a *application) commitFunction() string { return "commit for " + a.topic }

// consume starts a consumer group that commits after every poll.
func (a *application) consume() {
	w := a.cluster.newWorker(kgo.ConsumeTopics(a.topic), kgo.ConsumerGroup(a.topic+"-reader"), kgo.DisableAutoCommit(),
		kgo.FetchMaxWait(time.Second), kgo.HeartbeatInterval(time.Second))
	a.consumer = w
	w.repeat(a.commitFunction(), func() bool {
		ctx, cancel := context.WithTimeout(w.ctx, probeInterval)
		defer cancel()
		w.PollFetches(ctx).EachRecord(a.receive)
		return w.CommitUncommittedOffsets(w.ctx) == nil
	})
}

func (a *application) receive(r *kgo.Record) {
	sequence, err := strconv.Atoi(string(r.Key))
	if err != nil {
		return // preloaded messages have no key
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.received[message{r.Partition, sequence}] = true
}

// missing waits until the consumer has received the messages that were acknowledged before the call. It returns the number
// of messages that did not arrive in time.
func (a *application) missing(timeout time.Duration) (count int) {
	a.mu.Lock()
	expected := a.acknowledged
	a.mu.Unlock()
	waitFor(timeout, func() bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		count = 0
		for _, m := range expected {
			if !a.received[m] {
				count++
			}
		}
		return count == 0
	})
	return count
}

func (a *application) stop() {
	a.producer.stop()
	a.consumer.stop()
}

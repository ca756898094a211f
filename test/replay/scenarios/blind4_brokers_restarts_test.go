//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"net"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/test/harness/await"
)

// This file has the broker faults of round 4 in which a broker cannot finish starting.

const (
	smallDiskBroker = 3
	smallDiskSize   = "48m"
	// catalogImport exceeds smallDiskSize, and is also the unflushed data that makes the later log recoveries slow.
	catalogImport, catalogItem = 60_000_000, 500_000
)

// followServerLog returns a function that returns what a server has logged since this call.
func (b *brokerTrial) followServerLog(id int32) func() string {
	read := func() string {
		content, err := os.ReadFile(b.ServerLog(id))
		assert.NoError(b.t, err)
		return string(content)
	}
	start := len(read())
	return func() string { return read()[start:] }
}

func playCatalogFeed(b *brokerTrial) {
	producer := b.runSteadyWorkload()
	b.takeTurn(func() {
		defer func() {
			assert.NoError(b.t, b.KillBroker(b.broker))
			b.resizeDisk(b.broker, "200g")
		}()
		logged := b.followServerLog(b.broker)
		b.beginFault()
		backoff := 10 * time.Second
		stop := repeat(b.t.Context(), time.Second, func(ctx context.Context) {
			if !b.hasBrokerExited(b.broker) {
				return
			}
			b.note("broker %d has exited", b.broker)
			if pause.For(ctx, backoff) == nil {
				assert.NoError(b.t, b.Launch(b.broker))
			}
			backoff *= 2
		})
		defer stop()
		for id := range catalogImport / catalogItem {
			item := b.numberedEvent(id)
			item.Value = make([]byte, catalogItem)
			producer.Produce(b.t.Context(), item, nil)
			time.Sleep(100 * time.Millisecond)
		}
		b.askAndHold()
		assert.Contains(b.t, logged(), "No space left on device")
	})
}

func playPartnerEvents(b *brokerTrial) {
	// These are the settings of a liveness probe.
	const initialDelay, period, failureThreshold = 20 * time.Second, 10 * time.Second, 3
	b.runSteadyWorkload()
	b.takeTurn(func() {
		b.interruptRecovery(func(ctx context.Context) {
			_ = pause.For(ctx, initialDelay) // the loop checks ctx
			for failures := 0; failures < failureThreshold; {
				if pause.For(ctx, b.shortenedInRehearsal(period)) != nil {
					return
				}
				failures++
				if probe, err := net.Dial("tcp", b.stage.gateways[b.broker].bound); err == nil {
					probe.Close()
					failures = 0
				}
			}
			assert.NoError(b.t, b.KillBroker(b.broker))
		})
	})
}

func playStockLevels(b *brokerTrial) {
	const operationTimeout, gracePeriod = 60 * time.Second, 5 * time.Second
	b.runSteadyWorkload()
	b.takeTurn(func() {
		b.interruptRecovery(func(ctx context.Context) {
			if pause.For(ctx, b.shortenedInRehearsal(operationTimeout)) != nil {
				return
			}
			assert.NoError(b.t, syscall.Kill(b.PID(b.broker), syscall.SIGTERM))
			select {
			case <-b.Exited(b.broker):
			case <-time.After(gracePeriod):
			}
			assert.NoError(b.t, b.KillBroker(b.broker))
		})
	})
}

func (*brokerTrial) shortenedInRehearsal(d time.Duration) time.Duration {
	if *rehearse {
		return d / 3
	}
	return d
}

// interruptRecovery kills the broker, and restarts it on a slow disk whenever supervise has stopped it. The repair ends the
// supervision and the limit.
func (b *brokerTrial) interruptRecovery(supervise func(context.Context)) {
	disk := b.slowDownDisk()
	defer disk.restore()
	logged := b.followServerLog(b.broker)
	b.beginFault()
	b.must(b.KillBroker(b.broker))
	stop := repeat(b.t.Context(), time.Second, func(ctx context.Context) {
		disk.launchCold()
		supervise(ctx)
	})
	defer stop()
	b.askAndHold()
	if *rehearse {
		b.expectUnfinishedRecoveries(logged(), 1)
	} else {
		b.expectUnfinishedRecoveries(logged(), 2)
	}
}

func (b *brokerTrial) expectUnfinishedRecoveries(logged string, atLeast int) {
	attempts := len(regexp.MustCompile(`Recovering \d+ logs`).FindAllString(logged, -1))
	b.note("log recovery began %d times, and loaded %d logs in total", attempts, strings.Count(logged, "Completed load of"))
	assert.GreaterOrEqual(b.t, attempts, atLeast)
	assert.False(b.t, strings.Contains(logged, "Kafka Server started"), "the broker has finished starting")
}

func playSpanCollector(b *brokerTrial) {
	const firstInRollout = 3
	b.runConsumer(spreadReplicas)
	exporter := b.runSpanExporter()
	b.takeTurn(func() {
		func() {
			defer b.restoreBroker(firstInRollout)
			b.note("the rolling restart begins with broker %d", firstInRollout)
			b.must(b.StopBroker(firstInRollout))
		}()
		disk := b.slowDownDisk()
		defer disk.restore()
		logged := b.followServerLog(b.broker)
		b.beginFault()
		exporter.isFragile.Store(true)
		b.must(syscall.Kill(b.PID(b.broker), syscall.SIGTERM))
		// A broker this small shuts down within seconds, so its grace period ends as soon as the shutdown has begun.
		await.True(b.t, "the shutdown begins", func() bool { return strings.Contains(logged(), "SHUTTING_DOWN") })
		b.must(b.KillBroker(b.broker))
		disk.launchCold()
		b.askAndHold()
		b.expectUnfinishedRecoveries(logged(), 1)
		assert.True(b.t, exporter.hasFailed.Load(), "the collector is still sending")
	}, func() {
		exporter.stop()
		b.note("the collector is restarted, and loses %d queued spans", exporter.queued.Load())
		b.runSpanExporter()
	})
}

// spanExporter is a producer that only queues its input after a connection failure.
type spanExporter struct {
	// isFragile enables the defect. It is off at first, because earlier faults of the batch also break connections.
	isFragile atomic.Bool
	hasFailed atomic.Bool
	queued    atomic.Int64
	failures  chan error
	stop      func()
}

func (e *spanExporter) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	if err != nil && e.isFragile.Load() && !e.hasFailed.Swap(true) {
		e.failures <- err
	}
}

func (b *brokerTrial) runSpanExporter() *spanExporter {
	const exportInterval = 2 * time.Second
	e := &spanExporter{failures: make(chan error, 1)}
	output := b.openLog(producerLogSuffix)
	fmt.Fprintln(output, "[INFO] starting the span exporter")
	client := b.newLoggingProducer(output, kgo.WithHooks(e))
	var exported atomic.Int64
	id, summarized := 0, time.Now()
	e.stop = repeat(b.t.Context(), exportInterval, func(ctx context.Context) {
		select {
		case err := <-e.failures:
			fmt.Fprintf(output, "[ERROR] could not export spans: %v\n", err)
			client.Close()
		default:
		}
		for range spreadReplicas {
			e.queued.Add(1)
			id++
			if e.hasFailed.Load() {
				continue
			}
			client.TryProduce(ctx, b.numberedEvent(id), func(_ *kgo.Record, err error) {
				if err == nil {
					e.queued.Add(-1)
					exported.Add(1)
				}
			})
		}
		if time.Since(summarized) > summaryInterval-exportInterval/2 {
			fmt.Fprintf(output, "[INFO] exported %d spans in the last 30 s, %d queued\n", exported.Swap(0), e.queued.Load())
			summarized = time.Now()
		}
	})
	b.t.Cleanup(e.stop)
	return e
}

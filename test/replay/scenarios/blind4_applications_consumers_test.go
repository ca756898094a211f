//go:build unix

package scenarios

import (
	"context"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
)

// This file has the faults of blind-4-applications that a deployment or a restart of the consumers causes.

func reuseInstanceID(r *waveRun) {
	r.awaitStart()
	r.produceCustomers(3, 3*time.Second)
	ingest := r.program(librdkafka)
	ingest.command = []string{"python3", "-B", "members/backoffice/ingest.py"}
	pod := r.runPod(ingest, r.consumerLog)
	pod.dumpBeforeQuestions()
	restart := func() {
		pod.stop(syscall.SIGKILL)
		pod.start()
	}
	r.breakNow()
	restart()
	r.ask()
	r.expectAbandoned()
	assert.NotNil(r.t, pod.process.Load(), "the process keeps running")
	r.repair(restart)
}

func crashAfterJoining(r *waveRun) {
	r.awaitStart()
	r.produceCustomers(3, 4*time.Second)
	pod := r.runPod(r.program(kafkaJS), r.consumerLog)
	r.breakNow()
	// The malformed URL makes the handler throw a TypeError, which KafkaJS does not retry.
	pod.redeploy("DEFECT=never-rejoins", "DATABASE_URL=import-store")
	r.ask()
	r.expectAbandoned()
	assert.True(r.t, r.consumerLog.contains("Crash: KafkaJSNonRetriableError"), "the consumer has crashed")
	assert.NotNil(r.t, pod.process.Load(), "the process keeps running")
	r.repair(func() { pod.redeploy() })
}

func commitFailedExports(r *waveRun) {
	r.awaitStart()
	r.produceCustomers(3, 5*time.Second)
	pod := r.runWorkers(1, 1, "COMMIT_MODE=batch")
	r.breakNow()
	pod.redeploy("DATE_FORMAT=yyyy-MM-dd HH:mm") // a date has no hours
	r.ask()
	assert.Less(r.t, slices.Max(r.noteLags()), int64(5))
	stored := r.stored()
	lost := r.committed() - stored
	r.note("%d messages were committed without being exported", lost)
	assert.Greater(r.t, lost, int64(20))
	r.repair(func() { // without a rewind, which would resemble another fault
		pod.redeploy()
		await.True(r.t, "the consumer exports again", func() bool { return r.stored() > stored })
	})
}

func commitInTightLoop(r *waveRun) {
	r.awaitStart()
	r.produceCustomers(3, 5*time.Second)
	pod := r.runWorkers(1, 1)
	r.breakNow()
	pod.redeploy("COMMIT_MODE=poll", "POLL_TIMEOUT_MS=10")
	r.at(r.asked - 0.1)
	since := time.Now()
	before := r.offsetsTopicEnd()
	r.ask()
	rate := float64(r.offsetsTopicEnd()-before) / time.Since(since).Seconds()
	r.note("broker %d is the coordinator, and partition %d of the offsets topic receives %.0f records per second, 3 for each commit",
		r.coordinator(), r.offsetsPartition(), rate)
	assert.Greater(r.t, rate, 6.0, "ten times the rate of auto-commit")
	r.noteLags()
	r.repair(func() { pod.redeploy() })
}

func scalePastPartitions(r *waveRun) {
	r.awaitStart()
	r.produceCustomers(3, 5*time.Second)
	r.runWorkers(1, 3)
	r.breakNow()
	added := r.runWorkers(4, 12)
	r.ask()
	r.expectMembers(12)
	assert.Less(r.t, slices.Max(r.noteLags()), int64(10))
	r.repair(func() { added.stop(syscall.SIGTERM) })
}

// burstPastMemoryLimit runs consumers that keep 1 MB for each message of the last 30 s. Their heap may grow beyond their limit.
func burstPastMemoryLimit(r *waveRun) {
	const (
		partitions, members = 6, 10
		limitBytes          = 145 << 20
		burstSize           = 100               // messages per partition
		burstInterval       = 150 * time.Second // the group recovers from the last burst before the next wave
	)
	r.at(r.begins - waveWarmUp - 0.3)
	producer := r.newProducer(partitions)
	r.setDelay(80 * time.Millisecond)
	var pods []*wavePod
	for number := 1; number <= members; number++ {
		pods = append(pods, r.runWorkers(number, number, "COMMIT_MODE=batch", "MAX_POLL_RECORDS=10", "DOCUMENT_BYTES=1000000"))
		time.Sleep(4 * time.Second) // spreads the CPU load of the starts
	}
	r.produceSteadily(producer, partitions, 6*time.Second, waveCustomers) // an earlier start would give the first member a burst
	r.breakNow()
	for i, pod := range pods {
		r.note("member %d uses %d MB before the bursts", i+1, pod.residentBytes()>>20)
	}
	var kills atomic.Int64
	liftLimit := repeat(r.t.Context(), 250*time.Millisecond, func(context.Context) {
		for i, pod := range pods {
			if resident := pod.residentBytes(); resident > limitBytes && pod.kill() {
				kills.Add(1)
				r.note("member %d is killed at %d MB", i+1, resident>>20)
			}
		}
	})
	defer liftLimit()
	stopBursts := repeat(r.t.Context(), burstInterval, func(ctx context.Context) {
		r.note("a burst of %d messages is sent", partitions*burstSize)
		sendCustomerBurst(ctx, producer, partitions, burstSize)
	})
	defer stopBursts()
	r.ask()
	r.note("%d members were killed", kills.Load())
	assert.GreaterOrEqual(r.t, kills.Load(), int64(2))
	r.noteLags()
	r.repair(func() {
		stopBursts()
		liftLimit()
	})
}

func sendCustomerBurst(ctx context.Context, producer *kgo.Client, partitions, size int) {
	for i := range partitions * size {
		producer.TryProduce(ctx, customerRecord(int32(i%partitions), i, 500_000+i), nil)
	}
}

//go:build unix

package scenarios

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
)

// This file has the faults of blind-4-applications that a producer, a message or a downstream service causes. A repair also
// speeds up the database, so that the backlog is gone before the next wave.

func failStaticInitializer(r *waveRun) {
	r.awaitStart()
	r.createOwnTopic(3)
	pod := r.runPod(r.backOfficeProgram("PriceService"), r.producerLog, "MARKET_ZONE=America/New_York")
	pod.dumpBeforeQuestions()
	r.startMember(1, r.insert)
	r.breakNow()
	pod.redeploy("MARKET_ZONE=America/NewYork")
	time.Sleep(2 * time.Second) // for the last message of the old process
	before := r.written()
	r.ask()
	r.note("the topic had %d messages after the deployment, and has %d now", before, r.written())
	assert.Equal(r.t, before, r.written())
	assert.True(r.t, r.producerLog.contains("NoClassDefFoundError"), "the sends fail")
	r.repair(func() {
		pod.redeploy()
		await.True(r.t, "the producer sends again", func() bool {
			time.Sleep(time.Second)
			return r.written() > before
		})
	})
}

// keyByCountry moves 2.4 of the 3 messages per second to one partition. Each of the four members can process 1.7 per second.
func keyByCountry(r *waveRun) {
	r.awaitStart()
	r.createOwnTopic(48)
	r.setDelay(600 * time.Millisecond)
	for number := 1; number <= 4; number++ {
		r.startMember(number, r.insert)
	}
	pod := r.runPod(r.backOfficeProgram("ProfilePublisher"), r.producerLog, "KEY_FIELD=user")
	pod.dumpBeforeQuestions()
	r.breakNow()
	pod.redeploy("KEY_FIELD=country")
	r.ask()
	lags := r.noteLags()
	hot := int32(slices.Index(lags, slices.Max(lags)))
	r.affects(hot)
	r.note("partition %d is the hot partition, and its replicas are %v", hot, r.replicasOf(r.group, hot))
	assert.Greater(r.t, lags[hot], int64(15))
	r.repair(func() {
		r.setDelay(20 * time.Millisecond)
		pod.redeploy()
	})
}

// slowDownstreamService reduces the member's capacity to 2.5 messages per second, against an input of 3.
func slowDownstreamService(r *waveRun) {
	r.awaitStart()
	r.produceCustomers(3, time.Second)
	r.setDelay(20 * time.Millisecond)
	r.startMember(1, r.insert)
	r.breakNow()
	r.setDelay(400 * time.Millisecond)
	r.ask()
	r.noteLags()
	assert.Greater(r.t, r.written()-r.committed(), int64(40))
	r.repair(func() { r.setDelay(20 * time.Millisecond) })
}

// overloadOnePartition raises the input of one partition from 0.3 to 4.3 messages per second. Its member can process 2.
func overloadOnePartition(r *waveRun) {
	const hot, hotCustomer = 1, 43
	r.awaitStart()
	producer := r.produceCustomers(3, 3*time.Second)
	r.setDelay(500 * time.Millisecond)
	for number := 1; number <= 3; number++ {
		r.startMember(number, r.insert)
	}
	r.breakNow()
	r.affects(hot)
	id := 500_000
	stop := repeat(r.t.Context(), time.Second, func(context.Context) {
		for range 4 {
			id++
			// Canceling a record's context would also fail the steady traffic that is buffered behind it.
			producer.TryProduce(r.t.Context(), customerRecord(hot, hotCustomer, id), nil)
		}
	})
	defer stop()
	r.ask()
	r.expectOnlyBehind(hot, 100)
	r.repair(func() {
		stop()
		r.setDelay(5 * time.Millisecond)
	})
}

// expectOnlyBehind checks that one partition's lag exceeds a minimum, and that the other partitions keep up.
func (r *waveRun) expectOnlyBehind(partition int, minimum int64) {
	lags := r.noteLags()
	assert.Greater(r.t, lags[partition], minimum)
	assert.Less(r.t, slices.Max(slices.Delete(lags, partition, partition+1)), int64(10))
}

// visitPayload is a message of the visit-recorder scenario.
type visitPayload struct {
	ID     int      `json:"id"`
	Errors []string `json:"errors"`
}

// sendExpensiveVisit sends a visit with 1,200 errors, which take 8 minutes to store.
func sendExpensiveVisit(r *waveRun) {
	const partitions, stalled = 3, 2
	r.awaitStart()
	producer := r.produceCustomers(partitions, 3*time.Second)
	r.setDelay(400 * time.Millisecond)
	r.startVisitRecorder(partitions)
	record := customerRecord(stalled, 77, 0)
	var err error
	record.Value, err = json.Marshal(visitPayload{ID: 731_904, Errors: slices.Repeat([]string{"Script error."}, 1200)})
	r.must(err)
	r.breakNow()
	r.affects(stalled)
	r.must(producer.ProduceSync(r.t.Context(), record).FirstErr())
	r.note("the expensive message is at offset %d of partition %d", record.Offset, stalled)
	r.ask()
	r.expectOnlyBehind(stalled, 20)
	r.repair(func() { r.setDelay(5 * time.Millisecond) })
}

// startVisitRecorder starts a member with one goroutine for each partition, which stores a visit and then each of its errors.
func (r *waveRun) startVisitRecorder(partitions int) {
	queues := make([]chan *kgo.Record, partitions)
	for p := range queues {
		queues[p] = make(chan *kgo.Record, 1000)
	}
	member := r.startMember(1, func(ctx context.Context, _ *kgo.Client, record *kgo.Record) {
		select {
		case queues[record.Partition] <- record:
		case <-ctx.Done():
		}
	}, kgo.AutoCommitMarks())
	ctx := r.t.Context()
	var workers sync.WaitGroup
	r.t.Cleanup(workers.Wait)
	for _, queue := range queues {
		workers.Go(func() {
			for {
				select {
				case <-ctx.Done():
					return
				case record := <-queue:
					var visit visitPayload
					assert.NoError(r.t, json.Unmarshal(record.Value, &visit))
					for range 1 + len(visit.Errors) {
						r.insert(ctx, member.Client, record)
					}
					member.MarkCommitRecords(record)
				}
			}
		})
	}
}

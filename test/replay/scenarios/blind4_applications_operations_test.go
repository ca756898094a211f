//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

// This file has the faults of blind-4-applications that an operator's change to the cluster causes.

// compactUnreadEvents enables compaction under a consumer that is always one minute behind. Each partition has three keys.
func compactUnreadEvents(r *waveRun) {
	r.awaitStart()
	r.produceSteadily(r.newProducer(3), 3, 2*time.Second, 9)
	var isBehind atomic.Bool
	isBehind.Store(true)
	// Small fetches keep the backlog on the brokers, as it would be if it were larger than the consumer's buffer.
	r.startMember(1, func(ctx context.Context, client *kgo.Client, record *kgo.Record) {
		for isBehind.Load() && time.Since(record.Timestamp) < time.Minute && ctx.Err() == nil {
			time.Sleep(200 * time.Millisecond)
		}
		r.insert(ctx, client, record)
	}, kgo.FetchMaxPartitionBytes(128))
	r.breakNow()
	r.alterTopic(kadm.SetConfig, "cleanup.policy=compact", "segment.ms=10000", "min.cleanable.dirty.ratio=0.01")
	r.ask()
	r.noteLags()
	r.repair(func() {
		r.alterTopic(kadm.DeleteConfig, "cleanup.policy", "segment.ms", "min.cleanable.dirty.ratio")
		isBehind.Store(false)
	})
	skipped, _ := r.noteTally()
	assert.Greater(r.t, skipped, 10)
}

// alterTopic applies an operation to configs of the scenario's topic, each in the form NAME or NAME=value.
func (r *waveRun) alterTopic(op kadm.IncrementalOp, configs ...string) {
	var changes []kadm.AlterConfig
	for _, config := range configs {
		name, value, _ := strings.Cut(config, "=")
		changes = append(changes, kadm.AlterConfig{Op: op, Name: name, Value: &value})
	}
	responses, err := r.Admin().AlterTopicConfigs(r.t.Context(), changes, r.group)
	r.must(err)
	r.must(responses[0].Err)
}

// rewindWebhooks rewinds the group by 30 minutes, so its workload starts with the batch. With one message per second and a
// capacity of five, the group would need more than 7 minutes to catch up.
func rewindWebhooks(r *waveRun) {
	r.produceCustomers(3, 3*time.Second)
	r.setDelay(200 * time.Millisecond)
	deliver := func(ctx context.Context, client *kgo.Client, record *kgo.Record) {
		r.insert(ctx, client, record)
		fmt.Fprintf(r.consumerLog, "[INFO] delivered webhook; merchant: %s, payment: %s\n", record.Key, record.Value)
	}
	member := r.startMember(1, deliver)
	r.at(r.begins - 0.4)
	tools := r.start("Tools", "tools")
	runTool := func(args ...string) string {
		command := []string{"consumer.group.ConsumerGroupCommand", "--bootstrap-server", r.Bootstrap()[0], "--group", r.group}
		output, err := tools.Ask(append(command, args...)...)
		r.must(err)
		return output
	}
	runTool("--describe") // loads the tool's classes, which keeps the group's pause short
	r.breakNow()
	member.Close()
	before := r.committed()
	runTool("--reset-offsets", "--topic", r.group, "--by-duration", "PT30M", "--execute")
	r.note("the reset moved the offsets back by %d messages", before-r.committed())
	r.startMember(1, deliver)
	assert.NoError(r.t, tools.Kill())
	r.ask()
	r.noteLags()
	_, repeated := r.noteTally()
	assert.Greater(r.t, repeated, 20)
	r.repair(func() { r.setDelay(2 * time.Millisecond) }) // restoring the offsets would resemble another fault
}

// rollUnderListener restarts each broker with a controlled shutdown. The listener commits three times per second, so a commit
// usually reaches a coordinator that has just resigned.
func rollUnderListener(r *waveRun) {
	const partitions = 3
	r.awaitStart()
	producer := r.newProducer(partitions)
	sent := 0
	r.every(time.Second/3, func(ctx context.Context) {
		producer.TryProduce(ctx, customerRecord(int32(sent%partitions), sent%waveCustomers, sent), nil)
		sent++
	})
	r.runPod(r.backOfficeProgram("MessageService"), r.consumerLog).dumpBeforeQuestions()
	r.breakNow()
	_, before := r.noteTally()
	// In the order of these replicas, the coordinator moves twice.
	order := r.replicasOf(kafka.OffsetsTopic, r.offsetsPartition())
	rolled := make(chan struct{})
	go func() { // a slow restart must not delay the question
		defer close(rolled)
		for _, id := range order {
			r.note("broker %d stops, and broker %d is the coordinator", id, r.coordinator())
			assert.NoError(r.t, r.StopBroker(id))
			assert.NoError(r.t, r.Restart(id))
			r.awaitInSync(r.t)
			r.noteTally()
		}
		r.note("the rolling restart has finished")
	}()
	r.ask()
	<-rolled
	r.noteLags()
	_, repeated := r.noteTally()
	assert.Greater(r.t, repeated, before)
}

// offsetsPartition returns the group's partition of the offsets topic.
func (r *waveRun) offsetsPartition() int32 {
	return int32(groups.PartitionFor(r.group, waveOffsetsPartitions))
}

// offsetsTopicEnd returns the log end offset of the group's partition of the offsets topic.
func (r *waveRun) offsetsTopicEnd() int64 {
	ends, err := r.Admin().ListEndOffsets(r.t.Context(), kafka.OffsetsTopic)
	assert.NoError(r.t, err)
	return ends[kafka.OffsetsTopic][r.offsetsPartition()].Offset
}

// replicasOf returns a partition's replicas, starting with its preferred leader.
func (r *waveRun) replicasOf(topic string, partition int32) []int32 {
	topics, err := r.Admin().ListTopicsWithInternal(r.t.Context(), topic)
	r.must(err)
	return topics[topic].Partitions[partition].Replicas
}

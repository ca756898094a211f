//go:build unix

package scenarios

import (
	"context"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/await"
)

// This file has the broker faults of round 4 that lose, delay or reject writes.

const (
	leaderAck, allAcks = 1, -1
	// smallEvent is the size of an ordinary event's body, in bytes.
	smallEvent = 100
)

func playChangeFeed(b *brokerTrial) {
	events := b.runConsumer(spreadReplicas)
	stop := b.publishWithJava(smallEvent, "acks=1")
	b.takeTurn(func() {
		b.loseUnreplicatedWrites(events)
		stop()
		b.publishWithJava(smallEvent, "acks=all")
	})
}

func playSellerHistory(b *brokerTrial) {
	const retries = 60 // enough to outlast a leader election, because the reported producer had no errors
	// The workload starts late, because the crashes of change-feed and catalog-feed would also drop its writes.
	b.at(scaledForRehearsal(sellerHistoryStarts))
	events := b.runConsumer(spreadReplicas)
	stop := b.publishWithSarama(leaderAck, retries)
	b.takeTurn(func() {
		b.loseUnreplicatedWrites(events)
		stop()
		b.publishWithSarama(allAcks, retries)
	})
}

// loseUnreplicatedWrites cuts the broker off from its followers, kills it, restarts it after the election, and asks the question.
func (b *brokerTrial) loseUnreplicatedWrites(events *consumedEvents) {
	const blocked = 12 * time.Second // too short for the followers to leave the ISR
	partition := b.broker - 1
	gateway := b.stage.gateways[b.broker]
	b.beginFault()
	gateway.dropsReplication.Store(true)
	time.Sleep(blocked)
	assert.NoError(b.t, b.KillBroker(b.broker))
	gateway.dropsReplication.Store(false)
	b.note("broker %d is killed", b.broker)
	await.True(b.t, "another broker leads", func() bool {
		time.Sleep(time.Second)
		topics, err := b.Admin().ListTopics(b.t.Context(), b.group)
		return err == nil && topics[b.group].Partitions[partition].Leader != b.broker
	})
	b.restoreBroker(b.broker)
	b.note("broker %d is in sync and leads again", b.broker)
	b.askAndHold()
	lost := b.silentlyLost(events)
	b.note("partition %d lost %d acknowledged events: %v", partition, len(lost), lost)
	assert.NotEmpty(b.t, lost)
}

func playStatusFeed(b *brokerTrial) {
	const delay = 1500 * time.Millisecond
	b.runConsumer(spreadReplicas)
	b.publishWithJava(1200, "batch.size=2048", "buffer.memory=32768") // each event fills a batch, and the buffer holds 16
	b.takeTurn(func() {
		gateway := b.stage.gateways[b.broker]
		defer gateway.delay.Store(0)
		b.beginFault()
		gateway.delay.Store(int64(delay))
		b.askAndHold()
		summaries := regexp.MustCompile(`Sent (\d+) events .* latency (\d+) ms`).FindAllStringSubmatch(b.producerLog(), -1)
		if assert.NotEmpty(b.t, summaries) {
			last := summaries[len(summaries)-1]
			b.note("the producer, which normally sends 90 events in 30 s, reports: %s", last[0])
			millis, _ := strconv.Atoi(last[2]) // the pattern admits only digits
			assert.Greater(b.t, millis, 500)
		}
	})
}

func playAppLogs(b *brokerTrial) {
	const saramaRetries = 3 // the default
	// The topic starts late, avoids the broker of the preceding fault, and is replicated afterward. Otherwise, every other fault
	// would take it offline too.
	b.at(scaledForRehearsal(appLogsStarts))
	replicas := [][]int32{{1}, {2}, {1}, {2}}
	b.runConsumer(replicas, "min.insync.replicas", "1")
	b.publishWithJava(smallEvent)
	b.publishWithSarama(leaderAck, saramaRetries)
	replicate := func() {
		var req kadm.AlterPartitionAssignmentsReq
		for p, brokers := range replicas {
			req.Assign(b.group, int32(p), spreadReplicas[brokers[0]-1])
		}
		altered, err := b.Admin().AlterPartitionAssignments(b.t.Context(), req)
		b.must(err)
		b.must(altered.Error())
		time.Sleep(time.Second) // until the brokers list the new replicas
		b.awaitInSync(b.t, b.group)
		b.configureTopic(b.group, "min.insync.replicas", "2")
	}
	b.takeTurn(func() {
		b.beginFault()
		b.must(b.StopBroker(b.broker))
		b.askAndHold()
		topics, err := b.Admin().ListTopics(b.t.Context(), b.group)
		b.must(err)
		assert.EqualValues(b.t, -1, topics[b.group].Partitions[0].Leader)
		b.note("partitions 0 and 2 are offline, and %d sends have failed", strings.Count(b.producerLog(), "Could not send"))
	}, replicate)
}

func playCallRecords(b *brokerTrial) {
	const period, quota = time.Second, 4 * time.Millisecond
	b.runSteadyWorkload()
	b.takeTurn(func() {
		cgroup := b.newCgroup("cpu")
		defer cgroup.remove()
		defer cgroup.write("cpu.cfs_quota_us", -1)
		cgroup.write("cpu.cfs_period_us", period.Microseconds())
		cgroup.write("cpu.cfs_quota_us", quota.Microseconds())
		followers := []func() string{b.followServerLog(2), b.followServerLog(3)}
		controller := b.followServerLog(b.ControllerIDs()[0])
		b.beginFault()
		cgroup.addBroker()
		var slowest time.Duration
		stop := repeat(b.t.Context(), 20*time.Second, func(ctx context.Context) {
			began := time.Now()
			_, _ = b.client.Broker(int(b.broker)).Request(ctx, kmsg.NewPtrApiVersionsRequest()) // a timeout counts as slow
			slowest = max(slowest, time.Since(began))
		})
		defer stop()
		b.askAndHold()
		stop()
		timeouts := strings.Count(followers[0]()+followers[1](), "Error sending fetch request")
		fences := strings.Count(controller(), "Fencing broker")
		b.note("the slowest probe took %v, %d replica fetches failed, and the broker was fenced %d times", slowest, timeouts, fences)
		assert.True(b.t, slowest > time.Second || fences > 0, "the broker responds promptly")
	})
}

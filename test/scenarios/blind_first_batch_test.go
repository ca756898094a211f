//go:build unix

package scenarios

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/groupmember"
	"github.com/kraftside/kraftside/test/jvm"
	"github.com/kraftside/kraftside/test/realkafka"
)

// firstRoundAsked is when most questions of the blind-1 batch are asked. Lasting faults begin by minute 7.7.
const firstRoundAsked minute = 14.2

// Each of these brokers of the blind-1 batch has one fault. The witness never fails.
const (
	rolledBroker   = 2 // it restarts after a controlled shutdown
	downBroker     = 3 // it stops permanently
	wipedBroker    = 4 // it returns with an empty disk
	freezingBroker = 5 // it freezes, is killed and restarts, twice
)

// firstRoundOffsetsPartitions gives each group in firstRoundCoordinators its own __consumer_offsets partition.
const firstRoundOffsetsPartitions = 24

// firstRoundCoordinators holds the initial coordinators other than the witness, by group ID.
var firstRoundCoordinators = map[string]int32{"loan-events": downBroker, "quote-cache": rolledBroker}

// firstRoundBatch returns the reproductions of the reports in testdata/blind-1.md.
func firstRoundBatch() batch {
	all := slices.Concat(firstRoundClusterFaults(), firstRoundPrograms(), firstRoundClients(), firstRoundSinks(), firstRoundHealthy())
	return blindBatch("blind-1", firstRoundOffsetsPartitions, all, func(s *reproduction) {
		s.prepareBlindRound("integration-workers", firstRoundOffsetsPartitions, firstRoundCoordinators)
	})
}

// blindBatch returns a round of the blind trial, on five brokers with Kafka's default timeouts.
func blindBatch(name string, offsetsPartitions int32, all []scenario, prepare func(*reproduction)) batch {
	for i := range all {
		if all[i].truth.Cohort = name; all[i].truth.Fault == "" {
			all[i].truth.Cohort += "-healthy"
		}
	}
	return batch{name, cluster{
		brokers: 5, secured: true, startInterval: 2 * time.Second, prepare: prepare,
		properties: map[string]string{
			"broker.session.timeout.ms": "9000", "broker.heartbeat.interval.ms": "2000", "replica.lag.time.max.ms": "30000",
			"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
			"group.initial.rebalance.delay.ms": "3000", "offsets.topic.num.partitions": fmt.Sprint(offsetsPartitions),
			"auto.leader.rebalance.enable": "false", // the scenarios elect leaders at known times
		},
	}, all}
}

// prepareBlindRound builds the programs, and places the shared topics where broker faults cannot affect other scenarios.
// coordinatorOf holds the initial coordinators other than the witness, by group ID.
func (s *reproduction) prepareBlindRound(workerGroup string, offsetsPartitions int32, coordinatorOf map[string]int32) {
	s.installFlink()
	s.installSpring()
	_, err := realkafka.Librdkafka(s.t.Context())
	s.must(err)
	for _, program := range []string{"ConnectWorker", "GroupMember", "StreamsMember"} {
		_, err = jvm.Program(s.t.Context(), s.Version(), program)
		s.must(err)
	}
	for _, name := range []string{sarama, kafkaJS, aiokafka} {
		s.library(name, name).kill()
	}
	coordinators := slices.Repeat([]int32{witness}, int(offsetsPartitions))
	for group, broker := range coordinatorOf {
		coordinators[groups.PartitionFor(group, offsetsPartitions)] = broker
	}
	s.place(kafka.OffsetsTopic, coordinators, "cleanup.policy", "compact")
	s.place("__transaction_state", []int32{witness, witness}, "cleanup.policy", "compact")
	for _, topic := range []string{orders, payments} {
		s.produceEvery(3*time.Second, s.place(topic, []int32{witness, witness}), 1, 1)
	}
	s.together("connect", func() { // connectCluster then returns this worker instead of starting two
		workers := &reproduction{testCluster: s.testCluster, t: s.t, group: workerGroup}
		for _, topic := range []string{"config", "offset", "status"} {
			workers.input(topic, 1, "cleanup.policy", "compact")
		}
		s.connect = workers.defaultWorker("worker-1", "offset.flush.interval.ms", "60000").do("start")
		workers.settle(1)
	})
}

// firstRound is the reproduction of one scenario of the blind-1 batch, or of a later round with its timetable.
type firstRound struct{ *cell }

// inFirstRound returns a play function whose members use the given library and the classic protocol.
func inFirstRound(library string, play func(firstRound)) func(*reproduction) {
	return func(s *reproduction) {
		s.run.Scenario = s.group // a cell derives its topic, user and client IDs from this name
		play(firstRound{&cell{reproduction: s, client: client{library, "classic"}}})
	}
}

// safeTraffic creates the group's topic on the witness, and starts to write to it.
func (r firstRound) safeTraffic(partitions int) *traffic {
	return r.newTraffic(slices.Repeat([]int32{witness}, partitions))
}

// replicatedTopic creates the group's topic, and starts to write to it. The given broker leads partitions 0 and 2.
func (r firstRound) replicatedTopic(broker int32) string {
	return r.writeTo(r.placeReplicas(r.group, slices.Repeat([][]int32{{broker, witness}, {witness, broker}}, 2)), 4).topic
}

// imitate starts a franz-go member in this process, for a defect that the current version of a library lacks.
func (c *cell) imitate(topic string, handle groupmember.Handler, options ...kgo.Opt) *groupmember.Member {
	c.started++
	return groupmember.ForTest(c.t, handle, append(options, kgo.SeedBrokers(c.Address(witness)), kgo.ConsumerGroup(c.group),
		kgo.ConsumeTopics(topic), kgo.ClientID(c.clientID(c.started)), kgo.Balancers(kgo.RangeBalancer()))...)
}

// startStaggered starts three members that learn of a rebalance at different times.
func (c *cell) startStaggered(topic string, handle groupmember.Handler, options ...kgo.Opt) (members []*groupmember.Member) {
	options = append(options, kgo.HeartbeatInterval(5*time.Second))
	for i := range 3 {
		members = append(members, c.imitate(topic, handle, options...))
		if i == 0 {
			c.settle(1) // members that all make the first generation never evict each other
		}
		time.Sleep(1700 * time.Millisecond) // members whose heartbeats coincide would join together
	}
	return members
}

// breakAt waits for the given time, checks that the group has been working, and marks the beginning of the fault.
func (r firstRound) breakAt(m minute) {
	r.at(m - 0.1)
	require.Positive(r.t, r.committed(), "the group must work before the fault")
	r.at(m)
	r.begin()
}

// affects records that the fault concerns only the given partitions of the group's topic.
func (r firstRound) affects(partitions ...int32) {
	r.run.Partitions = map[string][]int32{r.group: partitions}
}

// lags returns the group's lag in each partition of a topic. A missing commit counts as offset 0.
func (r firstRound) lags(topic string) []int64 {
	var committed kadm.OffsetResponses
	var ends kadm.ListedOffsets
	await.Until(r.t, "the lag is known", func() error {
		time.Sleep(pollInterval)
		var fetchErr, listErr error
		committed, fetchErr = r.Admin().FetchOffsets(r.t.Context(), r.group)
		ends, listErr = r.Admin().ListEndOffsets(r.t.Context(), topic)
		return cmp.Or(fetchErr, listErr, ends.Error())
	})
	lags := make([]int64, len(ends[topic]))
	for p, end := range ends[topic] {
		lags[p] = end.Offset - max(0, committed[topic][p].At)
	}
	return lags
}

// expectBehind waits until the question is due, and checks that exactly the given partitions have a backlog.
func (r firstRound) expectBehind(topic string, partitions ...int32) {
	const backlog = 50 // 2.5 minutes of the default traffic
	r.at(firstRoundAsked)
	for p, lag := range r.lags(topic) {
		assert.Equal(r.t, slices.Contains(partitions, int32(p)), lag >= backlog, "%s-%d has a lag of %d", topic, p, lag)
	}
}

func (r firstRound) expectMembers(count int) {
	g, err := r.describe()
	r.must(err)
	assert.Len(r.t, g.members, count)
}

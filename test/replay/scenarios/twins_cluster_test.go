//go:build unix

package scenarios

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// This is the timetable of the twins batch.
const (
	twinsBegin minute = 5.8 // a group that has kept up for 5 min is expected to run
	twinsAsked minute = 9.6
)

// laggingFollower is the broker of the twins batch that freezes repeatedly. It leads no partition.
const laggingFollower = 3

// twinsCoordinators holds the replicas of each __consumer_offsets partition of the twins batch.
var twinsCoordinators = [][]int32{{witness}, {witness}, {witness}, {witness, laggingFollower}}

var twinsCluster = cluster{
	brokers: 3, secured: true, startInterval: 700 * time.Millisecond,
	properties: map[string]string{
		// A follower that freezes leaves the ISR, but is not fenced.
		"broker.session.timeout.ms": "60000", "replica.lag.time.max.ms": "15000", "min.insync.replicas": "1",
		"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
		"group.initial.rebalance.delay.ms": "3000", "log.retention.check.interval.ms": "5000",
		"offsets.topic.num.partitions": fmt.Sprint(len(twinsCoordinators)),
	},
	prepare: func(s *reproduction) {
		s.place(kafka.OffsetsTopic, slices.Repeat([]int32{witness}, len(twinsCoordinators)), "cleanup.policy", "compact")
		reassigned, err := s.Admin().AlterPartitionAssignments(s.t.Context(),
			kadm.AlterPartitionAssignmentsReq{kafka.OffsetsTopic: {3: twinsCoordinators[3]}})
		s.must(cmp.Or(err, reassigned.Error()))
		s.place("__transaction_state", []int32{witness, witness}, "cleanup.policy", "compact")
		_, err = jvm.Program(s.t.Context(), s.Version(), "GroupMember")
		s.must(err)
		_, err = realkafka.Librdkafka(s.t.Context())
		s.must(err)
	},
}

// twin is one of two faults that look the same from the brokers. isSecond selects the fault.
type twin struct {
	*cell
	isSecond bool
}

// pair returns two scenarios with the same workload, named NAME.a and NAME.b.
func pair(name, library string, first, second score.Truth, play func(twin)) (both []scenario) {
	for i, truth := range []score.Truth{first, second} {
		id := fmt.Sprintf("%s.%c", name, 'a'+i)
		both = append(both, scenario{name: id, batch: "twins", client: library, truth: truth, play: func(s *reproduction) {
			play(twin{s.inTwinsBatch(id, library, []int32{witness}), i == 1})
		}})
	}
	return both
}

// inTwinsBatch gives the group an ID whose __consumer_offsets partition has the given replicas.
func (s *reproduction) inTwinsBatch(name, library string, replicas []int32) *cell {
	for i := 0; s.run.Scenario == ""; i++ {
		id := fmt.Sprint(name, ".", i)
		if slices.Equal(twinsCoordinators[groups.PartitionFor(id, int32(len(twinsCoordinators)))], replicas) {
			s.setGroup(id)
		}
	}
	return &cell{reproduction: s, client: client{library, "classic"}, begins: twinsBegin + minute(s.position%12)/40}
}

// repairs makes the scenario call repair after the question, and wait until the group has caught up.
func (c *cell) repairs(topic string, repair func()) {
	c.afterward = func() { c.repairAt(twinsAsked, repair, topic) }
}

// commitEach is a handler that commits every message.
func commitEach(ctx context.Context, client *kgo.Client, m *kgo.Record) {
	_ = client.CommitRecords(ctx, m) // the next commit makes up for a failure
}

// seekBack makes the client deliver a message again, as an error handler that retries does.
func seekBack(client *kgo.Client, m *kgo.Record) {
	time.Sleep(500 * time.Millisecond)
	client.SetOffsets(map[string]map[int32]kgo.EpochOffset{m.Topic: {m.Partition: {Epoch: -1, Offset: m.Offset}}})
}

//go:build unix

package scenarios

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/replay/score"
)

// The fault matrix injects each fault into one group per client library. This is its timetable.
const (
	faultsBegin minute = 4
	matrixAsked minute = 8.2
)

// These brokers of the matrix's cluster fail when the faults begin, if a scenario asks for it. The witness never fails.
const (
	cutOff    = 2 // clients at the remote site can no longer reach it
	stopped   = 3
	restarted = 4 // it returns with a wrong address for the remote site
)

// matrixCoordinators holds the replicas of each __consumer_offsets partition.
var matrixCoordinators = [][]int32{{witness}, {witness}, {witness}, {witness}, {cutOff}, {stopped}, {witness, stopped}}

var matrixCluster = cluster{
	brokers: 4, secured: true, startInterval: 2 * time.Second,
	properties: map[string]string{
		"broker.session.timeout.ms": "18000", "replica.lag.time.max.ms": "30000", "log.retention.check.interval.ms": "5000",
		"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
		"group.share.session.timeout.ms": "45000", "group.share.heartbeat.interval.ms": "5000",
		"group.consumer.max.session.timeout.ms": "600000", "group.initial.rebalance.delay.ms": "3000",
		"group.max.size": "3", "group.consumer.max.size": "3", "offsets.topic.num.partitions": fmt.Sprint(len(matrixCoordinators)),
	},
	prepare: func(s *reproduction) {
		var leaders []int32
		var replicas kadm.AlterPartitionAssignmentsReq // a new topic must have one replication factor
		for p, brokers := range matrixCoordinators {
			leaders = append(leaders, brokers[0])
			replicas.Assign(kafka.OffsetsTopic, int32(p), brokers)
		}
		s.place(kafka.OffsetsTopic, leaders, "cleanup.policy", "compact", "min.insync.replicas", "2", "max.message.bytes", "20000")
		reassigned, err := s.Admin().AlterPartitionAssignments(s.t.Context(), replicas)
		s.must(cmp.Or(err, reassigned.Error()))
		s.place("__transaction_state", []int32{witness, witness}, "cleanup.policy", "compact")
		s.place("__share_group_state", []int32{witness, witness})
		_, err = jvm.Program(s.t.Context(), s.Version(), "GroupMember")
		s.must(err)
		for _, name := range []string{franzGo, kafkaJS, kafkaPython} { // installing them later would delay the timetable
			s.library(name, name).kill()
		}
	},
}

// fault is one row of the matrix.
type fault struct {
	name    string
	batch   string
	truth   score.Truth
	clients []client
	// shares adds a Java share group.
	shares bool
	// coordinator lists the replicas of the group's __consumer_offsets partition. It defaults to the witness.
	coordinator []int32
	// play starts the workload, calls injectFault, and injects the fault.
	play func(*cell)
}

// client is a library and a group protocol: classic, consumer (KIP-848) or share.
type client struct{ lib, protocol string }

const (
	java       = "java"
	librdkafka = "librdkafka"
)

// classicClients returns the given libraries with the classic protocol.
func classicClients(libraries ...string) (all []client) {
	for _, library := range libraries {
		all = append(all, client{library, "classic"})
	}
	return all
}

// mainClients returns Java, librdkafka and franz-go, with the given group protocols in that order.
func mainClients(ofJava, ofLibrdkafka, ofFranzGo string) []client {
	return []client{{java, ofJava}, {librdkafka, ofLibrdkafka}, {franzGo, ofFranzGo}}
}

// matrix returns a scenario for each fault and client.
func matrix(faults ...fault) (all []scenario) {
	for _, f := range faults {
		clients := f.clients
		if f.shares {
			clients = append(clients, client{java, "share"})
		}
		for _, c := range clients {
			name := f.name + "." + c.lib + "." + c.protocol
			all = append(all, scenario{name: name, batch: f.batch, client: c.lib, truth: f.truth, play: func(s *reproduction) {
				s.setGroup(groupCoordinatedBy(name, f.coordinator))
				f.play(&cell{reproduction: s, client: c, begins: faultsBegin + minute(s.position%16)/40})
			}})
		}
	}
	return all
}

// groupCoordinatedBy returns a group ID whose __consumer_offsets partition has the given replicas.
func groupCoordinatedBy(name string, replicas []int32) string {
	if replicas == nil {
		replicas = []int32{witness}
	}
	for i := 0; ; i++ {
		id := fmt.Sprint(name, ".", i)
		if slices.Equal(matrixCoordinators[groups.PartitionFor(id, int32(len(matrixCoordinators)))], replicas) {
			return id
		}
	}
}

// cell is the reproduction of one fault with one client.
type cell struct {
	*reproduction
	client
	// begins is when the fault is injected. The times differ, so that unrelated groups do not fail at the same moment.
	begins minute
	// user is the SCRAM user of the members that start next, or empty.
	user string
	// commits makes the members that start next commit each message, instead of using auto-commit.
	commits bool
	started int // the number of members so far
}

// injectFault waits until the fault is due.
func (c *cell) injectFault() {
	c.at(c.begins)
	c.begin()
}

// injectTogether waits until a fault of the cluster is due, and injects it unless another scenario has.
func (c *cell) injectTogether(name string, inject func()) {
	c.at(faultsBegin)
	c.begin()
	c.together(name, inject)
}

// traffic is a producer that writes to each partition of a topic every 3 s.
type traffic struct {
	topic string

	mu     sync.Mutex
	client *kgo.Client
	counts []int // messages per partition and interval
	bytes  int
	value  []byte // replaces the filler of that many bytes
}

// spread is the default placement of a topic's partitions.
var spread = []int32{witness, cutOff, cutOff, witness}

// newTraffic creates a topic for the group, with a partition on each of the brokers, and starts to write to it.
func (c *cell) newTraffic(brokers []int32, configs ...string) *traffic {
	return c.writeTo(c.place(c.run.Scenario, brokers, configs...), len(brokers))
}

// writeTo starts to write to a topic. It ignores errors, because some faults make writes fail.
func (c *cell) writeTo(topic string, partitions int) *traffic {
	t := &traffic{topic: topic, client: c.newClient(), counts: slices.Repeat([]int{1}, partitions), bytes: 200}
	c.every(3*time.Second, func(ctx context.Context) {
		t.mu.Lock()
		defer t.mu.Unlock()
		for p, count := range t.counts {
			value := t.value
			if value == nil {
				value = bytes.Repeat([]byte{'v'}, t.bytes)
			}
			for range count {
				t.client.TryProduce(ctx, &kgo.Record{Topic: topic, Partition: int32(p), Value: value}, nil)
			}
		}
	})
	return t
}

// change calls edit while the producer is idle.
func (t *traffic) change(edit func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	edit()
}

// nextOffset returns an offset in a partition that will be written within the next 6 s.
func (c *cell) nextOffset(topic string, partition int32) int64 {
	ends, err := c.Admin().ListEndOffsets(c.t.Context(), topic)
	c.must(cmp.Or(err, ends[topic][partition].Err))
	return ends[topic][partition].Offset + 1
}

// whileStopped stops a group's only member for a deployment, and injects a fault into its topic before it returns.
func (c *cell) whileStopped(inject func(topic string)) {
	topic := c.newTraffic(spread, "segment.ms", "10000").topic
	old := c.startTeam(1, topic)
	c.at(c.begins - 1)
	old.do("stop")
	c.injectFault()
	inject(topic)
	c.at(c.begins + 0.7)
	c.startTeam(1, topic)
}

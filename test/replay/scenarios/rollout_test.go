//go:build unix

package scenarios

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

var rehearse = flag.Bool("rehearse", false, "shorten the timetable of a blind trial, to check its reproductions")

// This is the timetable of the blind-3 batch. Its faults begin a minute apart, and each workload stops after its question.
const (
	blind3Faults         = 30
	blind3Healthy minute = 6.5 // from the start of a workload to its fault
	blind3Notice  minute = 6.5 // from a fault to its question
	blind3Ends           = blind3Healthy + blind3Faults - 1 + blind3Notice
)

const (
	// blind3OffsetsPartitions gives outageGroup its own __consumer_offsets partition, which the expendable broker holds.
	blind3OffsetsPartitions = 30
	outageGroup             = "device-gateway"
	// thirdBroker never fails, but one client loses its connection to it.
	thirdBroker = 3
)

var blind3Cluster = func() cluster {
	c := reportCluster(blind3OffsetsPartitions, func(s *reproduction) {
		coordinators := slices.Repeat([]int32{witness}, blind3OffsetsPartitions)
		coordinators[groups.PartitionFor(outageGroup, blind3OffsetsPartitions)] = expendable
		s.place(kafka.OffsetsTopic, coordinators, "cleanup.policy", "compact")
		for _, library := range []string{java, legacy, librdkafka, kafkaPython, fastStream, kafkaJS, franzGo} {
			s.program(library) // installing them later would delay the timetable
		}
	})
	c.brokers, c.startInterval = 3, 0
	c.properties["broker.session.timeout.ms"] = "18000"
	return c
}()

// rollout is a scenario of the blind-3 batch: the services of one group, their database and their traffic.
type rollout struct {
	report
	library  string
	database *database
	services []*service
	// starts and asked are the times of the first deployment and of the question. The cell has the time of the fault.
	starts, asked minute
}

// asRollout returns the play function of the scenario with the given zero-based slot in the timetable.
func asRollout(slot int, library string, play func(*rollout)) func(*reproduction) {
	return asReport(library, func(report report) {
		r := &rollout{report: report, library: library, database: newDatabase(report.t), starts: minute(slot)}
		r.begins = r.starts + blind3Healthy
		r.asked = r.begins + blind3Notice
		if *rehearse {
			r.starts = minute(slot) / 12
			r.begins, r.asked = r.starts+1.5, r.starts+7.5
		}
		r.at(r.starts)
		play(r)
		r.at(r.asked)
		r.saveLogs()
	})
}

// saveLogs saves each service's log, and its thread dump if it has a dumper and is expected to be running.
func (r *rollout) saveLogs() {
	for _, v := range r.services {
		v.mu.Lock()
		isRunning := v.process.Signal(syscall.Signal(0)) == nil
		v.mu.Unlock()
		if v.dumper != nil && isRunning {
			v.dumpThreads()
		}
		v.save()
	}
}

// produceOrders creates a topic on the given brokers, and writes a message to each partition every 3 s.
func (r *rollout) produceOrders(topic string, brokers ...int32) *traffic {
	in := r.writeTo(r.place(topic, brokers), 0)
	in.change(func() { in.value = []byte(`{"id":1}`) })
	in.setRate(slices.Repeat([]int{1}, len(brokers))...)
	return in
}

// orders is produceOrders for the group's topic, with two partitions on the witness.
func (r *rollout) orders() *traffic { return r.produceOrders(r.group, witness, witness) }

// sparseOrders creates a topic on the witness, and writes a message to each partition at every interval.
func (r *rollout) sparseOrders(topic string, partitions int, interval time.Duration) {
	r.place(topic, slices.Repeat([]int32{witness}, partitions))
	client := r.newClient()
	r.every(interval, func(ctx context.Context) { sendOrders(ctx, client, topic, partitions, 1) })
}

func (t *traffic) setRate(counts ...int) { t.change(func() { t.counts = counts }) }

// deploy starts another service of the group. settings are as in service.deploy.
func (r *rollout) deploy(settings ...string) *service {
	v := &service{cell: r.cell, program: r.program(r.library), database: r.database, topic: r.group}
	if count := len(r.services); count > 0 {
		v.suffix = fmt.Sprint(".", count+1)
	}
	v.settings = map[string]string{"BOOTSTRAP": r.Address(witness), "GROUP": r.group, "TOPIC": r.group, "DATABASE_URL": r.database.url}
	v.deploy(settings...)
	r.t.Cleanup(func() { v.halt(syscall.SIGKILL) })
	r.services = append(r.services, v)
	return v
}

// breakNow waits until the fault is due, and checks that the group has been working.
func (r *rollout) breakNow() { r.breakAt(r.begins) }

// startBroken waits until the fault is due, for a group that never works properly. Its user asks after 11 minutes.
func (r *rollout) startBroken() {
	if r.injectFault(); !*rehearse {
		r.asked = r.begins + 11
	}
}

// expectLag waits until just before the question, and checks the members and each partition's lag. A lag of keepsUp allows
// for one commit interval, and piledUp means at least a minute of the default traffic.
func (r *rollout) expectLag(members int, lags ...int64) {
	r.at(r.asked - 0.1)
	if members != anyMembers {
		r.expectMembers(members)
	}
	actual := r.lags(r.group)
	for p, lag := range lags {
		ok := lag == actual[p] || lag == keepsUp && actual[p] < 5 || lag == piledUp && actual[p] >= 20
		assert.True(r.t, ok, "partition %d has a lag of %d", p, actual[p])
	}
}

// These are special arguments of expectLag.
const (
	anyMembers = -1
	keepsUp    = -100
	piledUp    = -200
)

// expectTally waits until just before the question, and checks whether messages were skipped or repeated.
func (r *rollout) expectTally(skips, repeats bool) {
	r.at(r.asked - 0.1)
	skipped, repeated := r.database.tally()
	r.t.Logf("%s: %d messages were skipped, and %d repeated", r.group, skipped, repeated)
	assert.Equal(r.t, []bool{skips, repeats}, []bool{skipped > 0, repeated > 0}, "skips and repeats")
}

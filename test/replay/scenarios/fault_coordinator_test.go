//go:build unix

package scenarios

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/replay/score"
)

// coordinatorFaults returns group coordinators that stop, move, refuse writes or load stale state.
func coordinatorFaults() []scenario {
	return append([]scenario{
		{
			name: "loan-events", batch: "blind-1", client: "Java consumer",
			asked:  "One broker is down. Why has the whole group stopped?",
			source: "besthub.dev/articles/why-a-kafka-broker-crash-can-halt-all-consumers-the-hidden-offset-pitfall-93ea604e1d9a",
			truth: score.Truth{
				Fault:   "the only replica of the group's __consumer_offsets partition stops",
				Ongoing: true, Pages: true,
				Causes: []string{"coordinatorUnavailable"},
			},
			play: asReport(java, func(r report) {
				r.commits = true
				r.persist(r.startTeam(1, r.safeTraffic(2).topic))
				r.loseBroker()
				r.at(reportAsked)
				assert.EqualValues(r.t, -1, r.leader(kafka.OffsetsTopic, r.offsetsPartition()))
			}),
		},
		{
			name: "quote-cache", batch: "blind-1", client: "librdkafka, imitating a fixed bug",
			asked:  "Why do commits fail with \"Not coordinator\"?",
			source: "confluentinc/librdkafka#2791",
			truth: score.Truth{
				Fault:  "a client with a manual assignment stops committing when its coordinator moves",
				Causes: because("coordinatorMoved"), Symptoms: []string{"noConsumers", "commitsWithoutMembers"},
			},
			play: asReport(librdkafka, func(r report) {
				r.commits = true
				topic := r.safeTraffic(2).topic
				m := r.join(r.newMember().do("assign", "2"), topic)
				r.breakAt(6.35)
				m.do("commit", "3600000")
				r.moveToWitness(kafka.OffsetsTopic, r.offsetsPartition())
				r.expectBehind(topic, 0, 1)
			}),
		},
		{
			name: "coupon-issuer", batch: "blind-2", client: "Java consumer",
			asked: "The brokers are back. Why can consumers not join their group?",
			source: "besthub.dev/articles/root-cause-analysis-of-kafka-consumer-group-coordinator-failure-" +
				"and-consumer-offsets-compaction-issues-8b3992167112",
			truth: score.Truth{
				Fault: "a restarted coordinator never loads its __consumer_offsets partition", Ongoing: true, Pages: true,
				Causes: because("coordinatorFault"), Symptoms: []string{"stuck", "coordinatorUnavailable"},
			},
			play: asReport(java, func(r report) {
				r.commits = true
				r.persist(r.startTeam(1, r.safeTraffic(2).topic))
				r.breakAt(6)
				r.reloadOffsets(unloadedBroker, func(batches [][]byte) { setRecordCount(batches[0], -1) })
				r.at(reportAsked)
				assert.EqualValues(r.t, unloadedBroker, r.leader(kafka.OffsetsTopic, r.offsetsPartition()))
				assert.ErrorIs(r.t, r.describeOn(unloadedBroker), kerr.NotCoordinator)
			}),
		},
		{
			name: "profile-updater", batch: "blind-2", client: "Java consumer, imitating the effect of KAFKA-4362",
			asked:  "Why do consumers fail after a partition reassignment?",
			source: "apache/kafka#2116",
			truth: score.Truth{
				Fault: "the offsets partition moves, and the member never reaches the new coordinator", Ongoing: true, Pages: true,
				Causes: because("coordinatorMoved"), Symptoms: withTurnover("noConsumers", sessionTimeout),
			},
			play: asReport(java, func(r report) {
				topic := r.safeTraffic(2).topic
				m := r.startTeam(1, topic)[0]
				r.breakAt(7.6)
				m.kill() // a current broker would redirect the member
				r.moveToWitness(kafka.OffsetsTopic, r.offsetsPartition())
				r.expectBehind(topic, 0, 1)
				r.expectMembers(0)
			}),
		},
		{
			name: "change-mailer", batch: "blind-2", client: "Java consumer",
			asked:  "Why did the service send duplicate emails?",
			source: "infoq.com/news/2016/06/linkedin-kafka-debugging",
			truth: score.Truth{
				Fault:  "a restarted coordinator loads only the older commits, and the member starts from a stale offset",
				Causes: because("coordinatorMoved"), Symptoms: withTurnover("offsetsRewound"),
			},
			play: asReport(java, func(r report) {
				r.commits = true
				topic := r.safeTraffic(1).topic
				m := r.startTeam(1, topic).do("work", "200")[0]
				r.breakAt(12)
				m.do("stop")
				before := r.committed()
				r.reloadOffsets(staleLoadBroker, func(batches [][]byte) {
					for _, b := range batches[len(batches)/3 : len(batches)-1] { // the last batch records that the member left
						setRecordCount(b, 0)
					}
				})
				r.run.Repeated = new(before - r.committed())
				assert.Positive(r.t, *r.run.Repeated)
				r.join(m, topic)
				r.expectBehind(topic)
			}),
		},
		{
			name: "only-coordinator", batch: "findings", client: "franz-go", askDuringRestart: true,
			truth: score.Truth{
				Fault:  "the only replica of the group's __consumer_offsets partition is restarted",
				Causes: []string{"coordinatorUnavailable"}, Ongoing: true, Pages: true,
				Symptoms: []string{"stuck"},
			},
			play: dropCoordinatorReplicas,
		},
	}, matrix(
		fault{
			name: "offsets-min-isr", batch: "causes-cluster", clients: mainClients("consumer", "classic", "classic"),
			coordinator: []int32{witness, stopped},
			truth: halts("the group's __consumer_offsets partition falls below min.insync.replicas",
				[]string{"coordinatorCannotWrite"}, churn...),
			play: func(c *cell) {
				c.persist(c.startTeam(1, c.newTraffic(spread).topic))
				c.stopBroker()
			},
		},
		fault{
			name: "group-record-size", batch: "causes-cluster", clients: classicClients(java, librdkafka, franzGo), // KIP-848 has no record for a whole group
			truth: halts("new members make the group's record exceed max.message.bytes", because("groupRecordTooLarge"),
				withChurn("stuck", "state/CompletingRebalance")...),
			play: func(c *cell) {
				topics := []string{c.newTraffic(spread).topic}
				for i := range 30 {
					topics = append(topics, fmt.Sprint(strings.Repeat("n", 200), i))
				}
				c.together("long names", func() {
					for _, name := range topics[1:] {
						c.place(name, []int32{witness})
					}
				})
				add := func() {
					m := c.newMember()
					if c.lib != java {
						m.set("partition.assignment.strategy", "range")
					}
					c.persist(team{c.join(m, topics...)})
				}
				add()
				c.injectFault()
				add()
				add()
			},
		},
		fault{
			name: "coordinator-offline", batch: "causes-held-out", clients: mainClients("consumer", "classic", "classic"),
			coordinator: []int32{stopped}, shares: true,
			truth: halts("the only replica of the group's __consumer_offsets partition stops", []string{"coordinatorUnavailable"}),
			play: func(c *cell) {
				c.persist(c.startTeam(1, c.newTraffic(spread).topic))
				c.stopBroker()
			},
		},
	)...)
}

// dropCoordinatorReplicas leaves the group's partition of __consumer_offsets with one replica.
func dropCoordinatorReplicas(s *reproduction) {
	s.consume(kgo.ConsumeTopics(steady))
	s.settle(1)
	var req kadm.AlterPartitionAssignmentsReq
	req.Assign(kafka.OffsetsTopic, groups.PartitionFor(s.group, offsetsPartitions), []int32{witness})
	altered, err := s.Admin().AlterPartitionAssignments(s.t.Context(), req)
	s.must(errors.Join(err, altered.Error()))
}

// reloadOffsets restarts the group's coordinator, which then loads the record batches as edit has changed them. The log is
// restored afterward, because the reported defects were in the loader.
func (r report) reloadOffsets(broker int32, edit func(batches [][]byte)) {
	time.Sleep(2 * time.Second) // the recorder must have fetched the original batches
	r.must(r.StopBroker(broker))
	segment := r.firstSegment(broker, kafka.OffsetsTopic, r.offsetsPartition(), ".log")
	original, err := os.ReadFile(segment)
	r.must(err)
	edited := slices.Clone(original)
	var batches [][]byte
	for rest := edited; len(rest) > 0; {
		size := batchLengthAt + 4 + binary.BigEndian.Uint32(rest[batchLengthAt:])
		batches, rest = append(batches, rest[:size]), rest[size:]
	}
	require.NotEmpty(r.t, batches)
	edit(batches)
	r.overwrite(segment, edited)
	r.must(r.Restart(broker))
	loadEnded := regexp.MustCompile(`(Finished loading of|Failed to load) metadata from ` + kafka.OffsetsTopic)
	await.True(r.t, "the coordinator's second load has ended", func() bool {
		time.Sleep(time.Second)
		log, err := os.ReadFile(r.ServerLog(broker))
		return err == nil && len(loadEnded.FindAll(log, -1)) >= 2
	})
	r.overwrite(segment, original)
}

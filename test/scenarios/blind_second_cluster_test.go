//go:build unix

package scenarios

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/score"
)

// secondRoundClusterFaults returns the reports of the blind-2 batch whose cause is in the cluster.
func secondRoundClusterFaults() []scenario {
	return []scenario{{
		name: "coupon-issuer", client: "Java consumer",
		asked: "The brokers are back. Why can consumers not join their group?",
		source: "besthub.dev/articles/root-cause-analysis-of-kafka-consumer-group-coordinator-failure-" +
			"and-consumer-offsets-compaction-issues-8b3992167112",
		truth: score.Truth{Fault: "a restarted coordinator never loads its __consumer_offsets partition", Ongoing: true, Pages: true},
		play: inFirstRound(java, func(r firstRound) {
			r.commits = true
			r.persist(r.startTeam(1, r.safeTraffic(2).topic))
			r.breakAt(6)
			r.reloadOffsets(unloadedBroker, func(batches [][]byte) { setRecordCount(batches[0], -1) })
			r.at(firstRoundAsked)
			assert.EqualValues(r.t, unloadedBroker, r.leader(kafka.OffsetsTopic, r.offsetsPartition()))
			assert.ErrorIs(r.t, r.describeOn(unloadedBroker), kerr.NotCoordinator)
		}),
	}, {
		name: "profile-updater", client: "Java consumer, imitating the effect of KAFKA-4362",
		asked:  "Why do consumers fail after a partition reassignment?",
		source: "apache/kafka#2116",
		truth:  score.Truth{Fault: "the offsets partition moves, and the member never reaches the new coordinator", Ongoing: true, Pages: true},
		play: inFirstRound(java, func(r firstRound) {
			topic := r.safeTraffic(2).topic
			m := r.startTeam(1, topic)[0]
			r.breakAt(7.6)
			m.kill() // a current broker would redirect the member
			r.moveToWitness(kafka.OffsetsTopic, r.offsetsPartition())
			r.expectBehind(topic, 0, 1)
			r.expectMembers(0)
		}),
	}, {
		name: "settlement-reader", client: "librdkafka",
		asked:  "Why does consuming this topic fail?",
		source: "AutoMQ/automq#440",
		truth: score.Truth{
			Fault:   "the leader throws on every read_committed fetch",
			Ongoing: true, Pages: true, PageWithin: score.UnknownHabitDeadline,
		},
		play: inFirstRound(librdkafka, func(r firstRound) {
			r.at(5.2)
			topic := r.place(r.group, []int32{drainedBroker})
			r.breakTransactionIndex(drainedBroker, topic)
			r.writeTo(topic, 1)
			r.begin()
			r.startTeam(1, topic, "isolation.level", "read_committed")
			r.expectBehind(topic, 0)
			r.expectMembers(1)
			log, err := os.ReadFile(r.ServerLog(drainedBroker))
			r.must(err)
			assert.True(r.t, bytes.Contains(log, []byte("addAbortedTransactions")), "the broker must fail where the reported one did")
		}),
	}, {
		name: "fleet-events", client: "sarama",
		asked:  "Why did the service process old messages again after a restart?",
		source: "medium.com/sixt-labs-techblog/a-tale-of-missing-offsets-cb66c2bd5bf9",
		truth:  score.Truth{Fault: "the offsets of a quiet topic expire, and the restarted member begins at the oldest offset"},
		play: inFirstRound(sarama, func(r firstRound) {
			t := r.safeTraffic(2)
			old := r.startTeam(1, t.topic, "auto.offset.reset", "earliest")
			r.at(7)
			t.change(func() { t.counts = nil })
			r.breakAt(11.2)
			r.run.Repeated = new(r.committed())
			old.do("stop") // since Kafka 2.1, the offsets of subscribed topics do not expire
			await.True(r.t, "the group has expired", func() bool {
				time.Sleep(time.Second)
				return errors.Is(r.describeOn(expiringBroker), kerr.GroupIDNotFound)
			})
			r.join(r.newMember("auto.offset.reset", "earliest").do("work", "300"), t.topic)
			r.awaitCommits(2)
			assert.Less(r.t, r.committed(), *r.run.Repeated)
			r.expectBehind(t.topic)
		}),
	}, {
		name: "change-mailer", client: "Java consumer",
		asked:  "Why did the service send duplicate emails?",
		source: "infoq.com/news/2016/06/linkedin-kafka-debugging",
		truth:  score.Truth{Fault: "a restarted coordinator loads only the older commits, and the member starts from a stale offset"},
		play: inFirstRound(java, func(r firstRound) {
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
	}}
}

// describeOn returns the error with which a particular broker describes the group.
func (r firstRound) describeOn(broker int) error {
	request := kmsg.DescribeGroupsRequest{Groups: []string{r.group}}
	response, err := request.RequestWith(r.t.Context(), r.testCluster.client.Broker(broker))
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Groups[0].ErrorCode)
}

// firstSegment returns the path of a file of a partition's first log segment.
func (r firstRound) firstSegment(broker int32, topic string, partition int32, extension string) string {
	return filepath.Join(r.LogDir(broker), fmt.Sprint(topic, "-", partition), "00000000000000000000"+extension)
}

// overwrite replaces the beginning of a file that a broker may have open.
func (r firstRound) overwrite(path string, content []byte) {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	r.must(err)
	_, err = f.Write(content)
	r.must(errors.Join(err, f.Close()))
}

// These are byte positions in the header of a record batch.
const (
	batchLengthAt = 8
	recordCountAt = 57
)

func setRecordCount(batch []byte, count int32) {
	binary.BigEndian.PutUint32(batch[recordCountAt:], uint32(count))
}

// reloadOffsets restarts the group's coordinator, which then loads the record batches as edit has changed them. The log is
// restored afterward, because the reported defects were in the loader.
func (r firstRound) reloadOffsets(broker int32, edit func(batches [][]byte)) {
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

// breakTransactionIndex aborts a transaction in partition 0, and gives its index entry an unknown version.
func (r firstRound) breakTransactionIndex(broker int32, topic string) {
	producer := r.newClient(kgo.TransactionalID(r.group))
	r.must(producer.BeginTransaction())
	r.must(produce(r.t.Context(), producer, topic, 1))
	r.must(producer.EndTransaction(r.t.Context(), kgo.TryAbort))
	r.awaitEnd(topic, 0, 2) // the abort marker
	r.overwrite(r.firstSegment(broker, topic, 0, ".txnindex"), []byte{0x7f})
}

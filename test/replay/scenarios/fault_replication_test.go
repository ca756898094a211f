//go:build unix

package scenarios

import (
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// replicationCluster keeps __consumer_offsets off broker 2, which delays writes whenever it stalls in an ISR. Its brokers accept
// a transactional write that the coordinator does not know of, as all did before Kafka 3.6.
var replicationCluster = witnessedCluster([]int32{3, 1}, withProxiedReplication, func(_ *testCluster, config *realkafka.Config) {
	config.Properties["transaction.partition.verification.enable"] = "false"
})

// These are the times of the replication faults.
const (
	diskIsReplaced     minute = 0.9
	isrFlaps           minute = 2
	transactionHangs   minute = 5.5 // its group has a habit by then
	throttleRemoved    minute = 7.3
	transactionAborted minute = 9.8
	replicationEnds    minute = 12.1

	reassignmentBegins minute = 0.8
	throttleRaised     minute = 7.1
)

// A throttled follower still fetches 1 MB per quota window of 11 s, so a throttle has no effect below that rate.
const (
	floodRate    = 300_000 // bytes per second
	throttleRate = 100_000
)

// replicationFaults returns replicas that are not in sync although their brokers are running.
func replicationFaults() []scenario {
	return []scenario{
		{
			name: "leftover-throttle", batch: "replication", client: "franz-go",
			truth: warnsOf(score.Broker(1), "a broker returns with an empty disk, and an old throttle is below the write rate",
				[]string{"cause/replicationThrottle", "throttleLeftOver"}, "replicaLagging", "underReplicated", "topicReplicasMissing"),
			play: func(s *reproduction) {
				topic := s.runFloodedApplication(3, 1)
				s.throttle(topic, throttleRate, "0:3,0:1", "0:1", 3, 1)
				s.at(diskIsReplaced)
				s.begin()
				s.replaceDisk(1)
				s.askAt(throttleRemoved - 0.6)
				s.repairBrokerAt(throttleRemoved, topic, func() { s.removeThrottle(topic, 3, 1) })
			},
		},
		{
			name: "isr-flapping", batch: "replication", client: "franz-go",
			truth: changed(warnsOf(score.Broker(2), "a follower's fetches stall for 50 s in every 65 s", []string{"isrFlapping"},
				"replicaLagging", "underReplicated", "topicReplicasMissing"), recurs),
			play: func(s *reproduction) {
				s.at(isrFlaps - 0.3) // broker 1 has returned by then
				topic := s.runApplication(everyBroker, []int32{1, 2, 3})
				s.at(isrFlaps)
				s.begin()
				for range 4 {
					heal := s.stallFollower(2)
					time.Sleep(50 * time.Second)
					heal()
					time.Sleep(15 * time.Second)
				}
				heal := s.stallFollower(2)
				time.Sleep(shrinkTime + 5*time.Second)
				s.askAt(0)
				s.repairBrokerAt(0, topic, heal)
			},
		},
		{
			// This fault shares the batch of the listeners, which leave broker 3 and replication alone.
			name: "reassignment-stuck", batch: "listeners", client: "franz-go",
			truth: warnsOf(score.Broker(3), "a reassignment is throttled below the partition's write rate",
				[]string{"reassignmentStuck", "cause/replicationThrottle"}, "replicaLagging"),
			play: func(s *reproduction) {
				topic := s.runFloodedApplication(2)
				s.at(reassignmentBegins)
				s.begin()
				s.throttle(topic, throttleRate, "0:2", "0:3", 2, 3)
				s.reassign(topic, 2, 3)
				s.askAt(throttleRaised - 0.6)
				s.repairBrokerAt(throttleRaised, topic, func() { s.throttle(topic, 50_000_000, "0:2", "0:3", 2, 3) })
				s.removeThrottle(topic, 2, 3)
			},
		},
	}
}

// runTolerantApplication is like runApplication, for one partition that needs only one in-sync replica. Even a replica that is
// being added would otherwise count toward min.insync.replicas.
func (s *reproduction) runTolerantApplication(replicas ...int32) (topic string) {
	topic = s.placeReplicas(s.group, [][]int32{replicas}, "min.insync.replicas", "1")
	s.runApplicationOn(topic, 1)
	return topic
}

// runFloodedApplication is like runTolerantApplication, and the partition has 20 MB and grows by floodRate.
func (s *reproduction) runFloodedApplication(replicas ...int32) (topic string) {
	topic = s.runTolerantApplication(replicas...)
	s.fill(topic, 20)
	s.flood(topic, floodRate)
	return topic
}

func (s *reproduction) configureTopic(topic, key, value string) {
	altered, err := s.Admin().AlterTopicConfigs(s.t.Context(), alteration(key, value), topic)
	s.must(err)
	s.must(altered[0].Err)
}

// throttle sets the configs that kafka-reassign-partitions.sh --throttle does. The replicas are lists of PARTITION:BROKER.
func (s *reproduction) throttle(topic string, bytesPerSecond int, leaders, followers string, brokers ...int32) {
	s.setThrottle(topic, fmt.Sprint(bytesPerSecond), leaders, followers, brokers)
}

func (s *reproduction) removeThrottle(topic string, brokers ...int32) {
	s.setThrottle(topic, "", "", "", brokers)
}

func (s *reproduction) setThrottle(topic, rate, leaders, followers string, brokers []int32) {
	s.configureTopic(topic, "leader.replication.throttled.replicas", leaders)
	s.configureTopic(topic, "follower.replication.throttled.replicas", followers)
	for _, id := range brokers {
		s.configureBroker(id, "leader.replication.throttled.rate", rate)
		s.configureBroker(id, "follower.replication.throttled.rate", rate)
	}
}

// reassign starts to move a topic's first partition.
func (s *reproduction) reassign(topic string, replicas ...int32) {
	var req kadm.AlterPartitionAssignmentsReq
	req.Assign(topic, 0, replicas)
	altered, err := s.Admin().AlterPartitionAssignments(s.t.Context(), req)
	s.must(err)
	s.must(altered.Error())
}

// replaceDisk restarts a broker with an empty log directory.
func (s *reproduction) replaceDisk(id int32) {
	s.must(s.StopBroker(id))
	entries, err := os.ReadDir(s.disk(id, 1))
	s.must(err)
	for _, entry := range entries {
		s.must(os.RemoveAll(filepath.Join(s.disk(id, 1), entry.Name())))
	}
	s.must(s.FormatDisks(id))
	s.must(s.Restart(id))
}

// stallFollower holds back one broker's fetches from all leaders.
func (s *reproduction) stallFollower(id int32) (heal func()) {
	var heals []func()
	for _, p := range s.sites[replicationListener].proxies {
		heals = append(heals, p.StallClient(fmt.Sprintf("broker-%d-fetcher", id)))
	}
	return func() {
		for _, heal := range heals {
			heal()
		}
	}
}

// hangingTransactions returns a transaction that no coordinator knows of, so that it never times out (KIP-664).
func hangingTransactions() []scenario {
	return []scenario{{
		name: "hanging-transaction", batch: "replication", client: "franz-go",
		truth: outage("a transactional write arrives after its transaction has ended", 5*time.Second, []string{"openTransaction"}, "stuck"),
		play: func(s *reproduction) {
			topic := s.runApplicationWith([]kgo.Opt{kgo.FetchIsolationLevel(kgo.ReadCommitted())}, []int32{3})
			producer := s.newClient(kgo.TransactionalID("checkout-writer"))
			id, epoch, err := producer.ProducerID(s.t.Context())
			s.must(err)
			s.at(transactionHangs)
			s.beginIn(topic, 0)
			s.writeOutsideTransaction(topic, 3, id, epoch)
			s.askAt(transactionAborted - 0.6)
			s.repairAt(transactionAborted, func() { // like kafka-transactions.sh abort
				_, err := s.Admin().WriteTxnMarkers(s.t.Context(), kadm.TxnMarkers{
					ProducerID: id, ProducerEpoch: epoch, Topics: kadm.TopicsSet{topic: {0: {}}},
				})
				s.must(err)
			}, topic)
		},
	}}
}

// beforeTransactionsV2 limits a Produce request to the versions that do not add the partition to the transaction (KIP-890).
type beforeTransactionsV2 struct{ *kmsg.ProduceRequest }

func (beforeTransactionsV2) MaxVersion() int16 { return 11 }

// writeOutsideTransaction writes a transactional message to a topic's first partition, without AddPartitionsToTxn.
func (s *reproduction) writeOutsideTransaction(topic string, leader int, producerID int64, epoch int16) {
	const transactional, lengthEnd, crcEnd = 0x10, 12, 21
	var message kmsg.Record
	message.Length = int32(len(message.AppendTo(nil)) - 1)
	now := time.Now().UnixMilli()
	batch := kmsg.RecordBatch{
		Magic: 2, Attributes: transactional, FirstTimestamp: now, MaxTimestamp: now, ProducerID: producerID, ProducerEpoch: epoch,
		NumRecords: 1, Records: message.AppendTo(nil),
	}
	batch.Length = int32(len(batch.AppendTo(nil)) - lengthEnd)
	batch.CRC = int32(crc32.Checksum(batch.AppendTo(nil)[crcEnd:], crc32.MakeTable(crc32.Castagnoli)))
	req := kmsg.NewPtrProduceRequest()
	req.TransactionID = new("checkout-writer")
	req.Acks = -1
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.AppendTo(nil)}}}}
	resp, err := s.client.Broker(leader).Request(s.t.Context(), beforeTransactionsV2{req})
	s.must(err)
	s.must(kerr.ErrorForCode(resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode))
}

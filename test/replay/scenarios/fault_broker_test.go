//go:build unix

package scenarios

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// brokerFaults returns partition leaders that stop, lose data, fail requests or change racks.
func brokerFaults() []scenario {
	return append([]scenario{
		{
			name: "leaderless", batch: "trial", client: sarama, source: "IBM/sarama#3100",
			asked: "why did my group stop consuming when a broker failed?",
			truth: score.Truth{
				Fault:  "the broker with the only replica of a partition is killed",
				Causes: []string{"partitionsOffline"}, Ongoing: true, Pages: true,
				Symptoms: []string{"underMinIsr", "rebalance/classicRebalance"},
			},
			play: func(s *reproduction) {
				topic := s.place(s.group+"-in", []int32{witness, witness, witness, expendable})
				s.send(topic, 3, 3, 3, 3)
				s.produceEvery(time.Second, topic, 1, 1, 1)
				s.library(sarama, "app", offsetReset, "earliest").do("start", topic)
				s.awaitCommits(4)
				time.Sleep(20 * time.Second)
				s.beginIn(topic, 3)
				s.mu.Lock()
				err := s.KillBroker(expendable)
				s.mu.Unlock()
				s.must(err)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "workflow-scheduler", batch: "blind-1", client: "librdkafka, as in Thoth",
			asked:  "Why are messages no longer consumed?",
			source: "thoth-station/thoth-application#2566",
			truth: score.Truth{
				Fault: "the broker that holds the topic stops and does not return", Ongoing: true, Pages: true,
				Causes: []string{"partitionsOffline"},
			},
			play: asReport(librdkafka, func(r report) {
				topic := r.newTraffic([]int32{downBroker, downBroker}).topic
				r.startTeam(1, topic)
				r.loseBroker()
				r.at(reportAsked)
				assert.EqualValues(r.t, -1, r.leader(topic, 0))
			}),
		},
		{
			name: "packet-stages", batch: "blind-1", client: "Java consumer, as in MOSIP",
			asked:  "Why do consumers stall now and then, without an error?",
			source: "mosip/mosip-infra#1940",
			truth: score.Truth{
				Fault:  "a partition leader freezes, is killed and restarts, twice",
				Causes: []string{"brokerInterruption"},
			},
			play: asReport(java, func(r report) {
				topic := r.replicatedTopic(freezingBroker)
				r.startTeam(1, topic)
				r.breakAt(10.2)
				r.affects(0, 2)
				for _, due := range []minute{10.2, 12.2} {
					r.at(due)
					r.must(r.Pause(freezingBroker))
					time.Sleep(30 * time.Second) // until a liveness probe fails
					r.must(r.KillBroker(freezingBroker))
					assert.EqualValues(r.t, witness, r.leader(topic, 0))
					r.must(r.Restart(freezingBroker))
					r.restoreLeader(topic, freezingBroker)
				}
				r.expectBehind(topic)
			}),
		},
		{
			name: "bus-reader", batch: "blind-1", client: "franz-go, imitating librdkafka 0.9",
			asked:  "Why are offsets of one partition not committed after we replaced a broker?",
			source: "confluentinc/librdkafka#1538",
			truth: score.Truth{
				Fault: "the only replica of a partition returns with an empty disk", Ongoing: true, Pages: true,
				Causes: []string{"aheadOfLog"}, Symptoms: []string{"partitionsOffline", "logDirectoryOffline"},
			},
			play: asReport(franzGo, func(r report) {
				topic := r.newTraffic([]int32{witness, witness, wipedBroker}).topic
				r.send(topic, 300, 300, 300) // the new log must not reach the old offset
				var committed [3]int64
				r.imitate(topic, func(ctx context.Context, client *kgo.Client, m *kgo.Record) {
					if m.Offset >= committed[m.Partition] && client.CommitRecords(ctx, m) == nil {
						committed[m.Partition] = m.Offset + 1
					}
				}, kgo.DisableAutoCommit())
				r.breakAt(6.6)
				r.affects(2)
				r.must(r.KillBroker(wipedBroker))
				r.must(r.FormatAgain(wipedBroker))
				r.must(r.Restart(wipedBroker))
				r.at(reportAsked)
				if assert.EqualValues(r.t, wipedBroker, r.leader(topic, 2)) {
					assert.Negative(r.t, r.lags(topic)[2])
				}
			}),
		},
		{
			name: "settlement-reader", batch: "blind-2", client: "librdkafka",
			asked:  "Why does consuming this topic fail?",
			source: "AutoMQ/automq#440",
			truth: score.Truth{
				Fault:   "the leader throws on every read_committed fetch",
				Ongoing: true, Pages: true, PageWithin: score.UnknownHabitDeadline,
				Causes: because("fetchErrors"), Symptoms: []string{"neverCommitted", joined},
			},
			play: asReport(librdkafka, func(r report) {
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
		},
		{
			name: "cluster-probe", batch: "blind-1", client: "sarama, as in Strimzi Canary",
			asked:  "Why does the consumer stop during a rolling restart?",
			source: "strimzi/strimzi-canary#100",
			truth: score.Truth{
				Fault: "the consume loop exits during a broker restart", Ongoing: true, Pages: true,
				Causes: because("brokerRestart"), Symptoms: withTurnover("noConsumers", sessionTimeout),
			},
			play: asReport(sarama, func(r report) {
				topic := r.replicatedTopic(rolledBroker)
				m := r.startTeam(1, topic)[0]
				r.breakAt(brokerRolls)
				time.Sleep(2 * time.Second) // edge-gateway is stopping the broker
				m.kill()                    // the reported member stops its heartbeats without leaving
				r.rollBroker()
				r.restoreLeader(topic, rolledBroker)
				r.expectBehind(topic, 0, 1, 2, 3)
			}),
		},
		{
			name: "one-replica", batch: "findings", client: "franz-go", askDuringRestart: true,
			truth: score.Truth{
				Fault:  "the only replica of the topic is restarted",
				Causes: []string{"partitionsOffline"}, Ongoing: true, Pages: true,
				Symptoms: []string{"underMinIsr"},
			},
			play: func(s *reproduction) {
				topic := s.place(s.group, []int32{witness, witness}, "min.insync.replicas", "1")
				s.send(topic, 3, 3)
				s.franzGo(s.group).do("defaults").do("start", topic)
			},
		},
		{
			name: "min-isr-3", batch: "findings", client: "franz-go", askDuringRestart: true,
			truth: score.Truth{
				Fault:  "a broker is restarted, and min.insync.replicas equals the replication factor",
				Causes: []string{"underMinIsr"}, Ongoing: true, Pages: true,
			},
			play: func(s *reproduction) {
				s.franzGo(s.group).do("defaults").do("start", s.topicWithMessages(3, map[string]*string{"min.insync.replicas": new("3")}))
			},
		},
		{
			name: "racks", batch: "racks", client: "Java consumer, new protocol",
			asked:  "the brokers were restarted, and consumers rebalance half an hour later",
			source: "KIP-1101",
			truth: score.Truth{
				Fault:  "a broker restarts in another rack",
				Causes: []string{"rebalance/metadata/racks"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("racks-a", newProtocol()...).do("start", topic)
				s.settle(1)
				s.turn(topic) // does not change the replica racks
				s.begin()
				s.must(s.StopBroker(2))
				s.must(s.StartBroker(2, realkafka.WithRack("other")))
				time.Sleep(10 * time.Second)
				s.settle(1)
			},
		},
	}, matrix(
		fault{
			name: "partition-offline", batch: "causes-cluster", clients: mainClients("classic", "consumer", "consumer"), shares: true,
			truth: halts("the only replica of two partitions stops", []string{"partitionsOffline"}),
			play: func(c *cell) {
				c.startTeam(1, c.newTraffic([]int32{witness, stopped, stopped, witness}).topic)
				c.stopBroker()
			},
		},
		fault{
			name: "topic-min-isr", batch: "causes-cluster", clients: mainClients("consumer", "classic", "consumer"),
			truth: halts("the topic falls below min.insync.replicas", []string{"underMinIsr"}),
			play: func(c *cell) {
				topic := c.placeReplicas(c.run.Scenario, [][]int32{{witness, stopped}, {witness, stopped}}, "min.insync.replicas", "2")
				c.startTeam(1, c.writeTo(topic, 2).topic)
				c.stopBroker()
			},
		},
	)...)
}

func (c *cell) stopBroker() {
	c.injectTogether("stop", func() { c.must(c.StopBroker(stopped)) })
}

func (c *cell) restartBroker() {
	c.injectTogether("restart", func() {
		c.must(c.StopBroker(restarted))
		c.network.remote.proxies[restarted-1].Reset() // a Java consumer may keep using the old address
		c.network.remote.advertised[restarted-1] = freeAddress(c.t)
		c.must(c.Restart(restarted))
	})
}

// describeOn returns the error with which a particular broker describes the group.
func (r report) describeOn(broker int) error {
	request := kmsg.DescribeGroupsRequest{Groups: []string{r.group}}
	response, err := request.RequestWith(r.t.Context(), r.testCluster.client.Broker(broker))
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Groups[0].ErrorCode)
}

// firstSegment returns the path of a file of a partition's first log segment.
func (r report) firstSegment(broker int32, topic string, partition int32, extension string) string {
	return filepath.Join(r.LogDir(broker), fmt.Sprint(topic, "-", partition), "00000000000000000000"+extension)
}

// overwrite replaces the beginning of a file that a broker may have open.
func (r report) overwrite(path string, content []byte) {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	r.must(err)
	_, err = f.Write(content)
	r.must(errors.Join(err, f.Close()))
}

func setRecordCount(batch []byte, count int32) {
	binary.BigEndian.PutUint32(batch[recordCountAt:], uint32(count))
}

// breakTransactionIndex aborts a transaction in partition 0, and gives its index entry an unknown version.
func (r report) breakTransactionIndex(broker int32, topic string) {
	producer := r.newClient(kgo.TransactionalID(r.group))
	r.must(producer.BeginTransaction())
	r.must(produce(r.t.Context(), producer, topic, 1))
	r.must(producer.EndTransaction(r.t.Context(), kgo.TryAbort))
	r.awaitEnd(topic, 0, 2) // the abort marker
	r.overwrite(r.firstSegment(broker, topic, 0, ".txnindex"), []byte{0x7f})
}

// These are byte positions in the header of a record batch.
const (
	batchLengthAt = 8
	recordCountAt = 57
)

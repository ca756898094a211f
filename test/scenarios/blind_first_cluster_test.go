//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/test/score"
)

// firstRoundClusterFaults returns the reports of the blind-1 batch whose cause is in the cluster.
func firstRoundClusterFaults() []scenario {
	return []scenario{{
		name: "loan-events", client: "Java consumer",
		asked:  "One broker is down. Why has the whole group stopped?",
		source: "besthub.dev/articles/why-a-kafka-broker-crash-can-halt-all-consumers-the-hidden-offset-pitfall-93ea604e1d9a",
		truth: score.Truth{
			Fault:   "the only replica of the group's __consumer_offsets partition stops",
			Ongoing: true, Pages: true,
		},
		play: inFirstRound(java, func(r firstRound) {
			r.commits = true
			r.persist(r.startTeam(1, r.safeTraffic(2).topic))
			r.loseBroker()
			r.at(firstRoundAsked)
			assert.EqualValues(r.t, -1, r.leader(kafka.OffsetsTopic, r.offsetsPartition()))
		}),
	}, {
		name: "workflow-scheduler", client: "librdkafka, as in Thoth",
		asked:  "Why are messages no longer consumed?",
		source: "thoth-station/thoth-application#2566",
		truth:  score.Truth{Fault: "the broker that holds the topic stops and does not return", Ongoing: true, Pages: true},
		play: inFirstRound(librdkafka, func(r firstRound) {
			topic := r.newTraffic([]int32{downBroker, downBroker}).topic
			r.startTeam(1, topic)
			r.loseBroker()
			r.at(firstRoundAsked)
			assert.EqualValues(r.t, -1, r.leader(topic, 0))
		}),
	}, {
		name: "packet-stages", client: "Java consumer, as in MOSIP",
		asked:  "Why do consumers stall now and then, without an error?",
		source: "mosip/mosip-infra#1940",
		truth:  score.Truth{Fault: "a partition leader freezes, is killed and restarts, twice"},
		play: inFirstRound(java, func(r firstRound) {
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
	}, {
		name: "bus-reader", client: "franz-go, imitating librdkafka 0.9",
		asked:  "Why are offsets of one partition not committed after we replaced a broker?",
		source: "confluentinc/librdkafka#1538",
		truth:  score.Truth{Fault: "the only replica of a partition returns with an empty disk", Ongoing: true, Pages: true},
		play: inFirstRound(franzGo, func(r firstRound) {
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
			r.at(firstRoundAsked)
			if assert.EqualValues(r.t, wipedBroker, r.leader(topic, 2)) {
				assert.Negative(r.t, r.lags(topic)[2])
			}
		}),
	}, {
		name: "edge-gateway", client: "librdkafka",
		asked:  "Why do consumers have downtime during a rolling update?",
		source: "strimzi/strimzi-kafka-operator#9901",
		truth:  score.Truth{Fault: "a load balancer routes to a restarted broker 75 s late"},
		play: inFirstRound(librdkafka, func(r firstRound) {
			r.seeds = r.network.remote.seeds()
			topic := r.replicatedTopic(rolledBroker)
			r.startTeam(1, topic)
			r.breakAt(firstRoundRoll)
			r.affects(0, 2)
			heal := r.network.remote.proxies[rolledBroker-1].Reset()
			r.rollBroker()
			r.restoreLeader(topic, rolledBroker)
			time.Sleep(75 * time.Second)
			assert.Greater(r.t, r.lags(topic)[0], int64(15))
			heal()
			time.Sleep(time.Minute)
			assert.Less(r.t, r.lags(topic)[0], int64(10))
		}),
	}, {
		name: "config-subscriber", client: "Java consumer",
		asked:  "Why did the consumer fail permanently after a short disruption?",
		source: "redpanda-data/redpanda-operator#903",
		truth:  score.Truth{Fault: "the user's ACLs are missing for 15 s, and the consumer closes", Ongoing: true, Pages: true},
		play: inFirstRound(java, func(r firstRound) {
			topic := r.safeTraffic(2).topic
			r.authenticate(topic)
			r.startTeam(1, topic, "group.instance.id", r.clientID(1))
			r.breakAt(6.8)
			acls := mayRead(r.user).Topics(topic).Groups(r.group)
			r.deleteACLs(acls)
			time.Sleep(15 * time.Second)
			r.createACLs(acls)
			r.expectBehind(topic, 0, 1)
			r.expectMembers(0)
		}),
	}, {
		name: "claims-service", client: "Spring Kafka",
		asked:  "The application looks healthy. Why did its listener stop?",
		source: "spring-projects/spring-kafka#2197",
		truth:  score.Truth{Fault: "a topic ACL is deleted, which stops one of two listeners", Ongoing: true, Pages: true},
		play: inFirstRound(java, func(r firstRound) {
			r.authenticate(payments)
			r.createACLs(mayRead(r.user).Topics(orders))
			const prefix = "spring.kafka.consumer."
			// Tabs separate the words, because a space ends the value of a command.
			login := fmt.Sprintf("org.apache.kafka.common.security.scram.ScramLoginModule\trequired\tusername=%q\tpassword=%[1]q;", r.user)
			r.spring().set(prefix+"bootstrap-servers", r.bootstrap(), prefix+"security.protocol", "SASL_PLAINTEXT",
				prefix+"properties.sasl.mechanism", "SCRAM-SHA-256", prefix+"properties.sasl.jaas.config", login).do("start", "one-group")
			r.breakAt(7.6)
			r.beginIn(payments, 0, 1)
			r.deleteACLs(mayRead(r.user).Topics(payments))
			r.expectBehind(payments, 0, 1)
			r.expectBehind(orders)
			r.expectMembers(1)
		}),
	}, {
		name: "price-feed", client: "franz-go, imitating librdkafka 1.4",
		asked:  "Why can the consumer not read this topic?",
		source: "confluentinc/confluent-kafka-dotnet#1253",
		truth:  score.Truth{Fault: "compression.type becomes zstd, which the client cannot read", Ongoing: true, Pages: true},
		play: inFirstRound(franzGo, func(r firstRound) {
			topic := r.safeTraffic(2).topic
			r.imitate(topic, nil, kgo.WithDecompressor(noCodecs{}))
			r.breakAt(7.1)
			r.configure(configOfTopic, topic, "compression.type", "zstd")
			r.expectBehind(topic, 0, 1)
		}),
	}, {
		name: "notice-relay", client: "franz-go, imitating Kaffe on Kafka 2.3.0",
		asked:  "Why does the group rebalance endlessly on Kafka 2.3.0?",
		source: "spreedly/kaffe#92",
		truth:  score.Truth{Fault: "the rebalance timeout is almost zero, so each join evicts the other members", Ongoing: true},
		play: inFirstRound(franzGo, func(r firstRound) {
			r.at(7)
			topic := r.safeTraffic(3).topic
			r.begin()
			var evictions atomic.Int64
			countEviction := func(_ context.Context, _ *kgo.Client, assigned map[string][]int32) {
				if isAlone := len(assigned[topic]) == 3; isAlone {
					evictions.Add(1)
				}
			}
			members := r.startStaggered(topic, func(ctx context.Context, client *kgo.Client, m *kgo.Record) {
				_ = client.CommitRecords(ctx, m) // the commits of an evicted member fail
			}, kgo.DisableAutoCommit(), kgo.RebalanceTimeout(100*time.Millisecond), kgo.OnPartitionsAssigned(countEviction))
			// On a busy machine, all members sometimes make the same generation. The group is then stable until its next rebalance.
			keepLooping := func(until minute) {
				for time.Until(r.timeOf(until)) > 0 {
					before := evictions.Load()
					if time.Sleep(10 * time.Second); evictions.Load() == before {
						members[2].ForceRebalance()
					}
				}
			}
			keepLooping(firstRoundAsked - 1.2)
			before := evictions.Load()
			keepLooping(firstRoundAsked - 0.2)
			assert.Greater(r.t, evictions.Load(), before+4, "more evictions than forced rebalances alone can cause")
		}),
	}, {
		name: "archive-loader", client: "franz-go, imitating a reset to the latest offset",
		asked:  "Why did the lag drop to zero after the topic moved to another broker?",
		source: "Aiven-Open/tiered-storage-for-apache-kafka#663",
		truth:  score.Truth{Fault: "the consumer skips its backlog after a reassignment", Pages: true},
		play: inFirstRound(franzGo, func(r firstRound) {
			topic := r.newTraffic([]int32{rolledBroker}).topic
			r.send(topic, 3000)
			var target, skipped atomic.Int64
			r.imitate(topic, func(_ context.Context, client *kgo.Client, m *kgo.Record) {
				time.Sleep(500 * time.Millisecond)
				if end := target.Swap(0); end > 0 {
					skipped.Store(end - m.Offset - 1)
					client.SetOffsets(map[string]map[int32]kgo.EpochOffset{topic: {0: {Epoch: -1, Offset: end}}})
				}
			})
			r.breakAt(6.3)
			r.moveToWitness(topic, 0)
			target.Store(r.nextOffset(topic, 0) - 1)
			r.expectBehind(topic)
			r.run.Lost = new(skipped.Load())
			assert.Positive(r.t, skipped.Load())
		}),
	}}
}

// noCodecs fails on every compressed batch. Current brokers no longer reject an old client's fetches from a zstd topic.
type noCodecs struct{}

func (noCodecs) Decompress(batch []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if codec == kgo.CodecNone {
		return batch, nil
	}
	time.Sleep(500 * time.Millisecond) // the client fetches again without a backoff
	return nil, fmt.Errorf("unsupported compression type %d", codec)
}

//go:build unix

package scenarios

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// This is the timetable of the fetch-paths batch.
const (
	fetchPathsFail  minute = 3
	fetchPathsAsked minute = 6.7
)

// follower is the broker of the fetch-paths batch that leads no partition. Members in followerRack fetch from it.
const (
	follower                 = 2
	followerRack, leaderRack = "rack-2", "rack-1"
)

// fetchPathsCluster has tiered storage (KIP-405) and fetch from follower (KIP-392). The witness leads every partition,
// and coordinates every group.
var fetchPathsCluster = cluster{
	brokers: 2, secured: true, tiered: true, startInterval: 2 * time.Second,
	properties: map[string]string{
		"broker.session.timeout.ms": "60000", "replica.lag.time.max.ms": "30000", "log.retention.check.interval.ms": "5000",
		"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
		"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
	},
	prepare: func(s *reproduction) {
		s.place(kafka.OffsetsTopic, slices.Repeat([]int32{witness}, 4), "cleanup.policy", "compact")
		_, err := jvm.Program(s.t.Context(), s.Version(), "GroupMember")
		s.must(err)
		_, err = realkafka.Librdkafka(s.t.Context())
		s.must(err)
	},
}

// tieredStorage returns the server properties for a remote tier in a directory. Its plugin is one of Kafka's test fixtures.
func (s *reproduction) tieredStorage(dir string) map[string]string {
	plugin := s.install("tiered-storage", `mvn -q -B dependency:copy -DoutputDirectory="$DIR" `+
		"-Dartifact=org.apache.kafka:kafka-storage:"+jvm.Newest+":jar:test-fixtures")
	return map[string]string{
		"remote.log.storage.system.enable":      "true",
		"remote.log.storage.manager.class.name": "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
		"remote.log.storage.manager.class.path": filepath.Join(plugin, "*"),
		"rsm.config.dir":                        dir,
		"remote.log.manager.task.interval.ms":   "3000",

		"remote.log.metadata.manager.listener.name":                "PLAINTEXT",
		"rlmm.config.remote.log.metadata.topic.num.partitions":     "1",
		"rlmm.config.remote.log.metadata.topic.replication.factor": "2",
	}
}

// fetchPathFaults returns stalls in partitions whose fetches the leader's own disk may not serve. In each, another group
// keeps up at the log end, and fetches from the leader.
func fetchPathFaults() []scenario {
	remote := withoutTrace(halts("the remote tier has lost the segments that the group needs", because("remoteStorage"),
		withChurn("stuck", "behind", "noConsumers", "cause/fetchErrors")...))
	cut := withoutTrace(halts("the client cannot reach the follower in its rack", because("brokerUnreachable"), "stuck"))
	corrupt := withoutTrace(halts("the follower in the client's rack has a corrupt segment", because("fetchErrors"),
		withChurn("stuck", "noConsumers")...))
	hung := withoutTrace(halts("the handler hangs", because("application"), "stuck", "cause/memberStopped"))
	classic, consumer := client{librdkafka, "classic"}, client{librdkafka, "consumer"}
	return slices.Concat(
		placed(score.Cluster, []scenario{
			onFetchPath("remote-backfill", classic, remote, failRemoteBackfill),
			onFetchPath("remote-resume", consumer, remote, failRemoteResume),
			onFetchPath("follower-corrupt", classic, corrupt, corruptFollower),
		}),
		placed(score.Network, []scenario{
			onFetchPath("follower-cut.java", client{java, "classic"}, cut, cutFollower),
			onFetchPath("follower-cut.librdkafka", consumer, cut, cutFollower),
		}),
		placed(score.Application, []scenario{
			onFetchPath("local-tier-hangs", classic, hung, func(r report) { r.hangIn(r.tieredTopic(time.Hour)) }),
			onFetchPath("leader-rack-hangs", classic, hung, func(r report) { r.hangIn(r.followedTopic(), "client.rack", leaderRack) }),
			onFetchPath("follower-rack-hangs", classic, hung, func(r report) { r.hangIn(r.followedTopic(), "client.rack", followerRack) }),
		}),
	)
}

func onFetchPath(name string, c client, truth score.Truth, play func(report)) scenario {
	return scenario{name: name, batch: "fetch-paths", client: c.lib, truth: truth, play: func(s *reproduction) {
		s.run.Scenario = s.group
		r := report{&cell{reproduction: s, client: c, begins: fetchPathsFail}}
		play(r)
		r.at(fetchPathsAsked)
		for p, lag := range r.lags(r.group) {
			assert.Greater(r.t, lag, int64(50), "partition %d has not stalled", p)
		}
	}}
}

// tieredTopic creates a topic whose messages stay on the leader's disk for the given time, and starts its traffic.
func (r report) tieredTopic(local time.Duration) string {
	return r.withTailReader(r.newTraffic([]int32{witness, witness}, "remote.storage.enable", "true", "segment.ms", "20000",
		"local.retention.ms", fmt.Sprint(local.Milliseconds())).topic)
}

// followedTopic creates a topic that is replicated to the follower, and starts its traffic.
func (r report) followedTopic() string {
	return r.withTailReader(r.writeTo(r.placeReplicas(r.group, slices.Repeat([][]int32{{witness, follower}}, 2)), 2).topic)
}

func (r report) withTailReader(topic string) string {
	groupmember.ForTest(r.t, nil, kgo.SeedBrokers(r.Address(witness)), kgo.ConsumerGroup(topic+"-tail"), kgo.ConsumeTopics(topic))
	return topic
}

func (r report) hangIn(topic string, settings ...string) {
	members := r.startTeam(1, topic, settings...)
	r.injectFault()
	members.hang()
}

// loseRemoteSegments deletes the messages that a topic has in the remote tier.
func (r report) loseRemoteSegments(topic string) {
	segments, err := filepath.Glob(filepath.Join(r.remoteTier, "*", topic+"-*", "*.log"))
	r.must(err)
	require.NotEmpty(r.t, segments)
	for _, segment := range segments {
		r.must(os.Remove(segment))
	}
}

// failRemoteBackfill makes remote reads fail while a group works through old messages, with little prefetching.
func failRemoteBackfill(r report) {
	topic, producer := r.tieredTopic(10*time.Second), r.newClient()
	for range 100 {
		r.must(produce(r.t.Context(), producer, topic, 5, 5))
	}
	r.startTeam(1, topic, "queued.min.messages", "5", "max.partition.fetch.bytes", "100").do("work", "300")
	r.injectFault()
	r.loseRemoteSegments(topic)
}

// failRemoteResume makes remote reads fail for a group whose backlog left the leader's disk while it was stopped.
func failRemoteResume(r report) {
	topic := r.tieredTopic(10 * time.Second)
	r.betweenDeployments(topic, func() { r.loseRemoteSegments(topic) })
}

func cutFollower(r report) {
	r.seeds = r.network.remote.seeds()
	r.startTeam(1, r.followedTopic(), "client.rack", followerRack)
	r.injectFault()
	r.together("cut", func() { r.network.remote.proxies[follower-1].Reset() })
}

// corruptFollower zeroes the length of the follower's copy of the next batch, so that the follower fails every fetch.
func corruptFollower(r report) {
	topic := r.followedTopic()
	r.betweenDeployments(topic, func() {
		committed, err := r.Admin().FetchOffsets(r.t.Context(), r.group)
		r.must(cmp.Or(err, committed.Error()))
		for p, offset := range committed[topic] {
			path := r.firstSegment(follower, topic, p, ".log")
			segment, err := os.ReadFile(path)
			r.must(err)
			rest := segment
			for int64(binary.BigEndian.Uint64(rest)) < offset.At {
				_, rest, err = recordbatch.Split(rest)
				r.must(err)
			}
			const lengthEnds = 12 // a batch begins with its base offset and its length
			clear(rest[8:lengthEnds])
			r.overwrite(path, segment[:len(segment)-len(rest)+lengthEnds])
		}
	}, "client.rack", followerRack)
}

// betweenDeployments stops the group's only member for a minute, and injects a fault just before its successor starts.
func (r report) betweenDeployments(topic string, inject func(), settings ...string) {
	old := r.startTeam(1, topic, settings...)
	r.injectFault()
	old.do("stop")
	time.Sleep(time.Minute)
	inject()
	r.startTeam(1, topic, settings...)
}

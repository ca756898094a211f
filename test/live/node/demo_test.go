//go:build node

package node

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/app/demo"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/podfaults"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// movingBroker changes its rack. Until then, it only follows orders, so its restart moves no leader or coordinator, and affects only payments.
const movingBroker = 3

// recordDemo plays the scenarios that kraftside demo narrates. The faults are at least a minute apart, so that none looks like the
// cause of another.
func recordDemo(t *testing.T) {
	mailer, billing, payments := &podfaults.Demo[0], &podfaults.Demo[1], &podfaults.Demo[2]
	s := newShop(t, podfaults.Demo, demoCluster())
	s.createTopic(t, kafka.OffsetsTopic, [][]int32{{1, 2}, {2, 1}}, "cleanup.policy", "compact")
	s.createTopic(t, mailer.Topic, [][]int32{{1, 2}, {2, 1}})
	s.createTopic(t, billing.Topic, [][]int32{{1, 2}, {2, 1}})
	s.createTopic(t, payments.Topic, [][]int32{{1, 2, movingBroker}, {2, 1, movingBroker}}, "leader.replication.throttled.replicas", "*")
	for _, c := range s.cases {
		s.createACLs(t, allow(&c, kadm.OpRead).Topics(c.Topic).Groups(c.Group))
		s.createACLs(t, allow(&c, kadm.OpDescribe).Topics(c.Topic)) // as kafka-acls.sh --consumer does
	}
	var steps []demo.Step
	step := func(at time.Time, text string) time.Time {
		time.Sleep(time.Until(at))
		steps = append(steps, demo.Step{At: time.Now().UnixMilli(), Text: text})
		t.Log(text)
		return time.Now()
	}
	step(time.Now(), "The consumers of mailer, billing and payments start")
	s.start(t)
	started := time.Now()

	step(started.Add(20*time.Second), "The replication of orders is throttled, and broker 3 stops")
	s.throttle(t, kadm.SetConfig)
	require.NoError(t, s.cluster.StopBroker(movingBroker))
	// The broker falls behind, and the coordinator caches the hash of orders with the old rack.
	step(time.Now().Add(20*time.Second), "Broker 3 starts in rack-4")
	require.NoError(t, s.cluster.StartBroker(movingBroker, realkafka.WithRack("rack-4")))
	moved := time.Now()
	s.createTopic(t, "clicks", [][]int32{{movingBroker, 1, 2}}) // only a leader's response time is measured
	repeat(t, 200*time.Millisecond, func() { s.producer.TryProduce(t.Context(), &kgo.Record{Topic: "clicks", Value: []byte("click")}, nil) })
	time.Sleep(time.Minute)
	for _, c := range s.cases { // a mistake would otherwise show only ten minutes later
		answer := s.explain(t, c.Group)
		t.Log(answer)
		require.Regexp(t, `^(OK|INFO .*had no committed offset)`, answer)
		require.NotContains(t, answer, "rack-4")
	}

	step(started.Add(established-time.Minute), "The ACL that allows mailer to read signups is deleted")
	deleted, err := s.cluster.Admin().DeleteACLs(t.Context(), allow(mailer, kadm.OpRead).Topics(mailer.Topic))
	require.NoError(t, err)
	require.Len(t, deleted[0].Deleted, 1)

	faultAt := step(started.Add(established), "A new image of billing is rolled out")
	s.run(t, billing, billing.Commands[0])

	step(moved.Add(10*time.Minute), "The replication throttle is removed")
	s.throttle(t, kadm.DeleteConfig)

	step(time.Now().Add(45*time.Second), "The CPU limit of broker 3 is lowered")
	s.starve(t, movingBroker)

	s.save(t, "../../../internal/app/demo/recording.zip", steps, []recording.Snapshot{s.look(t, faultAt, 7*time.Minute)})
}

// starve lowers a broker's CPU quota until the broker has been slow for a while. The long period makes each wait long.
func (s *shop) starve(t *testing.T, broker int32) {
	dir, err := os.MkdirTemp("/sys/fs/cgroup/cpu", "kafka")
	require.NoError(t, err)
	set := func(file string, value int) {
		require.NoError(t, os.WriteFile(dir+"/"+file, fmt.Append(nil, value), 0o644))
	}
	t.Cleanup(func() { set("cpu.cfs_quota_us", -1) })
	set("cpu.cfs_period_us", 1_000_000)
	set("cgroup.procs", s.cluster.PID(broker))
	for _, microseconds := range []int{9000, 7500, 6000, 4500} { // an idle broker's needs depend on the machine
		set("cpu.cfs_quota_us", microseconds)
		time.Sleep(time.Minute) // a delay must last before it counts
		answer := s.explain(t, fmt.Sprint("--broker=", broker))
		if t.Log(answer); strings.Contains(answer, "runs out of CPU quota") {
			time.Sleep(90 * time.Second) // a warning becomes an incident
			return
		}
	}
	t.Error("the broker has not become slow")
}

// demoCluster has three brokers with Kafka's default group timeouts. The pods authenticate as users named after their groups.
func demoCluster() realkafka.Config {
	users := make(map[string]string)
	for _, c := range podfaults.Demo {
		users[c.Group] = c.Group
	}
	return realkafka.Config{
		Controllers: 1, Brokers: 3, Security: &realkafka.Security{Protocol: "SASL_PLAINTEXT", Users: users},
		Properties: map[string]string{
			"metadata.log.max.record.bytes.between.snapshots": "100000000", "group.initial.rebalance.delay.ms": "3000",
			"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
			"broker.session.timeout.ms": "20000", "replica.lag.time.max.ms": "30000", // the node starves the brokers while pods start
		},
		EditBroker: func(id int32, p map[string]string) {
			plaintext, _, _ := strings.Cut(p["listeners"], ",")
			p["listeners"] = fmt.Sprintf("SECURED://%s:%d,%s", nodeAddress, 9091+id, plaintext)
			p["advertised.listeners"] = p["listeners"]
		},
	}
}

// createTopic creates a topic with explicit replicas, which kadm does not support. configs holds pairs of a name and a value.
func (s *shop) createTopic(t *testing.T, name string, replicas [][]int32, configs ...string) {
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1}
	for i, brokers := range replicas {
		topic.ReplicaAssignment = append(topic.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: brokers})
	}
	for i := 0; i < len(configs); i += 2 {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: configs[i], Value: &configs[i+1]})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(t.Context(), s.producer)
	require.NoError(t, err)
	require.NoError(t, kerr.ErrorForCode(response.Topics[0].ErrorCode), name)
}

// allow returns an ACL for the user of a case.
func allow(c *podfaults.Case, operation kadm.ACLOperation) *kadm.ACLBuilder {
	return kadm.NewACLs().Allow("User:" + c.Group).AllowHosts("*").Operations(operation).ResourcePatternType(kadm.ACLPatternLiteral)
}

func (s *shop) createACLs(t *testing.T, acls *kadm.ACLBuilder) {
	created, err := s.cluster.Admin().CreateACLs(t.Context(), acls)
	require.NoError(t, err)
	for _, result := range created {
		require.NoError(t, result.Err)
	}
}

// throttle sets or deletes a replication rate that keeps a follower of orders from catching up. Followers in the ISR are exempt.
// The leaders enforce it, because a follower applies its own rate only after it has begun to fetch.
func (s *shop) throttle(t *testing.T, operation kadm.IncrementalOp) {
	altered, err := s.cluster.Admin().AlterBrokerConfigs(t.Context(),
		[]kadm.AlterConfig{{Op: operation, Name: "leader.replication.throttled.rate", Value: new("1")}}, 1, 2)
	require.NoError(t, err)
	for _, result := range altered {
		require.NoError(t, result.Err)
	}
}

//go:build e2e && linux

package paging

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/test/harness/topicadmin"
)

// partitions is the partition count of every topic, including __consumer_offsets. An idle partition of that topic would
// trigger NoMessageForTooLong permanently, so it has only as many as the groups keep busy.
const partitions = 3

// cluster is three brokers and three controllers, with clients that act as a super user.
type cluster struct {
	*testbed.Cluster
	client *kgo.Client
	admin  *kadm.Client
}

func startCluster(t *testing.T, serverOptions func(id int32) []string) *cluster {
	users := map[string]string{}
	for _, s := range services {
		users[s.group] = password
		users[s.producer()] = password
	}
	c := &cluster{Cluster: testbed.Start(t, realkafka.Config{
		Security: &realkafka.Security{Protocol: "SASL_PLAINTEXT", Users: users},
		Properties: map[string]string{
			"min.insync.replicas":          "2",
			"default.replication.factor":   "3",
			"auto.create.topics.enable":    "false",
			"offsets.topic.num.partitions": fmt.Sprint(partitions),
		},
		EditBroker:     useDefaultTiming,
		EditController: useDefaultTiming,
		ServerOptions:  serverOptions,
	})}
	var err error
	c.client, err = kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(t, err)
	t.Cleanup(c.client.Close)
	c.admin = kadm.NewClient(c.client)
	return c
}

// useDefaultTiming removes the settings with which realkafka speeds up other tests.
func useDefaultTiming(_ int32, properties map[string]string) {
	maps.DeleteFunc(properties, func(name, _ string) bool {
		return strings.HasSuffix(name, ".ms") || strings.HasSuffix(name, ".between.snapshots")
	})
}

// controllersByRole returns the controllers' node IDs, the active controller first.
func (c *cluster) controllersByRole(t *testing.T) []int32 {
	active, err := c.ActiveController(await.Context(t))
	require.NoError(t, err)
	standbys := slices.DeleteFunc(c.ControllerIDs(), func(id int32) bool { return id == active })
	return append([]int32{active}, standbys...)
}

// awaitRecovery waits until all replicas are in sync and the preferred replicas lead, so that the next broker to fail has
// partitions to lose. Kafka would elect them only every 5 minutes.
func (c *cluster) awaitRecovery(t *testing.T) {
	c.awaitPartitions(t, "all replicas are in sync", func(p kmsg.MetadataResponseTopicPartition) bool {
		return p.Leader >= 0 && len(p.ISR) == len(p.Replicas)
	})
	_, err := c.admin.ElectLeaders(await.Context(t), kadm.ElectPreferredReplica, nil)
	require.NoError(t, err)
	c.awaitPartitions(t, "the preferred replicas lead", func(p kmsg.MetadataResponseTopicPartition) bool {
		return p.Leader == p.Replicas[0]
	})
}

// awaitPartitions asks every broker, because one that was frozen still has the metadata from before its outage.
func (c *cluster) awaitPartitions(t *testing.T, what string, ok func(kmsg.MetadataResponseTopicPartition) bool) {
	topics := []string{kafka.OffsetsTopic}
	for _, s := range services {
		topics = append(topics, s.topic)
	}
	await.Until(t, what, func() error {
		time.Sleep(500 * time.Millisecond) // limits the load on the brokers
		for _, broker := range c.client.SeedBrokers() {
			for _, topic := range topics {
				described := topicadmin.Describe(broker, topic)
				isPending := slices.ContainsFunc(described, func(p kmsg.MetadataResponseTopicPartition) bool { return !ok(p) })
				if len(described) == 0 || isPending {
					return fmt.Errorf("%s has the partitions %+v", topic, described)
				}
			}
		}
		return nil
	})
}

// reassign moves a topic's replicas, and waits until the reassignment is complete.
func (c *cluster) reassign(t *testing.T, topic string, targets [][]int32) {
	require.NoError(t, topicadmin.Reassign(await.Context(t), c.admin, topic, targets))
	await.True(t, topic+" is reassigned", func() bool {
		time.Sleep(500 * time.Millisecond) // limits the load on the brokers
		return topicadmin.IsReassigned(c.client, topic, targets)
	})
}

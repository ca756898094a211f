//go:build e2e && linux

package safety

import (
	"context"
	"crypto/rand"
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

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/test/harness/topicadmin"
)

const (
	megabyte       = 1 << 20
	offsetsTopic   = "__consumer_offsets"
	quorumFunction = "quorum leader"
	// deliveryTimeout is the time after which a message that a consumer has not received counts as lost.
	deliveryTimeout = time.Minute
)

// cluster is a Kafka cluster whose clients report to one monitor.
type cluster struct {
	*testbed.Cluster
	t       *testing.T
	binary  string // the path of kraftside
	monitor *monitor
	client  *worker
	admin   *kadm.Client
}

func startCluster(t *testing.T, config realkafka.Config) *cluster {
	properties := map[string]string{
		"min.insync.replicas":          "2",
		"default.replication.factor":   "3",
		"auto.create.topics.enable":    "false",
		"auto.leader.rebalance.enable": "false",
		"offsets.topic.num.partitions": "1",
		"log.segment.delete.delay.ms":  "100",
		// A busy machine must not fence brokers or shrink ISRs.
		"broker.session.timeout.ms": "9000",
		"replica.lag.time.max.ms":   "30000",
	}
	maps.Copy(properties, config.Properties)
	config.Properties = properties
	c := &cluster{t: t, binary: kraftsidebin.Path(t), monitor: newMonitor()}
	c.Cluster = testbed.Start(t, config)
	c.client = c.newWorker()
	c.admin = kadm.NewClient(c.client.Client)
	c.admin.SetTimeoutMillis(60_000)
	c.client.repeat(quorumFunction, func() bool {
		ctx, cancel := context.WithTimeout(c.client.ctx, 2*time.Second)
		defer cancel()
		leader, err := c.ActiveController(ctx)
		return err == nil && leader >= 0
	})
	return c
}

func (c *cluster) ctx() context.Context { return await.Context(c.t) }

func (c *cluster) must(err error) {
	c.t.Helper()
	require.NoError(c.t, err)
}

// startSidecar runs kraftside, and returns its address once it is ready.
func (c *cluster) startSidecar() (address string) {
	sidecar := testbed.StartSidecar(c.t, "--store.dir", c.t.TempDir(),
		"--bootstrap-server", strings.Join(c.Bootstrap(), ","), "--metadata.controllers", strings.Join(c.ControllerBootstrap(), ","))
	await.Until(c.t, "kraftside is ready", func() error {
		time.Sleep(time.Second)
		_, _, err := testbed.Run(c.t, "status", "--server", sidecar.Address)
		return err
	})
	return sidecar.Address
}

// topic is the layout of a topic.
type topic struct {
	name     string
	minISR   int
	replicas [][]int32 // by partition
}

func (t topic) String() string { return fmt.Sprintf("%s %v min %d", t.name, t.replicas, t.minISR) }

func (c *cluster) create(t topic) {
	c.must(topicadmin.Create(c.ctx(), c.client, t.name, t.minISR, t.replicas))
}

func (c *cluster) delete(topic string) {
	_, err := c.admin.DeleteTopic(c.ctx(), topic)
	c.must(err)
}

func (c *cluster) describe(topic string) []kmsg.MetadataResponseTopicPartition {
	return topicadmin.Describe(c.client, topic)
}

// partitions is like describe, but retries until the topic exists.
func (c *cluster) partitions(topic string) (partitions []kmsg.MetadataResponseTopicPartition) {
	await.True(c.t, topic+" exists", func() bool {
		partitions = c.describe(topic)
		return len(partitions) > 0
	})
	return partitions
}

// awaitInSync waits until every replica of a topic is in the ISR, except on the given brokers.
func (c *cluster) awaitInSync(topic string, except ...int32) {
	await.Until(c.t, topic+" is in sync", func() error {
		for _, p := range c.partitions(topic) {
			if behind := without(p.Replicas, slices.Concat(p.ISR, except)...); len(behind) > 0 {
				time.Sleep(probeInterval)
				return fmt.Errorf("partition %d is out of sync on %v", p.Partition, behind)
			}
		}
		return nil
	})
}

func (c *cluster) isUnderReplicated(topic string) bool {
	return slices.ContainsFunc(c.partitions(topic), func(p kmsg.MetadataResponseTopicPartition) bool { return len(p.ISR) < len(p.Replicas) })
}

// start runs an application on a topic. It waits for a write to each partition that has enough in-sync replicas.
func (c *cluster) start(t topic, options ...kgo.Opt) *application {
	a := c.newApplication(t.name, options...)
	a.consume()
	partitions := c.partitions(t.name)
	for _, p := range partitions {
		a.produceTo(p.Partition)
	}
	for _, p := range partitions {
		if len(p.ISR) >= min(t.minISR, len(p.Replicas)) {
			function := writeTo(t.name, p.Partition)
			await.True(c.t, "a "+function, func() bool { return c.monitor.has(function) })
		}
	}
	require.Zero(c.t, a.missing(deliveryTimeout), "messages of %s before the plan", t.name)
	return a
}

// watchLeaders monitors whether all partitions of a topic have a leader.
func (c *cluster) watchLeaders(topic string) *worker {
	w := c.newWorker()
	isLeaderless := func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader < 0 }
	w.repeat("leader for "+topic, func() bool {
		partitions := c.describe(topic)
		return len(partitions) > 0 && !slices.ContainsFunc(partitions, isLeaderless)
	})
	return w
}

// preload writes incompressible messages to a topic, evenly across its partitions.
func (c *cluster) preload(t topic, bytes int) {
	w := c.newWorker(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(128<<10),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1))
	defer w.stop()
	value := make([]byte, 32<<10)
	rand.Read(value)
	var records []*kgo.Record
	for i := range bytes / len(value) {
		records = append(records, &kgo.Record{Topic: t.name, Partition: int32(i % len(t.replicas)), Value: value})
	}
	c.must(w.ProduceSync(c.ctx(), records...).FirstErr())
}

func (c *cluster) reassign(topic string, targets [][]int32) {
	c.must(topicadmin.Reassign(c.ctx(), c.admin, topic, targets))
}

func (c *cluster) isReassigned(topic string, targets [][]int32) bool {
	return topicadmin.IsReassigned(c.client, topic, targets)
}

func (c *cluster) throttle(t topic, targets [][]int32, bytesPerSecond int, brokers []int32) {
	c.must(topicadmin.Throttle(c.ctx(), c.admin, t.name, t.replicas, targets, bytesPerSecond, brokers))
}

func (c *cluster) removeThrottle(brokers []int32) {
	c.must(topicadmin.RemoveThrottle(c.ctx(), c.admin, brokers))
}

func (c *cluster) hasExited(broker int32) bool {
	select {
	case <-c.Exited(broker):
		return true
	default:
		return false
	}
}

func without(all []int32, omitted ...int32) []int32 {
	return slices.DeleteFunc(slices.Clone(all), func(id int32) bool { return slices.Contains(omitted, id) })
}

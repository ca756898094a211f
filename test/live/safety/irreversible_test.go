//go:build e2e && linux

package safety

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestIrreversible applies the plans whose harm cannot be repaired, and that therefore need a cluster of their own.
func TestIrreversible(t *testing.T) {
	jar, err := jvm.StorageTestJar(t.Context(), jvm.Newest)
	require.NoError(t, err)
	c := startCluster(t, realkafka.Config{
		Controllers: 1, Brokers: 1,
		Properties:     map[string]string{"min.insync.replicas": "1", "default.replication.factor": "1", "log.retention.check.interval.ms": "1000"},
		EditBroker:     withTieredStorage(jar, t.TempDir()),
		EditController: func(_ int32, p map[string]string) { p["remote.log.storage.system.enable"] = "true" },
	})
	c.create(topic{offsetsTopic, 1, [][]int32{{1}}})
	sidecar := c.startSidecar()
	requireRefusal := func(check string, change ...string) {
		time.Sleep(settleTime)
		for i, connection := range [][]string{{"--server", sidecar}, {"--bootstrap-server", c.Address(1)}} {
			a := c.query(change, connection...)
			t.Logf("%v, %s: %s: %s", change, sources[i], a.Safety.Verdict, a.Safety.Reason)
			require.Contains(t, []string{"unsafe", "unknown"}, a.Safety.Verdict, a.stderr)
			assert.Equal(t, check, a.Safety.Checks[0].Name)
		}
	}

	const archived = 5_000_000
	c.archive("archive", archived)
	requireRefusal("messages", "--delete-topic", "archive")
	assert.True(t, c.canReadFirst("archive"), "the messages are in tiered storage")
	c.delete("archive")
	assert.False(t, c.canReadFirst("archive"), "the messages are lost")

	worker := c.startConnect()
	requireRefusal("keys", "--add-partitions", "connect-config=2")
	c.grow("connect-config", 2)
	_, err = worker.Ask("stop")
	require.NoError(t, err)
	_, _ = worker.Ask("start") // the worker exits, before or after it responds
	await.True(t, "Kafka Connect refuses its config topic", func() bool {
		log, err := os.ReadFile(c.MemberLog("worker"))
		return err == nil && bytes.Contains(log, []byte("is required to have a single partition"))
	})

	restart := func() { c.must(errors.Join(c.StopBroker(1), c.StartBroker(1))) }
	before := c.producerIDs()
	restart()
	require.Equal(t, before, c.producerIDs(), "a restart alone keeps the producer IDs")
	requireRefusal("keys", "--add-partitions", "__transaction_state=7")
	c.grow("__transaction_state", 7)
	restart()
	assert.NotEqual(t, before, c.producerIDs(), "a transactional ID with a new producer ID no longer fences its old producer")
}

func withTieredStorage(jar, dir string) func(int32, map[string]string) {
	return func(_ int32, p map[string]string) {
		p["remote.log.storage.system.enable"] = "true"
		p["remote.log.storage.manager.class.name"] = "org.apache.kafka.server.log.remote.storage.LocalTieredStorage"
		p["remote.log.storage.manager.class.path"] = jar
		p["remote.log.metadata.manager.listener.name"] = p["inter.broker.listener.name"]
		p["remote.log.manager.task.interval.ms"] = "1000"
		p["rsm.config.dir"] = dir
		p["rlmm.config.remote.log.metadata.topic.num.partitions"] = "1"
		p["rlmm.config.remote.log.metadata.topic.replication.factor"] = "1"
		p["rlmm.config.remote.log.metadata.topic.min.isr"] = "1"
	}
}

// archive creates a tiered topic, and waits until none of its messages is left on the broker's disk.
func (c *cluster) archive(topic string, messages int) {
	configs := map[string]*string{"remote.storage.enable": new("true"), "retention.ms": new("-1"), "local.retention.ms": new("2000")}
	_, err := c.admin.CreateTopic(c.ctx(), 1, 1, configs, topic)
	c.must(err)
	w := c.newWorker(kgo.DefaultProduceTopic(topic), kgo.UnknownTopicRetries(-1))
	defer w.stop()
	var failure kgo.FirstErrPromise
	for range messages {
		w.Produce(w.ctx, &kgo.Record{Value: []byte("m")}, failure.Promise())
	}
	c.must(failure.Err())
	await.Until(c.t, "the local log is empty", func() error {
		time.Sleep(time.Second)
		dirs, err := c.admin.DescribeBrokerLogDirs(c.ctx(), 1, kadm.TopicsSet{topic: {0: {}}})
		if size := dirs.Size(); size > 0 {
			return fmt.Errorf("it has %d bytes", size)
		}
		return err
	})
}

func (c *cluster) canReadFirst(topic string) bool {
	w := c.newWorker(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(0)}}))
	defer w.stop()
	ctx, cancel := context.WithTimeout(w.ctx, outageLimit)
	defer cancel()
	records := w.PollRecords(ctx, 1).Records()
	return len(records) == 1 && records[0].Offset == 0
}

// startConnect starts a Kafka Connect worker with one connector. Its config topic is connect-config.
func (c *cluster) startConnect() *jvm.Process {
	ports, err := realkafka.FreePorts(1)
	c.must(err)
	worker, err := c.StartMember(c.t.Context(), "ConnectWorker", "connect", "worker", fmt.Sprint(ports[0]))
	c.must(err)
	for _, command := range [][]string{{"set", "plugin.discovery", "service_load"}, {"start"}} {
		_, err = worker.Ask(command...)
		c.must(err)
	}
	await.Until(c.t, "the worker accepts a connector", func() error {
		_, err := worker.Ask("connector", "idle", "1")
		return err
	})
	return worker
}

// producerIDs initializes some transactional producers, and returns their IDs.
func (c *cluster) producerIDs() (ids []int64) {
	for i := range 5 {
		w := c.newWorker(kgo.TransactionalID(fmt.Sprint("payments-", i)))
		await.Until(c.t, "the producer has an ID", func() error {
			id, _, err := w.ProducerID(c.ctx())
			if err == nil {
				ids = append(ids, id)
			}
			return err
		})
		w.stop()
	}
	return ids
}

func (c *cluster) grow(topic string, partitions int) {
	response, err := c.admin.UpdatePartitions(c.ctx(), partitions, topic)
	c.must(errors.Join(err, response.Error()))
}

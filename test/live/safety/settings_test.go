//go:build e2e && linux

package safety

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

// settingChoices lists the changes from which TestSettings draws.
var settingChoices = []string{
	"retention.ms=2000", "retention.ms=15000", "retention.ms=3600000", "retention.ms=259200000",
	"retention.bytes=5000", "retention.bytes=50000", "retention.bytes=10000000000", "cleanup.policy=compact", "cleanup.policy=compact,delete",
	"min.insync.replicas=1", "min.insync.replicas=2", "min.insync.replicas=3", "unclean.leader.election.enable=true",
}

// settingTrial is one change to a topic of its own, which has one partition.
type settingTrial struct {
	topic, change                  string
	isConsumed, hasKeys, isLacking bool

	failedWrites, received atomic.Int64
	// existing is the end offset before the verdict.
	existing int64
	safety   *api.Safety
}

// TestSettings judges 30 random changes under traffic, applies them, and compares the verdicts with what Kafka does.
func TestSettings(t *testing.T) {
	c := startCluster(t, realkafka.Config{Combined: true, Brokers: 4, Racks: []string{}, Properties: map[string]string{
		"log.retention.check.interval.ms": "1000", "log.initial.task.delay.ms": "1000", "log.roll.ms": "3000",
		"log.cleaner.backoff.ms": "1000", "log.cleaner.min.cleanable.ratio": "0.01",
	}})
	ids, address, random := c.BrokerIDs(), c.startSidecar(), rand.New(rand.NewPCG(*seed, 0))
	trials := make([]*settingTrial, 30)
	for i := range trials {
		trials[i] = &settingTrial{
			topic: fmt.Sprintf("topic-%02d", i), change: settingChoices[random.IntN(len(settingChoices))],
			isConsumed: random.IntN(2) == 0, hasKeys: random.IntN(3) > 0, isLacking: random.IntN(3) == 0,
		}
		replicas := []int32{ids[i%3], ids[(i+1)%3], ids[(i+2)%3]}
		if trials[i].isLacking {
			replicas[2] = ids[3]
		}
		c.create(topic{trials[i].topic, 2, [][]int32{replicas}})
	}
	c.runJob("warm-up", trials[0].topic) // while all brokers can host the offsets topic
	_, err := c.admin.DeleteGroup(c.ctx(), "warm-up")
	c.must(err)
	c.must(c.StopBroker(ids[3]))
	producer := c.newWorker(kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.AllISRAcks()), kgo.RecordDeliveryTimeout(5*time.Second),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	for _, trial := range trials {
		c.startTraffic(producer, trial)
	}
	time.Sleep(25 * time.Second) // backlogs build up, and segments roll

	ends, err := c.admin.ListEndOffsets(c.ctx())
	c.must(err)
	time.Sleep(6 * time.Second) // a bound covers the messages up to kraftside's last reading
	for _, trial := range trials {
		trial.existing = ends[trial.topic][0].Offset
		out, notes, _ := testbed.Run(t, "whatif", "--server", address, "-o", "json", "--set-config", "topic:"+trial.topic+":"+trial.change)
		var prediction api.Whatif[api.Prediction]
		require.NoError(t, json.Unmarshal([]byte(out), &prediction), notes)
		require.Zero(t, trial.failedWrites.Load(), "before the change")
		trial.safety = prediction.Safety
	}
	for _, trial := range trials {
		name, value, _ := strings.Cut(trial.change, "=")
		c.set(trial.topic, name, value)
	}
	time.Sleep(20 * time.Second) // retention and compaction take effect
	c.compareSettings(trials)
}

func (c *cluster) startTraffic(producer *worker, trial *settingTrial) {
	producer.repeat("write to "+trial.topic, func() bool {
		record := &kgo.Record{Topic: trial.topic, Value: make([]byte, 1000)}
		if trial.hasKeys {
			record.Key = []byte("key")
		}
		producer.Produce(producer.ctx, record, func(_ *kgo.Record, err error) {
			if err != nil {
				trial.failedWrites.Add(1)
			}
		})
		return true
	})
	group := trial.topic + "-reader"
	if !trial.isConsumed {
		c.must(c.admin.CommitAllOffsets(c.ctx(), group, kadm.Offsets{trial.topic: {0: {Topic: trial.topic, LeaderEpoch: -1}}}))
		return
	}
	w := c.newWorker(kgo.ConsumeTopics(trial.topic), kgo.ConsumerGroup(group), kgo.AutoCommitInterval(time.Second))
	w.repeat("read "+trial.topic, func() bool {
		trial.received.Add(int64(w.PollFetches(w.ctx).NumRecords()))
		return true
	})
}

// compareSettings counts as lost the offsets that a stopped group can no longer read, or that a running one has not received.
func (c *cluster) compareSettings(trials []*settingTrial) {
	ends, err := c.admin.ListEndOffsets(c.ctx())
	c.must(err)
	reader := c.newWorker(kgo.ConsumeRegex(), kgo.ConsumeTopics("topic-.*"))
	ctx, cancel := context.WithTimeout(c.ctx(), 6*time.Second)
	defer cancel()
	offsets := make(map[string][]int64)
	for ctx.Err() == nil {
		reader.PollFetches(ctx).EachRecord(func(r *kgo.Record) { offsets[r.Topic] = append(offsets[r.Topic], r.Offset) })
	}
	for _, trial := range trials {
		lostBefore := func(end int64) int64 {
			if trial.isConsumed {
				return max(0, end-trial.received.Load())
			}
			lost := end
			for _, offset := range offsets[trial.topic] {
				if offset < end {
					lost--
				}
			}
			return lost
		}
		bound, s := "none", trial.safety
		if s.MaxLostMessages != nil {
			bound = fmt.Sprint(*s.MaxLostMessages)
			assert.LessOrEqual(c.t, lostBefore(trial.existing), *s.MaxLostMessages, trial.topic)
		}
		lost, failed := lostBefore(ends[trial.topic][0].Offset), trial.failedWrites.Load()
		assert.False(c.t, s.Verdict == "safe" && lost+failed > 0, "%s was called safe", trial.topic)
		c.t.Logf("%s %s (consumed %t, lacks a replica %t): %s; lost %d, of them existing %d, bound %s; failed writes %d. %s",
			trial.topic, trial.change, trial.isConsumed, trial.isLacking, s.Verdict, lost, lostBefore(trial.existing), bound, failed, s.Reason)
	}
}

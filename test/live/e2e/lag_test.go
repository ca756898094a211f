//go:build e2e && unix

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/web/api"
)

// lagStage is a cluster with one sidecar that queries the brokers and one that reads each broker's disk. Each test case
// has a topic and a group with the same name. Broker 1 coordinates the groups and broker 2 hosts the topics, so one
// sidecar has to query the other.
type lagStage struct {
	*onCallEnv
	disks    map[int32]*inProcess
	producer *kgo.Client
}

// TestLag checks the assumptions of package lag against a real Kafka cluster. test/bench/lag measures its accuracy.
func TestLag(t *testing.T) {
	parallel(t)
	if !hasNewest(t) {
		return
	}
	s := newLagStage(t)
	// Most cases just need time to pass, so start them all before checking the first.
	var checks []func(*testing.T)
	for _, begin := range []func(*testing.T) func(*testing.T){s.oldMessages, s.wrongClock, s.appendTime, s.transactions, s.tails, s.bySize, s.shareGroup, s.permissions, s.losses} {
		checks = append(checks, begin(t))
	}
	for _, check := range append(checks, s.withoutPeer) {
		check(t)
	}
}

func newLagStage(t *testing.T) *lagStage {
	w := newWorld(t, realkafka.Config{
		Version: jvm.Newest, Controllers: 1, Brokers: 2,
		Security: &realkafka.Security{Protocol: "SASL_PLAINTEXT", Users: map[string]string{"limited": "secret"}},
		Properties: map[string]string{
			"log.flush.start.offset.checkpoint.interval.ms": "2000",
			// No broker stops in this test, and none should appear to on a busy machine.
			"broker.session.timeout.ms": "60000", "replica.lag.time.max.ms": "60000",
		},
	})
	w.create(t, kafka.OffsetsTopic, slices.Repeat([][]int32{{1, 2}}, offsetsPartitions)...)
	s := &lagStage{onCallEnv: newOnCallEnv(t, newStage(w))}
	s.producer = s.newClient(t)
	s.disks = w.locals(t, func(id int32, c *config.Config) { c.Offsets.Source, c.Offsets.Dirs = config.OffsetsDir, w.LogDirs(id) })
	return s
}

func (s *lagStage) newClient(t *testing.T, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.Bootstrap()...), kgo.ProducerLinger(0), kgo.UnknownTopicRetries(-1),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	require.NoError(t, err)
	t.Cleanup(client.Close)
	return client
}

func (s *lagStage) newTopic(t *testing.T, name string, configs map[string]string) {
	s.create(t, name, []int32{2})
	s.awaitApplied(t)
	if configs != nil {
		s.alterConfig(t, kmsg.ConfigResourceTypeTopic, name, configs)
		s.awaitApplied(t)
	}
}

// write produces a batch with one 1 kB message whose timestamp is age in the past.
func write(t *testing.T, producer *kgo.Client, topic string, age time.Duration) {
	require.NoError(t, producer.ProduceSync(within(t), &kgo.Record{Topic: topic, Value: make([]byte, 1000), Timestamp: time.Now().Add(-age)}).FirstErr())
}

func offsetIn(topic string, offset int64) (o kadm.Offsets) {
	o.AddOffset(topic, 0, offset, -1)
	return o
}

func (s *lagStage) commit(t *testing.T, name string, offset int64) {
	eventually(t, "an offset is committed", func() error { return s.admin.CommitAllOffsets(within(t), name, offsetIn(name, offset)) })
}

// awaitLag waits until a sidecar reports a lag for the group's first partition that satisfies wanted.
func awaitLag(t *testing.T, b *inProcess, group, what string, wanted func(*api.PartitionLag) bool) {
	t.Helper()
	eventually(t, fmt.Sprintf("sidecar %s reports for %s: %s", b.name, group, what), func() error {
		var g api.Group
		body, err := read("http://" + b.Address() + "/v1/groups/" + group)
		if err != nil || json.Unmarshal([]byte(body), &g) != nil || g.Lag == nil || len(g.Lag.Partitions) == 0 || !wanted(&g.Lag.Partitions[0]) {
			pause(t, 200*time.Millisecond)
			return fmt.Errorf("got %s (%v)", body, err)
		}
		return nil
	})
}

// both waits until the lag satisfies wanted on both the sidecar that queries brokers and the one that reads the disk.
func (s *lagStage) both(t *testing.T, group, what string, wanted func(*api.PartitionLag) bool) {
	t.Helper()
	for _, b := range []*inProcess{s.all, s.disks[1]} {
		awaitLag(t, b, group, what, func(p *api.PartitionLag) bool { return p.AgeMs != nil && wanted(p) })
	}
}

// writtenAt returns a predicate that accepts a message age consistent with being written at about the given time. The
// tolerance can be wide, because a wrong result in these cases is off by at least an hour.
func writtenAt(at time.Time) func(*api.PartitionLag) bool {
	return func(p *api.PartitionLag) bool {
		return p.ByTimestamp && (time.Since(at)-time.Duration(*p.AgeMs)*time.Millisecond).Abs() < 20*time.Minute
	}
}

// oldMessages covers messages, one per hour, that were written before the sidecars started watching the topic.
func (s *lagStage) oldMessages(t *testing.T) func(*testing.T) {
	s.newTopic(t, "old", nil)
	for hours := range time.Duration(30) {
		write(t, s.producer, "old", (30-hours)*time.Hour)
	}
	s.awaitCheckpoint(t, "old", 30)
	s.commit(t, "old", 17)
	written := time.Now().Add(-13 * time.Hour)
	return func(t *testing.T) {
		s.both(t, "old", "the message age", writtenAt(written))
		said, err := s.tools.Ask("consumer.group.ConsumerGroupCommand", "--bootstrap-server", s.Bootstrap()[0], "--describe", "--group", "old", "--timeout", "600000")
		require.NoError(t, err)
		s.both(t, "old", "the same lag as Kafka's tool: "+said, func(p *api.PartitionLag) bool {
			return p.State == "stalled" && strings.Contains(strings.Join(strings.Fields(said), " "), fmt.Sprintf("old old 0 %d %d %d ", p.CommittedOffset, *p.EndOffset, *p.Messages))
		})
		p := s.open(t, "KraftsideGroupBehind")
		p.awaitGauge(t, "kraftside_group_lag_seconds", `group="old"`, 300, true)
		p.kraftside(p.take("kraftside groups GROUP --sort lag", "GROUP", "old"), "13 messages, the oldest waiting for 13 h")
		p.kraftside(p.take("kraftside status", "status", "status -o wide"), "furthest behind.* old 13 h")
		p.kraftside(p.take("kraftside explain GROUP", "GROUP", "old"), "13 messages")
		p.close()
	}
}

// awaitCheckpoint waits until the broker has checkpointed the given high watermark, so that no sidecar observes the
// messages arriving.
func (s *lagStage) awaitCheckpoint(t *testing.T, topic string, end kafka.Offset) {
	eventually(t, "the checkpoint contains the high watermark", func() error {
		if marks, err := logdir.HighWatermarks(s.LogDir(2), topic); marks[0] != end {
			return fmt.Errorf("got %v (%v)", marks, err)
		}
		return nil
	})
}

// wrongClock covers a producer whose clock is hours behind, which is detected once one of its messages is seen
// arriving.
func (s *lagStage) wrongClock(t *testing.T) func(*testing.T) {
	s.newTopic(t, "clock", nil)
	write(t, s.producer, "clock", 5*time.Hour)
	s.awaitCheckpoint(t, "clock", 1)
	s.commit(t, "clock", 0)
	right := writtenAt(time.Now())
	return func(t *testing.T) {
		s.both(t, "clock", "the message age", func(p *api.PartitionLag) bool {
			write(t, s.producer, "clock", 5*time.Hour)
			return right(p)
		})
	}
}

// appendTime covers LogAppendTime, where the broker's clock applies although the batch keeps the producer's base
// timestamp.
func (s *lagStage) appendTime(t *testing.T) func(*testing.T) {
	s.newTopic(t, "appended", map[string]string{"message.timestamp.type": "LogAppendTime"})
	write(t, s.producer, "appended", 5*time.Hour)
	s.awaitCheckpoint(t, "appended", 1)
	s.commit(t, "appended", 0)
	right := writtenAt(time.Now())
	return func(t *testing.T) { s.both(t, "appended", "the message age", right) }
}

func (s *lagStage) transactions(t *testing.T) func(*testing.T) {
	s.newTopic(t, "marker", nil)
	s.newTopic(t, "open", nil)
	producer := s.newClient(t, kgo.TransactionalID("lag"), kgo.TransactionTimeout(15*time.Minute))
	require.NoError(t, producer.BeginTransaction())
	write(t, producer, "marker", 0)
	require.NoError(t, producer.EndTransaction(within(t), kgo.TryCommit))
	require.NoError(t, producer.BeginTransaction())
	write(t, producer, "open", 0)
	s.commit(t, "marker", 1)
	s.commit(t, "open", 0)
	return func(t *testing.T) {
		s.both(t, "marker", "nothing to read", func(p *api.PartitionLag) bool {
			return p.Note == string(lag.Markers) && *p.Messages == 1 && *p.AgeMs == 0
		})
		s.both(t, "open", "the transaction", func(p *api.PartitionLag) bool { return p.Note == string(lag.OpenTransaction) })
	}
}

// tails covers two logs that end in offsets that a consumer has not committed: an aborted transaction, and a message
// from a producer that is not idempotent.
func (s *lagStage) tails(t *testing.T) func(*testing.T) {
	s.newTopic(t, "aborted", nil)
	s.newTopic(t, "plain", nil)
	producer := s.newClient(t, kgo.TransactionalID("aborting"))
	for _, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
		require.NoError(t, producer.BeginTransaction())
		write(t, producer, "aborted", 0)
		write(t, producer, "aborted", 0)
		require.NoError(t, producer.EndTransaction(within(t), end))
	}
	write(t, s.newClient(t, kgo.DisableIdempotentWrite()), "plain", 0)
	s.commit(t, "aborted", 2)
	s.commit(t, "plain", 0)
	return func(t *testing.T) {
		awaitLag(t, s.disks[1], "aborted", "nothing to read", func(p *api.PartitionLag) bool {
			return p.State == "keepsUp" && p.Note == string(lag.Markers) && *p.Messages == 4
		})
		awaitLag(t, s.all, "aborted", "that the records may be aborted", func(p *api.PartitionLag) bool {
			return p.State == "unknown" && p.Note == string(lag.MayBeAborted)
		})
		s.both(t, "plain", "the stall", func(p *api.PartitionLag) bool { return p.State == "stalled" && p.Note == "" })
	}
}

func (s *lagStage) bySize(t *testing.T) func(*testing.T) {
	s.newTopic(t, "small", map[string]string{"retention.ms": "-1", "retention.bytes": "10000000"})
	write(t, s.producer, "small", 0)
	s.commit(t, "small", 0)
	return func(t *testing.T) {
		s.both(t, "small", "when the 10 MB limit is reached", func(p *api.PartitionLag) bool {
			write(t, s.producer, "small", 0)
			return p.LossInMs != nil
		})
	}
}

// shareGroup covers a share group that acknowledges two messages, after which three more arrive.
func (s *lagStage) shareGroup(t *testing.T) func(*testing.T) {
	s.newTopic(t, "shared", nil)
	s.alterConfig(t, kmsg.ConfigResourceTypeGroupConfig, "shared", map[string]string{"share.auto.offset.reset": "earliest"})
	s.awaitApplied(t)
	write(t, s.producer, "shared", 0)
	write(t, s.producer, "shared", 0)
	g := s.shares("shared", []string{"shared"})
	return func(t *testing.T) {
		s.both(t, "shared", "that the group has caught up", func(p *api.PartitionLag) bool { return *p.EndOffset == 2 && *p.Messages == 0 && *p.AgeMs == 0 })
		g.end()
		for range 3 {
			write(t, s.producer, "shared", 0)
		}
		s.both(t, "shared", "the pending messages", func(p *api.PartitionLag) bool { return *p.Messages == 3 && *p.AgeMs > 0 })
	}
}

// permissions covers a sidecar that may describe two of the topics and read none of them.
func (s *lagStage) permissions(t *testing.T) func(*testing.T) {
	for _, acl := range []*kadm.ACLBuilder{
		kadm.NewACLs().Topics(kafka.OffsetsTopic).Operations(kadm.OpRead), kadm.NewACLs().Topics("old", "marker").Operations(kadm.OpDescribe),
	} {
		_, err := s.admin.CreateACLs(within(t), acl.Allow("User:limited").AllowHosts("*").ResourcePatternType(kadm.ACLPatternLiteral))
		require.NoError(t, err)
	}
	s.awaitApplied(t)
	limited := s.sidecar("limited", s.world.t.TempDir(), func(c *config.Config) {
		c.Kafka.Bootstrap, c.Kafka.SASL = s.SecuredBootstrap(), config.SASL{Mechanism: "PLAIN", Username: "limited", Password: "secret"}
	})
	return func(t *testing.T) {
		awaitLag(t, limited, "old", "the message age", func(p *api.PartitionLag) bool { return p.ByTimestamp })
		awaitLag(t, limited, "marker", "a note that the message may be a transaction marker", func(p *api.PartitionLag) bool { return p.Note == string(lag.MayBeMarker) })
		awaitLag(t, limited, "open", "the ACL to grant", func(p *api.PartitionLag) bool {
			return p.Messages == nil && strings.Contains(p.Problem, "DESCRIBE on topic open")
		})
		limited.awaitCaughtUp(t)
		p := s.open(t, "KraftsideLagUnknown")
		p.kraftside(p.take("kraftside status", "status", "status --server "+limited.Address()), "lag is incomplete for")
		p.close()
		limited.end(t)
	}
}

// losses covers two unconsumed messages that are already deleted and two more that expire in an hour.
func (s *lagStage) losses(t *testing.T) func(*testing.T) {
	s.newTopic(t, "losing", map[string]string{"retention.ms": "3600000"})
	for range 5 {
		write(t, s.producer, "losing", 0)
	}
	s.commit(t, "losing", 1)
	deleted, err := s.admin.DeleteRecords(within(t), offsetIn("losing", 3))
	require.NoError(t, errors.Join(err, deleted.Error()))
	return func(t *testing.T) {
		s.both(t, "losing", "the loss", func(p *api.PartitionLag) bool { return p.Lost == 2 })
		p := s.open(t, "KraftsideMessagesLost")
		p.awaitGauge(t, "kraftside_group_lost_messages", `group="losing"`, 0, true)
		p.kraftside(p.take("kraftside groups GROUP", "GROUP", "losing"), "DELETED: Kafka deleted 2 messages")
		p.kraftside(p.take("kraftside explain GROUP", "GROUP", "losing"), "Kafka deleted (at least )?2 messages")
		p.close()

		p = s.open(t, "KraftsideMessagesAtRisk")
		p.awaitGauge(t, "kraftside_group_until_loss_seconds", `group="losing"`, 0, true)
		p.kraftside(p.take("kraftside groups GROUP", "GROUP", "losing"), "retention may delete unconsumed messages in")
		p.tool(p.take("kafka-configs.sh --bootstrap-server HOST:PORT --alter --topic TOPIC --add-config retention.ms=1209600000", "TOPIC", "losing"))
		p.awaitGauge(t, "kraftside_group_until_loss_seconds", `group="losing"`, 0, false)
		p.close()
	}
}

// withoutPeer stops the leader's sidecar. The log end offset must then come from a replica on the local disk or from
// the leader itself.
func (s *lagStage) withoutPeer(t *testing.T) {
	s.disks[2].end(t)
	asking := s.sidecar("asking", s.world.t.TempDir(), func(c *config.Config) {
		c.NodeID, c.Groups.Scope, c.Peers.Address = 1, config.ScopeLocal, s.disks[2].config.HTTP.Listen
	})
	s.create(t, "twice", []int32{2, 1})
	write(t, s.producer, "twice", 0)
	s.commit(t, "twice", 0)
	for _, b := range []*inProcess{s.disks[1], asking} {
		awaitLag(t, b, "twice", "the lag", func(p *api.PartitionLag) bool { return p.Messages != nil && *p.Messages == 1 })
	}
	awaitLag(t, s.disks[1], "old", "the missing sidecar", func(p *api.PartitionLag) bool { return strings.Contains(p.Problem, "the sidecar of broker 2") })
}

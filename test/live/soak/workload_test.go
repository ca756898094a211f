//go:build e2e && linux

package soak

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/await"
)

const (
	offsetsPartitions = 6

	steady   = "steady"   // a topic that receives records
	orders   = "orders"   // the topic of the services
	changing = "changing" // a topic that grows, and is deleted and re-created
	// transient is a group that is repeatedly deleted.
	transient = "consumer-transient"
	// quiet is a group whose members never change, so its history reaches far back.
	quiet = "consumer-quiet"
)

// groupTypes maps each group to its type.
var groupTypes = map[string]string{
	"classic-a": "classic", "classic-b": "classic", "consumer-a": "consumer", "consumer-b": "consumer",
	"share-a": "share", "share-b": "share", "streams-a": "streams", transient: "consumer", quiet: "consumer",
}

var groupIDs = slices.Sorted(maps.Keys(groupTypes))

// createTopics creates topics that survive the loss of two brokers, one broker and no broker, and has Kafka compact
// __consumer_offsets every few seconds.
func (s *soak) createTopics() {
	for topic, replicas := range map[string]int16{steady: 3, "pair": 2, "lone": 1} {
		_, err := s.Admin().CreateTopic(await.Context(s.t), 6, replicas, nil, topic)
		require.NoError(s.t, err)
	}
	_, err := s.Admin().CreateTopic(await.Context(s.t), 1, 3, nil, orders)
	require.NoError(s.t, err)
	await.Until(s.t, "the offsets topic exists", func() error {
		return s.Admin().FindGroupCoordinators(s.t.Context(), groupIDs...).Error()
	})
	results, err := s.Admin().AlterTopicConfigs(await.Context(s.t), []kadm.AlterConfig{
		{Name: "segment.ms", Value: new("10000")},
		{Name: "min.cleanable.dirty.ratio", Value: new("0.01")},
		{Name: "delete.retention.ms", Value: new("120000")},
	}, kafka.OffsetsTopic)
	require.NoError(s.t, err)
	require.NoError(s.t, results[0].Err)
}

// checkCompacted fails the test unless each broker's log cleaner has compacted __consumer_offsets.
func (s *soak) checkCompacted() {
	for _, id := range brokers {
		checkpoint, err := os.ReadFile(filepath.Join(s.LogDir(id), "cleaner-offset-checkpoint"))
		require.NoError(s.t, err)
		assert.Regexp(s.t, regexp.MustCompile(kafka.OffsetsTopic+` \d+ [1-9]`), string(checkpoint), "broker %d", id)
	}
}

// runWorkload keeps changing topics and group membership. It ignores Kafka's errors, which the faults cause.
func (s *soak) runWorkload(g *tasks) {
	producer := s.newClient()
	s.t.Cleanup(producer.Close)
	g.every(500*time.Millisecond, func(ctx context.Context) {
		producer.TryProduce(ctx, &kgo.Record{Topic: steady, Key: []byte(clock(time.Now()))}, nil)
	})
	step := 0
	g.every(10*time.Second, func(ctx context.Context) {
		switch step++; step % 5 {
		case 1:
			_, _ = s.Admin().CreateTopic(ctx, 1, 2, nil, changing)
		case 0:
			_, _ = s.Admin().DeleteTopic(ctx, changing)
		default:
			_, _ = s.Admin().CreatePartitions(ctx, 1, changing)
		}
	})
	for _, group := range groupIDs {
		g.Go(func() { s.churn(g, group) })
	}
	for _, v := range s.services {
		g.Go(func() { s.runService(g.ctx, v) })
	}
}

// churn adds and removes a group's members.
func (s *soak) churn(g *tasks, group string) {
	r := random(group)
	var members []context.CancelFunc
	for n := 0; g.ctx.Err() == nil; n++ {
		switch {
		case group == quiet && n > 1:
			return
		case group == transient && len(members) == 0 && n > 0 && r.IntN(2) == 0:
			// Leaving can take seconds. A deletion right after it would hide the group's last epoch from the oracle.
			if s.oracle.sawEmpty(group) {
				_, _ = s.Admin().DeleteGroup(g.ctx, group)
			}
		case len(members) == 0 || group == quiet || group != transient && r.IntN(3) >= len(members)-1:
			ctx, leave := context.WithCancel(g.ctx)
			members = append(members, leave)
			g.Go(func() { s.member(ctx, group, fmt.Sprintf("%s-%d", group, n)) })
		default:
			members[0]()
			members = members[1:]
		}
		_ = pause.For(g.ctx, between(r, 3, 9))
	}
}

// member is a member of the group until ctx is done.
func (s *soak) member(ctx context.Context, group, name string) {
	options := []kgo.Opt{kgo.ClientID(name), kgo.ConsumeTopics(steady, changing)}
	switch groupTypes[group] {
	case "streams":
		s.streamsMember(ctx, group, name)
		return
	case "share":
		options = append(options, kgo.ShareGroup(group))
	case "consumer":
		options = append(options, kgo.ConsumerGroup(group), kgo.ServerSideBalancer())
	default:
		options = append(options, kgo.ConsumerGroup(group), kgo.HeartbeatInterval(time.Second),
			kgo.SessionTimeout(10*time.Second), kgo.RebalanceTimeout(10*time.Second),
			kgo.OnPartitionsAssigned(func(_ context.Context, c *kgo.Client, _ map[string][]int32) {
				id, _ := c.GroupMetadata()
				s.oracle.record(syncsOf(group), -1, facts{hasMember + id: exactly(1)})
			}))
	}
	client := s.newClient(options...)
	defer client.Close()
	for pause.For(ctx, time.Second) == nil {
		client.PollFetches(ctx)
	}
}

func (s *soak) clientOptions() []kgo.Opt {
	return []kgo.Opt{
		kgo.SeedBrokers(s.Bootstrap()...), kgo.DisableClientMetrics(), kgo.MetadataMinAge(time.Second), kgo.MetadataMaxAge(10 * time.Second),
		kgo.RequestTimeoutOverhead(3 * time.Second),
	}
}

func (s *soak) newClient(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, s.clientOptions()...)...)
	if err != nil {
		panic(err) // the options are constant
	}
	return client
}

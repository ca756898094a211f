//go:build e2e && unix

package access

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/groupmember"
)

// member is a franz-go consumer that commits every message that it has handled.
type member struct {
	*groupmember.Member
	owns atomic.Int32 // partitions
}

// poison is the value of a message that no member gets past.
const poison = "poison"

// join starts a member of a group, whose name determines the protocol.
func (w *world) join(t *testing.T, group, topic string) *member {
	m := new(member)
	count := func(sign int32) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, _ *kgo.Client, p map[string][]int32) { m.owns.Add(sign * int32(len(p[topic]))) }
	}
	options := []kgo.Opt{
		kgo.SeedBrokers(w.Bootstrap()...), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic),
		kgo.Balancers(kgo.RangeBalancer()), kgo.AutoCommitMarks(), kgo.AutoCommitInterval(time.Second),
		kgo.SessionTimeout(10 * time.Second), kgo.HeartbeatInterval(time.Second), kgo.FetchMaxWait(time.Second),
		kgo.MetadataMinAge(time.Second), kgo.MetadataMaxAge(2 * time.Second),
		kgo.OnPartitionsAssigned(count(1)), kgo.OnPartitionsRevoked(count(-1)),
	}
	if !strings.HasSuffix(group, "-classic") {
		options = append(options, kgo.ServerSideBalancer())
	}
	m.Member = groupmember.ForTest(t, func(ctx context.Context, client *kgo.Client, r *kgo.Record) {
		if string(r.Value) == poison {
			<-ctx.Done()
			return
		}
		client.MarkCommitRecords(r)
	}, options...)
	return m
}

func (m *member) awaitPartitions(t *testing.T, n int32) {
	await.True(t, fmt.Sprintf("a member owns %d partitions", n), func() bool { return m.owns.Load() == n })
}

// produce writes messages with the given values.
func (w *world) produce(t *testing.T, topic string, values ...string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(w.Bootstrap()...))
	require.NoError(t, err)
	defer client.Close()
	for _, value := range values {
		require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr())
	}
}

// awaitCommit waits until a group has committed the given offset for partition 0.
func (w *world) awaitCommit(t *testing.T, group, topic string, offset int64) {
	await.Until(t, "group "+group+" has committed", func() error {
		offsets, err := w.Admin().FetchOffsets(t.Context(), group)
		if o, _ := offsets.Lookup(topic, 0); err == nil && o.At != offset {
			err = fmt.Errorf("offset %d instead of %d", o.At, offset)
		}
		return err
	})
}

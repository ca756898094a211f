//go:build e2e && unix

package access

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/await"
)

// member is a franz-go consumer that commits every message that it has handled.
type member struct {
	*kgo.Client
	owns atomic.Int32 // partitions

	mu     sync.Mutex
	conns  []net.Conn
	killed bool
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
		kgo.SeedBrokers(w.Bootstrap()...), kgo.Dialer(m.dial), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic),
		kgo.Balancers(kgo.RangeBalancer()), kgo.AutoCommitMarks(), kgo.AutoCommitInterval(time.Second),
		kgo.SessionTimeout(10 * time.Second), kgo.HeartbeatInterval(time.Second), kgo.FetchMaxWait(time.Second),
		kgo.MetadataMinAge(time.Second), kgo.MetadataMaxAge(2 * time.Second),
		kgo.OnPartitionsAssigned(count(1)), kgo.OnPartitionsRevoked(count(-1)),
	}
	if !strings.HasSuffix(group, "-classic") {
		options = append(options, kgo.ServerSideBalancer())
	}
	var err error
	m.Client, err = kgo.NewClient(options...)
	require.NoError(t, err)
	t.Cleanup(m.Close)
	go func() {
		for {
			fetches := m.PollRecords(t.Context(), 1)
			if fetches.IsClientClosed() || t.Context().Err() != nil {
				return
			}
			for r := range fetches.RecordsAll() {
				if string(r.Value) == poison {
					return
				}
				m.MarkCommitRecords(r)
			}
		}
	}()
	return m
}

func (m *member) dial(ctx context.Context, network, address string) (net.Conn, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.killed {
		return nil, net.ErrClosed
	}
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err == nil {
		m.conns = append(m.conns, conn)
	}
	return conn, err
}

// kill cuts the member off without letting it leave the group.
func (m *member) kill() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.killed = true
	for _, conn := range m.conns {
		conn.Close()
	}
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

package logends

import (
	"context"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/protocol/logdir/logdirtest"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// counting is a Reader that counts the requests it would send to a broker.
type counting struct {
	Reader
	ends, cost int
}

func (c *counting) Ends(ctx context.Context, list []lag.Partition) (map[lag.Partition]Offset, error) {
	c.ends++
	return c.Reader.Ends(ctx, list)
}

func (c *counting) look(context.Context, []lag.Lookup) ([]lag.Found, int) {
	c.cost += maxRequests
	return nil, maxRequests
}

// Requests to the broker stay within the rate limits, no matter how often peers query or what they query for.
func TestRates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader := &counting{Reader: NewDir(nil)}
		leader := NewLeader(reader, 2*time.Second, 1)
		for n := range int32(900) {
			p := lag.Partition{Topic: "orders", Number: n}
			_, err := leader.Answer(t.Context(), &lag.Question{Ends: []lag.Partition{p}, Lookups: []lag.Lookup{{Partition: p}}})
			require.NoError(t, err)
			<-time.After(100 * time.Millisecond)
		}
		require.Equal(t, 50, reader.ends)
		require.InDelta(t, lookupBurst+90*lookupRate, reader.cost, maxRequests)
		require.Less(t, len(leader.rows), 700, "partitions that are no longer requested are not read")
	})
}

// TestDisks reads from three log directories, after a partition has moved to the second directory and the third has
// failed.
func TestDisks(t *testing.T) {
	old, disk, orders := t.TempDir(), t.TempDir(), lag.Partition{Topic: "orders"}
	log := logdirtest.New(t, filepath.Join(disk, "orders-0"), 10)
	log.Append(1, "compacted", "compacted")
	log.Roll()
	kept := log.Append(1, "kept")
	log.Clean(1, func(recordbatch.Record) bool { return false })
	logdirtest.WriteHighWatermarks(t, old, "orders", map[int32]kafka.Offset{0: 11})
	logdirtest.WriteHighWatermarks(t, disk, "orders", map[int32]kafka.Offset{0: 13})
	leader := NewLeader(NewDir([]string{old, disk, filepath.Join(disk, "failed")}), time.Second, 1)
	a, err := leader.Answer(t.Context(), &lag.Question{
		Ends: []lag.Partition{orders, {Topic: "lost"}}, Lookups: []lag.Lookup{{Partition: orders, Offset: 10, End: 13}},
	})
	require.NoError(t, err)
	require.Equal(t, []int64{10, 13}, []int64{a.Ends[0].Start, a.Ends[0].End})
	require.Contains(t, a.Ends[1].Problem, "failed")
	require.Equal(t, []lag.Found{{Partition: orders, Offset: 12, Earliest: kept.BaseTimestamp, Latest: kept.BaseTimestamp}}, a.Found)
}

// distant is a broker with one message per second, whose responses take 250 ms.
type distant struct{ firstAt int64 }

func (d distant) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	const end = 3600
	p := kmsg.ListOffsetsResponseTopicPartition{Offset: end}
	if asked := req.(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0].Timestamp; asked != latest {
		p.Offset = max(0, asked-d.firstAt+999) / 1000
		p.Timestamp = d.firstAt + 1000*p.Offset
	}
	topic := kmsg.ListOffsetsResponseTopic{Topic: "orders", Partitions: []kmsg.ListOffsetsResponseTopicPartition{p}}
	return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{topic}}, pause.For(ctx, 250*time.Millisecond)
}

func TestLookupAtDistantBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now, orders := time.Now().UnixMilli(), lag.Partition{Topic: "orders"}
		leader := NewLeader(NewBroker(1, distant{now - 3600_000}), 2*time.Second, 1)
		a, err := leader.Answer(t.Context(), &lag.Question{
			Ends: []lag.Partition{orders}, Lookups: []lag.Lookup{{Partition: orders, Offset: 3600 - 13*60, End: 3600, Guess: now}},
		})
		require.NoError(t, err)
		written := now - 13*60_000
		require.Equal(t, []lag.Found{{Partition: orders, Offset: 3600 - 13*60, Earliest: written, Latest: written}}, a.Found)
	})
}

func TestInterruptedSearchResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now().UnixMilli()
		broker, found := NewBroker(1, distant{now - 3600_000}), []lag.Found{{Unfinished: true}}
		for attempts := 0; found[0].Unfinished; attempts++ {
			require.Less(t, attempts, 10)
			ctx, cancel := context.WithTimeout(t.Context(), 600*time.Millisecond) // two steps
			found, _ = broker.look(ctx, []lag.Lookup{{Topic: "orders", Offset: 100, End: 3600, Guess: now}})
			cancel()
		}
		require.Equal(t, now-3500_000, found[0].Earliest)
	})
}

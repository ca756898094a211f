package admin

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/protocol/logdir/logdirtest"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/authn"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// fakeLeader is a fake partition leader that returns the same result for every partition.
type fakeLeader struct {
	code int16
	err  error

	busy     sync.Mutex
	requests []int // partition count of each request
}

func (f *fakeLeader) Request(ctx context.Context, q kmsg.Request) (kmsg.Response, error) {
	if !f.busy.TryLock() {
		panic("two requests at a time")
	}
	defer f.busy.Unlock()
	f.requests = append(f.requests, len(q.(*kmsg.ListOffsetsRequest).Topics[0].Partitions))
	if err := pause.For(ctx, time.Microsecond); err != nil {
		return nil, err
	}
	return withCode(q, f.code), f.err
}

// newLeaderSidecar returns an endpoint whose local broker is broker 1, which leads every partition of orders in epoch
// 3.
func newLeaderSidecar(t *testing.T, f *fakeLeader, partitions int, disk *logends.Dir) *endpoint {
	e := newEndpoint(t, func(o *Options) {
		view := o.View
		o.View = func() *pipeline.View {
			v := *view()
			v.NodeID = 1
			return &v
		}
		o.Broker, o.Disk = func(kafka.NodeID) kmsg.Requestor { return f }, disk
	})
	lines := []string{`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`, `TopicRecord {"name":"orders","topicId":"$1"}`}
	for p := range partitions {
		lines = append(lines, fmt.Sprintf(`PartitionRecord {"topicId":"$1","partitionId":%d,"replicas":[1],"isr":[1],"leader":1,"leaderEpoch":3}`, p))
	}
	e.Metadata(lines...)
	return e
}

func listOrders(partitions int32, timestamp int64) *kmsg.ListOffsetsRequest {
	t := kmsg.ListOffsetsRequestTopic{Topic: "orders"}
	for p := range partitions {
		t.Partitions = append(t.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: p, CurrentLeaderEpoch: -1, Timestamp: timestamp})
	}
	return &kmsg.ListOffsetsRequest{Version: 11, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{t}}
}

// last serves a ListOffsets request and returns the result for its last partition.
func (e *endpoint) last(q *kmsg.ListOffsetsRequest) kmsg.ListOffsetsResponseTopicPartition {
	all := e.server.newCall(context.Background(), q.Version, kafka.NoNode, nil, nil, authn.SessionOf(authn.Anonymous)).listOffsets(q).Topics[0].Partitions
	return all[len(all)-1]
}

func TestClientsCannotFloodTheBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeLeader{}
		e, began := newLeaderSidecar(t, f, 200, nil), time.Now()
		var clients sync.WaitGroup
		for range 40 {
			clients.Go(func() { assert.Equal(t, codeRequestTimedOut, e.last(listOrders(200, 1000)).ErrorCode) })
		}
		synctest.Wait()
		require.Equal(t, codeNone, e.last(listOrders(1, latestTimestamp)).ErrorCode, "a low-volume client is still served")
		clients.Wait()
		searched := 0
		for _, n := range f.requests {
			require.LessOrEqual(t, n, 50)
			searched += n
		}
		require.LessOrEqual(t, float64(searched), 50+200*time.Since(began).Seconds())
		require.Equal(t, codeNone, e.last(listOrders(200, 1000)).ErrorCode, "a lone client gets all its results")
	})
}

func TestBrokerThatRefusesIsLeftAlone(t *testing.T) {
	for code, f := range map[int16]*fakeLeader{codeTopicAuthorizationFailed: {code: codeTopicAuthorizationFailed}, codeLeaderNotAvailable: {err: io.EOF}} {
		synctest.Test(t, func(t *testing.T) {
			e, q := newLeaderSidecar(t, f, 1, nil), listOrders(1, latestTimestamp)
			for range 100 {
				require.Equal(t, code, e.last(q).ErrorCode)
			}
			require.Len(t, f.requests, 1)
			f.code, f.err = codeNone, nil
			require.NoError(t, pause.For(t.Context(), deniedFor))
			require.Equal(t, codeNone, e.last(q).ErrorCode)
		})
	}
}

func TestOldClientsGetAnErrorThatTheyKnow(t *testing.T) {
	e, q := newLeaderSidecar(t, &fakeLeader{code: codeOffsetNotAvailable}, 1, nil), listOrders(1, latestTimestamp)
	require.Equal(t, codeOffsetNotAvailable, e.last(q).ErrorCode)
	q.Version = 4
	require.Equal(t, codeLeaderNotAvailable, e.last(q).ErrorCode)
}

func TestDiskAnswersForABrokerThatRefuses(t *testing.T) {
	dir := t.TempDir()
	log := logdirtest.New(t, filepath.Join(dir, "orders-0"), 10)
	log.Append(3, "a", "b")
	logdirtest.WriteHighWatermarks(t, dir, "orders", map[int32]kafka.Offset{0: 12})
	e, q := newLeaderSidecar(t, &fakeLeader{code: codeTopicAuthorizationFailed}, 2, logends.NewDir([]string{dir})), listOrders(1, latestTimestamp)
	require.Equal(t, kmsg.ListOffsetsResponseTopicPartition{Offset: 12, Timestamp: -1, LeaderEpoch: 3}, e.last(q))
	log.Append(3, "c")
	require.EqualValues(t, 13, e.last(q).Offset, "a consumer may have committed an offset beyond the last checkpoint")
	log.Roll()
	require.EqualValues(t, 13, e.last(q).Offset)
	require.EqualValues(t, 10, e.last(listOrders(1, earliestTimestamp)).Offset)
	for _, timestamp := range []int64{latestTimestamp, earliestTimestamp} {
		require.Equal(t, codeLeaderNotAvailable, e.last(listOrders(2, timestamp)).ErrorCode, "a partition that is not on disk yet")
	}
	require.Equal(t, codeTopicAuthorizationFailed, e.last(listOrders(1, 1000)).ErrorCode)
	q.IsolationLevel = readCommitted
	for epoch, code := range map[int32]int16{2: codeFencedLeaderEpoch, 3: codeTopicAuthorizationFailed, 4: codeUnknownLeaderEpoch} {
		q.Topics[0].Partitions[0].CurrentLeaderEpoch = epoch
		require.Equal(t, code, e.last(q).ErrorCode)
	}
}

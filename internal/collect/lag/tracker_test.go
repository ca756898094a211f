package lag_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/test/harness/lagtest"
)

// requests runs the simulation for d and returns the number of requests that the broker received.
func (w world) requests(d time.Duration) int {
	w.Requests = 0
	w.Run(d)
	return w.Requests
}

func TestRateOfRequests(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		var readers []*lagtest.Reader
		for n := range 100 {
			topic := fmt.Sprint("t", n)
			w.Topic(topic, 1)
			readers = append(readers, w.Reader(fmt.Sprint("g", n), topic, 10))
		}
		w.Run(20 * time.Second)
		require.Equal(t, 30+6, w.requests(time.Minute), "end offsets every 2 s, start offsets every 10 s")
		for _, r := range readers {
			r.Leave()
		}
		require.Less(t, w.requests(time.Minute), 30+6+100)
		require.Equal(t, 30+6, w.requests(time.Minute), "a stalled group is looked up only once")
	})
}

func TestDenied(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		secret := w.Topic("secret", 1)
		secret.Denied = []kmsg.Key{kmsg.ListOffsets}
		w.Reader("g", "secret", 0)
		require.Equal(t, 1, w.requests(time.Minute), "each denial adds a line to the broker's log")
		w.Topic("orders", 10)
		w.Reader("g", "orders", 0)
		w.Run(time.Minute)
		g := w.Tracker.Group("g")
		require.Equal(t, []any{lag.Stalled, int64(600), 1}, []any{g.State, g.Messages, g.Unknown})
		require.Contains(t, g.Problem, "grant the principal DESCRIBE on topic secret")
		secret.Denied = nil
		w.Run(4 * time.Minute)
		require.False(t, w.Tracker.Group("g").Incomplete())
	})
}

// Without fresh log end offsets, a group that was behind is still reported as behind, but the state of a group that was
// keeping up becomes unknown.
func TestLeaderUnreachable(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 10)
		w.Reader("g", "orders", 0)
		w.Reader("fine", "orders", 100)
		w.Run(time.Minute)
		w.Away = true
		w.Run(time.Minute)
		w.requireAge(orders, 0, time.Second)
		require.Contains(t, w.lag().Problem, "fetch log end offsets from broker 1")
		require.Equal(t, lag.Unknown, w.Tracker.Group("fine").State)
		w.Away = false
		w.Run(2 * time.Second)
		require.Equal(t, lag.KeepsUp, w.Tracker.Group("fine").State)
	})
}

// A group is not reported as stalled when the sidecar cannot read its commits.
func TestCommitsUnreadable(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.Topic("orders", 10)
		r := w.Reader("g", "orders", 100)
		w.Run(time.Minute)
		r.Every = 0
		w.GroupsProgress(offsetslog.Progress{Problem: &offsetslog.Problem{Kind: offsetslog.Unreachable}})
		w.Run(time.Minute)
		require.Equal(t, lag.Unknown, w.Tracker.Group("g").State)
		require.True(t, w.Tracker.Group("g").Incomplete())
	})
}

func TestOffsetsLeftBehind(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.Topic("old", 10)
		w.Topic("orders", 10)
		w.Reader("g", "old", 0).Leave()
		r := w.Reader("g", "orders", 100)
		w.Run(time.Minute)
		require.Equal(t, []any{lag.Unsubscribed, int64(600)}, []any{w.lag().Note, w.lag().Messages})
		require.Equal(t, lag.KeepsUp, w.Tracker.Group("g").State)

		w.Topic("old", 10) // re-create the topic
		r.Leave()
		w.Run(time.Minute)
		require.Len(t, w.Tracker.Group("g").Partitions, 1)
		require.False(t, w.Tracker.Group("g").Dormant)
		<-time.After(6 * time.Hour)
		w.Run(2 * time.Second)
		require.True(t, w.Tracker.Group("g").Dormant)
	})
}

func openStore(t *testing.T, dir string) *store.Store {
	st, _, err := store.Open(dir, store.Options{Now: time.Now()})
	require.NoError(t, err)
	return st
}

// Sampled end offsets survive a restart, so the age is known even when timestamps are unusable.
func TestRestart(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		st := openStore(t, dir)
		w := world{lagtest.New(t, st), t}
		orders := w.Topic("orders", 0)
		w.Reader("g", "orders", 0).Leave()
		w.Run(10 * time.Second)
		orders.Clock = time.Hour
		orders.Write(10)
		w.Run(6 * time.Minute) // Save is not called, as in a crash
		require.NoError(t, w.Flush())
		require.NoError(t, st.Close())

		st = openStore(t, dir)
		defer func() { require.NoError(t, st.Close()) }()
		var err error
		w.Pipeline, err = pipeline.New(pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode, Store: st})
		require.NoError(t, err)
		w.GroupsProgress(offsetslog.Progress{})
		w.Start()
		w.Run(2 * time.Second)
		w.requireAge(orders, 0, w.Interval)
	})
}

// A request can arrive while a round waits for a slow leader, after other leaders have responded.
func TestCommitIsNotAheadDuringARound(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		r := w.Reader("g", "orders", 0)
		r.Every = 0
		w.Metadata(`TopicRecord {"name":"slow","topicId":"$50"}`,
			`PartitionRecord {"topicId":"$50","partitionId":0,"replicas":[2],"isr":[2],"leader":2}`)
		w.Groups(0, `1 {"group":"other","topic":"slow","partition":0} {"offset":0}`)
		source, requests := w.Tracker.Source, 0
		w.Tracker.Source = func(ctx context.Context, leader kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
			if leader == 1 {
				return source(ctx, leader, q)
			}
			synctest.Wait()
			requests++
			assert.Zero(t, w.lag().Ahead)
			return new(lag.Answer), nil
		}
		w.Run(10 * time.Second)
		r.GoTo(5) // the commit is seen before the messages are
		w.Run(2 * time.Second)
		orders.Write(5)
		w.Run(4 * time.Second)
		require.Positive(t, requests)
	})
}

package lag_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/test/harness/lagtest"
)

// withAndWithoutRead runs a scenario on an idle topic in a cluster that uses transactions, once with and once without
// the ACL for DescribeProducers.
func withAndWithoutRead(t *testing.T, play func(t *testing.T, w world, orders *lagtest.Log)) {
	for _, denied := range [][]kmsg.Key{nil, {kmsg.DescribeProducers}} {
		simulate(t, func(t *testing.T, w world) {
			t.Log("denied:", denied)
			w.Topic("other", 0).Commit()
			orders := w.Topic("orders", 0, "retention.ms", "3600000")
			orders.Denied = denied
			play(t, w, orders)
		})
	}
}

func transact(l *lagtest.Log, messages int) {
	l.Begin()
	l.Write(messages)
	l.Commit()
}

func (w world) requireDoubt(note lag.Note) {
	w.t.Helper()
	p := w.lag()
	require.Equal(w.t, []any{lag.Unknown, note, int64(0), int64(lag.None)}, []any{p.State, p.Note, p.Lost, p.LossIn})
	require.Contains(w.t, p.Problem, "transaction")
	require.Equal(w.t, p.End-p.Committed, p.Messages)
}

// A consumer that commits the offset after its last message stays in front of aborted transactions at the end of a log.
func TestAbortedTail(t *testing.T) {
	withAndWithoutRead(t, func(t *testing.T, w world, orders *lagtest.Log) {
		r := w.Reader("g", "orders", 0)
		transact(orders, 5)
		r.GoTo(5)
		for range 3 {
			w.Run(time.Minute)
			transact(orders, 20)
			w.Run(time.Minute)
			w.requireDoubt(lag.MayBeAborted)
		}
		orders.Start = orders.End()
		w.Run(time.Minute)
		w.requireDoubt(lag.MayBeAborted)

		w.Start() // the deleted records can no longer be inspected
		w.Run(time.Minute)
		w.requireDoubt(lag.MayBeAborted)

		orders.Rate = 10
		w.Run(time.Minute)
		r.Rate = 1000
		w.Run(time.Minute)
		require.Equal(t, lag.KeepsUp, w.lag().State)
		require.Empty(t, w.Told)
	})
}

// A group without a consumer is stalled whatever its backlog holds, but possibly aborted records do not count as lost.
func TestAbortedTailOfEmptyGroup(t *testing.T) {
	withAndWithoutRead(t, func(t *testing.T, w world, orders *lagtest.Log) {
		w.Reader("g", "orders", 0).Leave()
		transact(orders, 20)
		w.Run(time.Minute)
		require.Equal(t, []any{lag.Stalled, lag.MayBeAborted}, []any{w.lag().State, w.lag().Note})
		orders.Start = orders.End()
		w.Run(time.Minute)
		w.requireDoubt(lag.MayBeAborted)
	})
}

// Transactions do not hide a stalled consumer, or its loss, while producers keep writing.
func TestStalledAmongTransactions(t *testing.T) {
	for every, within := range map[time.Duration]time.Duration{time.Second: 26 * time.Second, time.Minute: 7 * time.Minute} {
		withAndWithoutRead(t, func(t *testing.T, w world, orders *lagtest.Log) {
			w.Reader("g", "orders", 0)
			for range within / every {
				transact(orders, 2)
				w.Run(every)
			}
			require.Equal(t, []any{lag.Stalled, lag.Note("")}, []any{w.lag().State, w.lag().Note})
			w.requireAge(orders, 0, 2*time.Second)
			orders.Start = orders.End()
			w.Run(time.Minute)
			require.Equal(t, orders.End(), w.lag().Lost)
		})
	}
}

// A backlog that built up over hours before the sidecar started is not taken for an aborted transaction.
func TestOldBacklogAmongTransactions(t *testing.T) {
	withAndWithoutRead(t, func(t *testing.T, w world, orders *lagtest.Log) {
		w.Reader("g", "orders", 0)
		for range 6 {
			transact(orders, 1)
			<-time.After(time.Hour)
		}
		w.Run(time.Minute)
		require.Equal(t, []any{lag.Stalled, lag.Note("")}, []any{w.lag().State, w.lag().Note})
	})
}

// A last message from a producer that is not idempotent is never taken for a transaction marker.
func TestLastMessageWithoutProducerState(t *testing.T) {
	withAndWithoutRead(t, func(t *testing.T, w world, orders *lagtest.Log) {
		orders.Stateless = true
		w.Reader("g", "orders", 0)
		orders.Write(1)
		w.Run(time.Minute)
		if orders.Denied != nil {
			w.requireDoubt(lag.MayBeMarker)
			orders.Rate = 1.0 / 60
			w.Run(8 * time.Minute)
		}
		require.Equal(t, lag.Stalled, w.lag().State)
	})
}

// Without transactions in the cluster, every offset is a message, and no ACL is needed to know that.
func TestLastMessageWithoutTransactions(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		orders.Denied = []kmsg.Key{kmsg.DescribeProducers}
		w.Reader("g", "orders", 0)
		orders.Write(1)
		w.Run(time.Minute)
		require.Equal(t, []any{lag.Stalled, lag.Note("")}, []any{w.lag().State, w.lag().Note})
	})
}

// An empty producer list proves nothing about an old record, because brokers expire producers.
func TestExpiredProducer(t *testing.T) {
	withAndWithoutRead(t, func(_ *testing.T, w world, orders *lagtest.Log) {
		transact(orders, 5)
		w.Reader("g", "orders", 0).GoTo(5)
		<-time.After(25 * time.Hour)
		orders.Stateless = true
		w.Run(time.Minute)
		w.requireDoubt(lag.MayBeMarker)
	})
}

func TestOpenTransactionSurvivesAFailedLookup(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		w.Reader("g", "orders", 0)
		w.Run(10 * time.Second)
		orders.Begin()
		orders.Write(3)
		w.Run(time.Minute)
		require.Equal(t, lag.OpenTransaction, w.lag().Note)
		w.Busy = true
		w.Run(2 * time.Minute)
		require.Equal(t, lag.OpenTransaction, w.lag().Note)
	})
}

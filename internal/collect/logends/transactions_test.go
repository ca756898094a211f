package logends

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
)

// respond is a kmsg.Requestor.
type respond func(kmsg.Request) (kmsg.Response, error)

func (f respond) Request(_ context.Context, req kmsg.Request) (kmsg.Response, error) { return f(req) }

func TestOldestTransactionIsIdentified(t *testing.T) {
	requests := 0
	inOrders := []kmsg.DescribeTransactionsResponseTransactionStateTopic{{Topic: "orders", Partitions: []int32{0, 1}}}
	inReturns := []kmsg.DescribeTransactionsResponseTransactionStateTopic{{Topic: "returns", Partitions: []int32{0}}}
	coordinator := respond(func(req kmsg.Request) (kmsg.Response, error) {
		if requests++; req.Key() == kmsg.ListTransactions.Int16() {
			return &kmsg.ListTransactionsResponse{TransactionStates: make([]kmsg.ListTransactionsResponseTransactionState, 500)}, nil
		}
		require.Len(t, req.(*kmsg.DescribeTransactionsRequest).TransactionalIDs, maxTransactions)
		return &kmsg.DescribeTransactionsResponse{TransactionStates: []kmsg.DescribeTransactionsResponseTransactionState{
			{TransactionalID: "new", State: ongoing, StartTimestamp: 3, Topics: inOrders},
			{TransactionalID: "old", State: ongoing, StartTimestamp: 2, TimeoutMillis: 9, Topics: inOrders},
			{TransactionalID: "ending", State: "PrepareAbort", StartTimestamp: 1, Topics: inReturns},
			{TransactionalID: "ended", State: "CompleteCommit", StartTimestamp: 1, Topics: inOrders},
		}}, nil
	})
	down := respond(func(kmsg.Request) (kmsg.Response, error) { return nil, errors.New("connection refused") })
	brokers := func() []kmsg.Requestor { return []kmsg.Requestor{down, coordinator} }

	var transactions Transactions
	found := []lag.Found{{Topic: "orders"}, {Topic: "orders", Number: 1}}
	transactions.Identify(t.Context(), found, brokers)
	require.Zero(t, requests, "no consumer is blocked")

	found[0].Note = lag.OpenTransaction
	transactions.Identify(t.Context(), found, brokers)
	transactions.Identify(t.Context(), found, brokers)
	require.Equal(t, &lag.Transaction{ID: "old", StartedAt: 2, TimeoutMs: 9}, found[0].Transaction)
	require.Nil(t, found[1].Transaction)

	found = []lag.Found{{Topic: "returns", Note: lag.OpenTransaction}}
	transactions.Identify(t.Context(), found, brokers)
	require.Equal(t, &lag.Transaction{ID: "ending", StartedAt: 1, Ending: "PrepareAbort"}, found[0].Transaction)
	require.Equal(t, 2, requests, "the listing is reused")
}

package logends

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/singleflight"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
)

const (
	// transactionsKept is how long a listing of open transactions is reused.
	transactionsKept = 20 * time.Second
	// longTransaction is the age below which a transaction cannot be the reason for a stall.
	longTransaction = 5 * time.Second
	// maxTransactions is the maximum number of transactions that one coordinator is asked to describe.
	maxTransactions = 100
)

// Transactions identifies the open transactions that block consumers. It queries the transaction coordinators only while
// a consumer is blocked, and sees only the transactional IDs on which the principal has DESCRIBE. It is safe for
// concurrent use.
type Transactions struct {
	listing singleflight.Group // guards the other fields
	at      time.Time
	oldest  map[lag.Partition]*lag.Transaction
}

// Identify sets the Transaction of each lookup result that found an open transaction. brokers returns the live brokers.
func (t *Transactions) Identify(ctx context.Context, found []lag.Found, brokers func() []kmsg.Requestor) {
	if !slices.ContainsFunc(found, func(f lag.Found) bool { return f.Note == lag.OpenTransaction }) {
		return
	}
	oldest, _, _ := t.listing.Do("", func() (any, error) { // it never fails
		if time.Since(t.at) >= transactionsKept {
			t.oldest = oldestTransactions(ctx, brokers())
			t.at = time.Now()
		}
		return t.oldest, nil
	})
	for i := range found {
		if found[i].Note == lag.OpenTransaction {
			found[i].Transaction = oldest.(map[lag.Partition]*lag.Transaction)[found[i].Partition]
		}
	}
}

// oldestTransactions returns the oldest open transaction in each partition. It skips brokers that fail to respond.
func oldestTransactions(ctx context.Context, brokers []kmsg.Requestor) map[lag.Partition]*lag.Transaction {
	ctx, cancel := inflight.WithTimeout(backpressure.Optional(ctx), lookupTimeout)
	defer cancel()
	states := make([][]kmsg.DescribeTransactionsResponseTransactionState, len(brokers))
	var requests sync.WaitGroup
	for i, broker := range brokers {
		requests.Go(func() { states[i] = openTransactions(ctx, broker) })
	}
	requests.Wait()
	oldest := make(map[lag.Partition]*lag.Transaction)
	for _, s := range slices.Concat(states...) {
		if s.ErrorCode != 0 || !slices.Contains(openStates, s.State) {
			continue
		}
		open := &lag.Transaction{ID: s.TransactionalID, StartedAt: s.StartTimestamp, TimeoutMs: s.TimeoutMillis}
		if s.State != ongoing {
			open.Ending = s.State
		}
		for _, topic := range s.Topics {
			for _, number := range topic.Partitions {
				if p := (lag.Partition{Topic: topic.Topic, Number: number}); oldest[p] == nil ||
					open.StartedAt < oldest[p].StartedAt {
					oldest[p] = open
				}
			}
		}
	}
	return oldest
}

// ongoing is the state of a transaction that has neither committed nor aborted.
const ongoing = "Ongoing"

// openStates lists the states in which a transaction blocks consumers. In the last two, the coordinator describes only the partitions
// that still lack their marker.
var openStates = []string{ongoing, "PrepareCommit", "PrepareAbort"}

// openTransactions describes the long-running transactions that a broker coordinates. The result is nil on failure.
func openTransactions(ctx context.Context, broker kmsg.Requestor) []kmsg.DescribeTransactionsResponseTransactionState {
	list := kmsg.NewPtrListTransactionsRequest()
	list.StateFilters, list.DurationFilterMillis = openStates, longTransaction.Milliseconds()
	listed, err := list.RequestWith(ctx, broker)
	if err != nil || len(listed.TransactionStates) == 0 {
		return nil
	}
	describe := kmsg.NewPtrDescribeTransactionsRequest()
	for _, s := range listed.TransactionStates[:min(len(listed.TransactionStates), maxTransactions)] {
		describe.TransactionalIDs = append(describe.TransactionalIDs, s.TransactionalID)
	}
	described, err := describe.RequestWith(ctx, broker)
	if err != nil {
		return nil
	}
	return described.TransactionStates
}

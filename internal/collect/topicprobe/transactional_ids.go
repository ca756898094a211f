package topicprobe

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
)

// maxNamedProducers limits the filter of a ListTransactions request, and thereby its response.
const maxNamedProducers = 100

// TransactionalIDs finds the transactional IDs of producers. It is safe for concurrent use.
type TransactionalIDs struct {
	// Brokers returns the live brokers, any of which may coordinate a transaction.
	Brokers func() []kmsg.Requestor

	found cache[[]string]
}

// Of returns the sorted transactional IDs of some of a topic's producers, which must not be modified. It omits an ID if the principal
// lacks DESCRIBE on it, or its coordinator fails to respond.
func (t *TransactionalIDs) Of(ctx context.Context, topic kafka.TopicID, producerIDs []int64) []string {
	if len(producerIDs) == 0 { // an empty filter would list all transactions
		return nil
	}
	producerIDs = producerIDs[:min(len(producerIDs), maxNamedProducers)]
	ids, _ := t.found.get(ctx, topic, func(ctx context.Context) []string { return t.list(ctx, producerIDs) }) // they stay unnamed
	return ids
}

func (t *TransactionalIDs) list(ctx context.Context, producerIDs []int64) (ids []string) {
	var requests inflight.Set[int]
	for i, broker := range t.Brokers() {
		requests.Start(i, func() func() {
			req := kmsg.NewPtrListTransactionsRequest()
			req.ProducerIDFilters = producerIDs
			resp, err := req.RequestWith(ctx, broker)
			return func() {
				for n := 0; err == nil && n < len(resp.TransactionStates); n++ {
					ids = append(ids, resp.TransactionStates[n].TransactionalID)
				}
			}
		})
	}
	requests.Finish()
	slices.Sort(ids)
	return slices.Compact(ids)
}

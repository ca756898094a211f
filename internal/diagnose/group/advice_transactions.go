package group

import (
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/kafka"
	"github.com/twmb/franz-go/pkg/kerr"
	"math"
	"slices"
	"strconv"
)

// This file decides who has to end an open transaction: its producer or its coordinator.

// abortDelay is how long after its timeout a transaction may still be seen open. The coordinator looks for expired transactions every
// 10 s, the lag tracker checks a blocked partition every 30 s, and the clocks differ.
const abortDelay = minute

// transaction is an open transaction.
type transaction struct {
	lag.Transaction
	AgeMs int64
}

// neverExpires reports whether the transaction uses two-phase commit (TransactionMetadata.isDistributedTwoPhaseCommitTxn).
func (t *transaction) neverExpires() bool { return t.TimeoutMs == math.MaxInt32 }

// awaitsCoordinator reports whether the producer can no longer influence the transaction.
func (t *transaction) awaitsCoordinator() bool {
	return t.Ending != "" || !t.neverExpires() && t.AgeMs >= int64(t.TimeoutMs)
}

// isOverdue reports whether a working coordinator would have ended the transaction.
func (t *transaction) isOverdue() bool {
	return !t.neverExpires() && t.AgeMs >= int64(t.TimeoutMs)+abortDelay
}

// adviseOnTransaction returns the step for a transaction that its coordinator has described.
func (d *diagnosis) adviseOnTransaction(t *transaction) string {
	if t.isOverdue() {
		return d.adviseOnTransactionCoordinator(t.ID)
	}
	if t.neverExpires() && t.Ending == "" {
		return "Make that producer's application end the transaction. It uses two-phase commit (KIP-939), so it never times out."
	}
	return engine.Offer(engine.Step{Text: "Make that producer commit or abort, or restart it. Otherwise the coordinator aborts the transaction " +
		"when it is " + humanize.Millis(t.TimeoutMs) + " old (transaction.timeout.ms)."},
		engine.OnlyIf(!t.awaitsCoordinator(), "Only its transaction coordinator can end it now. If it stays open, read that broker's log.")).Text
}

const restoreTransactionState = "First restore the unavailable partitions of " + kafka.TransactionsTopic + "."

// unavailableTransactionState returns the partitions of __transaction_state in which no transaction can end.
func (d *diagnosis) unavailableTransactionState() []int32 {
	state := d.Availability.Of(d.Topics, kafka.TransactionsTopic)
	return slices.Concat(state.Offline, state.BelowMinISR)
}

// adviseOnTransactionCoordinator returns the step for a transaction that its coordinator fails to end. id is its transactional.id, or ""
// if that is unknown. A new coordinator writes the missing markers when it loads the partition (TransactionStateManager).
func (d *diagnosis) adviseOnTransactionCoordinator(id string) string {
	const noRestart = " Restarting the producer does not help."
	unavailable := d.unavailableTransactionState()
	topic, exists := d.Topics.ByName(kafka.TransactionsTopic)
	if id == "" || !exists || topic.NumPartitions() == 0 {
		if len(unavailable) > 0 {
			return restoreTransactionState + noRestart
		}
		return "Find the producer's transaction coordinator, and search its log for failed transaction markers. Then move the leader of " +
			"the producer's " + kafka.TransactionsTopic + " partition to another in-sync replica." + noRestart
	}
	p := lag.Partition{Topic: kafka.TransactionsTopic, Number: groups.PartitionFor(id, int32(topic.NumPartitions()))}
	name := humanize.Partition(p.Topic, p.Number)
	if slices.Contains(unavailable, p.Number) {
		return "Restore the in-sync replicas of " + name + ", without which the transaction cannot end." + noRestart
	}
	return fmt.Sprintf("Search the log of its transaction coordinator, broker %d, for failed transaction markers. Then move the leader of %s "+
		"to another in-sync replica.", leaderOf(d.Topics, p), name) + noRestart
}

// describePendingCommit returns the fact for an offset commit that has been in an open transaction for the given time. Its record has
// neither the transactional.id nor the timeout, so a restart is never advised before the user has looked those up.
func (q *inquiry) describePendingCommit(producerID, age int64) fact {
	sentAt := q.Now - age
	sent := fmt.Sprintf("Producer %d sent them %s.", producerID, engine.Ago(sentAt))
	if sign, clientEvent := q.signOfStuckCoordinator(sentAt); sign != "" {
		f := infer.Recorded("its offsets are held in a transaction that the transaction coordinator has not ended", engine.JoinSentences(sent, sign))
		f.ClientEvent = clientEvent
		return f.At(inCluster).FixedBy(q.adviseOnTransactionCoordinator("")).With(kafkacmd.ListTransactions())
	}
	check := "Look up that producer's transaction. If it is Ongoing and within its timeout, the application has to end it. Otherwise, " +
		"read the log of its transaction coordinator."
	if len(q.unavailableTransactionState()) > 0 {
		check = restoreTransactionState + " " + check
	}
	return infer.Recorded("its offsets are held in a transaction that has not ended", sent).At(rootcause.UnknownPlace).
		FixedBy(check).With(kafkacmd.ListTransactions())
}

// stuckCoordinatorReported is commitIsPending if that rests on the application's log, so that the answer quotes the entry.
var stuckCoordinatorReported = infer.NewQuestion(infer.ClientLog, func(q *inquiry) fact {
	if f := q.Ask(commitIsPending); f.ClientEvent != 0 {
		return f
	}
	return fact{}
})

// signOfStuckCoordinator returns a sentence that shows that no producer can end a transaction that has been open since a time, or "".
// clientEvent is as in fact.
func (q *inquiry) signOfStuckCoordinator(since int64) (sign string, clientEvent int) {
	// The coordinator returns this error while it is ending the previous transaction, which normally takes milliseconds.
	for _, e := range q.clientEvents(clientfacts.ClientError) {
		if e.Code == kerr.ConcurrentTransactions.Code && e.Repeats && e.Last > since+abortDelay {
			return "The coordinator keeps refusing the application with CONCURRENT_TRANSACTIONS.", e.number
		}
	}
	twoPhase, _ := q.Configs.Broker(q.Coordinator, "transaction.two.phase.commit.enable")
	setting, _ := q.Configs.Broker(q.Coordinator, "transaction.max.timeout.ms")
	if limit, err := strconv.ParseInt(setting, 10, 64); err == nil && !isTrueSetting(twoPhase) && q.Now-since-abortDelay >= limit {
		return "No transaction may last longer than " + humanize.Millis(limit) + " (transaction.max.timeout.ms).", 0
	}
	return "", 0
}

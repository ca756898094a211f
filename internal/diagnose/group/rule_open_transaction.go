package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/rebalance"
	"maps"
	"slices"
)

var _ = define(rule{
	Kind: "openTransaction", Place: inTraffic, Rank: 40, Problem: engine.ProgressProblem,
	Needs:      engine.Lag,
	Supersedes: stalls,
	Was:        "was probably blocked by an open transaction{for}",
	Check:      (*diagnosis).checkOpenTransaction,
	Manual: engine.Manual{
		Stage:   engine.Availability,
		Meaning: "A producer's open transaction blocks consumers that use `isolation.level=read_committed`.",
		Evidence: "The group has stalled at the last stable offset. The finding names the `transactional.id` if the " +
			"[ACLs](permissions.md#optional-acls) allow.",
		Confirm: "`kafka-transactions.sh describe-producers` shows a transaction that starts at the stalled offset.",
		Fix: "Make the producer end the transaction. If it has outlived its timeout, read its coordinator's log, and move the leader of " +
			"its `__transaction_state` partition. Only if no coordinator lists it as open, abort it with `kafka-transactions.sh`.",
		FalseAlarms: "Kafka does not record a consumer's isolation level, so the finding is only `likely`. A " +
			"`read_uncommitted` consumer that happens to be stalled at that offset looks the same.",
		// With lag.source: kafka, the finding needs a committed offset at most one before the last stable offset. A blocked consumer
		// that stays in front of several markers or aborted records is not checked or stuck instead.
		Limits: "With `lag.source: kafka`, kraftside may miss the transaction. It then reports an ordinary stall, or " +
			"lists the group's progress as `not checked`.",
	},
})

// clockTolerance is the assumed maximum difference between a broker's clock and the local clock.
const clockTolerance = 10 * second

func (d *diagnosis) checkOpenTransaction() {
	// No record holds a consumer's isolation level, so a transaction is blamed only if the group has also stopped.
	if s := d.stalled(func(p *lag.PartitionLag) bool { return p.Note == lag.OpenTransaction }); s.partitions != nil {
		f := d.judge(&s, true)
		f.Severity = d.ifActive(f.Severity)
		f.Confidence, f.Messages = rebalance.Likely, measure.Value{} // the transaction may abort its records
		open := d.blockingTransaction(&s)
		text := describeBlockedByTransaction(d.ID, s.partitions, s.lasted, open)
		if open != nil {
			text.Remedy = d.adviseOnTransaction(open)
		}
		if open != nil && open.isOverdue() {
			f.Place = inCluster
			text.LeadWith("The transaction has outlived its timeout of " + humanize.Millis(open.TimeoutMs) +
				", so its coordinator has probably failed to end it.")
		}
		d.add(f, text)
	}
}

// blockingTransaction returns the oldest known transaction in the stalled partitions, or nil. A transaction that began
// after the stall is not its cause, which may then be a hanging transaction that no coordinator knows.
func (d *diagnosis) blockingTransaction(s *stall) (oldest *transaction) {
	for p := range d.lagging {
		t := p.Transaction
		if t == nil || !s.partitions.Contains(p.Topic, p.Number) || t.StartedAt > d.lag.At-p.Age.Least+clockTolerance {
			continue
		}
		if age := max(0, d.lag.At-t.StartedAt); oldest == nil || age > oldest.AgeMs {
			oldest = &transaction{*t, age}
		}
	}
	return oldest
}

// describeBlockedByTransaction describes partitions that have been stalled for the given time at an open transaction, which is nil if
// it has not been identified.
func describeBlockedByTransaction(group string, partitions map[string][]int32, lasted measure.Value, open *transaction) findingText {
	d := findingText{
		Summary: humanize.Name(group) + " is probably blocked by an open transaction in " + engine.SomePartitions(partitions),
		Evidence: "It has waited " + lasted.Seconds() +
			" at the last stable offset, as read_committed consumers do.",
	}
	if open == nil {
		topic := slices.Min(slices.Collect(maps.Keys(partitions)))
		d.Remedy = "Find the producer, and look up its transaction with kafka-transactions.sh list. It is hanging only if no coordinator " +
			"lists it as open."
		d.Command = kafkacmd.DescribeProducers(topic, partitions[topic][0])
	} else {
		d.Summary += " (transactional.id " + humanize.Name(open.ID) + ", open for " + humanize.Seconds(open.AgeMs) + ")"
		if open.Ending != "" {
			d.Detail = "The transaction is in state " + humanize.Escape(open.Ending) + "."
		}
	}
	return d
}

package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

var _ = define(rule{
	Kind: "fetchesFail", Rank: 225,
	Needs: engine.Members,
	Was:   "could not fetch messages{for}",
	Check: (*diagnosis).checkFetchesFail,
	Manual: engine.Manual{
		Stage:   engine.Availability,
		Meaning: "The leader of an assigned partition logs errors for consumers' fetches.",
		Evidence: "The [broker's log](broker-log.md) has `Error processing fetch` for the partition, and the group " +
			"has not advanced there since. This finding is always informational, because a client can forge log lines. If " +
			"the group stalls, the stall is reported with the cause `fetchErrors`.",
		Confirm: "`kafka-console-consumer.sh` fails at the same offset and isolation level.",
		Fix:     "Read the exception in the leader's log. If another replica is in sync, make it the leader.",
		FalseAlarms: "The log line does not name the client, so the error may belong to another consumer that reads " +
			"at another offset.",
	},
})

func (d *diagnosis) checkFetchesFail() {
	if d.surroundings.brokerLog == nil || len(d.surroundings.loggedSubjects()) == 0 {
		return
	}
	var failing partitions
	var last brokerlog.Event
	for _, m := range d.Members {
		d.eachAssigned(m, func(p lag.Partition, state *lag.PartitionLag) {
			isIdle := state != nil && state.State == lag.KeepsUp
			if e, fails := d.fetchFailure(p, d.commitOf(p).UnchangedSince); fails && !isIdle && !d.isInProblem(p) {
				failing.Add(p.Topic, p.Number)
				last = e
			}
		})
	}
	if failing != nil {
		failure := fetchFailure("", last)
		d.add(engine.Finding{Severity: engine.Info, Confidence: rebalance.Likely, Partitions: failing.Sorted(), Since: last.Since,
			SinceIsBound: true}, findingText{
			Summary:  humanize.Name(d.ID) + " may be unable to consume " + engine.SomePartitions(failing) + ", because the leader fails fetches there",
			Evidence: failure.Text, Detail: failure.Detail, Remedy: "Read the exception in that broker's log.",
		})
	}
}

// isInProblem reports whether a warning or a critical finding concerns a partition.
func (d *diagnosis) isInProblem(p lag.Partition) bool {
	return slices.ContainsFunc(d.Findings, func(f engine.Finding) bool {
		return f.Severity != engine.Info && partitions(f.Partitions).Contains(p.Topic, p.Number)
	})
}

// fetchFailure returns the last failed fetch of a partition, if fetches have kept failing since the group last advanced there.
func (d *diagnosis) fetchFailure(p lag.Partition, advancedAt int64) (last brokerlog.Event, fails bool) {
	for _, e := range d.surroundings.brokerLog.Of("", humanize.Partition(p.Topic, p.Number)) {
		if e.Kind == brokerlog.FetchFailed && e.At > advancedAt+engine.MinGrace && d.Now-e.At < activeCommits {
			last, fails = e, true
		}
	}
	return last, fails
}

// fetchFailure returns the event for a line about a failed fetch.
func fetchFailure(clause string, e brokerlog.Event) fact {
	if e.Reason == "" {
		return infer.Recorded(clause, quote(e))
	}
	return infer.Recorded(clause, "The exception is "+humanize.Name(e.Reason)+".").Noting(quote(e))
}

package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "messagesUnfinished", Place: inApplication, Rank: 205, Problem: engine.ProgressProblem,
	Needs:      engine.Members | engine.Commits | engine.Lag,
	Supersedes: stalls,
	Was:        "left messages unfinished{for}",
	Check:      (*diagnosis).checkMessagesUnfinished,
	Manual: engine.Manual{
		Stage:   engine.Progress,
		Meaning: "A few messages hold the committed offset back, while the application processes the messages after them.",
		Evidence: "A partition's committed offset is not advancing, and the application uses Confluent's Parallel " +
			"Consumer. That library lists its finished messages in the commit metadata, which shows that most of the " +
			"later messages have been processed. The finding is a warning after 90 s.",
		Confirm: "The application's log shows retries of the message at the committed offset.",
		Fix:     "Make the handler succeed for that message, or give up on it after some attempts.",
		Limits:  "Lag and its metrics still count from the committed offset.",
	},
})

func (d *diagnosis) checkMessagesUnfinished() {
	var finished, unfinished int64
	s := d.stalled(func(p *lag.PartitionLag) bool {
		commit := d.commitOf(p.Partition)
		progress, isKnown := clients.ParseProgress(commit.Metadata)
		unseen := p.Messages - progress.Finished - progress.Unfinished
		hasJustCommitted := !d.Polled && d.Now-d.clockBehind-commit.CommitTimestamp < stallWarning
		isRunning := hasJustCommitted || float64(unseen) <= p.WriteRate*stallWarning/second
		// If most of the lag is unprocessed, the application is not keeping up behind the message either.
		isMostlyDone := isKnown && isRunning && unseen >= -p.Messages/10 && 2*progress.Finished > p.Messages
		if isMostlyDone {
			finished, unfinished = finished+progress.Finished, unfinished+progress.Unfinished
		}
		return isMostlyDone
	})
	if s.partitions == nil {
		return
	}
	f := s.finding(severityOf(s.lasted, stallWarning, never))
	f.Confidence, f.Messages, f.Grace = rebalance.Likely, measure.AtLeast(unfinished), stallWarning
	if d.partitionsWhere(func(p *lag.PartitionLag) bool {
		return s.partitions.Contains(p.Topic, p.Number) && d.missesObjective(p)
	}) != nil {
		f.Severity = engine.Critical
	}
	d.add(f, findingText{
		Summary: fmt.Sprintf("%s has left %s unfinished for %s, starting with %s", humanize.Name(d.ID), humanize.Count(unfinished, "message"),
			s.lasted.Seconds(), engine.Positions(s.at)),
		Evidence: "Its commit metadata, in the format of Confluent's Parallel Consumer, marks " + humanize.Count(finished, "later message") +
			" as processed.",
		Detail: "They still count as lag.",
		Remedy: "The application's log should name that offset. Make the handler succeed for the message, or give up on it after some " +
			"attempts. Do not reset the group's offsets, which discards the metadata and repeats the later messages.",
	})
}

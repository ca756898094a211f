package group

import (
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
)

var _ = define(rule{
	Kind: "recordsDropped", Rank: 140, Problem: engine.LossProblem, Symptom: skipping,
	Needs: engine.State,
	Was:   "dropped records after repeated deliveries",
	Check: (*diagnosis).checkRecordsDropped,
	Manual: engine.Manual{
		Stage:   engine.Continuity,
		Meaning: "A share group gave up on records.",
		Evidence: "*Lag.* `__share_group_state` shows that a share group archived a record after two or more " +
			"deliveries. One such record is a warning. Two or more are critical, unless the group has a dead letter " +
			"queue.",
		Confirm:     "The application's log shows the failures at the offset that the evidence names.",
		Fix:         "Fix the failure. If processing outlasts the record lock, increase `share.record.lock.duration.ms`.",
		FalseAlarms: "A record that a consumer rejects on purpose after a redelivery is archived in the same way.",
		// kraftside reads up to 1 MiB of __share_group_state every 5 s. If that is not enough, dropped records are not checked. They
		// are also not checked for an hour after Kafka prunes records that kraftside has not read yet. This can happen on a healthy
		// cluster, when the share coordinator prunes the log right after it writes snapshots. They also stay not checked for an hour
		// after kraftside finds a drop that it cannot date, in the snapshot of an idle partition.
		Limits: "If kraftside has missed some records of `__share_group_state`, this check is listed as `not checked` " +
			"for an hour. That can happen on a healthy cluster.",
	},
})

// checkRecordsDropped reports the records that a share group gave up on.
func (d *diagnosis) checkRecordsDropped() {
	if d.Type != groups.Share {
		return
	}
	f := engine.Finding{Severity: engine.Warning, Since: never, SinceIsBound: true}
	var affected partitions
	var last *lag.PartitionLag
	var records int64
	isKnown := d.lag != nil
	for p := range d.lagging {
		isKnown = isKnown && p.Dropped != nil
		if p.Dropped == nil || p.Dropped.Records == 0 {
			continue
		}
		affected.Add(p.Topic, p.Number)
		records += p.Dropped.Records
		f.Since = min(f.Since, p.Dropped.First)
		if last == nil || p.Dropped.Last > last.Dropped.Last {
			last = p
		}
	}
	if affected != nil {
		f.Partitions, f.Messages, f.Until = affected, measure.AtLeast(records), last.Dropped.Last
		deadLetters, _ := d.Configs.Log.Get(image.ConfigResource{Type: image.GroupConfig, Name: d.ID}, "errors.deadletterqueue.topic.name")
		if records > 1 && deadLetters == "" {
			f.Severity = engine.Critical
		}
		at := wording.Position{Topic: last.Topic, Partition: last.Number, Offset: last.Dropped.Offset}
		d.add(f, describeRecordsDropped(d.ID, records, affected, at, last.Dropped.Deliveries))
	} else if !isKnown {
		d.NotChecked("records dropped after the delivery limit", "__share_group_state was not fully read, or READ on it is denied")
	}
}

// describeRecordsDropped describes records that a share group archived after several deliveries. last is the most recent one.
func describeRecordsDropped(group string, records int64, partitions map[string][]int32, last wording.Position, deliveries int16) findingText {
	return findingText{
		Summary: fmt.Sprintf("%s dropped at least %s in %s after repeated deliveries",
			humanize.Name(group), humanize.Count(records, "record"), engine.SomePartitions(partitions)),
		Evidence: fmt.Sprintf("The record in %s was archived after %d deliveries.", engine.Positions([]wording.Position{last}), deliveries),
		Detail: "Kafka archives a record that reaches the delivery count limit, or that a consumer rejects. If the group has a " +
			"dead-letter queue (errors.deadletterqueue.topic.name), Kafka first tries to report the record there.",
		Remedy: "Check the application's log for the failure. If processing outlasts the record lock, increase " +
			"share.record.lock.duration.ms.",
	}
}

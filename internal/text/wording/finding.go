package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// This file holds the parts of findings that other sentences share. Each rule has its own wording.

// Diagnosis is the text of a finding. An output keeps or omits each field as a whole. All fields but Summary may be empty, and may
// contain times from shortanswer.At.
type Diagnosis struct {
	// Summary is a sentence without a final period.
	Summary string
	// Headline replaces Summary in the short answer, which states the lag separately. It is empty if Summary serves.
	Headline string
	// Impact says what clients experience, in complete sentences.
	Impact string
	// Evidence is the reason that every output gives, unless an inquiry supplies one. Detail follows it where there is room. Both are
	// complete sentences.
	Evidence, Detail string
	// Remedy consists of complete sentences, and Command carries out the last one.
	Remedy  string
	Command kafkacmd.Command
}

// FullEvidence returns the evidence and its detail.
func (d *Diagnosis) FullEvidence() string { return shortanswer.Join(d.Evidence, d.Detail) }

// LeadWith makes sentences the evidence, unless they are empty. The previous evidence becomes detail.
func (d *Diagnosis) LeadWith(sentences string) {
	if sentences != "" {
		d.Evidence, d.Detail = sentences, d.FullEvidence()
	}
}

// Note adds each text to the detail, or makes it the evidence if there is none yet.
func (d *Diagnosis) Note(texts ...string) {
	for _, text := range texts {
		if d.Evidence == "" {
			d.Evidence = text
		} else {
			d.Detail = shortanswer.Join(d.Detail, text)
		}
	}
}

// Position is an offset in a partition. The offset is -1 if none has been committed.
type Position struct {
	Topic     string
	Partition int32
	Offset    int64
}

// Name returns the name of the partition, without the offset.
func (p Position) Name() string { return humanize.Partition(p.Topic, p.Partition) }

// SeparateInstanceIDs is the remedy for consumers that share a group.instance.id.
const SeparateInstanceIDs = "Search your deployments for this group.instance.id, and give each consumer its own. " + instanceIDRules

// ProcessingIsInvisible states the limit of a clean diagnosis.
const ProcessingIsInvisible = "whether each message was processed once; an application loses messages if it commits too early " +
	"or after a failure, and repeats them if it revokes partitions without a commit"

// Healthy describes a group that passed every check. atEnd is set if its members have committed every message.
func Healthy(atEnd bool) string {
	if atEnd {
		return "all checks passed; the committed offsets are at the end of the log, so members receive only new messages"
	}
	return "all checks passed"
}

// Rate formats a number of messages per second.
func Rate(perSecond float64) string {
	if perSecond >= 10 {
		return fmt.Sprintf("%.0f", perSecond)
	}
	return fmt.Sprintf("%.2g", perSecond)
}

// MessageRate is like Rate, with the unit.
func MessageRate(perSecond float64) string {
	if rate := Rate(perSecond); rate != "1" {
		return rate + " messages per second"
	}
	return "1 message per second"
}

// OffsetRate is like MessageRate for the growth of a log. Transaction markers take up offsets too, so it may be twice the message rate.
func OffsetRate(perSecond float64) string {
	if rate := Rate(perSecond); rate != "1" {
		return rate + " offsets per second"
	}
	return "1 offset per second"
}

// StrimziAppliesLate follows a step that changes a failing broker's pod. The operator first waits for that pod for its operation
// timeout (KafkaRoller), and a pod that is deleted meanwhile returns unchanged.
const StrimziAppliesLate = "Give Strimzi 5 min to apply that."

package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/answer/kafkacmd"
)

// This file holds the parts of findings that other sentences share. Each rule has its own wording.

// Diagnosis is the text of a finding. Summary is a sentence without a final period. Evidence and Remedy are complete
// sentences, and may be empty.
type Diagnosis struct {
	Summary, Evidence, Remedy string
	// Headline replaces Summary in the short answer, which states the lag separately. It is empty if Summary serves.
	Headline string
	// Command carries out the remedy's last sentence.
	Command kafkacmd.Command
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

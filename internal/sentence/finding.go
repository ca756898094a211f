package sentence

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/human"
)

// Diagnosis is the text of a finding. Summary is a sentence without a final period. Evidence and Remedy are complete
// sentences, and may be empty.
type Diagnosis struct{ Summary, Evidence, Remedy string }

// Position is an offset in a partition. The offset is -1 if none has been committed.
type Position struct {
	Topic     string
	Partition int32
	Offset    int64
}

// maxInSummary is the number of topics, partitions or members that a finding's summary names.
const maxInSummary = 2

func (p Position) partition() string { return fmt.Sprintf("%s %d", human.Name(p.Topic), p.Partition) }

func positions(all []Position) string {
	names := make([]string, len(all))
	for i, p := range all {
		names[i] = fmt.Sprintf("%s at offset %d", p.partition(), p.Offset)
		if p.Offset < 0 {
			names[i] = "the start of " + p.partition()
		}
	}
	return human.And(human.Limit(names, maxInSummary))
}

// somePartitions lists the partitions of the first few topics, and counts the other topics.
func somePartitions(byTopic map[string][]int32) string {
	if len(byTopic) <= maxInSummary {
		return human.Partitions(byTopic)
	}
	shown := make(map[string][]int32)
	for _, topic := range slices.Sorted(maps.Keys(byTopic))[:maxInSummary] {
		shown[topic] = byTopic[topic]
	}
	return human.Partitions(shown) + " and partitions of " + human.Count(len(byTopic)-maxInSummary, "other topic")
}

func someMembers(members []GroupMember) string {
	names := MembersInBrief(members[:min(len(members), maxInSummary)]...)
	if more := len(members) - len(names); more > 0 {
		names = append(names, human.Count(more, "other"))
	}
	return human.And(names)
}

// These are the descriptions of conditions that could not be checked, and the reasons why consumer lag is unknown.
const (
	UncheckedNotCurrent      = "most conditions (the sidecar's data is not current)"
	UncheckedNoMetadata      = "topics, partitions and the coordinator (the metadata log was not read)"
	UncheckedMinISR          = "min.insync.replicas (no broker has reported its value)"
	UncheckedNewTopics       = "whether the subscribed topics exist (the assignment is newer than the metadata)"
	UncheckedTopology        = "the topology (the coordinator may still be creating its internal topics)"
	UncheckedShareAssignment = "the assignment (the coordinator may still be initializing share partitions)"
	UncheckedCommits         = "offset commits (not available to this server)"
	UncheckedDroppedRecords  = "records dropped after the delivery limit (__share_group_state was not fully read, or READ on it is denied)"
	LagNotTracked            = "log end offsets are not available"
	LagNoOffset              = "no committed offset"
	LagNoOffsets             = "the group has no committed offsets"
)

// Healthy describes a group that passed every check. atEnd is set if its members have committed every message.
func Healthy(atEnd bool) string {
	if atEnd {
		return "all checks passed; the committed offsets are at the end of the log, so members receive only new messages"
	}
	return "all checks passed"
}

// UncheckedLag describes the conditions that depend on consumer lag, given the reason why the lag is unknown.
func UncheckedLag(reason string) string { return "consumer lag (" + human.Escape(reason) + ")" }

// UncheckedLagIn is like UncheckedLag, for some of a group's partitions.
func UncheckedLagIn(partitions map[string][]int32, reason string) string {
	return "consumer lag in " + somePartitions(partitions) + " (" + human.Escape(reason) + ")"
}

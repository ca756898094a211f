package safety

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file checks that deleting a topic destroys no message that someone may need.

func (f *Facts) unconsumed() (all []check) {
	for _, d := range f.Deleted {
		topic := "topic " + humanize.Name(d.Topic)
		var behind []string
		for _, u := range d.Groups {
			if u.Messages != nil && *u.Messages > 0 {
				bound := ""
				if u.Problem != "" {
					bound = "at least "
				}
				behind = append(behind, fmt.Sprintf("%s%s of group %s", bound, humanize.Count(*u.Messages, "unconsumed message"), humanize.Name(u.Group)))
			}
		}
		inDoubt := slices.IndexFunc(d.Groups, func(u api.UnconsumedMessages) bool { return u.Messages == nil })
		switch {
		case behind != nil:
			all = append(all, unsafe(messages, "deleting "+topic+" destroys "+humanize.And(humanize.Limit(behind, maxNamed)),
				"first let the groups catch up, or confirm with their owners that the messages are not needed"))
		case inDoubt >= 0:
			u := d.Groups[inDoubt]
			all = append(all, unknown(messages, fmt.Sprintf("deleting %s may destroy unconsumed messages. The lag of group %s is not known: %s",
				topic, humanize.Name(u.Group), humanize.Escape(u.Problem)), ""))
		case d.Problem != "":
			all = append(all, unknown(messages, "deleting "+topic+" may destroy unconsumed messages, because "+humanize.Escape(d.Problem), ""))
		case len(d.Groups) == 0:
			all = append(all, safe(messages, "no group subscribes to "+topic+" or has offsets in it"))
		default:
			all = append(all, safe(messages, "the groups that use "+topic+" have consumed all of its messages"))
		}
	}
	return all
}

// DeletedTopic holds the measurements of a topic that a plan deletes. Traffic is nil if the server cannot measure it.
type DeletedTopic struct {
	Name      string
	HasGroups bool
	// IsEmpty is true if every partition was measured, and has no message in local or tiered storage.
	IsEmpty   bool
	Retention brokerconfig.Retention
	// LacksPolicy is true if Retention may be wrong about compaction.
	LacksPolicy bool
	Traffic     *api.TopicTraffic
}

// RetentionOf returns the retention settings of a topic's first partition.
func RetentionOf(configs brokerconfig.Configs, topic image.Topic) brokerconfig.Retention {
	first := image.Partition{Leader: kafka.NoNode}
	topic.Partition(0, &first)
	return configs.Retention(topic.Name(), first.Leader)
}

// recentWrite is how long after its last message a topic counts as being in use, in milliseconds.
const recentWrite = 5 * 60_000

// Check returns results for Facts.Checked, about the users of the topic that no group shows.
func (d *DeletedTopic) Check() (all []api.SafetyCheck) {
	topic, seen := "topic "+humanize.Name(d.Name), d.Traffic
	switch {
	case kafka.IsStateTopic(d.Name):
		return []check{unsafe(messages, "Kafka keeps its own state in "+topic, "do not delete it")}
	case d.IsEmpty && (seen == nil || seen.LastWriteMaxAgeMs == nil):
		return []check{safe(writes, topic+" is empty")}
	case seen == nil || seen.LastWriteMinAgeMs == nil:
		text := "it is not known whether producers still write to " + topic
		if seen != nil && seen.Problem != "" {
			text += ": " + humanize.Escape(seen.Problem)
		}
		all = append(all, unknown(writes, text, "confirm that its producers have stopped"))
	case seen.LastWriteMaxAgeMs != nil && *seen.LastWriteMinAgeMs < recentWrite:
		all = append(all, unsafe(writes, topic+" is still in use. Its last write was "+traffic.DescribeLastWrite(seen),
			"stop its producers, and wait for "+humanize.Seconds(recentWrite)))
	case *seen.LastWriteMinAgeMs < recentWrite:
		all = append(all, unknown(writes, "kraftside has watched "+topic+" for only "+humanize.Seconds(*seen.LastWriteMinAgeMs)+
			", so it may have missed a producer", "confirm that its producers have stopped"))
	default:
		all = append(all, safe(writes, topic+" has received no message for at least "+humanize.Seconds(*seen.LastWriteMinAgeMs)))
	}
	const askOwner = "confirm with the topic's owner that it is not needed"
	switch r := d.Retention; {
	case r.Compact:
		all = append(all, unknown(messages, topic+" is compacted, so it may hold state that applications read again when they start", askOwner))
	case r.Tiered:
		all = append(all, unknown(messages, topic+" uses tiered storage, so it may be an archive that consumers read again. Its remote "+
			"segments are deleted too", askOwner))
	case d.LacksPolicy:
		all = append(all, unknown(messages, "it is not known whether "+topic+" is compacted, and so holds state", askOwner))
	case r.Ms < 0 && r.Bytes < 0:
		all = append(all, unknown(messages, topic+" has no known retention limit, so it may be an archive that consumers read again", askOwner))
	}
	// Flink, Spark, Kafka Connect's own topics and the changelogs of Kafka Streams need no group.
	if !d.HasGroups {
		all = append(all, unknown(messages, "no group has consumed "+topic+", so its messages may be needed by a consumer without a group",
			"confirm with the topic's owner that they are not needed"))
	}
	return all
}

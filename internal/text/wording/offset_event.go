package wording

import "github.com/kraftside/kraftside/internal/text/humanize"

// OffsetsGone describes the removal of committed offsets, without assuming that the group has restarted since.
func OffsetsGone(group string, c OffsetChange) Diagnosis {
	return Diagnosis{
		Summary: "The offsets of " + humanize.Name(group) + " in " + humanize.Count(c.Changes, "partition") +
			" expired or were deleted",
		Evidence: c.Evidence(),
	}
}

// OffsetsGoneWithTopic is like OffsetsGone, for a removal that the deletion of a topic explains.
func OffsetsGoneWithTopic(group string, c OffsetChange) Diagnosis {
	return Diagnosis{
		Summary:  "Topic " + humanize.Name(c.From.Topic) + " was deleted, and with it the offsets of " + humanize.Name(group),
		Evidence: c.Evidence(),
	}
}

// Redelivery states how many messages a group repeats or misses because its offsets moved after a rebalance. It
// returns "" if both counts are zero.
func Redelivery(reread, skipped int64) string {
	var parts []string
	if reread > 0 {
		parts = append(parts, "at least "+humanize.Count(reread, "message")+" had to be read again")
	}
	if skipped > 0 {
		parts = append(parts, humanize.Count(skipped, "message")+" may have been skipped")
	}
	if parts == nil {
		return ""
	}
	return humanize.And(parts)
}

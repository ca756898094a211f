package wording

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// PartitionRecovery returns advice on which brokers to start to bring an offline partition back online, or "" if none
// is known. Any one of anyOf suffices after a clean shutdown, whereas a crash requires all of afterCrash.
func PartitionRecovery(topic string, number int32, anyOf, afterCrash []kafka.NodeID) string {
	partition := fmt.Sprintf("%s-%d", humanize.Name(topic), number)
	if len(anyOf) == 0 {
		if len(afterCrash) == 0 {
			return ""
		}
		return fmt.Sprintf("start %s to recover %s from its last leader, which may have lost records in a crash",
			Brokers(afterCrash), partition)
	}
	ids := make([]string, len(anyOf))
	for i, id := range anyOf {
		ids[i] = fmt.Sprint(id)
	}
	text := fmt.Sprintf("start broker %s to recover %s", humanize.Or(ids), partition)
	switch {
	case len(anyOf) == 1 && slices.Equal(anyOf, afterCrash):
		return text
	case len(afterCrash) == 0:
		return text + " after a clean shutdown (a crash may require an unclean election)"
	}
	return fmt.Sprintf("%s after a clean shutdown, or %s after a crash", text, Brokers(afterCrash))
}

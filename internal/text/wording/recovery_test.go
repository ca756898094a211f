package wording

import (
	"testing"

	"github.com/kraftside/kraftside/kafka"
)

func TestRecoveryGolden(t *testing.T) {
	one, both := []kafka.NodeID{1}, []kafka.NodeID{1, 2}
	requireGolden(t, "recovery", samples{
		"PartitionRecovery": {
			PartitionRecovery("orders", 0, one, one),
			PartitionRecovery("orders", 0, both, both),
			PartitionRecovery("orders", 0, one, both),
			PartitionRecovery("orders", 0, both, nil),
			PartitionRecovery("orders", 0, nil, one),
		},
	})
}

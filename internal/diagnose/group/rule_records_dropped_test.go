package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"testing"
)

func TestRecordsDropped(t *testing.T) {
	testRule(t, "recordsDropped", cases{
		"dropped share records": {func(d *diagnosis) {
			d.Type, d.lag.Partitions[0].Dropped = groups.Share, &lag.Dropped{Records: 1, Deliveries: 5}
		}, []string{"warning recordsDropped"}},
	},
		describeRecordsDropped("g", 2, samplePartitions, samplePositions[0], 5),
	)
}

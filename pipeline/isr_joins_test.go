package pipeline_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
)

func TestCheckpointWaitUsesTheLocalClock(t *testing.T) {
	for name, test := range map[string]struct {
		skew      time.Duration // of the record's timestamp, relative to the local time at which it is read
		replaying bool
		want      pipeline.Currency
	}{
		"clocks agree":                      {0, false, pipeline.Outdated},
		"controller is seconds behind":      {-4 * time.Second, false, pipeline.Outdated},
		"controller is hours behind":        {-3 * time.Hour, false, pipeline.Outdated},
		"controller is hours ahead":         {3 * time.Hour, false, pipeline.Outdated},
		"recent join in the initial replay": {0, true, pipeline.Outdated},
		"old join in the initial replay":    {-3 * time.Hour, true, pipeline.Current},
	} {
		t.Run(name, func(t *testing.T) {
			const leave = `PartitionChangeRecord {"topicId":"$9","partitionId":1,"isr":[2],"leader":2}`
			c := threePartitions(t)
			c.Metadata(leave)
			if test.replaying {
				c.MetadataProgress(metadatalog.Progress{HighWatermark: 1000, Replaying: true})
			}

			// A twin cluster writes the record, so that it has another clock's timestamp.
			controller := threePartitions(t)
			controller.Metadata(leave)
			controller.Wait(test.skew)
			controller.Written = func(_ int32, raw []byte) {
				batch, _, err := recordbatch.Split(raw)
				require.NoError(t, err)
				c.Wait(time.Second)
				require.NoError(t, c.MetadataSink().Append(&batch))
				c.MetadataProgress(metadatalog.Progress{})
			}
			controller.Metadata(`PartitionChangeRecord {"topicId":"$9","partitionId":1,"isr":[2,1],"leader":1}`)

			currencyAfter := func(d time.Duration) pipeline.Currency {
				c.Wait(d)
				c.GroupsProgress(offsetslog.Progress{Partition: 1, OnDisk: true, Replica: 1})
				return c.View().Freshness(c.Now()).OfPartition(1).Offsets()
			}
			require.Equal(t, test.want, currencyAfter(6*time.Second))
			require.Equal(t, pipeline.Current, currencyAfter(2*time.Second))
		})
	}
}

package connectstatus

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

func TestStatusTopicsAreFoundByTheirSiblings(t *testing.T) {
	c, id := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode}), 0
	for name, partitions := range map[string]int{
		"connect-status": 5, "connect-configs": 1, "connect-offsets": 3,
		"mm2-status.b.internal": 1, "mm2-configs.b.internal": 1, "mm2-offsets.b.internal": 1,
		"cdc_statuses": 1, "cdc_config": 1, "cdc_offset": 1,
		"order-status": 1, "order-config": 1,
		"device-status": 1, "device-config": 2, "device-offset": 1,
	} {
		id++
		c.Metadata(fmt.Sprintf(`TopicRecord {"name":%q,"topicId":"$%d"}`, name, id))
		for number := range partitions {
			c.Metadata(fmt.Sprintf(`PartitionRecord {"topicId":"$%d","partitionId":%d,"replicas":[0],"isr":[0],"leader":0}`, id, number))
		}
	}
	assert.Equal(t, []string{"cdc_statuses", "connect-status", "mm2-status.b.internal"}, Discover(c.View().Image.Topics()))
}

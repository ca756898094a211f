package cluster_test

import (
	"fmt"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
	"time"
)

func TestTopicStorm(t *testing.T) {
	loop := func(c *clustertest.Cluster) {
		c.Repeat(600, 2*time.Minute, func(i int) { c.Metadata(clustertest.NewTopicRecords(clustertest.TemporaryName(i), i, 1)...) })
	}
	want := []string{"warning topicStorm: the cluster"}
	clustertest.CheckRule(t, "topicStorm", clustertest.Cases{
		"loop": {loop, want},
		"ended": {func(c *clustertest.Cluster) {
			loop(c)
			c.Pass(6 * time.Minute)
		}, nil},
		"import without a pattern": {func(c *clustertest.Cluster) {
			var records []string
			for i := range 600 {
				records = append(records, clustertest.NewTopicRecords(fmt.Sprintf("%c%c", 'a'+i%26, 'a'+i/26), i, 1)...)
			}
			c.Metadata(records...)
		}, want},
		"one large topic": {func(c *clustertest.Cluster) { c.Metadata(clustertest.NewTopicRecords("wide", 0, 6000)...) }, nil},
		"a topic keeps growing": {func(c *clustertest.Cluster) {
			c.Metadata(clustertest.NewTopicRecords("wide", 0, 1)...)
			c.Repeat(60, 20*time.Minute, func(i int) { c.Metadata(clustertest.NewPartitionRecords(0, 1+100*i, 101+100*i)...) })
		}, want},
		"each topic is deleted again": {func(c *clustertest.Cluster) {
			c.Repeat(600, 2*time.Minute, func(i int) {
				c.Metadata(clustertest.NewTopicRecords(clustertest.TemporaryName(i), i, 1)...)
				c.Metadata(fmt.Sprintf(`RemoveTopicRecord {"topicId":%q}`, clustertest.NumberedTopicID(i)))
			})
		}, nil},
	})
}

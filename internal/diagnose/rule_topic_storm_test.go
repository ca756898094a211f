package diagnose

import (
	"fmt"
	"testing"
	"time"
)

func TestTopicStorm(t *testing.T) {
	loop := func(c *testCluster) {
		c.repeat(600, 2*time.Minute, func(i int) { c.Metadata(newTopicRecords(temporaryName(i), i, 1)...) })
	}
	want := []string{"warning topicStorm: the cluster"}
	testClusterRule(t, "topicStorm", clusterCases{
		"loop": {loop, want},
		"ended": {func(c *testCluster) {
			loop(c)
			c.pass(6 * time.Minute)
		}, nil},
		"import without a pattern": {func(c *testCluster) {
			var records []string
			for i := range 600 {
				records = append(records, newTopicRecords(fmt.Sprintf("%c%c", 'a'+i%26, 'a'+i/26), i, 1)...)
			}
			c.Metadata(records...)
		}, want},
		"one large topic": {func(c *testCluster) { c.Metadata(newTopicRecords("wide", 0, 6000)...) }, nil},
		"a topic keeps growing": {func(c *testCluster) {
			c.Metadata(newTopicRecords("wide", 0, 1)...)
			c.repeat(60, 20*time.Minute, func(i int) { c.Metadata(newPartitionRecords(0, 1+100*i, 101+100*i)...) })
		}, want},
		"each topic is deleted again": {func(c *testCluster) {
			c.repeat(600, 2*time.Minute, func(i int) {
				c.Metadata(newTopicRecords(temporaryName(i), i, 1)...)
				c.Metadata(fmt.Sprintf(`RemoveTopicRecord {"topicId":%q}`, numberedTopicID(i)))
			})
		}, nil},
	})
}

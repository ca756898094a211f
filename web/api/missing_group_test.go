package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

func TestMissingGroupDetails(t *testing.T) {
	c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	acl := func(id int, prefix, user string, permission int) string {
		return fmt.Sprintf(`AccessControlEntryRecord {"id":"$%d","resourceType":3,"resourceName":%q,"patternType":4,`+
			`"principal":"User:%s","host":"*","operation":3,"permissionType":%d}`, id, prefix, user, permission)
	}
	const deny, allow = 2, 3
	for _, step := range []struct{ record, want string }{
		{`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`, "__consumer_offsets does not exist."},
		{`ConfigRecord {"resourceType":4,"resourceName":"","name":"offsets.topic.replication.factor","value":"3"}`, "is 3, and only 1 broker is running."},
		{`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`, "leaves no record"},
		{`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1,2],"isr":[1],"leader":1}`, "would be broker 1, the leader of __consumer_offsets-0."},
		{`ConfigRecord {"resourceType":2,"resourceName":"__consumer_offsets","name":"min.insync.replicas","value":"2"}`, "below min.insync.replicas"},
		{acl(1, "billing", "app", allow), "No ACL allows READ on this group ID"},
		{acl(2, "pay", "app", allow), "only to User:app, and to super users."},
		{acl(3, "paym", "app", deny), "so only super users can join. An ACL denies it to User:app."},
		{`PartitionChangeRecord {"topicId":"$9","partitionId":0,"leader":-1}`, "__consumer_offsets-0 has no leader."},
	} {
		c.Metadata(step.record)
		require.Contains(t, strings.Join(describe.MissingGroupDetails(c.View(), "payments"), " "), step.want)
	}
}

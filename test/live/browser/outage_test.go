//go:build e2e && unix

package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// outage returns a cluster of three brokers and a group, five minutes after some records. Broker 3 has the only replica of orders-0.
func outage(t *testing.T, records ...string) *webtest.Cluster {
	c := webtest.New(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
	for broker := 1; broker <= 3; broker++ {
		c.Metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"fenced":false}`, broker))
	}
	c.Metadata(
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1}`,
		`TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[3],"isr":[3],"leader":3}`,
	)
	c.Groups(0, joins("billing")...)
	c.Wait(time.Hour)
	c.Metadata(records...)
	for range 5 {
		c.Wait(time.Minute)
		checker := diagnose.NewChecker(c.View(), c.Now(), c.AppendOffsets, nil)
		checker.ObserveCluster()
		checker.UpdateIncidents(func(*pipeline.Group, *incident.Observation) {})
	}
	return c
}

func fenced(broker int) string {
	return fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":1,"fenced":1}`, broker)
}

const ordersOffline = `PartitionChangeRecord {"topicId":"$1","partitionId":0,"leader":-1}`

// TestOutage shows a broker outage that explains one of two groups' problems, and a cluster whose brokers are all down.
func TestOutage(t *testing.T) {
	anonymous := web.Options{Access: web.Access{AllowAnonymous: true}}
	one := outage(t, ordersOffline, fenced(3))
	one.Groups(0, `5 {"groupId":"typo","memberId":"m"} {"subscribedTopicNames":["ordres"]}`)
	play(t, "broker-down", behindProxy(t, one, anonymous), nil)

	all := outage(t, ordersOffline, `PartitionChangeRecord {"topicId":"$9","partitionId":0,"isr":[1],"leader":-1}`,
		fenced(3), fenced(2), fenced(1))
	play(t, "brokers-down", behindProxy(t, all, anonymous), nil)
}

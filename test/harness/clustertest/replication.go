package clustertest

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/throttle"
	"github.com/kraftside/kraftside/kafka"
)

// SetISR changes a topic's ISR, and keeps its leader.
func (c *Cluster) SetISR(topic string, isr ...int) {
	c.Metadata(fmt.Sprintf(`PartitionChangeRecord {"topicId":%q,"partitionId":0,"isr":%s}`, testTopics[topic], jsonList(isr)))
}

// ComeBack restarts a fenced broker, with an optional listener port, and unfences it. It is then in no ISR.
func (c *Cluster) ComeBack(id kafka.NodeID, incarnation int, ports ...int) {
	endPoints := ""
	for _, port := range ports {
		endPoints = fmt.Sprintf(`{"name":"INTERNAL","host":"kafka-%d","port":%d,"securityProtocol":0}`, id, port)
	}
	c.Metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"incarnationId":"$%d","rack":null,"fenced":true,`+
		`"logDirs":["$10%[1]d"],"endPoints":[%[3]s]}`, id, incarnation, endPoints))
	c.Metadata(fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":1,"fenced":-1}`, id))
}

// Throttle limits some replicas of a topic to 1 KiB per second on the followers' side.
func (c *Cluster) Throttle(topic, replicas string) {
	for id := 1; id <= 3; id++ {
		c.Metadata(fmt.Sprintf(`ConfigRecord {"resourceType":4,"resourceName":"%d","name":%q,"value":"1024"}`, id, throttle.Follower.RateConfig))
	}
	c.Metadata(fmt.Sprintf(`ConfigRecord {"resourceType":2,"resourceName":%q,"name":%q,"value":%q}`, topic, throttle.Follower.ReplicasConfig, replicas))
}

// ReassignSolo begins to add broker 1 to the topic solo.
func (c *Cluster) ReassignSolo() {
	c.Metadata(`PartitionChangeRecord {"topicId":"$2","partitionId":0,"replicas":[3,1],"addingReplicas":[1],"directories":["$103","$101"]}`)
}

// Measured sets the reading of a broker's replicas at the time when CheckRule checks a case.
func (c *Cluster) Measured(id kafka.NodeID, reading readings.Replicas) {
	reading.At = c.Now().Add(5 * time.Minute).UnixMilli()
	c.Readings.Update(id, func(n *readings.Node) { n.Replicas = &reading })
}

func ReplicaTrend(lag, copied, written int64) *readings.ReplicaLag {
	trend := &readings.ReplicaLag{Lag: lag, Span: readings.TrendSpan, Copied: copied, Written: written}
	if copied > written {
		trend.Needs = lag * readings.TrendSpan / (copied - written)
	}
	return trend
}

package diagnose

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
)

// untilChecked is the time from a case's change until testClusterRule checks it.
const untilChecked = 5 * time.Minute

// contact makes brokers have one state from now until the check, at addresses that have worked before. revise may be nil.
func (c *testCluster) contact(state readings.State, revise func(*readings.Contact), brokers ...kafka.NodeID) {
	for _, id := range brokers {
		contact := &readings.Contact{
			State: state, Address: fmt.Sprintf("kafka-%d:9092", id), HasWorked: true,
			Since: c.Now().UnixMilli(), At: c.Now().Add(untilChecked).UnixMilli(),
		}
		if revise != nil {
			revise(contact)
		}
		c.Readings.Update(id, func(n *readings.Node) { n.Contact = contact })
	}
}

func neverWorked(c *readings.Contact) { c.HasWorked = false }

func whileInLog(c *readings.Contact) { c.InLogSince = c.Since }

func advancing(c *readings.Contact) { c.Advances = true }

func withoutControllers(c *readings.Contact) {
	c.StillSince = c.Since
	c.Quorum = readings.Hangs
}

func (c *testCluster) registerControllers(ids ...kafka.NodeID) {
	for _, id := range ids {
		c.Metadata(fmt.Sprintf(`RegisterControllerRecord {"controllerId":%d}`, id))
	}
}

// goBlind stops the metadata log from now on.
func (c *testCluster) goBlind() {
	c.Progress = metadatalog.Progress{SilentSince: c.Now(), Problem: &metadatalog.Problem{
		Kind: metadatalog.Unreachable, Node: kafka.NoNode, Err: errors.New("no response"), Since: c.Now(),
	}}
}

// unfence returns a broker to service, without returning it to any ISR.
func (c *testCluster) unfence(id kafka.NodeID) {
	b, _ := c.View().Image.Cluster().Broker(id)
	c.Metadata(fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":%d,"fenced":-1}`, id, b.Epoch))
}

// startAgain registers another process of a fenced broker.
func (c *testCluster) startAgain(id kafka.NodeID) {
	c.starts++
	c.Metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"incarnationId":"$%d","rack":null,"fenced":true,"logDirs":["$10%[1]d"]}`,
		id, 60+c.starts))
}

// rejoin returns a broker to the ISRs of all its partitions.
func (c *testCluster) rejoin(id kafka.NodeID) {
	c.unfence(id)
	for name, topicID := range testTopics {
		topic, _ := c.View().Image.Topics().ByName(name)
		for _, p := range topic.Partitions() {
			if health.Lacks(p, id) {
				isr := slices.Compact(slices.Sorted(slices.Values(append(slices.Clone(p.Isr), id))))
				c.Metadata(fmt.Sprintf(`PartitionChangeRecord {"topicId":%q,"partitionId":0,"isr":%s,"leader":%d}`, topicID, jsonList(isr), id))
			}
		}
	}
}

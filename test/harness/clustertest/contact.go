package clustertest

import (
	"errors"
	"fmt"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"slices"
	"time"
)

// UntilChecked is the time from a case's change until CheckRule checks it.
const UntilChecked = 5 * time.Minute

// Contact makes brokers have one state from now until the check, at addresses that have worked before. revise may be nil.
func (c *Cluster) Contact(state readings.State, revise func(*readings.Contact), brokers ...kafka.NodeID) {
	for _, id := range brokers {
		contact := &readings.Contact{
			State: state, Address: fmt.Sprintf("kafka-%d:9092", id), HasWorked: true,
			Since: c.Now().UnixMilli(), At: c.Now().Add(UntilChecked).UnixMilli(),
		}
		if revise != nil {
			revise(contact)
		}
		c.Readings.Update(id, func(n *readings.Node) { n.Contact = contact })
	}
}

func NeverWorked(c *readings.Contact) { c.HasWorked = false }

func WhileInLog(c *readings.Contact) { c.InLogSince = c.Since }

func Advancing(c *readings.Contact) { c.Advances = true }

func WithoutControllers(c *readings.Contact) {
	c.StillSince = c.Since
	c.Quorum = readings.Hangs
}

func (c *Cluster) RegisterControllers(ids ...kafka.NodeID) {
	for _, id := range ids {
		c.Metadata(fmt.Sprintf(`RegisterControllerRecord {"controllerId":%d}`, id))
	}
}

// GoBlind stops the metadata log from now on.
func (c *Cluster) GoBlind() {
	c.Progress = metadatalog.Progress{SilentSince: c.Now(), Problem: &metadatalog.Problem{
		Kind: metadatalog.Unreachable, Node: kafka.NoNode, Err: errors.New("no response"), Since: c.Now(),
	}}
}

// Unfence returns a broker to service, without returning it to any ISR.
func (c *Cluster) Unfence(id kafka.NodeID) {
	b, _ := c.View().Image.Cluster().Broker(id)
	c.Metadata(fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":%d,"fenced":-1}`, id, b.Epoch))
}

// StartAgain registers another process of a fenced broker.
func (c *Cluster) StartAgain(id kafka.NodeID) {
	c.starts++
	c.Metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"incarnationId":"$%d","rack":null,"fenced":true,"logDirs":["$10%[1]d"]}`,
		id, 60+c.starts))
}

// Rejoin returns a broker to the ISRs of all its partitions.
func (c *Cluster) Rejoin(id kafka.NodeID) {
	c.Unfence(id)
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

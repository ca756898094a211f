package brokerconfig

import (
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// UncleanElection reports whether the active controller may elect an out-of-sync replica of a topic. The default is in each controller's
// static configuration, which only a combined node reports. For any other, a broker's value stands in, and the result is not certain.
func (c Configs) UncleanElection(topic string, cluster *image.ClusterImage) (isEnabled, isCertain bool) {
	const name = "unclean.leader.election.enable"
	isTrue := func(value string) bool { return strings.EqualFold(strings.TrimSpace(value), "true") }
	if value, isSet := c.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: topic}, name); isSet {
		return isTrue(value), true
	}
	_, hasClusterValue := c.Log.Get(image.ConfigResource{Type: image.BrokerConfig}, name)
	var controllers []kafka.NodeID
	for controller := range cluster.Controllers() {
		controllers = append(controllers, controller.ID)
	}
	if controllers == nil {
		controllers = []kafka.NodeID{kafka.NoNode}
	}
	isCertain = true
	for _, id := range controllers {
		value, isReported := c.Broker(id, name)
		isEnabled = isEnabled || isTrue(value)
		isCertain = isCertain && (hasClusterValue || isReported && c.Told.By(id) != nil)
	}
	return isEnabled, isCertain
}

package brokerconfig

import (
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
)

// UncleanElection reports whether the controller may elect an out-of-sync replica of a topic. The default is in the controller's static
// configuration, which only a combined node reports. Otherwise the result is a broker's value, and is not certain.
func (c Configs) UncleanElection(topic string, cluster *image.ClusterImage) (isEnabled, isCertain bool) {
	const name = "unclean.leader.election.enable"
	isTrue := func(value string) bool { return strings.EqualFold(strings.TrimSpace(value), "true") }
	for _, resource := range []image.ConfigResource{{Type: image.TopicConfig, Name: topic}, {Type: image.BrokerConfig}} {
		if value, isSet := c.Log.Get(resource, name); isSet {
			return isTrue(value), true
		}
	}
	for controller := range cluster.Controllers() {
		if _, isCombined := cluster.Broker(controller.ID); isCombined {
			value, isReported := c.Broker(controller.ID, name)
			return isTrue(value), isReported
		}
	}
	value, _ := c.Broker(kafka.NoNode, name)
	return isTrue(value), false
}

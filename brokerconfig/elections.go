package brokerconfig

import (
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
)

// UncleanElection reports whether the controller may elect an out-of-sync replica of a topic. The default is in the controller's static
// configuration, which is not queried, so it is assumed to equal the given broker's.
func (c Configs) UncleanElection(topic string, broker kafka.NodeID) (isEnabled, isKnown bool) {
	const name = "unclean.leader.election.enable"
	value, isKnown := c.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: topic}, name)
	if !isKnown {
		value, isKnown = c.Broker(broker, name)
	}
	return strings.EqualFold(strings.TrimSpace(value), "true"), isKnown
}

package brokerconfig

import (
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// These are Kafka 4.4's default timings for all group types, in milliseconds.
const (
	DefaultSessionTimeout    = 45_000
	DefaultHeartbeatInterval = 5_000
)

// Group returns the effective value of a numeric group setting on a coordinator. The key starts with the group type, as
// in consumer.session.timeout.ms. A per-group value takes precedence over the broker setting, whose name has the prefix
// "group.". known is false if neither value is available.
func (c Configs) Group(coordinator kafka.NodeID, group, key string) (n int64, known bool) {
	value, own := c.Log.Get(image.ConfigResource{Type: image.GroupConfig, Name: group}, key)
	if !own {
		value, _ = c.Broker(coordinator, "group."+key)
	}
	n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
	if err != nil {
		return 0, false
	}
	return c.clamp(n, coordinator, key), true
}

// clamp limits the value n of a group setting to the range that the coordinator allows. A value in the metadata log may
// have been set before that range was configured (GroupConfig.evaluate, since Kafka 4.3).
func (c Configs) clamp(n int64, coordinator kafka.NodeID, key string) int64 {
	kind, rest, _ := strings.Cut(key, ".")
	limit := func(which string) (int64, bool) {
		value, _ := c.Broker(coordinator, "group."+kind+"."+which+"."+rest)
		n, err := strconv.ParseInt(value, 10, 64)
		return n, err == nil
	}
	if least, known := limit("min"); known {
		n = max(n, least)
	}
	if most, known := limit("max"); known {
		n = min(n, most)
	}
	return n
}

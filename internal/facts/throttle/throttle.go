// Package throttle finds the replication throttles that apply to a replica.
//
// A throttle has a leader and a follower side. Each needs a rate on the broker, and the replica in its topic's list. It applies only
// while the follower is out of sync (ReplicaManager.shouldLeaderThrottle, RemoteLeaderEndPoint.shouldFollowerThrottle).
package throttle

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

// Side names the configs of one side.
type Side struct{ RateConfig, ReplicasConfig string }

// These are the two sides.
var (
	Leader   = Side{"leader.replication.throttled.rate", "leader.replication.throttled.replicas"}
	Follower = Side{"follower.replication.throttled.rate", "follower.replication.throttled.replicas"}
)

// Sides lists both sides.
var Sides = []Side{Follower, Leader}

// On returns the rate that limits a partition's replica on a broker, in bytes per second, or 0.
func (s Side) On(configs brokerconfig.Configs, topic string, partition int32, broker kafka.NodeID) int64 {
	list := s.Replicas(configs, topic)
	if list == "" {
		return 0
	}
	own := fmt.Sprintf("%d:%d", partition, broker)
	for entry := range strings.SplitSeq(list, ",") {
		if entry = strings.TrimSpace(entry); entry == "*" || entry == own {
			return s.Rate(configs, broker)
		}
	}
	return 0
}

// Between returns the lower of the rates that limit a follower's copying from a leader, in bytes per second, or 0.
func Between(configs brokerconfig.Configs, topic string, partition int32, leader, follower kafka.NodeID) int64 {
	sending, receiving := Leader.On(configs, topic, partition, leader), Follower.On(configs, topic, partition, follower)
	if sending == 0 || receiving == 0 {
		return max(sending, receiving)
	}
	return min(sending, receiving)
}

// Replicas returns a topic's list of throttled replicas.
func (s Side) Replicas(configs brokerconfig.Configs, topic string) string {
	list, _ := configs.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: topic}, s.ReplicasConfig)
	return strings.TrimSpace(list)
}

// Rate returns a broker's rate in bytes per second, or 0 if it has none.
func (s Side) Rate(configs brokerconfig.Configs, broker kafka.NodeID) int64 {
	text, _ := configs.Broker(broker, s.RateConfig)
	rate, err := strconv.ParseInt(text, 10, 64)
	if err != nil || rate == math.MaxInt64 { // the default
		return 0
	}
	return max(rate, 1)
}

// Alike returns the lists of throttled replicas that the first of some topics has, and up to limit topics that have the same lists. One
// command can delete those.
func Alike(configs brokerconfig.Configs, topics []string, limit int) (names, alike []string) {
	configsOf := func(topic string) (names []string) {
		for _, side := range Sides {
			if side.Replicas(configs, topic) != "" {
				names = append(names, side.ReplicasConfig)
			}
		}
		return names
	}
	names = configsOf(topics[0])
	alike = slices.DeleteFunc(slices.Clone(topics), func(topic string) bool { return !slices.Equal(configsOf(topic), names) })
	return names, alike[:min(len(alike), limit)]
}

package rules

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/answer/kafkacmd"
	"github.com/kraftside/kraftside/internal/kafka"
)

// A replication throttle has a leader and a follower side. Each needs a rate on the broker, and the replica in its topic's list. It
// applies only while the follower is out of sync (ReplicaManager.shouldLeaderThrottle, RemoteLeaderEndPoint.shouldFollowerThrottle).

// throttleSide names the configs of one side.
type throttleSide struct{ rate, replicas string }

var (
	leaderThrottle   = throttleSide{"leader.replication.throttled.rate", "leader.replication.throttled.replicas"}
	followerThrottle = throttleSide{"follower.replication.throttled.rate", "follower.replication.throttled.replicas"}
	throttleSides    = []throttleSide{followerThrottle, leaderThrottle}
)

// throttleOf returns the lowest rate that limits a replica, in bytes per second, or 0.
func (d *diagnosis) throttleOf(r *replica) int64 {
	return lowerRate(d.throttleOn(leaderThrottle, r, r.Leader), d.throttleOn(followerThrottle, r, r.Follower))
}

// lowerRate returns the lower of two rates, of which 0 means no limit.
func lowerRate(a, b int64) int64 {
	if a == 0 || b == 0 {
		return a + b
	}
	return min(a, b)
}

func (d *diagnosis) throttleOn(side throttleSide, r *replica, broker kafka.NodeID) int64 {
	list := d.throttledReplicas(side, r.topic)
	if list == "" {
		return 0
	}
	own := fmt.Sprintf("%d:%d", r.number, broker)
	for entry := range strings.SplitSeq(list, ",") {
		if entry = strings.TrimSpace(entry); entry == "*" || entry == own {
			return d.throttleRate(side, broker)
		}
	}
	return 0
}

func (d *diagnosis) throttledReplicas(side throttleSide, topic string) string {
	list, _ := d.configs.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: topic}, side.replicas)
	return strings.TrimSpace(list)
}

// throttleRate returns a broker's rate in bytes per second, or 0 if it has none.
func (d *diagnosis) throttleRate(side throttleSide, broker kafka.NodeID) int64 {
	text, _ := d.configs.Broker(broker, side.rate)
	rate, err := strconv.ParseInt(text, 10, 64)
	if err != nil || rate == math.MaxInt64 { // the default
		return 0
	}
	return max(rate, 1)
}

// describeThrottle returns the lowest rate that limits some replicas, such as "1 KiB per second".
func (d *diagnosis) describeThrottle(replicas []replica) string {
	var rate int64
	for i := range replicas {
		rate = lowerRate(rate, d.throttleOf(&replicas[i]))
	}
	return humanize.Size(rate) + " per second"
}

// maxThrottledTopics limits the topics in a command.
const maxThrottledTopics = 10

// removeThrottle returns the command that stops throttling some topics, and a sentence about any that it omits. Rates without
// throttled replicas have no effect.
func (d *diagnosis) removeThrottle(topics []string) (command kafkacmd.Command, omitted string) {
	configsOf := func(topic string) (names []string) {
		for _, side := range throttleSides {
			if d.throttledReplicas(side, topic) != "" {
				names = append(names, side.replicas)
			}
		}
		return names
	}
	names := configsOf(topics[0])
	alike := slices.DeleteFunc(slices.Clone(topics), func(topic string) bool { return !slices.Equal(configsOf(topic), names) })
	alike = alike[:min(len(alike), maxThrottledTopics)]
	if len(alike) < len(topics) {
		omitted = "Afterward, run kraftside again for the remaining topics."
	}
	return kafkacmd.DeleteTopicConfigs(names, alike), omitted
}

func topicsOfReplicas(replicas []replica) []string {
	return distinct(replicas, func(one replica) string { return one.topic })
}

func nameTopics(topics []string) string {
	names := humanize.And(humanize.Limit(humanize.Names(topics), humanize.MaxListed))
	if len(topics) == 1 {
		return "topic " + names
	}
	return "topics " + names
}

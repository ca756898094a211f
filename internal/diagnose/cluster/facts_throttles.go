package cluster

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/throttle"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
)

// throttleOf returns the lowest rate that limits a replica, in bytes per second, or 0.
func (d *diagnosis) throttleOf(r *replica) int64 {
	return throttle.Between(d.Configs, r.topic, r.number, r.Leader, r.Follower)
}

// lowerRate returns the lower of two rates, of which 0 means no limit.
func lowerRate(a, b int64) int64 {
	if a == 0 || b == 0 {
		return a + b
	}
	return min(a, b)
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
	names, alike := throttle.Alike(d.Configs, topics, maxThrottledTopics)
	if len(alike) < len(topics) {
		omitted = "Afterward, run kraftside again for the remaining topics."
	}
	return kafkacmd.DeleteTopicConfigs(names, alike), omitted
}

func topicsOfReplicas(replicas []replica) []string {
	return engine.Distinct(replicas, func(one replica) string { return one.topic })
}

func nameTopics(topics []string) string {
	names := humanize.And(humanize.Limit(humanize.Names(topics), humanize.MaxListed))
	if len(topics) == 1 {
		return "topic " + names
	}
	return "topics " + names
}

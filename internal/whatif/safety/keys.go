package safety

import (
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file checks that keys keep their partitions where state depends on that. A key's partition is its hash modulo the partition
// count, and Kafka cannot lower that count again.

func (c *Cluster) keys(p plan) (all []check) {
	for _, change := range p {
		if change.Kind == whatif.AddPartitions {
			all = append(all, c.keysOf(change.Topic))
		}
	}
	return all
}

func (c *Cluster) keysOf(name string) check {
	const irreversible = ". Adding partitions cannot be undone"
	topic := "topic " + humanize.Name(name)
	existing, exists := c.Image.Topics().ByName(name)
	switch {
	case !exists:
		return safe(keys, topic+" is new, so no state depends on its keys")
	case kafka.IsStateTopic(name): // TransactionStateManager.partitionFor, ShareCoordinatorService.partitionFor
		return unsafe(keys, "Kafka locates its own state in "+topic+" by the partition count, and will lose track of that state"+irreversible,
			"do not add partitions to it")
	case RetentionOf(c.Configs, existing).Compact:
		return unknown(keys, topic+" is compacted, so it holds state by key, and many keys will leave their old values in another partition. "+
			"Kafka Connect does not start if its config topic has more than one"+irreversible,
			"confirm with the topic's owner that no state depends on the partition of a key")
	case strings.HasSuffix(name, "-changelog"), strings.HasSuffix(name, "-repartition"):
		return unknown(keys, topic+" is named like an internal topic of Kafka Streams, whose partitions must match the application's tasks"+
			irreversible, "leave it to the application")
	case c.QueriesBrokers && !KnowsCleanupPolicy(c.Image, c.Configs, name): // log files never show server.properties
		return unknown(keys, "it is not known whether "+topic+" is compacted, and so holds state by key"+irreversible,
			"grant kraftside DESCRIBE_CONFIGS on the topic and the cluster")
	}
	return safe(keys, topic+" is not compacted, and is not a state topic of Kafka")
}

// KnowsCleanupPolicy reports whether a topic's effective cleanup.policy has been read. Polls have all settings of a topic, or none.
func KnowsCleanupPolicy(m *image.MetadataImage, configs brokerconfig.Configs, topic string) bool {
	_, isSet := configs.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: topic}, "cleanup.policy")
	_, hasDefault := configs.Broker(kafka.NoNode, "log.cleanup.policy")
	return isSet || hasDefault && !m.Provenance().Polled()
}

// Rekeyed returns a result for Facts.Checked if a plan adds partitions to an input of what may be a stopped Kafka Streams application.
// Only the members of a classic group reveal that it is one. uses reports whether the group has offsets in a topic.
func Rekeyed(g *groups.Group, simulated *whatif.Plan, changes []whatif.Change, uses func(topic string) bool) (_ api.SafetyCheck, isRekeyed bool) {
	if len(g.Members) > 0 || !simulated.HasStateTopics(g.ID) {
		return check{}, false
	}
	for _, c := range changes {
		if c.Kind == whatif.AddPartitions && uses(c.Topic) {
			return unknown(keys, "group "+humanize.Name(g.ID)+" has consumed topic "+humanize.Name(c.Topic)+", and has the internal topics of a "+
				"Kafka Streams application. They will no longer match its input", "confirm that the application is retired"), true
		}
	}
	return check{}, false
}

package brokerconfig

import (
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// Retention holds the settings that determine when a broker deletes a topic's messages.
type Retention struct {
	// Ms and Bytes are retention.ms and retention.bytes, or -1 if unlimited or unknown. Kafka's default is not assumed,
	// because it is often overridden in server.properties.
	Ms, Bytes int64
	Compact   bool
	// Tiered is remote.storage.enable. Ms and Bytes then apply to the local and the remote segments together.
	Tiered bool
}

// Retention returns the retention settings for the partitions of a topic that a broker leads.
func (c Configs) Retention(topic string, leader kafka.NodeID) Retention {
	value := func(name string) (string, bool) { return c.logSetting(topic, leader, name) }
	policy, _ := value("cleanup.policy")
	r := Retention{Ms: -1, Bytes: -1, Compact: strings.Contains(policy, "compact"), Tiered: c.isEnabled(topic, "remote.storage.enable")}
	if !c.Deletes(topic, leader) {
		return r
	}
	if bytes, ok := value("retention.bytes"); ok {
		r.Bytes = limit(bytes, 1)
	}
	// The finest unit that is set takes precedence (KafkaConfig.logRetentionTimeMillis).
	if ms, ok := value("retention.ms"); ok {
		r.Ms = limit(ms, 1)
	} else if minutes, ok := value("retention.minutes"); ok {
		r.Ms = limit(minutes, 60_000)
	} else if hours, ok := value("retention.hours"); ok {
		r.Ms = limit(hours, 3_600_000)
	}
	return r
}

// Deletes reports whether retention applies to a topic, as it does by default.
func (c Configs) Deletes(topic string, leader kafka.NodeID) bool {
	policy, isKnown := c.logSetting(topic, leader, "cleanup.policy")
	return !isKnown || strings.Contains(policy, "delete")
}

// LocalRetention is like Retention, but its limits are those for the segments on a broker's own disks. They differ only for a topic
// that uploads its segments to tiered storage (UnifiedLog.localRetentionMs). A broker keeps a segment beyond them until it is uploaded.
func (c Configs) LocalRetention(topic string, broker kafka.NodeID) Retention {
	r := c.Retention(topic, broker)
	if !c.Uploads(topic) {
		return r
	}
	local := func(name string, total int64) int64 {
		value, _ := c.logSetting(topic, broker, name)
		if n := limit(value, 1); n >= 0 && (total < 0 || n < total) {
			return n
		}
		return total // which the default, -2, stands for
	}
	r.Ms = local("local.retention.ms", r.Ms)
	r.Bytes = local("local.retention.bytes", r.Bytes)
	return r
}

// Uploads reports whether a topic is set to copy its closed segments to tiered storage. A tiered topic can opt out of that (KIP-950).
func (c Configs) Uploads(topic string) bool {
	return c.isEnabled(topic, "remote.storage.enable") && !c.isEnabled(topic, "remote.log.copy.disable")
}

// logSetting returns a topic's own setting, or else the broker's default for it.
func (c Configs) logSetting(topic string, broker kafka.NodeID, name string) (string, bool) {
	if own, ok := c.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: topic}, name); ok {
		return own, true
	}
	return c.Broker(broker, "log."+name)
}

// isEnabled returns a boolean topic setting that has no broker default.
func (c Configs) isEnabled(topic, name string) bool {
	value, _ := c.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: topic}, name)
	return strings.EqualFold(strings.TrimSpace(value), "true")
}

func limit(value string, unit int64) int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
	if err != nil || n < 0 {
		return -1
	}
	return n * unit
}

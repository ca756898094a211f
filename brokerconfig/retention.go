package brokerconfig

import (
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
)

// Retention holds the settings that determine when a broker deletes a topic's messages.
type Retention struct {
	// Ms and Bytes are retention.ms and retention.bytes, or -1 if unlimited or unknown. Kafka's default is not assumed,
	// because it is often overridden in server.properties.
	Ms, Bytes int64
	Compact   bool
}

// Retention returns the retention settings for the partitions of a topic that a broker leads.
func (c Configs) Retention(topic string, leader kafka.NodeID) Retention {
	value := func(name string) (string, bool) {
		if own, ok := c.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: topic}, name); ok {
			return own, true
		}
		return c.Broker(leader, "log."+name)
	}
	policy, known := value("cleanup.policy")
	r := Retention{Ms: -1, Bytes: -1, Compact: strings.Contains(policy, "compact")}
	if known && !strings.Contains(policy, "delete") {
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

func limit(value string, unit int64) int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
	if err != nil || n < 0 {
		return -1
	}
	return n * unit
}

package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Connect configures what kraftside reads about Kafka Connect.
type Connect struct{ StatusTopics []string }

// MaxStatusTopics limits the status topics that an instance reads.
const MaxStatusTopics = 20

// ReadsConnectStatus reports whether kraftside reads status topics, which it finds itself unless Connect.StatusTopics lists them.
func (c *Config) ReadsConnectStatus() bool {
	return len(c.Kafka.Bootstrap) > 0 && !c.Connect.isDisabled()
}

func (c *Connect) isDisabled() bool { return slices.Equal(c.StatusTopics, []string{"none"}) }

func (c *Connect) settings() []setting {
	return []setting{
		{"status-topics", words(&c.StatusTopics, "TOPIC", "a topic name", topicName), "the status.storage.topic of each Kafka Connect cluster, up to 20, or none. " +
			"It shows which tasks are paused or have failed, and why. Requires READ on these topics; default: the topics that are named like status topics"},
	}
}

func (c *Config) validateConnect() error {
	topics := c.Connect.StatusTopics
	switch {
	case len(topics) > 0 && !c.Connect.isDisabled() && len(c.Kafka.Bootstrap) == 0:
		return errors.New("connect.status-topics is set but kafka.bootstrap is not: specify at least one broker address")
	case len(topics) > MaxStatusTopics:
		return fmt.Errorf("connect.status-topics: %d topics exceed the limit of %d", len(topics), MaxStatusTopics)
	}
	for _, topic := range topics {
		if name := strings.ToLower(topic); strings.Contains(name, "config") && !strings.Contains(name, "status") {
			return fmt.Errorf("connect.status-topics: %q looks like a config topic, which holds secrets: specify status.storage.topic", topic)
		}
	}
	return nil
}

var legalTopic = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)

func topicName(s string) (string, bool) { return s, legalTopic.MatchString(s) }

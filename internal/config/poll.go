package config

import (
	"errors"
	"fmt"
	"time"
)

// Poll configures polling, and the budget for a cluster whose logs may not be readable.
type Poll struct {
	Interval time.Duration
	// MaxRequestsPerSecond and MaxConnections are 0 if they follow the number of brokers.
	MaxRequestsPerSecond int
	MaxConnections       int
}

const (
	minPollInterval = time.Second / 2
	maxPollInterval = 5 * time.Minute
	// minConnections allows one connection each for metadata, groups, log end offsets and the bootstrap address.
	minConnections = 4
	maxBudget      = 100_000
)

func (p *Poll) settings() []setting {
	return []setting{
		{"interval", duration(&p.Interval), "how often to poll, from 500ms to 5m. The effective interval for metadata " +
			"is at least 1s per 2,500 partitions"},
		{"max-requests-per-second", count(&p.MaxRequestsPerSecond, maxBudget),
			"combined limit for all requests to brokers; further requests are delayed. Each 64 KiB of a polled response counts " +
				"as one more request. 0 means 15 per broker, but at least 50"},
		{"max-connections", count(&p.MaxConnections, maxBudget), "combined limit for all connections to brokers. " +
			"0 means 5 per broker, but at least 16. " +
			"With fewer than 3 per broker, connections are closed and reopened in turn, which delays updates"},
	}
}

// ChoosesMetadata reports whether the metadata source depends on what the cluster allows.
func (c *Config) ChoosesMetadata() bool {
	return c.Metadata.Source == SourceAuto && len(c.Metadata.Controllers) == 0 && c.Metadata.Dir == ""
}

// MayPoll reports whether the metadata or the groups are polled, or may be if the cluster requires it.
func (c *Config) MayPoll() bool {
	return c.ChoosesMetadata() || c.Metadata.Source == SourcePoll ||
		c.Offsets.Source == OffsetsAuto || c.Offsets.Source == OffsetsPoll
}

// completePolling sets the defaults for a configuration that does not name the metadata log. One that does keeps
// reading __consumer_offsets, whatever the cluster allows.
func (c *Config) completePolling(offsetsSourceSet bool) {
	if !offsetsSourceSet && c.MayPoll() {
		c.Offsets.Source = OffsetsAuto
	}
	if c.MayPoll() && c.Groups.Scope == ScopeAuto && c.Offsets.Source != OffsetsDir {
		c.Groups.Scope = ScopeAll
	}
}

func (c *Config) validatePoll() error {
	switch p := &c.Poll; {
	case p.Interval < minPollInterval || p.Interval > maxPollInterval:
		return fmt.Errorf("poll.interval: %v is not between %v and %s", p.Interval, minPollInterval,
			durationText(maxPollInterval))
	case p.MaxConnections > 0 && p.MaxConnections < minConnections:
		return fmt.Errorf("poll.max-connections must be at least %d, or 0 to follow the number of brokers", minConnections)
	case !c.MayPoll():
		return nil
	case len(c.Kafka.Bootstrap) == 0:
		return errors.New("kafka.bootstrap is not set: specify a broker address, for example with --bootstrap-server")
	case c.Groups.Scope == ScopeLocal || c.Offsets.Source == OffsetsDir:
		return errors.New("a sidecar for one broker's groups requires both logs: set metadata.controllers or " +
			"metadata.dir, and set offsets.source to kafka or dir; or set groups.scope to all")
	}
	return nil
}

// User returns the name of the principal if the settings determine it, and "" otherwise.
func (s *Security) User() string {
	if m := s.SASL.Mechanism; m == Plain || m == ScramSHA256 || m == ScramSHA512 {
		return s.SASL.Username
	}
	return ""
}

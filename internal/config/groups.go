package config

import (
	"errors"

	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/kafka"
)

// Scope selects which groups a sidecar tracks.
type Scope string

// These are the valid values of Scope.
const (
	// ScopeAuto means ScopeLocal if there is a local broker, and ScopeAll otherwise. Deciding that may require reading
	// a log directory.
	ScopeAuto  Scope = ""
	ScopeLocal Scope = "local"
	ScopeAll   Scope = "all"
)

// Groups configures which groups a sidecar tracks, the rate limit for reading their records, and their rules.
type Groups struct {
	Scope             Scope
	MaxBytesPerSecond Bytes // 0 means no limit
	Rules             []grouprules.Rule
	// RulesFile is not a setting. It is the configuration file from which Rules can be reloaded, or empty if there is no
	// such file or if a flag or an environment variable overrides its rules.
	RulesFile string
}

func (g *Groups) settings() []setting {
	return []setting{
		{"scope", choice(&g.Scope, ScopeLocal, ScopeAll),
			"local: follow the groups whose __consumer_offsets partition has a replica on the local broker, and " +
				"serve those that it coordinates. all: follow and serve all groups. Default: " +
				"local if there is a local broker, otherwise all"},
		{"max-bytes-per-second", size(&g.MaxBytesPerSecond),
			"combined read rate limit for all partitions that are catching up; 0 means no limit"},
		{"rules", &ruleList{&g.Rules, groupRules},
			"YAML or JSON list of rules; changes in the configuration file apply without a restart"},
	}
}

// OffsetsSource selects where __consumer_offsets is read from.
type OffsetsSource string

// These are the sources from which __consumer_offsets can be read.
const (
	OffsetsKafka OffsetsSource = "kafka" // the partition leaders
	OffsetsDir   OffsetsSource = "dir"   // the local broker's disk
	OffsetsPoll  OffsetsSource = "poll"  // the coordinators' responses instead of the topic
	OffsetsAuto  OffsetsSource = "auto"  // OffsetsKafka if the cluster allows it, and OffsetsPoll otherwise
)

// Offsets configures how __consumer_offsets is read.
type Offsets struct {
	Source OffsetsSource
	Dirs   []string
}

func (o *Offsets) settings() []setting {
	return []setting{
		{"source", choice(&o.Source, OffsetsKafka, OffsetsDir, OffsetsPoll, OffsetsAuto),
			"kafka: fetch from the partition leaders. dir: read the local broker's log directories, " +
				"which needs no credentials but adds a delay of about 5 s. poll: poll the group coordinators instead " +
				"of reading the topic. auto: kafka if the cluster allows it, otherwise poll. The default is auto " +
				"unless the metadata log is configured as a source"},
		{"dirs", directories(&o.Dirs),
			"all of the broker's log.dirs, used when the source is dir; default: metadata.dir"},
	}
}

func (c *Config) validateGroups() error {
	dirs := c.Metadata.Dir != "" || len(c.Offsets.Dirs) > 0
	return errors.Join(
		c.validateScope(dirs),
		c.validateOffsets(dirs),
	)
}

func (c *Config) validateScope(dirs bool) error {
	switch {
	case c.Groups.Scope == ScopeLocal && c.NodeID == kafka.NoNode && !dirs:
		return errors.New("groups.scope is local but node-id is not set: specify the ID of the local broker")
	case c.Groups.Scope == ScopeAll && c.Offsets.Source == OffsetsDir:
		return errors.New("groups.scope is all but offsets.source is dir, and a broker's disk holds only some of the " +
			"groups: set groups.scope to local, or offsets.source to kafka")
	}
	return nil
}

func (c *Config) validateOffsets(dirs bool) error {
	switch {
	case c.Offsets.Source == OffsetsDir && !dirs:
		return errors.New("offsets.source is dir but neither offsets.dirs nor metadata.dir is set: " +
			"specify the broker's log directories")
	case c.Offsets.Source == OffsetsKafka && !c.MayPoll() && len(c.Kafka.Bootstrap) == 0:
		return errors.New("offsets.source is kafka but kafka.bootstrap is not set: specify at least one broker address")
	}
	return nil
}

package config

import "errors"

// MetadataSource selects where the metadata log is read from.
type MetadataSource string

// These are the sources from which the metadata log can be read.
const (
	// SourceAuto means SourceDir if a readable directory is configured, and SourceQuorum if controllers are. With
	// neither, it means the best source that the cluster allows.
	SourceAuto   MetadataSource = "auto"
	SourceQuorum MetadataSource = "quorum" // the controllers
	SourceDir    MetadataSource = "dir"    // the local broker's disk
	SourcePoll   MetadataSource = "poll"   // the brokers' responses instead of the log
)

// UnknownPolicy selects what to do with a metadata record that cannot be replayed.
type UnknownPolicy string

// These are the values of UnknownPolicy. They mirror the policies in package image/loader.
const (
	UnknownStop      UnknownPolicy = "stop"
	UnknownSkip      UnknownPolicy = "skip"
	UnknownSkipTypes UnknownPolicy = "skip-unknown-types"
)

// Metadata configures how the metadata log is read.
type Metadata struct {
	Source      MetadataSource
	Controllers []string // [ID@]HOST:PORT
	Dir         string
	Unknown     UnknownPolicy
}

func (m *Metadata) settings() []setting {
	return []setting{
		{"source", choice(&m.Source, SourceAuto, SourceQuorum, SourceDir, SourcePoll),
			"quorum: fetch from the controllers. dir: read the local broker's log directory, up to the offset that " +
				"the broker reports as applied. poll: poll the brokers instead of reading the log. auto: dir if a " +
				"readable directory is configured, otherwise quorum. If neither a directory nor controllers are " +
				"configured, auto means quorum if the cluster allows it, otherwise poll"},
		{"controllers", words(&m.Controllers, "[ID@]HOST:PORT", "", controllerAddress),
			"controller addresses; since Kafka 3.9, one reachable controller is enough to discover the rest. With ID@, " +
				"the address overrides the one that the controller advertises, which may be unreachable from here"},
		{"dir", text(&m.Dir, "DIR"),
			"the broker's metadata.log.dir (by default the first of its log.dirs), or the __cluster_metadata-0 " +
				"directory inside it; read-only. If the log is not found there, offsets.dirs is searched"},
		{"unknown", choice(&m.Unknown, UnknownStop, UnknownSkipTypes, UnknownSkip),
			"what to do with a record that cannot be decoded or applied. stop: poll the metadata instead if kafka.bootstrap is set, " +
				"and report the record on /readyz. skip-unknown-types: skip record types that this version does not know, " +
				"with a warning, and stop at any " +
				"other such record; once a record has been skipped, an Admin API endpoint with authentication refuses all " +
				"clients. skip: skip " +
				"every such record, after which any result may be wrong. Record types specific to Confluent Server " +
				"are always skipped"},
	}
}

func (c *Config) validateMetadata() error {
	m := &c.Metadata
	switch {
	case m.Source == SourceQuorum && len(m.Controllers) == 0:
		return errors.New(
			"metadata.source is quorum but metadata.controllers is not set: specify at least one controller address")
	case m.Source == SourceDir && m.Dir == "":
		return errors.New(
			"metadata.source is dir but metadata.dir is not set: specify the broker's metadata log directory")
	case m.Source != SourceQuorum && m.Source != SourcePoll && m.Dir != "" && len(c.Kafka.Bootstrap) == 0:
		return errors.New("metadata.dir requires kafka.bootstrap: only the broker can report how much of its " +
			"metadata log is committed")
	}
	return nil
}

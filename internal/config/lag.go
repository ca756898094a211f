package config

import (
	"errors"
	"fmt"
	"time"
)

// LagSource selects where log end offsets are read from.
type LagSource string

// These are the sources from which log end offsets can be read.
const (
	LagAuto  LagSource = "auto" // LagDir if offsets.source is dir, and LagKafka otherwise
	LagKafka LagSource = "kafka"
	LagDir   LagSource = "dir"
	LagNone  LagSource = "none"
)

// PartitionSeries selects the metric names of the per-partition lag series.
type PartitionSeries string

// These are the possible values of PartitionSeries.
const (
	PartitionsNone          PartitionSeries = "none"
	PartitionsKraftside     PartitionSeries = "kraftside"
	PartitionsKafkaExporter PartitionSeries = "kafka-exporter"
)

// Lag configures consumer lag monitoring and its metrics.
type Lag struct {
	Source   LagSource
	Interval time.Duration
	// FetchBatchHeaders allows fetching the record batch at a stalled offset, and the newest batches during a producer ID storm.
	FetchBatchHeaders bool
	Metrics           LagMetrics
}

// LagMetrics selects the groups and topics that get their own time series.
type LagMetrics struct {
	Worst          int
	Groups, Topics string // regular expressions; empty matches nothing
	Partitions     PartitionSeries
	MaxPartitions  int
}

const (
	minLagInterval     = time.Second / 2
	maxLagInterval     = time.Minute
	maxWorst           = 1000
	maxPartitionSeries = 10_000_000
)

func (l *Lag) settings() []setting {
	return []setting{
		{"source", choice(&l.Source, LagAuto, LagKafka, LagDir, LagNone),
			"where to read log end offsets. kafka: from the partition leaders, which requires DESCRIBE on the " +
				"topics. dir: from the local broker's log directories, which needs no credentials but adds a delay " +
				"of up to 5 s. auto: dir if offsets.source is dir, otherwise kafka. none: disable lag monitoring"},
		{"interval", duration(&l.Interval), "how often to read log end offsets, from 500ms to 1m. " +
			"With many groups, the interval is longer: at least 5s for 10,000 to 100,000 groups, and 10s for 200,000"},
		{"fetch-batch-headers", boolean(&l.FetchBatchHeaders), "with lag.source kafka, fetch record batches to explain a " +
			"stalled group or a producer ID storm, and to describe a topic's producers. " +
			"Their records are not decoded. Requires READ on the topics"},
		{"metrics.worst", count(&l.Metrics.Worst, maxWorst),
			"number of most-lagging groups that get their own time series"},
		{"metrics.groups", expression(&l.Metrics.Groups),
			"groups whose ID matches this regular expression (RE2, unanchored) always get time series, up to 1,000"},
		{"metrics.topics", expression(&l.Metrics.Topics), "topics whose name matches this regular expression get " +
			"time series for each group that consumes them, up to 1,000"},
		{"metrics.partitions", choice(&l.Metrics.Partitions, PartitionsNone, PartitionsKraftside, PartitionsKafkaExporter),
			"export time series for each group and partition. kraftside: with kraftside's metric names. " +
				"kafka-exporter: with kafka_exporter's names and labels, including its broker and topic series"},
		{"metrics.max-partitions", count(&l.Metrics.MaxPartitions, maxPartitionSeries),
			"maximum number of group-partition pairs that one instance exports, and of partitions with topic series. " +
				"Groups and topics that do not fit are omitted entirely"},
	}
}

// EndsSource returns the source of log end offsets, which is lag.source with the value "auto" resolved.
func (c *Config) EndsSource() LagSource {
	switch {
	case c.Lag.Source != LagAuto:
		return c.Lag.Source
	case c.Offsets.Source == OffsetsDir:
		return LagDir
	}
	return LagKafka
}

func (c *Config) validateLag() error {
	switch l := &c.Lag; {
	case l.Interval < minLagInterval || l.Interval > maxLagInterval:
		return fmt.Errorf("lag.interval: %v is not between %v and %s", l.Interval, minLagInterval,
			durationText(maxLagInterval))
	case l.Source == LagNone && l.Metrics.Partitions != PartitionsNone:
		return errors.New("lag.metrics.partitions is set but lag.source is none: set lag.source to auto, kafka or dir")
	case l.Source == LagKafka && len(c.Kafka.Bootstrap) == 0:
		return errors.New("lag.source is kafka but kafka.bootstrap is not set: specify at least one broker address")
	case l.Source == LagDir && c.Metadata.Dir == "" && len(c.Offsets.Dirs) == 0:
		return errors.New(
			"lag.source is dir but neither offsets.dirs nor metadata.dir is set: specify the broker's log directories")
	case l.Source == LagDir && c.Groups.Scope == ScopeAll:
		return errors.New("groups.scope is all but lag.source is dir, and a broker's disk holds only some " +
			"partitions: set groups.scope to local, or lag.source to kafka")
	}
	return nil
}

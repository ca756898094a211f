package config

import (
	"errors"
	"fmt"
	"time"
)

// LagSource is where end offsets are read.
type LagSource string

// The sources of end offsets.
const (
	LagAuto  LagSource = "auto" // where __consumer_offsets is read
	LagKafka LagSource = "kafka"
	LagDir   LagSource = "dir"
	LagNone  LagSource = "none"
)

// Lag is how the lag of groups is found, and which of them metrics name.
type Lag struct {
	Source   LagSource
	Interval time.Duration
	Metrics  LagMetrics
}

// LagMetrics say which groups and topics have series of their own.
type LagMetrics struct {
	Worst          int
	Groups, Topics string // regular expressions; empty matches nothing
}

const (
	leastLagInterval = time.Second / 2
	mostLagInterval  = time.Minute
	mostWorst        = 1000
)

func (l *Lag) settings() []setting {
	return []setting{
		{"source", choice(&l.Source, LagAuto, LagKafka, LagDir, LagNone),
			"where end offsets are read. kafka: from the leaders, which needs DESCRIBE on topics. dir: from the disk of the broker beside " +
				"this process, up to 5 s late; it needs no credential. auto: as offsets.source. none: no lag is told"},
		{"interval", duration(&l.Interval), "how often end offsets are read: from 500ms to 1m. It is at least 1s for every 2,000 groups"},
		{"metrics.worst", count(&l.Metrics.Worst, mostWorst), "how many of the groups that are furthest behind have series of their own"},
		{"metrics.groups", expression(&l.Metrics.Groups), "groups in whose id this regular expression (RE2) is found always have series, 1,000 at most"},
		{"metrics.topics", expression(&l.Metrics.Topics), "topics in whose name it is found have series for each group that reads them, 1,000 at most"},
	}
}

// EndsSource is lag.source with auto decided.
func (c *Config) EndsSource() LagSource {
	if c.Lag.Source == LagAuto {
		return LagSource(c.Offsets.Source)
	}
	return c.Lag.Source
}

func (c *Config) validateLag() error {
	switch l := &c.Lag; {
	case l.Interval < leastLagInterval || l.Interval > mostLagInterval:
		return fmt.Errorf("lag.interval: %v is not between %v and %s", l.Interval, leastLagInterval, durationText(mostLagInterval))
	case l.Source == LagKafka && len(c.Kafka.Bootstrap) == 0:
		return errors.New("lag.source is kafka and kafka.bootstrap is not set: give the address of at least one broker")
	case l.Source == LagDir && c.Metadata.Dir == "" && len(c.Offsets.Dirs) == 0:
		return errors.New("lag.source is dir, and neither offsets.dirs nor metadata.dir is set: give the broker's log directories")
	case l.Source == LagDir && c.Groups.Scope == ScopeAll:
		return errors.New("groups.scope is all and lag.source is dir: a broker's disk holds some partitions only; use the scope local or the source kafka")
	}
	return nil
}

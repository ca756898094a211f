package sidecar

import (
	"context"
	"regexp"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/telemetry"
)

const (
	// peerSpacing is the minimum round interval per leader. It slows rounds down in large clusters, where each sidecar
	// queries all the others.
	peerSpacing = time.Second / 25
	// groupSpacing is the minimum round interval per group, since most groups commit between two rounds. The result is capped at
	// maxGroupsInterval, so that pages are not delayed, but is never below a tenth of groupSpacing per group.
	groupSpacing      = time.Second / 2000
	maxGroupsInterval = 5 * time.Second
	// sharesInterval is the minimum interval between requests for share group offsets. To serve one, a coordinator has
	// to query other brokers.
	sharesInterval = 5 * time.Second
)

// openLag creates the lag tracker, unless lag tracking is disabled.
func (s *Sidecar) openLag() {
	switch s.config.EndsSource() {
	case config.LagDir:
		s.ends.disk = logends.NewDir(s.offsetsDirs())
	case config.LagKafka:
	default:
		return
	}
	s.ends.leaders = make(map[kafka.NodeID]*logends.Leader)
	o := lag.Options{Pipeline: s.pipeline, Source: s.queryWithTransactions, Guard: s.guard, OnLoss: func(group string, messages int64) {
		s.log.Warn("messages were deleted before the group committed them", "group", group, "messages", messages)
	}}
	o.View = s.View
	o.Patience, o.QuickRates = brokerPatience, s.isOneShot()
	o.ReadsBatches = s.ends.disk != nil || s.config.Lag.FetchBatchHeaders
	if s.clients.shares != nil {
		if o.ShareOffsets = s.ends.shares.Offsets; !s.isOneShot() {
			s.ends.shares.Patience = brokerPatience
		}
	}
	s.lag = lag.New(o)
}

// Lag returns the consumer lag tracker, or nil if lag.source is "none".
func (s *Sidecar) Lag() *lag.Tracker { return s.lag }

// lagSeries selects the groups and topics that get their own lag metrics.
func (s *Sidecar) lagSeries() telemetry.LagSeries {
	compile := func(expression string) *regexp.Regexp {
		if expression == "" {
			return nil
		}
		return regexp.MustCompile(expression) // validated when the configuration was loaded
	}
	m := &s.config.Lag.Metrics
	series := telemetry.LagSeries{
		Worst: m.Worst, Groups: compile(m.Groups), Topics: compile(m.Topics),
		Partitions: m.Partitions != config.PartitionsNone, MaxPartitions: m.MaxPartitions,
	}
	if m.Partitions == config.PartitionsKafkaExporter {
		series.KafkaExporter = &telemetry.KafkaExporter{Bootstrap: s.config.Kafka.Bootstrap, Offsets: s.topicOffsets}
	}
	return series
}

var _ = declare("the lag loop", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.lag == nil {
		return nil
	}
	leaders := 0
	return &schedule.Measurement{
		Every: func() time.Duration { return s.lagInterval(leaders) },
		Pace:  schedule.FromStart,
		Take:  func(ctx context.Context) { leaders = s.lag.Round(ctx) },
		Stop:  s.lag.Save,
	}
})

// lagInterval returns the interval after a round that has queried some leaders.
func (s *Sidecar) lagInterval(leaders int) time.Duration {
	forGroups := time.Duration(s.View().NumGroups()) * groupSpacing
	interval := max(s.config.Lag.Interval, min(forGroups, maxGroupsInterval), forGroups/10)
	if s.scope == pipeline.Local {
		return max(interval, time.Duration(leaders)*peerSpacing)
	}
	return interval
}

// A follower needs the offsets of share groups too, or a coordinator move would restart a group's stall and its baseline.
var _ = declare("share group offset polling", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.lag == nil || s.clients.shares == nil {
		return nil
	}
	return &schedule.Measurement{Every: schedule.Fixed(max(sharesInterval, s.config.Lag.Interval)), IsDelayed: true, Take: s.readShareOffsets}
})

func (s *Sidecar) readShareOffsets(ctx context.Context) {
	v, byCoordinator := s.View(), make(map[kafka.NodeID][]string)
	for g := range v.GroupsFrom("") {
		if g.Type == groups.Share && g.Coordinator != kafka.NoNode {
			byCoordinator[g.Coordinator] = append(byCoordinator[g.Coordinator], g.ID)
		}
	}
	s.ends.shares.Poll(ctx, s.clients.shares, byCoordinator, v.Image.Topics())
}

package sidecar

import (
	"context"
	"maps"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/kafka"
)

// topicOffsetsKept is the age up to which an offset outlasts a failed request, or a leader election.
const topicOffsetsKept = 30 * time.Second

// kafka_exporter's topic metrics also need the partitions that no group consumes. Those are read in the background, so that a scrape
// never waits for a broker.
var _ = declare("topic offset polling", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if s.lag == nil || s.config.Lag.Metrics.Partitions != config.PartitionsKafkaExporter {
		return nil
	}
	series := s.lagSeries()
	var interval time.Duration
	take := func(ctx context.Context) {
		byLeader := series.TopicPartitions(s.View().Known(), time.Now())
		for id, partitions := range byLeader {
			s.leader(id).Watch(ctx, partitions)
		}
		if interval = max(logends.WatchInterval, s.config.Lag.Interval); byLeader == nil { // the metadata is not current
			interval = time.Second / 4
		}
	}
	return &schedule.Measurement{Stage: schedule.Reuse, Every: func() time.Duration { return interval }, Take: take}
})

// topicOffsets implements telemetry.KafkaExporter.Offsets. It is safe for concurrent use.
func (s *Sidecar) topicOffsets(byLeader map[kafka.NodeID][]lag.Partition) map[lag.Partition]lag.End {
	s.ends.mu.Lock()
	tables := maps.Clone(s.ends.leaders)
	s.ends.mu.Unlock()
	offsets := make(map[lag.Partition]lag.End)
	var old []lag.Partition
	for id, partitions := range byLeader {
		if tables[id] != nil {
			addLatest(offsets, tables[id], partitions, pollreport.MaxAge)
		}
		for _, p := range partitions {
			if e, isKnown := offsets[p]; !isKnown || e.Age > logends.WatchInterval.Milliseconds() {
				old = append(old, p)
			}
		}
	}
	for _, table := range tables { // another broker may have led those partitions since
		addLatest(offsets, table, old, topicOffsetsKept)
	}
	for _, p := range old {
		if _, isKnown := offsets[p]; !isKnown {
			offsets[p] = lag.End{Partition: p, Start: -1, End: -1}
		}
	}
	return offsets
}

// addLatest adds a table's offsets of some partitions, unless they are older than maxAge or than those that offsets has.
func addLatest(offsets map[lag.Partition]lag.End, table *logends.Leader, partitions []lag.Partition, maxAge time.Duration) {
	for e, isCurrent := range table.Latest(partitions) {
		isRecent := e.Age <= topicOffsetsKept.Milliseconds() || isCurrent && e.Age <= maxAge.Milliseconds()
		if other, hasOther := offsets[e.Partition]; !isRecent || hasOther && other.Age < e.Age {
			continue
		}
		if e.Start > e.End { // it may belong to a deleted topic of that name
			e.Start = -1
		}
		offsets[e.Partition] = e
	}
}

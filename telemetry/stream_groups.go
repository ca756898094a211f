package telemetry

import (
	"math"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/pipeline"
)

// These are the streamed metrics of groups. go test ./telemetry -rewrite lists them in docs/metrics.md.
var (
	partitionLag = gauge{"kraftside_group_partition_lag_messages",
		"Consumer lag of a group in a partition, in messages. Requires lag.metrics.partitions=kraftside."}
	partitionTimeLag = gauge{"kraftside_group_partition_lag_seconds",
		"Age of a group's oldest uncommitted message in a partition. Requires lag.metrics.partitions=kraftside."}
	partitionCommitted = gauge{"kraftside_group_partition_committed_offset",
		"Committed offset of a group in a partition, or the start offset of a share group. " +
			"Requires lag.metrics.partitions=kraftside."}
	omittedPairs = gauge{"kraftside_group_partitions_omitted",
		"Group-partition pairs without series because of lag.metrics.max-partitions. " +
			"Absent if lag.metrics.partitions is none."}

	exporterCommitted    = gauge{"kafka_consumergroup_current_offset", "Committed offset of a group in a partition."}
	exporterCommittedSum = gauge{"kafka_consumergroup_current_offset_sum", "Sum of a group's committed offsets in a topic."}
	exporterLag          = gauge{"kafka_consumergroup_lag", "Consumer lag of a group in a partition, in messages."}
	exporterLagSum       = gauge{"kafka_consumergroup_lag_sum", "Consumer lag of a group in a topic, in messages."}
	exporterMembers      = gauge{"kafka_consumergroup_members", "Members of a group."}
)

// groupSeries is a compact copy of the per-partition lag of the groups that this sidecar serves.
type groupSeries struct {
	exporter bool // use kafka_exporter's metrics
	groups   []groupRow
	topics   []groupTopicRow
	pairs    []pairRow
	labels   []byte // the formatted labels of all rows
	omitted  int64

	lag lag.Group // scratch space
}

// labelRange locates a formatted label in a buffer.
type labelRange struct{ from, to int }

func (r labelRange) in(labels []byte) []byte { return labels[r.from:r.to] }

type groupRow struct {
	label   labelRange
	members int64
}

type groupTopicRow struct {
	group, topic labelRange
	end          int // index in pairs after the row's last partition
}

// pairRow holds the samples of one group in one partition. Any of them may be absent.
type pairRow struct {
	partition                  int32
	committed, messages, ageMs int64
}

// collect replaces the contents of s. It takes groups in ID order, and omits each group that would exceed the limit.
func (s *groupSeries) collect(o *Options, v *pipeline.View, fresh pipeline.Freshness) {
	s.exporter, s.omitted = o.LagSeries.KafkaExporter != nil, 0
	s.groups, s.topics, s.pairs, s.labels = s.groups[:0], s.topics[:0], s.pairs[:0], s.labels[:0]
	var tracker *lag.Tracker
	if o.Lag != nil {
		tracker = o.Lag()
	}
	room, escaped, current := o.LagSeries.MaxPartitions, make(map[string]bool), make(map[int32]bool)
	for _, p := range v.Partitions {
		// Old committed offsets and new log end offsets would add up to a lag that the group does not have.
		current[p.Partition] = fresh.OfPartition(p.Partition).Offsets() == pipeline.Current
	}
	for g := range v.GroupsFrom("") {
		if !v.Answers(g) || !current[g.Partition] {
			continue
		}
		partitions := s.read(tracker, g)
		size := len(partitions)
		if s.exporter {
			size = max(size, 1) // the member count is a series too
		}
		if size > room || collides(v, g.ID, escaped) {
			s.omitted += int64(size)
		} else if size > 0 {
			room -= size
			s.add(g, partitions)
		}
	}
}

// read returns the partitions in which a group gets series. The result is valid until the next call.
func (s *groupSeries) read(tracker *lag.Tracker, g *pipeline.Group) []lag.PartitionLag {
	if s.exporter && g.Type == groups.Share || !tracker.ReadGroup(g.ID, &s.lag) {
		return nil
	}
	all := s.lag.Partitions
	if s.exporter {
		return all
	}
	// Like kraftside's other metrics, omit the topics that the group no longer consumes.
	kept := all[:0]
	for i := range all {
		if all[i].Note != lag.Unsubscribed {
			kept = append(kept, all[i])
		}
	}
	return kept
}

// collides reports whether escaping a group ID yields the label of another group, which would duplicate its series.
// escaped holds the labels that earlier calls have assigned to IDs that need escaping.
func collides(v *pipeline.View, id string, escaped map[string]bool) bool {
	label := humanize.Escape(id)
	if label == id {
		return false
	}
	_, exists := v.Group(label)
	taken := exists || escaped[label]
	escaped[label] = true
	return taken
}

func (s *groupSeries) add(g *pipeline.Group, partitions []lag.PartitionLag) {
	name := "group"
	if s.exporter {
		name = "consumergroup"
	}
	group := s.label(name, g.ID)
	if s.exporter && g.MembersProblem() == "" {
		s.groups = append(s.groups, groupRow{group, int64(len(g.Members))})
	}
	for i := range partitions {
		p := &partitions[i]
		row := pairRow{partition: p.Number, committed: p.Committed, messages: absent, ageMs: absent}
		if hasMessageLag(&p.Lag) {
			row.messages = p.Messages
		}
		if p.State != lag.Unknown {
			row.ageMs = p.Age.Likely
		}
		s.pairs = append(s.pairs, row)
		if i+1 == len(partitions) || partitions[i+1].Topic != p.Topic {
			s.topics = append(s.topics, groupTopicRow{group, s.label("topic", p.Topic), len(s.pairs)})
		}
	}
}

func (s *groupSeries) label(name, value string) labelRange {
	from := len(s.labels)
	s.labels = appendLabel(s.labels, name, value)
	return labelRange{from, len(s.labels)}
}

func (s *groupSeries) write(w *seriesWriter) {
	w.begin(omittedPairs)
	w.sample(s.omitted)
	committed := func(p *pairRow) int64 { return p.committed }
	messages := func(p *pairRow) int64 { return p.messages }
	if !s.exporter {
		s.writePairs(w, partitionCommitted, committed)
		s.writePairs(w, partitionLag, messages)
		s.writePairs(w, partitionTimeLag, func(p *pairRow) int64 { return p.ageMs })
		return
	}
	s.writePairs(w, exporterCommitted, committed)
	s.writeSums(w, exporterCommittedSum, committed)
	s.writePairs(w, exporterLag, messages)
	s.writeSums(w, exporterLagSum, messages)
	w.begin(exporterMembers)
	for _, g := range s.groups {
		w.sample(g.members, g.label.in(s.labels))
	}
}

// writePairs writes a sample for each group and partition.
func (s *groupSeries) writePairs(w *seriesWriter, g gauge, value func(*pairRow) int64) {
	w.begin(g)
	var scratch [32]byte
	next := 0
	for _, t := range s.topics {
		group, topic := t.group.in(s.labels), t.topic.in(s.labels)
		for ; next < t.end; next++ {
			p := &s.pairs[next]
			if partition := appendNumberLabel(scratch[:0], "partition", p.partition); g.name == partitionTimeLag.name {
				w.seconds(value(p), group, partition, topic)
			} else {
				w.sample(value(p), group, partition, topic)
			}
		}
	}
}

// writeSums writes a sample for each group and topic. It is the sum of the known values, or absent if none is known.
func (s *groupSeries) writeSums(w *seriesWriter, g gauge, value func(*pairRow) int64) {
	w.begin(g)
	next := 0
	for _, t := range s.topics {
		sum := int64(absent)
		for ; next < t.end; next++ {
			if n := value(&s.pairs[next]); n >= 0 {
				sum = max(sum, 0) + min(n, math.MaxInt64-max(sum, 0)) // a client can commit any offset
			}
		}
		w.sample(sum, t.group.in(s.labels), t.topic.in(s.labels))
	}
}

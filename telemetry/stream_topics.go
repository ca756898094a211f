package telemetry

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// KafkaExporter supplies the data that only kafka_exporter's metrics need.
type KafkaExporter struct {
	// Bootstrap lists the addresses that the sidecar connects to. Their ports select the listener whose addresses
	// kafka_broker_info reports.
	Bootstrap []string
	// Offsets returns the log start offsets and high watermarks of partitions, which are listed by leader and sorted.
	// The result omits a partition or has a negative offset if the offset is unknown. Offsets is called concurrently
	// during scrapes, so it should not wait for brokers: see LagSeries.TopicPartitions.
	Offsets func(map[kafka.NodeID][]lag.Partition) map[lag.Partition]lag.End
}

// These are the streamed metrics of brokers and topics, apart from those in partitionGauges.
var (
	omittedPartitions = gauge{"kraftside_topic_partitions_omitted",
		"Partitions without kafka_topic_* series because of lag.metrics.max-partitions. " +
			"Requires lag.metrics.partitions=kafka-exporter."}
	offsetsAge = gauge{"kraftside_topic_offsets_age_seconds",
		"Age of the oldest kafka_topic_partition_current_offset. Requires lag.metrics.partitions=kafka-exporter."}
	exporterBrokers    = gauge{"kafka_brokers", "Unfenced brokers."}
	exporterBrokerInfo = gauge{"kafka_broker_info", "Always 1. The labels give the ID and address of an unfenced broker."}
	exporterPartitions = gauge{"kafka_topic_partitions", "Partitions of a topic."}
)

// partitionGauges lists the metrics that have a series per partition.
var partitionGauges = []struct {
	gauge
	value func(*partitionRow) int64
}{
	{gauge{"kafka_topic_partition_current_offset", "High watermark of a partition."},
		func(p *partitionRow) int64 { return p.end }},
	{gauge{"kafka_topic_partition_oldest_offset", "Log start offset of a partition."},
		func(p *partitionRow) int64 { return p.start }},
	{gauge{"kafka_topic_partition_leader", "Broker ID of a partition's leader."},
		func(p *partitionRow) int64 { return int64(p.leader) }},
	{gauge{"kafka_topic_partition_leader_is_preferred", "1 if a partition's leader is its first replica, otherwise 0."},
		func(p *partitionRow) int64 { return oneIf(p.preferred) }},
	{gauge{"kafka_topic_partition_replicas", "Replicas of a partition."},
		func(p *partitionRow) int64 { return int64(p.replicas) }},
	{gauge{"kafka_topic_partition_in_sync_replica", "In-sync replicas of a partition."},
		func(p *partitionRow) int64 { return int64(p.inSync) }},
	{gauge{"kafka_topic_partition_under_replicated_partition", "1 if a partition has a replica that is not in sync, otherwise 0."},
		func(p *partitionRow) int64 { return oneIf(p.inSync < p.replicas) }},
}

func oneIf(condition bool) int64 {
	if condition {
		return 1
	}
	return 0
}

// topicSeries holds this sidecar's share of kafka_exporter's broker and topic series. So that sums over all sidecars
// are correct, each series has one owner. A partition belongs to its leader's sidecar, and a topic to the owner of its
// partition 0. Brokers and leaderless partitions belong to the sidecar of the unfenced broker with the lowest ID.
type topicSeries struct {
	known      bool // false if the series are disabled, or the metadata is not current
	ownsRest   bool // this sidecar owns the brokers and the leaderless partitions
	brokers    []*image.Broker
	listener   string
	topics     []topicRow // sorted by name
	partitions []partitionRow
	omitted    int64
	ageMs      int64 // of the oldest end offset
}

type topicRow struct {
	name       string
	partitions int64 // absent if another sidecar owns the topic
	owned      int   // number of partitions that this sidecar owns
	from, to   int   // range in topicSeries.partitions
}

type partitionRow struct {
	number, replicas, inSync int32
	leader                   kafka.NodeID
	preferred                bool
	start, end               int64
}

// TopicPartitions returns the partitions that a scrape would now pass to KafkaExporter.Offsets. It returns nil if the metadata
// is not current.
func (o *LagSeries) TopicPartitions(v *pipeline.View, now time.Time) map[kafka.NodeID][]lag.Partition {
	return new(topicSeries).list(o, v, v.Freshness(now))
}

// collect replaces the contents of s.
func (s *topicSeries) collect(o *LagSeries, v *pipeline.View, fresh pipeline.Freshness) {
	if byLeader := s.list(o, v, fresh); s.known {
		s.takeOffsets(o.KafkaExporter.Offsets(byLeader))
	}
}

// list replaces the contents of s with what the metadata says, and returns the partitions by leader.
func (s *topicSeries) list(o *LagSeries, v *pipeline.View, fresh pipeline.Freshness) map[kafka.NodeID][]lag.Partition {
	*s = topicSeries{topics: s.topics[:0], partitions: s.partitions[:0]}
	// With outdated metadata, another sidecar may have become the owner of any series.
	if s.known = o.KafkaExporter != nil && fresh.Metadata() == pipeline.Current; !s.known {
		return nil
	}
	for b := range v.Image.Cluster().Brokers() {
		if !b.Fenced {
			s.brokers = append(s.brokers, b)
		}
	}
	s.ownsRest = v.Scope == pipeline.All || len(s.brokers) > 0 && s.brokers[0].ID == v.NodeID
	s.listener = listenerOf(s.brokers, o.KafkaExporter.Bootstrap)
	s.selectTopics(v, o.MaxPartitions)
	byLeader, p := make(map[kafka.NodeID][]lag.Partition), new(image.Partition)
	for i := range s.topics {
		t := &s.topics[i]
		topic, _ := v.Image.Topics().ByName(t.name)
		t.from = len(s.partitions)
		for number := range int32(topic.NumPartitions()) {
			if !topic.Partition(number, p) || !s.owns(v, p) {
				continue
			}
			if number == 0 {
				t.partitions = int64(topic.NumPartitions())
			}
			s.partitions = append(s.partitions, partitionRow{
				number: number, replicas: int32(len(p.Replicas)), inSync: int32(len(p.Isr)), leader: p.Leader,
				preferred: len(p.Replicas) > 0 && p.Replicas[0] == p.Leader, start: absent, end: absent,
			})
			if p.Leader != kafka.NoNode {
				byLeader[p.Leader] = append(byLeader[p.Leader], lag.Partition{Topic: t.name, Number: number})
			}
		}
		t.to = len(s.partitions)
	}
	return byLeader
}

func (s *topicSeries) owns(v *pipeline.View, p *image.Partition) bool {
	if p.Leader == kafka.NoNode {
		return s.ownsRest
	}
	return v.Scope == pipeline.All || p.Leader == v.NodeID
}

// selectTopics lists the topics in which this sidecar owns partitions. It takes them in name order, and omits each
// topic whose partitions would exceed the limit.
func (s *topicSeries) selectTopics(v *pipeline.View, limit int) {
	p := new(image.Partition) // Topic.Partitions would allocate for each topic
	for topic := range v.Image.Topics().All() {
		owned := 0
		for number := range int32(topic.NumPartitions()) {
			if topic.Partition(number, p) && s.owns(v, p) {
				owned++
			}
		}
		if owned > 0 {
			s.topics = append(s.topics, topicRow{name: topic.Name(), partitions: absent, owned: owned})
		}
	}
	sorting.Func(s.topics, func(a, b topicRow) int { return cmp.Compare(a.name, b.name) })
	kept := s.topics[:0]
	for _, t := range s.topics {
		if t.owned > limit {
			s.omitted += int64(t.owned)
		} else {
			limit -= t.owned
			kept = append(kept, t)
		}
	}
	s.topics = kept
}

func (s *topicSeries) takeOffsets(offsets map[lag.Partition]lag.End) {
	for _, t := range s.topics {
		for i := t.from; i < t.to; i++ {
			p := &s.partitions[i]
			if o, ok := offsets[lag.Partition{Topic: t.name, Number: p.number}]; ok && p.leader != kafka.NoNode {
				p.start, p.end, s.ageMs = o.Start, o.End, max(s.ageMs, o.Age)
			}
		}
	}
}

// listenerOf returns the name of a listener that has the port of a bootstrap address, or "" if there is none.
func listenerOf(brokers []*image.Broker, bootstrap []string) string {
	for _, b := range brokers {
		for _, e := range b.EndPoints {
			port := ":" + strconv.Itoa(int(e.Port))
			if slices.ContainsFunc(bootstrap, func(address string) bool { return strings.HasSuffix(address, port) }) {
				return e.Name
			}
		}
	}
	return ""
}

func (s *topicSeries) write(w *seriesWriter) {
	if !s.known {
		return
	}
	w.begin(omittedPartitions)
	w.sample(s.omitted)
	w.begin(offsetsAge)
	w.sample(s.ageMs / 1000)
	if s.ownsRest {
		s.writeBrokers(w)
	}
	var topic []byte
	w.begin(exporterPartitions)
	for _, t := range s.topics {
		topic = appendLabel(topic[:0], "topic", t.name)
		w.sample(t.partitions, topic)
	}
	var scratch [32]byte
	for _, g := range partitionGauges {
		w.begin(g.gauge)
		for _, t := range s.topics {
			topic = appendLabel(topic[:0], "topic", t.name)
			for i := t.from; i < t.to; i++ {
				p := &s.partitions[i]
				w.sample(g.value(p), appendNumberLabel(scratch[:0], "partition", p.number), topic)
			}
		}
	}
}

func (s *topicSeries) writeBrokers(w *seriesWriter) {
	w.begin(exporterBrokers)
	w.sample(int64(len(s.brokers)))
	w.begin(exporterBrokerInfo)
	for _, b := range s.brokers {
		address := ""
		for i, e := range b.EndPoints {
			if i == 0 || e.Name == s.listener {
				address = net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port)))
			}
		}
		w.sample(1, appendLabel(nil, "address", address), appendNumberLabel(nil, "id", int32(b.ID)))
	}
}

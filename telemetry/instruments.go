package telemetry

import (
	"context"
	"errors"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kraftside/kraftside/internal/platform/fault"
)

// instrument describes a metric. name is its OpenTelemetry name. The Prometheus name replaces dots with underscores and
// appends the unit ("seconds" for "s", "bytes" for "By", and nothing for a unit in braces), followed by "total" for a
// counter.
type instrument struct {
	name, unit  string
	counter     bool
	description string
}

// observed lists the metrics that are read at scrape time. The metrics in the lists named counted and timed are instead
// updated as events happen. go test ./telemetry -rewrite generates the table in docs/metrics.md.
var observed = []instrument{
	{"kraftside.build.info", "", false, "Always 1. The labels give the kraftside and Go versions."},
	{"kraftside.cluster.info", "", false, "Always 1. The labels describe the cluster and this instance's role in it."},
	{"kraftside.ready", "", false, "1 if /readyz returns 200, otherwise 0."},
	{"kraftside.panics", "", true, "Panics that the instance recovered from, by component."},
	{"kraftside.quarantined", "", false, "Partitions, groups or tasks that are quarantined after repeated panics, by component."},
	{"kraftside.worker.down", "", false, "1 while the worker is not running, by cause: memory, crash, signal or container. Absent while it runs."},
	{"kraftside.worker.restarts", "", true, "Unexpected stops of the worker since the container started."},
	{"kraftside.worker.memory_needed", "By", false, "Lower bound on the memory limit that the instance needs. Absent unless the worker is down for lack of memory."},
	{"kraftside.brokers", "", false, "Registered brokers, including fenced brokers."},

	{"kraftside.brokers.down", "", false, "Registered brokers that are fenced or shut down."},
	{"kraftside.brokers.restart_blocked", "", false, "Running brokers that cannot be stopped now without taking a partition offline or below min.insync.replicas, or costing the controller quorum its majority."},
	{"kraftside.partitions.unhealthy", "", false, "Unhealthy partitions in the cluster, by problem: leader (leaderless), min_isr (below min.insync.replicas), replica (under-replicated), directory (replica in a failed log directory), reassignment (target broker is down)."},
	{"kraftside.cluster.finding", "", false, "1 for each finding about a broker or the cluster that no other finding explains. broker is empty for the cluster."},
	{"kraftside.topic.finding", "", false, "1 for each finding about a topic's traffic that no other finding explains."},
	{"kraftside.risks", "", false, "Topics, groups or brokers with each kind of risk. A sidecar counts only its own groups, and has only its own broker's settings."},
	{"kraftside.disk.size", "By", false, "Size of a log directory's file system. A sidecar reports only its own broker."},
	{"kraftside.disk.available", "By", false, "Free space on a log directory's file system."},
	{"kraftside.disk.inodes.used_ratio", "", false, "Share of the inodes in use on a log directory's file system; absent if not known."},
	{"kraftside.disk.until_full", "s", false, "Forecast time until a log directory's file system is full; absent unless diskFilling has a forecast."},
	{"kraftside.broker.response_time", "s", false, "Response time at the broker's advertised address."},
	{"kraftside.broker.local_response_time", "s", false, "Response time on the loopback interface; absent unless the broker is slow."},
	{"kraftside.broker.replication_delay", "s", false, "Time until the broker's high watermarks reach its log end offsets; absent without writes."},
	{"kraftside.broker.follower_lag", "s", false, "Time for which a leader waits for the broker; 0 below 0.5 s."},
	{"kraftside.broker.written_byte_rate", "", false, "Bytes per second written to the local broker's busiest topics."},
	{"kraftside.broker.written_batch_rate", "", false, "Batches per second in those topics."},
	{"kraftside.broker.batch_size", "By", false, "Largest mean batch size in those topics."},
	{"kraftside.broker.new_producer_rate", "", false, "New producer IDs per second in those topics."},
	{"kraftside.broker.batch_age", "s", false, "Highest age of a batch when it was appended to those topics."},
	{"kraftside.broker.disk.latency", "s", false, "Mean time per operation on the local broker's slowest log volume."},
	{"kraftside.broker.disk.busy_ratio", "", false, "Share of the time in which the local broker's busiest log volume was in use."},
	{"kraftside.broker.cpu.throttled_ratio", "", false, "Share of the CPU periods in which the local broker ran out of quota."},
	{"kraftside.broker.connections", "", false, "Connections to the local broker's listeners."},
	{"kraftside.broker.connections.limit", "", false, "The local broker's max.connections; absent if it is not set or not known."},
	{"kraftside.broker.inbound_packet_rate", "", false, "TCP segments with data that the local broker's listeners receive per second."},
	{"kraftside.broker.open_files", "", false, "File descriptors of the local broker; absent unless its process is visible."},
	{"kraftside.broker.open_files.limit", "", false, "Limit on the local broker's file descriptors."},
	{"kraftside.topic.replication_delay", "s", false, "The broker's replication delay in each of its slowest topics."},
	{"kraftside.topic.written_byte_rate", "", false, "Bytes per second written to each of the local broker's busiest topics."},
	{"kraftside.topic.written_batch_rate", "", false, "Batches per second in each of the local broker's busiest topics."},
	{"kraftside.topic.batch_size", "By", false, "Mean batch size in each of the local broker's busiest topics."},
	{"kraftside.topic.new_producer_rate", "", false, "New producer IDs per second in each of the local broker's busiest topics."},
	{"kraftside.topic.batch_age", "s", false, "Age of a batch when it was appended to each of the local broker's busiest topics."},
	{"kraftside.metadata.silent", "s", false, "Time since the metadata source last responded; 0 while it is responding."},

	{"kraftside.metadata.offset", "", false, "Offset of the last metadata record in the image; absent until a record has been read."},
	{"kraftside.metadata.high_watermark", "", false, "High watermark of the metadata log (exclusive); absent until it is known."},
	{"kraftside.metadata.lag.offsets", "", false, "Committed metadata offsets that this instance has not read yet; absent while that is not known."},
	{"kraftside.metadata.lag", "s", false, "Age of the last metadata record read, or 0 if this instance is caught up; absent while that is not known."},
	{"kraftside.metadata.broker_lag.offsets", "", false, "Metadata offsets by which the local broker is behind this sidecar; negative if it is ahead, absent if not known."},
	{"kraftside.metadata.problem", "", false, "1 if a problem of this kind prevents reading the metadata log, otherwise 0. kind=refused means that replay stopped at a rejected record."},

	{"kraftside.groups", "", false, "Groups that this instance serves."},
	{"kraftside.group.verdicts", "", false, "Groups that this instance serves, by the verdict on their stored hash."},
	{"kraftside.group.anomalies", "", false, "Records in __consumer_offsets that Kafka's coordinator would skip or reject, among those that this instance has read."},

	{"kraftside.offsets.partitions", "", false, "Partitions of __consumer_offsets that this instance reads, by whether it also serves their groups."},
	{"kraftside.offsets.partitions.loading", "", false, "Partitions of __consumer_offsets that are still loading."},
	{"kraftside.offsets.partitions.problem", "", false, "Partitions of __consumer_offsets that cannot be read, by problem kind."},
	{"kraftside.offsets.lag.offsets", "", false, "Offsets by which this instance is behind the high watermark, summed over the __consumer_offsets partitions that it reads."},
	{"kraftside.offsets.unreadable.batches", "", false, "Batches of __consumer_offsets that were skipped, in whole or in part, since this instance started reading their partition."},

	{"kraftside.records", "", true, "Records replayed, by log."},
	{"kraftside.metadata.records.skipped", "", true, "Metadata records skipped because of metadata.unknown or because their type is specific to Confluent Server."},
	{"kraftside.metadata.skipped_types", "", false, "Unknown record types that are missing from the current image because metadata.unknown is skip-unknown-types."},
	{"kraftside.metadata.unknown_tags", "", true, "Tagged fields of metadata records that this version does not know."},

	{"kraftside.topic_hash.cached", "", false, "Topics with a cached hash. Only topics that a group subscribes to are cached."},
	{"kraftside.topic_hash.hits", "", true, "Topic hashes found in the cache."},
	{"kraftside.topic_hash.evictions", "", true, "Topic hashes evicted because the topic's metadata changed."},
	{"kraftside.topic_hash.recomputations", "", true, "Topic hashes computed."},

	{"kraftside.rebalances.open", "", false, "Rebalances in progress in this instance's groups."},
	{"kraftside.rebalances.oldest", "s", false, "Age of the oldest rebalance in progress; 0 if there is none."},
	{"kraftside.rebalance.open", "s", false, "Age of a rebalance that has been in progress for longer than telemetry.slow-after, by group. Limited to the 50 oldest."},
	{"kraftside.group.bumps", "", false, "Rebalances in the last 15 minutes, by group. Limited to the top 50 groups with at least 5 rebalances."},
	{"kraftside.group.takeovers", "", false, "Number of times that a static member was replaced by another consumer, with at most 5 minutes between replacements. Limited to the top 50 groups with at least 3 replacements."},
	{"kraftside.otlp.pending", "", false, "Rebalances waiting to be exported, capped at 64. Absent if export is disabled."},
	{"kraftside.otlp.oldest", "s", false, "Time since the first attempt to export the oldest waiting rebalance; 0 if there is none. Absent if export is disabled."},

	{"kraftside.lag.messages", "", false, "Total consumer lag of this instance's groups, in messages."},
	{"kraftside.lag.max", "s", false, "Age of the oldest message that this instance's groups have not committed; 0 if there is none."},
	{"kraftside.lag.end_offsets.age", "s", false, "Age of the oldest log end offset from which consumer lag is computed."},
	{"kraftside.lag.commits.age", "s", false, "Time since the most overdue coordinator's committed offsets were read; 0 while __consumer_offsets is read without delay."},
	{"kraftside.lag.groups", "", false, "Groups with committed offsets that this instance serves, by the lag state of their worst partition."},
	{"kraftside.lag.incomplete.groups", "", false, "Groups whose lag is not known for at least one partition."},
	{"kraftside.group.finding", "", false, "1 for each finding of a group. It covers up to 50 groups with a warning or a critical finding. It also covers the groups in the other per-group metrics, such as kraftside_group_bumps, so that an alerting rule can join them. As old as kraftside_findings."},
	{"kraftside.findings", "", false, "Groups with a finding. Absent for combinations that no group has. Up to a minute old on an instance with more than 2,000 groups that do not keep up."},
	{"kraftside.group.lag", "s", false, "Age of the oldest message that a group has not committed. Reported for lag.metrics.groups, and for the lag.metrics.worst groups that are furthest behind and not keeping up."},
	{"kraftside.group.lag.messages", "", false, "Consumer lag in messages, for the same groups as kraftside_group_lag_seconds."},
	{"kraftside.group.until_caught_up", "s", false, "Estimated time until a group catches up at recent rates, for the same groups as kraftside_group_lag_seconds; absent unless it is catching up."},
	{"kraftside.group.topic.lag", "s", false, "Age of a group's oldest uncommitted message in a topic. Reported only for topics that match lag.metrics.topics."},
	{"kraftside.group.topic.lag.messages", "", false, "Consumer lag of a group in a topic, in messages. Reported only for topics that match lag.metrics.topics."},
	{"kraftside.group.until_loss", "s", false, "Estimated time until retention may delete messages that a group has not committed. Limited to the 50 soonest within 24 hours."},
	{"kraftside.group.lost.messages", "", false, "Messages that were deleted before a group committed them, reported until 24 hours after the group resumes. Omits dormant groups. Limited to the top 50 groups."},

	{"kraftside.admin.connections", "", false, "Client connections to the Admin API endpoint. Absent if the endpoint is disabled."},

	{"kraftside.store", "By", false, "Size of the store's files at the last commit."},
	{"kraftside.store.persisting", "", false, "1 while the store is persisting data, 0 while writes are failing."},
}

var counted = []instrument{
	{"kraftside.kafka.requests", "", true, "Requests to Kafka, by server kind, API and connection error."},
	{"kraftside.kafka.connects", "", true, "Connection attempts to Kafka, including authentication."},
	{"kraftside.rebalances", "", true, "Explained rebalances, by primary cause."},
	{"kraftside.otlp.requests", "", true, "Requests to OTLP receivers, by result."},
	{"kraftside.admin.requests", "", true, "Requests to the Admin API endpoint, by API and result."},
	{"kraftside.notifications", "", true, "Notification messages, by output and result: sent, failed (will be retried), dropped (rejected, or undeliverable for an hour), suppressed (delayed by a limit)."},
}

var timed = []instrument{
	{"kraftside.rebalance.duration", "s", false, "Time from a group's epoch bump until its last member reached the new epoch."},
}

// durationBounds holds the bucket boundaries of the duration histograms, in seconds. They span the intervals that a
// rebalance may wait for: a heartbeat, a session timeout, or a rebalance timeout.
var durationBounds = []float64{0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 120, 300, 600, 1800}

// observer records a value of one observable instrument.
type observer func(o metric.Observer, value float64, labels ...attribute.KeyValue)

// register creates the instruments.
func (m *Meter) register(meter metric.Meter) (err error) {
	var all []metric.Observable
	for _, i := range observed {
		observable, observe, failed := i.observable(meter)
		err = errors.Join(err, failed)
		all = append(all, observable)
		m.gauges[i.name] = observe
	}
	var failed error
	for i, to := range []*metric.Int64Counter{&m.requests, &m.connects, &m.rebalances, &m.exports, &m.adminRequests, &m.notifications} {
		*to, failed = meter.Int64Counter(counted[i].name, metric.WithUnit(counted[i].unit), metric.WithDescription(counted[i].description))
		err = errors.Join(err, failed)
	}
	m.durations, failed = meter.Float64Histogram(timed[0].name, metric.WithUnit(timed[0].unit), metric.WithDescription(timed[0].description),
		metric.WithExplicitBucketBoundaries(durationBounds...))
	if err = errors.Join(err, failed); err != nil {
		return err
	}
	_, err = meter.RegisterCallback(func(_ context.Context, o metric.Observer) error {
		r := &reading{meter: m, to: o}
		// After a panic the scrape has the samples up to that point, and the counter that reports the panic.
		_ = m.o.Guard.Run(fault.Subject{Component: fault.Request, Name: "a metrics scrape"}, func() { m.observe(r) })
		r.panics()
		return nil
	}, all...)
	return err
}

func (i *instrument) observable(meter metric.Meter) (metric.Observable, observer, error) {
	unit, description := metric.WithUnit(i.unit), metric.WithDescription(i.description)
	if i.counter {
		c, err := meter.Float64ObservableCounter(i.name, unit, description)
		return c, observerOf(c), err
	}
	g, err := meter.Float64ObservableGauge(i.name, unit, description)
	return g, observerOf(g), err
}

func observerOf(to metric.Float64Observable) observer {
	return func(o metric.Observer, value float64, labels ...attribute.KeyValue) {
		o.ObserveFloat64(to, value, metric.WithAttributes(labels...))
	}
}

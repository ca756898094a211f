package telemetry

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// fillingMeter returns the meter of broker 1's sidecar. The disks of brokers 1 and 2 are filling.
func fillingMeter(t *testing.T, cluster string) *Meter {
	registry := readings.NewRegistry(1)
	c := webtest.New(t, pipeline.Options{Scope: pipeline.Local, NodeID: 1, Readings: registry})
	c.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`, `RegisterBrokerRecord {"brokerId":2,"brokerEpoch":1,"fenced":false}`)
	now := c.Now().UnixMilli()
	disks := &readings.Disks{At: now, Dirs: []readings.Disk{{
		Dir: "/data", Total: 1000, Available: 100, Inodes: 400, FreeInodes: 300, Filling: &readings.Filling{IsUrgent: true, FullAt: now + 90_000},
	}}}
	host := signals.Reading{At: now, Values: []signals.Value{
		{Kind: signals.DiskLatency, Value: 0.002}, {Kind: signals.DiskUtilization, Value: 0.5}, {Kind: signals.CPUThrottling, Value: 0.125},
		{Kind: signals.Connections, Value: 40, Limit: 500}, {Kind: signals.InboundPackets, Value: 900},
		{Kind: signals.OpenFiles, Value: 300, Limit: 1024},
	}}
	probed := signals.Reading{Origin: signals.Protocol, At: now, Values: []signals.Value{
		{Kind: signals.ResponseTime, Value: 0.004}, {Kind: signals.LocalResponseTime, Value: 0.001}, {Kind: signals.ReplicationDelay, Value: 0.03},
	}}
	batches := signals.Reading{Origin: signals.Batches, At: now, Values: []signals.Value{
		{Kind: signals.WrittenBytes, Value: 8000}, {Kind: signals.WrittenBatches, Value: 20}, {Kind: signals.BatchSize, Value: 400},
		{Kind: signals.NewProducers, Value: 0.5}, {Kind: signals.BatchAge, Value: 0.25},
	}}
	for _, reading := range []*signals.Reading{&probed, &batches} {
		for _, value := range reading.Values {
			value.Topic = "orders"
			reading.Values = append(reading.Values, value)
		}
	}
	all := []signals.Reading{host, probed, batches}
	registry.Learn([]readings.Report{{Observer: 2, Nodes: []readings.Node{{ID: 2, Disks: disks, Signals: all}}}}, now)
	registry.Update(1, func(n *readings.Node) { n.Disks = disks })
	for _, reading := range all {
		registry.Publish(1, reading)
	}
	m, _ := newMeter(t, func(o *Options) { o.ClusterName, o.View, o.Now = cluster, c.View, c.Now })
	return m
}

func TestBrokerSamples(t *testing.T) {
	text, _ := scrape(t, fillingMeter(t, ""), "")
	require.Equal(t, []string{
		`kraftside_broker_batch_age_seconds{broker="1"} 0.25`,
		`kraftside_broker_batch_size_bytes{broker="1"} 400`,
		`kraftside_broker_connections{broker="1"} 40`,
		`kraftside_broker_connections_limit{broker="1"} 500`,
		`kraftside_broker_cpu_throttled_ratio{broker="1"} 0.125`,
		`kraftside_broker_disk_busy_ratio{broker="1"} 0.5`,
		`kraftside_broker_disk_latency_seconds{broker="1"} 0.002`,
		`kraftside_broker_follower_lag_seconds{broker="1"} 0`,
		`kraftside_broker_inbound_packet_rate{broker="1"} 900`,
		`kraftside_broker_local_response_time_seconds{broker="1"} 0.001`,
		`kraftside_broker_new_producer_rate{broker="1"} 0.5`,
		`kraftside_broker_open_files{broker="1"} 300`,
		`kraftside_broker_open_files_limit{broker="1"} 1024`,
		`kraftside_broker_replication_delay_seconds{broker="1"} 0.03`,
		`kraftside_broker_response_time_seconds{broker="1"} 0.004`,
		`kraftside_broker_written_batch_rate{broker="1"} 20`,
		`kraftside_broker_written_byte_rate{broker="1"} 8000`,
		`kraftside_cluster_finding{broker="1",kind="diskFilling",severity="critical"} 1`,
		`kraftside_cluster_finding{broker="2",kind="diskFilling",severity="critical"} 1`,
		`kraftside_disk_available_bytes{broker="1",dir="/data"} 100`,
		`kraftside_disk_inodes_used_ratio{broker="1",dir="/data"} 0.25`,
		`kraftside_disk_size_bytes{broker="1",dir="/data"} 1000`,
		`kraftside_disk_until_full_seconds{broker="1",dir="/data"} 90`,
	}, regexp.MustCompile(`(?m)^kraftside_(broker_|disk|cluster_finding).*`).FindAllString(text, -1))
	require.Equal(t, []string{
		`kraftside_topic_batch_age_seconds{broker="1",topic="orders"} 0.25`,
		`kraftside_topic_batch_size_bytes{broker="1",topic="orders"} 400`,
		`kraftside_topic_new_producer_rate{broker="1",topic="orders"} 0.5`,
		`kraftside_topic_replication_delay_seconds{broker="1",topic="orders"} 0.03`,
		`kraftside_topic_written_batch_rate{broker="1",topic="orders"} 20`,
		`kraftside_topic_written_byte_rate{broker="1",topic="orders"} 8000`,
	}, regexp.MustCompile(`(?m)^kraftside_topic_.*topic="orders".*`).FindAllString(text, -1))
}

// silentMeter returns the meter of a process in whose cluster the topic orders has exceeded its max-silence.
func silentMeter(t *testing.T, cluster string) *Meter {
	registry, objective := traffic.NewRegistry(), time.Minute
	c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode, Traffic: registry})
	c.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`, `TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`)
	for range 3 {
		c.Wait(objective)
		topics, now := c.View().Image.Topics(), c.Now().UnixMilli()
		orders, _ := topics.ByName("orders")
		registry.Add(topics, 1, &traffic.Watermarks{Topics: []traffic.TopicWatermarks{{ID: orders.ID(), Ends: []int64{0, 7}}}}, now)
		registry.EndRound(traffic.Round{
			Topics: topics, Now: now, Interval: objective.Milliseconds(),
			IsBlocked: func(image.Topic) bool { return false }, MaxSilence: func(string) int64 { return objective.Milliseconds() },
		})
	}
	rules := grouprules.NewForAll(nil, []grouprules.Rule{{Match: regexp.MustCompile("orders"), MaxSilence: &objective}}, nil)
	m, _ := newMeter(t, func(o *Options) {
		o.ClusterName, o.View, o.Now, o.GroupRules = cluster, c.View, c.Now, func() *grouprules.List { return rules }
	})
	return m
}

func TestTopicSamples(t *testing.T) {
	text, _ := scrape(t, silentMeter(t, ""), "")
	require.Equal(t, []string{`kraftside_topic_finding{kind="topicSilent",severity="critical",topic="orders"} 1`},
		regexp.MustCompile(`(?m)^kraftside_(topic|cluster)_finding.*`).FindAllString(text, -1))
}

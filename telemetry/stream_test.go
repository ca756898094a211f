package telemetry

import (
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/lagtest"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

func nativeSeries(limit int) LagSeries { return LagSeries{Partitions: true, MaxPartitions: limit} }

// exporterSeries selects kafka_exporter's metrics. Every log spans offsets 7 to 100, but partition 1 has no known start.
func exporterSeries(limit int) LagSeries {
	return LagSeries{Partitions: true, MaxPartitions: limit, KafkaExporter: &KafkaExporter{
		Bootstrap: []string{"localhost:9093"},
		Offsets: func(byLeader map[kafka.NodeID][]lag.Partition) map[lag.Partition]lag.End {
			all := make(map[lag.Partition]lag.End)
			for _, partitions := range byLeader {
				for _, p := range partitions {
					all[p] = lag.End{Start: map[bool]int64{true: -1, false: 7}[p.Number == 1], End: 100}
				}
			}
			return all
		},
	}}
}

var streamedLine = regexp.MustCompile(`(?m)^(kafka_|kraftside_(group|topic)_partition|kraftside_group_info|kraftside_topic_offsets).*\n`)

// streamed returns the streamed samples, after checking that Prometheus can parse them and that none is a duplicate.
func streamed(t *testing.T, m *Meter) []string {
	families(t, m)
	text, _ := scrape(t, m, "")
	lines, seen := streamedLine.FindAllString(text, -1), make(map[string]bool)
	for i, line := range lines {
		series := line[:strings.LastIndexByte(line, ' ')]
		require.False(t, seen[series], "duplicate series %s", series)
		seen[series], lines[i] = true, strings.TrimSpace(line)
	}
	return lines
}

// threeBrokers returns a sidecar of a cluster in which broker 1 is down, orders-2 is leaderless, and each group has
// committed offset 40 in the first partitions of orders. Each of the two running brokers coordinates some groups.
func threeBrokers(t testing.TB, node kafka.NodeID, partitionsByGroup map[string]int) (*webtest.Cluster, *lag.Tracker) {
	scope := pipeline.Local
	if node == kafka.NoNode {
		scope = pipeline.All
	}
	c := webtest.New(t, pipeline.Options{Scope: scope, NodeID: node})
	for id := 1; id <= 3; id++ {
		c.Metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"fenced":%t,"endPoints":[`+
			`{"name":"A","host":"a%[1]d","port":9092},{"name":"B","host":"b%[1]d","port":9093}]}`, id, id == 1))
	}
	c.Metadata(
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1,2,3],"isr":[2,3],"leader":2}`,
		`PartitionRecord {"topicId":"$9","partitionId":1,"replicas":[1,2,3],"isr":[2,3],"leader":3}`,
		`TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[3,2],"isr":[3,2],"leader":3}`,
		`PartitionRecord {"topicId":"$1","partitionId":1,"replicas":[1,2],"isr":[2],"leader":2}`,
		`PartitionRecord {"topicId":"$1","partitionId":2,"replicas":[1],"isr":[1],"leader":-1}`,
	)
	c.Groups(0, `1 {"group":"b","topic":"orders","partition":0} null`) // both partitions are caught up
	c.Groups(1, `1 {"group":"a","topic":"orders","partition":0} null`)
	for _, id := range slices.Sorted(maps.Keys(partitionsByGroup)) {
		home, _ := c.View().PartitionOf(id)
		c.Groups(home, commits(id, "orders", partitionsByGroup[id])...)
	}
	return c, track(t, c)
}

func commits(group, topic string, partitions int) (lines []string) {
	for p := range partitions {
		lines = append(lines, fmt.Sprintf(`1 {"group":%q,"topic":%q,"partition":%d} {"offset":40}`, group, topic, p))
	}
	return lines
}

// track returns a tracker that has seen every log end at offset 100.
func track(t testing.TB, c *webtest.Cluster) *lag.Tracker {
	tracker := lag.New(lag.Options{Pipeline: c.Pipeline, Now: c.Now,
		Source: func(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
			a := new(lag.Answer)
			for _, p := range q.Ends {
				a.Ends = append(a.Ends, lag.End{Partition: p, End: 100})
			}
			return a, nil
		}})
	for range 2 {
		tracker.Round(t.Context())
		c.Wait(time.Second)
	}
	return tracker
}

func meterOf(t testing.TB, c *webtest.Cluster, tracker *lag.Tracker, series LagSeries) *Meter {
	m, err := NewMeter(Options{
		ClusterID: func() string { return "" }, View: c.View, Stats: c.Stats, Ready: func() bool { return true },
		Lag: func() *lag.Tracker { return tracker }, LagSeries: series, Now: c.Now,
	})
	require.NoError(t, err)
	return m
}

func threeBrokersMeter(t *testing.T, node kafka.NodeID, series LagSeries, partitionsByGroup map[string]int) *Meter {
	c, tracker := threeBrokers(t, node, partitionsByGroup)
	return meterOf(t, c, tracker, series)
}

func TestPartitionSamples(t *testing.T) {
	meters := map[string]*Meter{
		"kraftside":      lagMeter(t, "prod", nativeSeries(100), (*lagtest.World).Trouble),
		"kafka-exporter": threeBrokersMeter(t, kafka.NoNode, exporterSeries(100), map[string]int{"a": 3, "b": 1}),
	}
	datadriven.RunTest(t, filepath.Join("testdata", "partitions"), func(t *testing.T, d *datadriven.TestData) string {
		return strings.Join(streamed(t, meters[d.Cmd]), "\n")
	})
	require.Empty(t, streamed(t, troubleMeter(t, "")), "the series are not enabled by default")
}

// Together, the sidecars of all brokers export each series exactly once.
func TestEachSeriesHasOneOwner(t *testing.T) {
	groups := map[string]int{"a": 3, "b": 1, "c": 2}
	of := func(node kafka.NodeID) []string {
		return slices.DeleteFunc(streamed(t, threeBrokersMeter(t, node, exporterSeries(100), groups)),
			func(line string) bool { return strings.HasPrefix(line, "kraftside_") })
	}
	require.Empty(t, of(1))
	require.ElementsMatch(t, of(kafka.NoNode), append(of(2), of(3)...))
}

func TestOutdatedMetadataHasNoTopicSeries(t *testing.T) {
	m := threeBrokersMeter(t, 2, exporterSeries(100), nil)
	view := *m.o.View()
	view.Metadata.Problem, view.Metadata.SilentSince = &metadatalog.Problem{Kind: metadatalog.Unreachable}, m.o.Now().Add(-time.Hour)
	m.o.View = func() *pipeline.View { return &view }
	require.Equal(t, []string{"kraftside_group_partitions_omitted 0"}, streamed(t, m))
}

func TestWholeGroupsAndTopicsAreOmitted(t *testing.T) {
	groups := map[string]int{"a": 2, "b": 3, "c": 1, "d": 2}
	all := families(t, threeBrokersMeter(t, kafka.NoNode, exporterSeries(4), groups))
	labels := func(metric string) (values []string) {
		for _, m := range all[metric].Metric {
			values = append(values, m.Label[0].GetValue())
		}
		return values
	}
	require.Equal(t, []string{"a", "a", "c"}, labels("kafka_consumergroup_lag"))
	require.Equal(t, []string{"a", "c"}, labels("kafka_consumergroup_members"))
	require.Equal(t, 5.0, all[omittedPairs.name].Metric[0].Gauge.GetValue())
	require.Equal(t, []string{"__consumer_offsets"}, labels("kafka_topic_partitions"))
	require.Equal(t, 3.0, all[omittedPartitions.name].Metric[0].Gauge.GetValue())
}

func TestUntrustedGroupIDs(t *testing.T) {
	c, _ := threeBrokers(t, kafka.NoNode, nil)
	for _, id := range []string{`"a\"} 1\n# EOF\n"`, `"b\\"`, `"c\u001b"`, `"c\\u001B"`, `"größe"`, `""`} {
		var plain string
		require.NoError(t, json.Unmarshal([]byte(id), &plain))
		home, _ := c.View().PartitionOf(plain)
		c.Groups(home, `1 {"group":`+id+`,"topic":"orders","partition":0} {"offset":9223372036854775807}`,
			`1 {"group":`+id+`,"topic":"orders","partition":1} {"offset":5}`)
	}
	m := meterOf(t, c, track(t, c), exporterSeries(100))
	require.Contains(t, streamed(t, m), "kraftside_group_partitions_omitted 2", "two IDs have the same label")
	var got []string
	for _, sum := range families(t, m)[exporterCommittedSum.name].Metric {
		got = append(got, sum.Label[0].GetValue())
		require.Positive(t, sum.Gauge.GetValue(), "the sum overflowed")
	}
	require.Equal(t, []string{"", `a"} 1\u000A# EOF\u000A`, `b\`, `c\u001B`, "größe"}, got)
	require.Equal(t, "a=\"\uFFFD\",", string(appendLabel(nil, "a", "\xff")))
}

// prometheusAccept is the Accept header of a Prometheus server with native histograms enabled.
const prometheusAccept = "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited;q=0.6," +
	"application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.3,*/*;q=0.2"

func scrapeRequest(target, accept, encoding string) *http.Request {
	r := httptest.NewRequest(http.MethodGet, target, nil)
	r.Header.Set("Accept", accept)
	r.Header.Set("Accept-Encoding", encoding)
	return r
}

func TestStreamFormats(t *testing.T) {
	c, tracker := manyGroups(t, 300) // several flushes
	m := meterOf(t, c, tracker, exporterSeries(10_000))
	plain, _ := scrape(t, m, "")
	h := m.Handler()
	for accept, format := range map[string]string{"": "text/plain", prometheusAccept: "application/openmetrics-text"} {
		for encoding, compressed := range map[string]bool{"": false, "gzip": true, "br, GZIP;q=0.5": true, "gzip;q=0": false} {
			w := httptest.NewRecorder()
			h.ServeHTTP(w, scrapeRequest("/metrics", accept, encoding))
			require.Contains(t, w.Header().Get("Content-Type"), format)
			require.Equal(t, compressed, w.Header().Get("Content-Encoding") == "gzip", encoding)
			body := io.Reader(w.Body)
			if compressed {
				var err error
				body, err = gzip.NewReader(body)
				require.NoError(t, err)
			}
			all, err := io.ReadAll(body)
			require.NoError(t, err)
			text, hasEnd := strings.CutSuffix(string(all), openMetricsEnd)
			require.Equal(t, accept != "", hasEnd)
			require.NotContains(t, text, openMetricsEnd)
			require.Equal(t, streamedLine.FindAllString(plain, -1), streamedLine.FindAllString(text, -1))
			// expfmt cannot parse OpenMetrics, where this counter has the name of a gauge.
			text = regexp.MustCompile(`(?m)^.*go_memstats_alloc_bytes.*\n`).ReplaceAllString(text, "")
			parser := expfmt.NewTextParser(model.LegacyValidation)
			parsed, err := parser.TextToMetricFamilies(strings.NewReader(text))
			require.NoError(t, err)
			require.Len(t, parsed[exporterLag.name].Metric, 1800)
			require.Contains(t, parsed, "kraftside_ready")
		}
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, scrapeRequest("/metrics?name[]=kafka_brokers", prometheusAccept, ""))
	require.Equal(t, "# HELP kafka_brokers Unfenced brokers.\n# TYPE kafka_brokers gauge\nkafka_brokers 1\n# EOF\n", w.Body.String())
}

// client is a ResponseWriter that discards the response. It calls onWrite, if set, for each write.
type client struct {
	httptest.ResponseRecorder
	onWrite func() error
}

func (c *client) Write(p []byte) (int, error) {
	if c.onWrite != nil {
		return len(p), c.onWrite()
	}
	return len(p), nil
}

// Clients that stop reading block neither the tracker nor the pipeline, and their number is limited.
func TestSlowScrapers(t *testing.T) {
	c, tracker := manyGroups(t, 300)
	h := meterOf(t, c, tracker, exporterSeries(10_000)).Handler()
	var scrapes sync.WaitGroup
	blocked, disconnect := make(chan struct{}), make(chan struct{})
	for range maxScrapes {
		scrapes.Go(func() {
			h.ServeHTTP(&client{onWrite: func() error {
				blocked <- struct{}{} // a write after the error would block forever
				<-disconnect
				return io.ErrClosedPipe
			}}, scrapeRequest("/metrics", "", ""))
		})
		<-blocked
	}
	c.Groups(0, commits("late", "t0", 1)...)
	tracker.Round(t.Context())
	status := func() int {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, scrapeRequest("/metrics", "", ""))
		return w.Code
	}
	require.Equal(t, http.StatusServiceUnavailable, status())
	close(disconnect)
	scrapes.Wait()
	require.Equal(t, http.StatusOK, status())
}

// manyGroups returns a broker with 50 topics of 6 partitions, and groups that each consume one topic.
func manyGroups(t testing.TB, groups int) (*webtest.Cluster, *lag.Tracker) {
	c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	const partition = `PartitionRecord {"topicId":"$%d","partitionId":%d,"replicas":[1],"isr":[1],"leader":1}`
	c.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$99"}`, fmt.Sprintf(partition, 99, 0))
	for n := range 50 {
		lines := []string{fmt.Sprintf(`TopicRecord {"name":"t%d","topicId":"$%d"}`, n, n+1)}
		for p := range 6 {
			lines = append(lines, fmt.Sprintf(partition, n+1, p))
		}
		c.Metadata(lines...)
	}
	var lines []string
	for n := range groups {
		lines = append(lines, commits(fmt.Sprint("group-", n), fmt.Sprint("t", n%50), 6)...)
	}
	c.Groups(0, lines...)
	return c, track(t, c)
}

func TestNoAllocationsPerSeries(t *testing.T) {
	for _, series := range []LagSeries{nativeSeries(100_000), exporterSeries(100_000)} {
		c, tracker := manyGroups(t, 1000)
		o, v, b := &meterOf(t, c, tracker, series).o, c.View(), new(scrapeBuffers)
		allocations := testing.AllocsPerRun(3, func() {
			b.groups.collect(o, v, nil)
			b.topics.collect(&o.LagSeries, v, nil)
			b.out.reset(io.Discard, "prod", nil)
			b.groups.write(&b.out)
			b.topics.write(&b.out)
		})
		require.Len(t, b.groups.pairs, 6000)
		require.Less(t, allocations, 100.0)
	}
}

// Every group is behind. Listing a finding's partitions allocates, but its text would take four times as much.
func TestScrapeBuildsNoText(t *testing.T) {
	c, tracker := manyGroups(t, 1000)
	h := meterOf(t, c, tracker, LagSeries{}).Handler()
	allocations := testing.AllocsPerRun(3, func() { h.ServeHTTP(new(client), scrapeRequest("/metrics", "", "")) })
	require.Less(t, allocations, 22_000.0)
}

func TestRegistryIsCompressed(t *testing.T) {
	c, tracker := manyGroups(t, 1)
	h := meterOf(t, c, tracker, LagSeries{}).Handler()
	const protobuf = "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited"
	for accept, format := range map[string]string{"": "text/plain", protobuf: "protobuf"} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, scrapeRequest("/metrics", accept, "gzip"))
		require.Contains(t, w.Header().Get("Content-Type"), format)
		require.Equal(t, "gzip", w.Header().Get("Content-Encoding"))
		body, err := gzip.NewReader(w.Body)
		require.NoError(t, err)
		all, err := io.ReadAll(body)
		require.NoError(t, err)
		require.Contains(t, string(all), "kraftside_ready")
	}
}

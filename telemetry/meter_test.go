package telemetry

import (
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/platform/supervisor"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// newMeter returns the meter of a sidecar in which every metric except the lag metrics has a sample.
func newMeter(t *testing.T, change func(*Options)) (*Meter, *webtest.Cluster) {
	c := webtest.New(t, pipeline.Options{Scope: pipeline.Local, NodeID: 1})
	c.Metadata(
		`FeatureLevelRecord {"name":"metadata.version","featureLevel":33}`,
		`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"rack":"rack-1"}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1,"leaderEpoch":0}`,
		`PartitionRecord {"topicId":"$9","partitionId":1,"replicas":[1,2],"isr":[1,2],"leader":2,"leaderEpoch":0}`,
		`TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1,"leaderEpoch":0}`,
	)
	c.Groups(0,
		`5 {"groupId":"secret-a","memberId":"m"} {"subscribedTopicNames":["orders"]}`,
		`3 {"groupId":"secret-a"} {"epoch":1,"metadataHash":"$hash orders"}`,
		`11 {"groupId":"secret-a"} null`,
	)
	c.Load(1, 0, 5, `3 {"groupId":"secret-b"} {"epoch":1}`)
	for epoch := range 6 {
		c.Groups(0, fmt.Sprintf(`3 {"groupId":"often"} {"epoch":%d}`, epoch+1))
	}
	for n := range 4 {
		c.Groups(0, fmt.Sprintf(`2 {"group":"hd"} {"protocolType":"consumer","generation":1,"members":[{"memberId":"m%d","groupInstanceId":"i"}]}`, n))
	}
	c.Wait(time.Minute)
	o := Options{
		Version:       "1.2.3",
		ClusterID:     func() string { return "aaaaaaaaaaaaaaaaaaaaaa" },
		View:          c.View,
		Stats:         c.Stats,
		BrokerApplied: func() (kafka.Offset, bool) { return 4, true },
		Ready:         func() bool { return false },
		Store:         func() store.Status { return store.Status{Persisting: true, Bytes: 4096} },
		SlowAfter:     time.Minute,

		AdminConnections: func() int { return 3 },
		Exporter:         func() *Exporter { return new(Exporter) },
		Now:              c.Now,
	}
	if change != nil {
		change(&o)
	}
	m, err := NewMeter(o)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, m.Shutdown(t.Context())) })
	return m, c
}

// scrape returns the metrics as text.
func scrape(t *testing.T, m *Meter, accept string) (body string, header http.Header) {
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/metrics", nil)
	r.Header.Set("Accept", accept)
	m.Handler().ServeHTTP(w, r)
	require.Equal(t, http.StatusOK, w.Code, w.Body)
	all, err := io.ReadAll(w.Body)
	require.NoError(t, err)
	return string(all), w.Header()
}

// families returns the metrics as a monitoring system would parse them.
func families(t *testing.T, m *Meter) map[string]*dto.MetricFamily {
	text, _ := scrape(t, m, "")
	parser := expfmt.NewTextParser(model.LegacyValidation)
	all, err := parser.TextToMetricFamilies(strings.NewReader(text))
	require.NoError(t, err)
	return all
}

// allFamilies returns every metric that the sidecar can expose.
func allFamilies(t *testing.T, cluster string) map[string]*dto.MetricFamily {
	m, _ := newMeter(t, func(o *Options) { o.ClusterName = cluster })
	count(m)
	trouble := troubleMeter(t, cluster)
	trouble.o.Risks = func(*pipeline.View, *diagnose.Checker) map[string]int { return nil }
	all := families(t, trouble)
	for _, series := range []LagSeries{nativeSeries(100), exporterSeries(100)} {
		streaming := threeBrokersMeter(t, kafka.NoNode, series, map[string]int{"a": 1})
		streaming.o.ClusterName = cluster
		labelGroups(streaming, map[string]string{"team": "a"})
		for name, family := range families(t, streaming) {
			if streamedLine.MatchString(name + "\n") {
				all[name] = family
			}
		}
	}
	maps.Copy(all, families(t, fillingMeter(t, cluster)))
	maps.Copy(all, families(t, silentMeter(t, cluster)))
	maps.Copy(all, families(t, idleMeter(t, cluster)))
	maps.Copy(all, families(t, m))
	return all
}

// idleMeter returns the meter of a sidecar whose worker has run out of memory.
func idleMeter(t *testing.T, cluster string) *Meter {
	m, err := NewMeter(Options{ClusterName: cluster, Worker: supervisor.State{
		Last: supervisor.Failure{Cause: supervisor.Memory, MemoryNeeded: 64 << 20}, Restarts: 3,
	}})
	require.NoError(t, err)
	return m
}

// A sidecar without a worker reports why, and nothing about Kafka.
func TestWorkerDown(t *testing.T) {
	text, _ := scrape(t, idleMeter(t, ""), "")
	about := slices.DeleteFunc(strings.Split(strings.TrimSpace(ours(text)), "\n"), func(line string) bool {
		return strings.Contains(line, "component=")
	})
	require.Equal(t, []string{
		"kraftside_ready 0", `kraftside_worker_down{cause="memory"} 1`,
		"kraftside_worker_memory_needed_bytes 6.7108864e+07", "kraftside_worker_restarts_total 3",
	}, about)
}

// ours keeps only kraftside's samples, dropping the process metrics that libraries add.
func ours(text string) string {
	var kept []string
	for line := range strings.Lines(text) {
		if strings.Contains(line, "kraftside_") && !strings.HasPrefix(line, "#") && !strings.HasPrefix(line, "kraftside_build_info") {
			kept = append(kept, line)
		}
	}
	return strings.Join(kept, "")
}

func TestSamples(t *testing.T) {
	m, _ := newMeter(t, nil)
	count(m)
	text, header := scrape(t, m, "")
	require.Contains(t, header.Get("Content-Type"), "text/plain")
	datadriven.RunTest(t, filepath.Join("testdata", "samples"), func(*testing.T, *datadriven.TestData) string { return ours(text) })
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(line, "kraftside_rebalance_open_seconds{") && !strings.HasPrefix(line, "kraftside_group_bumps{") {
			require.NotContains(t, line, "secret", "a label contains a group name")
		}
	}
	require.NotContains(t, text, "orders", "a label contains a topic name")
	require.NotContains(t, text, "otel_scope")
}

// An unreadable disk is reported like any other problem, so that alerts cover it.
func TestUnreadableDisk(t *testing.T) {
	m, _ := newMeter(t, func(o *Options) {
		view := *o.View()
		view.Metadata.Problem = &metadatalog.Problem{Kind: metadatalog.Unreadable}
		o.View = func() *pipeline.View { return &view }
	})
	text, _ := scrape(t, m, "")
	require.Contains(t, text, `kraftside_metadata_problem{kind="unreadable"} 1`)
	require.Contains(t, text, `kraftside_metadata_problem{kind="unreachable"} 0`)
}

func TestOpenMetrics(t *testing.T) {
	m, _ := newMeter(t, nil)
	text, header := scrape(t, m, "application/openmetrics-text;version=1.0.0,text/plain;q=0.5")
	require.Contains(t, header.Get("Content-Type"), "application/openmetrics-text")
	require.True(t, strings.HasSuffix(text, "# EOF\n"))
	require.Contains(t, text, "# TYPE kraftside_records counter\n", "a counter is missing its suffix")
}

// docs/metrics.md lists exactly the existing metrics, each with its name, type, labels and description. With -rewrite,
// the test regenerates those rows.
func TestDocument(t *testing.T) {
	var rows []string
	for name, family := range allFamilies(t, "") {
		if strings.HasPrefix(name, "kraftside_") {
			rows = append(rows, row(name, family)+"\n")
		}
	}
	streamed := []gauge{partitionLag, partitionTimeLag, partitionCommitted, omittedPairs, omittedPartitions, offsetsAge, groupInfo}
	require.Len(t, rows, len(observed)+len(counted)+len(timed)+len(streamed))
	slices.Sort(rows)
	file := filepath.Join("..", "docs", "metrics.md")
	page, err := os.ReadFile(file)
	require.NoError(t, err)
	table := regexp.MustCompile("(?m)(^\\| `kraftside_.*\n)+")
	require.Len(t, table.FindAll(page, -1), 1, "%s must have one table of metrics", file)
	want := table.ReplaceAllLiteralString(string(page), strings.Join(rows, ""))
	if flag.Lookup("rewrite").Value.String() == "true" {
		require.NoError(t, os.WriteFile(file, []byte(want), 0o644))
		return
	}
	require.Equal(t, want, string(page), "run go test ./telemetry -rewrite")
}

func row(name string, family *dto.MetricFamily) string {
	var labels []string
	for _, l := range family.Metric[0].Label {
		labels = append(labels, "`"+l.GetName()+"`")
	}
	return "| `" + name + "` | " + strings.ToLower(family.GetType().String()) + " | " + strings.Join(labels, " ") + " | " + family.GetHelp() + " |"
}

func TestNames(t *testing.T) {
	for name, family := range allFamilies(t, "") {
		if strings.HasPrefix(name, "kraftside_") {
			require.Equal(t, family.GetType() == dto.MetricType_COUNTER, strings.HasSuffix(name, "_total"), name)
		}
	}
}

// A sidecar that has read nothing yet still serves metrics, omitting those whose value is unknown.
func TestNothingKnown(t *testing.T) {
	c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	m, _ := newMeter(t, func(o *Options) {
		o.ClusterID = func() string { return "" }
		o.View, o.Stats, o.BrokerApplied, o.Store, o.Exporter, o.AdminConnections = c.View, c.Stats, nil, nil, nil, nil
	})
	all := families(t, m)
	for _, name := range []string{
		"kraftside_metadata_offset", "kraftside_metadata_high_watermark", "kraftside_metadata_lag_offsets",
		"kraftside_metadata_lag_seconds", "kraftside_metadata_broker_lag_offsets", "kraftside_store_bytes", "kraftside_store_persisting",
		"kraftside_otlp_pending", "kraftside_otlp_oldest_seconds", "kraftside_admin_connections",
	} {
		require.NotContains(t, all, name)
	}
	require.Contains(t, all, "kraftside_ready")
}

func TestClusterName(t *testing.T) {
	m, _ := newMeter(t, func(o *Options) { o.ClusterName = "prod-1" })
	for name, family := range families(t, m) {
		for _, metric := range family.Metric {
			var cluster string
			for _, l := range metric.Label {
				if l.GetName() == "kafka_cluster" {
					cluster = l.GetValue()
				}
			}
			require.Equal(t, "prod-1", cluster, name)
		}
	}
}

// The number of series is independent of the number of groups, except for up to 50 groups that rebalance too slowly or
// too often.
func TestSeriesAreBounded(t *testing.T) {
	m, c := newMeter(t, nil)
	before := series(t, m)
	for _, id := range []string{"b", "d", "f", "h"} {
		c.Groups(0, `5 {"groupId":"`+id+`","memberId":"m"} {"subscribedTopicNames":["`+id+`"]}`)
	}
	require.Equal(t, before, series(t, m))
	for n := range 2 * maxGroups {
		const even = "bdfhjlnprtvxz" // names made of these letters map to partition 0 of 2
		id := string([]byte{even[n/len(even)], even[n%len(even)]})
		c.Groups(0, `5 {"groupId":"`+id+`","memberId":"m"} {"subscribedTopicNames":["orders"]}`)
		for epoch := range 5 + n%2 {
			c.Groups(0, fmt.Sprintf(`3 {"groupId":"%s"} {"epoch":%d}`, id, epoch+1))
		}
	}
	c.Wait(time.Minute)
	all := families(t, m)
	require.Len(t, all["kraftside_rebalance_open_seconds"].Metric, maxGroups)
	require.Len(t, all["kraftside_group_bumps"].Metric, maxGroups)
	require.Equal(t, before-3+2*maxGroups, series(t, m),
		"both metrics already had a sample, and the last takeover was recent")
	for _, metric := range all["kraftside_group_bumps"].Metric {
		require.GreaterOrEqual(t, metric.GetGauge().GetValue(), 6.0, "the groups with the most bumps were omitted")
	}
}

// series returns the number of series, except those about findings. They exist only while a group has a finding, and
// TestFindingsAreCounted checks their bounds.
func series(t *testing.T, m *Meter) (n int) {
	text, _ := scrape(t, m, "")
	return strings.Count(ours(text), "\n") - strings.Count(ours(text), "\nkraftside_findings{") - strings.Count(ours(text), "\nkraftside_group_finding{")
}

// Groups with the same finding share one series, and only some of them are named.
func TestFindingsAreCounted(t *testing.T) {
	m, c := newMeter(t, nil)
	for n := range 80 {
		id := strings.Repeat("b", n+1)
		c.Groups(0, `5 {"groupId":"`+id+`","memberId":"m"} {"subscribedTopicNames":["no-such-topic"]}`)
	}
	text, _ := scrape(t, m, "")
	require.Regexp(t, `\nkraftside_findings\{.*kind="topicMissing",severity="critical"\} 80\n`, text)
	require.Equal(t, 1+maxGroups, strings.Count(text, `kind="topicMissing"`))
}

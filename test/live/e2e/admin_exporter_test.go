//go:build e2e && unix

package e2e

import (
	"context"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

var kafkaExporter = flag.String("kafka-exporter", "", "path of the kafka_exporter binary; if set, TestAdminClients also compares its series")

// knownLag is a series that adminStage.populate causes.
const knownLag = `kafka_consumergroup_lag{consumergroup="classic",partition="0",topic="orders"} 13`

// compareExporter compares the series that kafka_exporter reports for the real cluster with those it reports for the
// endpoint at address.
func (s *adminStage) compareExporter(t *testing.T, address string) {
	if *kafkaExporter == "" {
		return
	}
	want := scrapeExporter(t, s.Bootstrap()[0])
	require.Contains(t, want, knownLag)
	assert.Equal(t, want, scrapeExporter(t, address))
	t.Logf("kafka_exporter: %d series compared", len(want))
}

// compareSeries checks that the sidecars of all brokers together export the same series as one sidecar for the whole
// cluster, each exactly once, and that those are kafka_exporter's series.
func (s *adminStage) compareSeries(t *testing.T) {
	enable := func(c *config.Config) { c.Lag.Metrics.Partitions = config.PartitionsKafkaExporter }
	whole := s.sidecar("series", t.TempDir(), enable)
	defer whole.end(t)
	eventually(t, "the HTTP server is listening", whole.listens)
	if *kafkaExporter != "" {
		want := withKnownDifferences(t, scrapeExporter(t, s.Bootstrap()[0]))
		awaitSeries(t, func() []string { return want }, whole)
		t.Logf("kafka_exporter: %d series equal kraftside's", len(want))
	}
	for _, source := range []config.LagSource{config.LagKafka, config.LagDir} {
		locals := slices.Collect(maps.Values(s.locals(t, func(id int32, c *config.Config) {
			enable(c)
			c.Lag.Source, c.Offsets.Dirs = source, []string{s.LogDir(id)}
		})))
		awaitSeries(t, func() []string { return seriesOf(t, whole) }, locals...)
		for _, b := range locals {
			b.end(t)
		}
	}
}

// changing matches the series that change while the cluster is idle.
var changing = regexp.MustCompile(`^kafka_topic_partition_current_offset\{.*topic="__`)

// seriesOf returns the kafka_* series of all the sidecars, sorted.
func seriesOf(t *testing.T, sidecars ...*inProcess) (series []string) {
	for _, b := range sidecars {
		series = append(series, kafkaSeries(t, b.Address())...)
	}
	slices.Sort(series)
	return slices.DeleteFunc(series, changing.MatchString)
}

func awaitSeries(t *testing.T, expected func() []string, sidecars ...*inProcess) {
	eventually(t, "the sidecars export the expected series", func() error {
		want, got := expected(), seriesOf(t, sidecars...)
		if slices.Equal(want, got) && slices.Contains(got, knownLag) {
			return nil
		}
		without := func(a, b []string) []string {
			return slices.DeleteFunc(slices.Clone(a), func(s string) bool { return slices.Contains(b, s) })
		}
		return fmt.Errorf("%d series instead of %d; missing %q, unexpected %q", len(got), len(want), without(want, got), without(got, want))
	})
}

// withKnownDifferences applies the differences that docs/lag.md lists to kafka_exporter's series.
func withKnownDifferences(t *testing.T, series []string) (want []string) {
	partition, uncommitted := regexp.MustCompile(`partition="\d+",`), make(map[string]int)
	for _, line := range series {
		if labels, ok := strings.CutPrefix(line, "kafka_consumergroup_current_offset{"); ok && strings.HasSuffix(line, " -1") {
			uncommitted["kafka_consumergroup_current_offset_sum{"+strings.TrimSuffix(partition.ReplaceAllString(labels, ""), " -1")]++
		}
	}
	members := map[string]int{"consumer": 2, "expression": 1, "share": 1, "streams": 1}
	for _, line := range series {
		name, text, _ := strings.Cut(line, " ")
		if text == "-1" || strings.HasPrefix(name, "kafka_exporter_") || changing.MatchString(name) {
			continue
		}
		value, err := strconv.Atoi(text)
		require.NoError(t, err, line)
		if group, ok := strings.CutPrefix(name, `kafka_consumergroup_members{consumergroup="`); ok {
			value += members[strings.TrimSuffix(group, `"}`)]
		}
		want = append(want, fmt.Sprint(name, " ", max(value+uncommitted[name], 0)))
	}
	slices.Sort(want)
	return want
}

// scrapeExporter returns the kafka_* series, sorted and without addresses.
func scrapeExporter(t *testing.T, address string) (series []string) {
	free, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	listen := fmt.Sprintf("127.0.0.1:%d", free[0])
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	cmd := exec.CommandContext(ctx, *kafkaExporter, "--kafka.server", address, "--web.listen-address", listen)
	jvm.DieWithParent(cmd)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // it was killed
	// kafka_exporter often drops the last series that it collects, even against real brokers. The order is random, so
	// merge several scrapes.
	for range 20 {
		series = append(series, kafkaSeries(t, listen)...)
	}
	slices.Sort(series)
	return slices.Compact(series)
}

func kafkaSeries(t *testing.T, listen string) (series []string) {
	var resp *http.Response
	eventually(t, "the metrics endpoint is listening", func() (err error) {
		resp, err = http.Get("http://" + listen + "/metrics")
		return err
	})
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, resp.StatusCode, "%.500s", body)
	for line := range strings.SplitSeq(string(body), "\n") {
		if strings.HasPrefix(line, "kafka_") {
			series = append(series, hostPort.ReplaceAllString(line, "HOST"))
		}
	}
	return series
}

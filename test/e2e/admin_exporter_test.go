//go:build e2e && unix

package e2e

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/jvm"
	"github.com/kraftside/kraftside/test/realkafka"
)

var kafkaExporter = flag.String("kafka-exporter", "", "path of the kafka_exporter binary; if set, TestAdminClients also compares its series")

// compareExporter compares the series that kafka_exporter reports for the real cluster with those it reports for the
// endpoint at address.
func (s *adminStage) compareExporter(t *testing.T, address string) {
	if *kafkaExporter == "" {
		return
	}
	want := scrapeExporter(t, s.Bootstrap()[0])
	require.Contains(t, want, `kafka_consumergroup_lag{consumergroup="classic",partition="0",topic="orders"} 13`)
	assert.Equal(t, want, scrapeExporter(t, address))
	t.Logf("kafka_exporter: %d series compared", len(want))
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
	eventually(t, "kafka_exporter is listening", func() (err error) {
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

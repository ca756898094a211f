//go:build e2e && unix

package command

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestClusterDown kills and restarts a real Kafka cluster while sidecars with every combination of sources are
// following it.
func TestClusterDown(t *testing.T) {
	cluster := realkafka.Start(t, realkafka.Config{Controllers: 1, Brokers: 1})
	_, err := cluster.Admin().CreateTopics(t.Context(), 1, 1, nil, "orders")
	require.NoError(t, err)
	join(t, cluster, kgo.ConsumerGroup("billing"), kgo.ServerSideBalancer(), kgo.Balancers(kgo.RangeBalancer()),
		kgo.ConsumeTopics("orders"))
	servers := make(map[string]string)
	for _, metadata := range []config.MetadataSource{config.SourceQuorum, config.SourceDir} {
		for _, offsets := range []config.OffsetsSource{config.OffsetsKafka, config.OffsetsDir} {
			servers[fmt.Sprintf("metadata from %s, offsets from %s", metadata, offsets)] = startWithSources(t, cluster,
				metadata, offsets)
		}
	}
	awaitStatus := func(code cli.Code, text string) {
		began := time.Now()
		for name, server := range servers {
			await.Until(t, fmt.Sprintf("status exits with %d (%s)", code, name), func() error {
				o := runLine("status --server " + server)
				if o.code != code || !strings.Contains(o.stdout, text) ||
					code == cli.Incomplete && strings.Contains(o.stdout, "no lag") {
					return fmt.Errorf("%+v", o)
				}
				t.Logf("%s, after %v:\n%s", name, time.Since(began).Round(time.Second), o.stdout)
				return nil
			})
		}
	}
	awaitStatus(cli.OK, "1 Stable\n")
	controller := cluster.ControllerIDs()[0]
	require.NoError(t, errors.Join(cluster.KillController(controller), cluster.KillBroker(1)))
	awaitStatus(cli.Incomplete, "1 Stable (last known)")
	require.NoError(t, cluster.StartController(controller))
	require.NoError(t, cluster.StartBroker(1))
	awaitStatus(cli.OK, "1 Stable\n")
}

func startWithSources(
	t *testing.T, cluster *realkafka.Cluster, metadata config.MetadataSource, offsets config.OffsetsSource,
) (url string) {
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	c := config.Default()
	c.Groups.Scope, c.Kafka.Bootstrap = config.ScopeAll, cluster.Bootstrap()
	c.Metadata.Source, c.Metadata.Controllers, c.Metadata.Dir = metadata, cluster.ControllerBootstrap(),
		cluster.LogDir(1)
	c.Offsets.Source, c.Offsets.Dirs = offsets, []string{cluster.LogDir(1)}
	c.HTTP.Listen, c.Admin.Listen = fmt.Sprintf("127.0.0.1:%d", ports[0]), ""
	runUntilCleanup(t, c)
	return "http://" + c.HTTP.Listen
}

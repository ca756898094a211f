package command

import (
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/cli"
)

// fakeHostedCluster returns the address of a cluster that hides __consumer_offsets. Its group billing has consumed one
// of the three messages in orders.
func fakeHostedCluster(t *testing.T) string {
	fake, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	require.NoError(t, err)
	t.Cleanup(fake.Close)
	client, err := kgo.NewClient(kgo.SeedBrokers(fake.ListenAddrs()...), kgo.DefaultProduceTopic("orders"))
	require.NoError(t, err)
	defer client.Close()
	require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord("a"), kgo.StringRecord("b"), kgo.StringRecord("c")).FirstErr())
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 1, -1)
	require.NoError(t, kadm.NewClient(client).CommitAllOffsets(t.Context(), "billing", offsets))
	return fake.ListenAddrs()[0]
}

func TestOneShot(t *testing.T) {
	address, store := fakeHostedCluster(t), filepath.Join(t.TempDir(), "store")
	t.Setenv("KRAFTSIDE_STORE_DIR", store)
	o := runArgs([]string{"groups", "billing", "--bootstrap-server", address, "-o", "json"})
	require.Zero(t, o.code, o.stderr)
	require.Contains(t, o.stdout, `"messages": 2`)
	require.Contains(t, o.stderr, "a single look cannot show lag trends, past rebalances")
	_, err := os.Stat(store)
	require.ErrorIs(t, err, os.ErrNotExist, "the settings of a sidecar on the same host are ignored")

	o = runArgs([]string{"config", "check", "--connect", "--bootstrap-server", address})
	require.Zero(t, o.code, o.stderr)
	require.Contains(t, o.stdout, "access level: polling")
	require.Contains(t, o.stdout, "the cluster has groups, but does not list the topic")

	o = runArgs([]string{"config", "check", "--connect", "--bootstrap-server", address, "--offsets.source", "kafka"})
	require.Equal(t, cli.Failed, o.code)
	require.Contains(t, o.stderr, "a configured source does not work: cannot read __consumer_offsets")
}

func TestOneShotErrors(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())
	closed := l.Addr().String()
	for _, args := range [][]string{{"status"}, {"config", "check", "--connect"}} {
		o := runArgs(append(args, "--bootstrap-server", closed))
		require.Equal(t, cli.Failed, o.code)
		require.Contains(t, o.stderr, "connect to "+closed)
	}
	require.Equal(t, cli.BadUsage, runArgs([]string{"status", "--command-config", "client.properties"}).code)
	require.Equal(t, cli.BadUsage, runArgs([]string{"status", "--bootstrap-server", closed, "--server", "http://127.0.0.1:1"}).code)
}

func TestOneShotReadsConnectStatusTopics(t *testing.T) {
	t.Setenv("KRAFTSIDE_CONNECT_STATUS_TOPICS", "connect-status")
	c, err := (&oneShotFlags{bootstrap: []string{"127.0.0.1:1"}}).config()
	require.NoError(t, err)
	require.Equal(t, []string{"connect-status"}, c.Connect.StatusTopics)
}

//go:build e2e && linux

package access

import (
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sys/unix"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

// TestSignals compares the producers of a topic, and the signals of a broker with a connection leak, with what the test has done.
func TestSignals(t *testing.T) {
	w := &world{Cluster: testbed.Start(t, realkafka.Config{
		Controllers: 1, Brokers: 2,
		Properties: map[string]string{
			"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users":           "User:ANONYMOUS",
			"max.connections":       "5000",
		},
	})}
	sidecars := w.StartSidecars(t, t.TempDir(), func(id int32, s *testbed.Sidecar) {
		s.Flags = append(s.Flags, "--metadata.dir", w.MetadataDir(id), "--offsets.dirs", w.LogDir(id))
	})
	t.Run("producers", func(t *testing.T) { checkProducers(t, w, sidecars[1]) })
	t.Run("leak", func(t *testing.T) { checkConnectionLeak(t, w, sidecars[1], 2) })
}

// writeBatches writes 10 batches of 5 messages to a partition of orders.
func writeBatches(t *testing.T, w *world, partition int32, options ...kgo.Opt) {
	options = append(options, kgo.SeedBrokers(w.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ManualFlushing())
	client, err := kgo.NewClient(options...)
	require.NoError(t, err)
	defer client.Close()
	isTransactional := client.OptValues(kgo.TransactionalID)[1] == true
	for range 10 {
		if isTransactional {
			require.NoError(t, client.BeginTransaction())
		}
		for range 5 {
			record := &kgo.Record{Topic: "orders", Partition: partition, Value: make([]byte, 1000)}
			client.Produce(t.Context(), record, func(_ *kgo.Record, err error) { assert.NoError(t, err) })
		}
		require.NoError(t, client.Flush(await.Context(t)))
		if isTransactional {
			require.NoError(t, client.EndTransaction(await.Context(t), kgo.TryCommit))
		}
	}
}

func checkProducers(t *testing.T, w *world, beside *testbed.Sidecar) {
	w.createTopic(t, "orders", 2)
	w.Grant(t, testbed.Allow("checkout", kadm.OpWrite).Topics("orders"))
	w.Grant(t, testbed.Allow("billing", kadm.OpRead).Topics("orders"))
	writeBatches(t, w, 0, kgo.ProducerBatchCompression(kgo.Lz4Compression()))
	writeBatches(t, w, 0, kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableIdempotentWrite())
	writeBatches(t, w, 1, kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.TransactionalID("checkout-7"))

	all := []string{
		"may write User:checkout, and super users", "at least 2 producer IDs, and writes without idempotence", "transactional checkout-7",
		"5 messages on average", "lz4 (10 batches), none (10 batches), zstd (10 batches)", "30 batches in 2 partitions",
	}
	awaitOutput(t, withDirs, func() (string, error) { return beside.Text(t, "topics", "orders") }, all...)
	polling := []string{"--bootstrap-server", w.Bootstrap()[0], "--metadata.source=poll", "--offsets.source=poll"}
	query := func(flags ...string) func() (string, error) {
		s := startSidecar(t, slices.Concat(polling, flags)...)
		return func() (string, error) { return s.Text(t, "topics", "orders") }
	}
	assert.NotContains(t, awaitOutput(t, withFetch, query("--lag.fetch-batch-headers"), all[1:]...), "may write")
	assert.NotContains(t, awaitOutput(t, withPollsOnly, query(), "Unknown or partial producers: reading batch headers needs"), "producer ID")
}

// checkConnectionLeak queries another broker's sidecar, which learns the signals from its peer.
func checkConnectionLeak(t *testing.T, w *world, peer *testbed.Sidecar, broker int32) {
	const limit, leaker = 1024, "127.0.0.77"
	explain := func(flags ...string) func() (string, error) {
		return func() (string, error) {
			return peer.Text(t, append([]string{"explain", "--broker", fmt.Sprint(broker)}, flags...)...)
		}
	}
	openFiles := func() int {
		entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", w.PID(broker)))
		require.NoError(t, err)
		return len(entries)
	}
	require.NoError(t, unix.Prlimit(w.PID(broker), unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: limit, Max: limit}, nil))
	awaitOutput(t, "before", explain("-o", "wide"), "NO PROBLEM SEEN", "of 1024", "of 5000", "inbound packets")

	var leaked []net.Conn
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(leaker)}}
	for range 990 - openFiles() {
		conn, err := dialer.Dial("tcp", w.Address(broker))
		require.NoError(t, err)
		defer conn.Close()
		leaked = append(leaked, conn)
	}
	out := awaitOutput(t, "during", explain(), "CRITICAL", "open files, and its limit is 1024", fmt.Sprint(leaker, " holds ", len(leaked), " connections"))
	assert.Contains(t, strings.Join(strings.Fields(out), " "), "High connections")
	awaitOutput(t, "wide", explain("-o", "wide"), fmt.Sprint(len(leaked), " from ", leaker))
	d, err := testbed.Query[api.SubjectDiagnosis](peer, fmt.Sprint("/v1/diagnosis?broker=", broker))
	require.NoError(t, err)
	i := slices.IndexFunc(d.Signals, func(s api.Signal) bool { return s.Kind == "openFiles" })
	assert.InDelta(t, openFiles(), d.Signals[i].Value, 10)

	for _, conn := range leaked {
		conn.Close()
	}
	awaitOutput(t, "after", explain(), "is registered and not fenced")
}

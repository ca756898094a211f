//go:build e2e && unix

package access

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/facts/storm"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
)

// These are the observers of TestStorms.
const (
	withDirs      = "sidecar with log directories"
	standalone    = "standalone with the metadata log"
	withFetch     = "standalone with lag.fetch-batch-headers"
	withPollsOnly = "polling"
)

const healthy = "NO PROBLEM SEEN All brokers are up"

// TestStorms runs applications that create a producer per message, and then a loop that creates topics. It waits for both warnings to end.
func TestStorms(t *testing.T) {
	w := &world{Cluster: testbed.Start(t, realkafka.Config{
		Controllers: 1, Brokers: 1, JavaOptions: []string{"-Xmx512m"},
		Properties: map[string]string{
			"metadata.log.max.record.bytes.between.snapshots": "20971520", // Kafka's default
			"broker.session.timeout.ms":                       "30000",
			"log.index.size.max.bytes":                        "1048576",
			"authorizer.class.name":                           "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users":                                     "User:ANONYMOUS",
		},
	})}
	for _, topic := range []string{"clicks", "clicks-java", "clicks-librdkafka", "orders"} {
		w.createTopic(t, topic, 1)
	}
	bootstrap, logDir := w.Bootstrap()[0], w.LogDir(1)
	quorum := []string{"--bootstrap-server", bootstrap, "--bootstrap-controller", w.ControllerBootstrap()[0]}
	arguments := map[string][]string{
		withDirs:      {"--kafka.bootstrap", bootstrap, "--metadata.dir", w.MetadataDir(1), "--offsets.dirs", logDir},
		standalone:    quorum,
		withFetch:     append(slices.Clone(quorum), "--lag.fetch-batch-headers"),
		withPollsOnly: {"--bootstrap-server", bootstrap, "--metadata.source=poll", "--offsets.source=poll"},
	}
	observers := make(map[string]*sidecar)
	for name := range arguments {
		arguments[name] = append(arguments[name], "--store.dir", t.TempDir())
		observers[name] = startSidecar(t, arguments[name]...)
	}
	shows := func(name string, texts ...string) string {
		return awaitOutput(t, name, func() (string, error) { return observers[name].clusterReport(t) }, texts...)
	}
	for name := range observers {
		shows(name, healthy)
	}

	producers, stop := startProducerStorm(t, bootstrap)
	for began := time.Now(); producers.Load() < 56_000 || time.Since(began) < 90*time.Second; <-time.After(time.Second) {
		require.Less(t, time.Since(began), 15*time.Minute, "only %d producers", producers.Load())
	}
	for _, name := range []string{withDirs, withFetch} {
		assert.NotContains(t, shows(name, "new producer IDs", "Short-lived producers write to", " clicks"), "orders")
	}
	shows(standalone, "new producer IDs", "The topic is not known")
	assert.NotContains(t, shows(withPollsOnly, healthy), "producer ID")
	offline := func() (string, error) {
		out, _, err := testbed.Answer(t, "explain", "--cluster", "-o", "wide", "--metadata-dir", logDir)
		return out, err
	}
	assert.NotContains(t, awaitOutput(t, "offline", offline, "new producer IDs", "Short-lived producers write to"), "orders")
	stop()
	ends, err := w.Admin().ListEndOffsets(t.Context(), "clicks", "clicks-java", "clicks-librdkafka")
	require.NoError(t, err)
	ends.Each(func(o kadm.ListedOffset) {
		t.Logf("%d producers wrote to %s", o.Offset, o.Topic)
		assert.Positive(t, o.Offset, o.Topic)
	})
	observers[standalone].Stop(t)
	observers[standalone] = startSidecar(t, arguments[standalone]...)
	shows(standalone, "new producer IDs")

	acl := testbed.Allow("checkout", kadm.OpWrite).Topics("orders")
	w.Grant(t, acl)
	w.Revoke(t, acl)
	for range 1500 {
		var id [16]byte
		_, _ = rand.Read(id[:]) // never fails
		w.createTopic(t, fmt.Sprintf("tmp-%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:]), 1)
		<-time.After(40 * time.Millisecond)
	}
	for name, s := range observers {
		texts := []string{"new topics", "mostly to tmp-<uuid>"}
		if name != withPollsOnly {
			texts = append(texts, "User:checkout")
		}
		awaitOutput(t, name, func() (string, error) { return s.Text(t, "status") }, texts...)
		awaitOutput(t, name, func() (string, error) { return s.Text(t, "explain", "--cluster", "-o", "wide") }, "named tmp-<uuid>")
	}
	awaitOutput(t, "offline", offline, "named tmp-<uuid>")

	<-time.After(storm.QuietPeriod * time.Millisecond)
	for name := range observers {
		assert.NotContains(t, shows(name, healthy), "WARNING")
	}
}

func (s *sidecar) clusterReport(t *testing.T) (string, error) {
	return s.Text(t, "explain", "--cluster")
}

// awaitOutput logs and returns the first output that has all the texts, ignoring line breaks.
func awaitOutput(t *testing.T, name string, run func() (string, error), texts ...string) (out string) {
	await.Until(t, name, func() (err error) {
		out, err = run()
		for _, text := range texts {
			if err == nil && !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
				err = fmt.Errorf("%q is missing from:\n%s", text, out)
				<-time.After(time.Second) // each attempt starts a process
			}
		}
		return err
	})
	t.Logf("%s:\n%s", name, out)
	return out
}

const shortLivedLibrdkafka = `
import sys, threading
from confluent_kafka import Producer
def loop():
    while True:
        producer = Producer({"bootstrap.servers": sys.argv[1], "enable.idempotence": True})
        producer.produce("clicks-librdkafka", b"click")
        producer.flush()
for _ in range(8):
    threading.Thread(target=loop).start()
`

// startProducerStorm creates a producer per message with three libraries, while one long-lived producer writes to orders. It counts the
// franz-go producers, which supply most of the IDs because they are the cheapest.
func startProducerStorm(t *testing.T, bootstrap string) (producers *atomic.Int64, stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	java, err := jvm.Command(ctx, jvm.Newest, "ShortLivedProducers", []string{"-Xmx128m", "-XX:TieredStopAtLevel=1"}, bootstrap, "clicks-java")
	require.NoError(t, err)
	packages, err := realkafka.Librdkafka(ctx)
	require.NoError(t, err)
	python := exec.CommandContext(ctx, "python3", "-c", shortLivedLibrdkafka, bootstrap)
	python.Env = append(os.Environ(), "PYTHONPATH="+packages)
	jvm.DieWithParent(python)
	for _, cmd := range []*exec.Cmd{java, python} {
		require.NoError(t, cmd.Start())
		running.Go(func() { _ = cmd.Wait() }) // it is killed
	}
	connect := func(topic string) *kgo.Client {
		client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.DefaultProduceTopic(topic), kgo.ProducerLinger(0),
			kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableClientMetrics())
		assert.NoError(t, err)
		return client
	}
	running.Go(func() {
		client := connect("orders")
		defer client.Close()
		for client.ProduceSync(ctx, kgo.StringRecord("order")).FirstErr() == nil {
			<-time.After(50 * time.Millisecond)
		}
	})
	producers = new(atomic.Int64)
	for range 8 {
		running.Go(func() {
			for ctx.Err() == nil {
				client := connect("clicks")
				if client.ProduceSync(ctx, kgo.StringRecord("click")).FirstErr() == nil {
					producers.Add(1)
				}
				client.Close()
			}
		})
	}
	return producers, stop
}

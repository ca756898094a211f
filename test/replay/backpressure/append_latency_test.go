//go:build e2e && unix

package backpressure

import (
	"flag"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/proxy"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

var otherBinary = flag.String("compare", "", "another kraftside `binary` to measure in TestManyProducers")

const (
	topic       = "orders"
	producerIDs = 200_000
	// measuredFor is the length of each measurement, and appendInterval the time between its writes.
	measuredFor    = 75 * time.Second
	appendInterval = 5 * time.Millisecond
	slowAppend     = 20 * time.Millisecond
)

// TestManyProducers watches a stalled group on a partition with many producer IDs, through a proxy that delays
// DescribeProducers. It prints the latency of the partition's writes.
func TestManyProducers(t *testing.T) {
	binary := kraftsidebin.Path(t)
	cluster := realkafka.Start(t, realkafka.Config{Controllers: 1, Brokers: 1, JavaOptions: realkafka.AsDeployed("2g")})
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...), kgo.DefaultProduceTopic(topic), kgo.ProducerLinger(0))
	require.NoError(t, err)
	defer client.Close()
	_, err = cluster.Admin().CreateTopic(await.Context(t), 1, 1, nil, topic)
	require.NoError(t, err)
	require.NoError(t, client.ProduceSync(await.Context(t), kgo.StringRecord("first")).FirstErr())
	addProducers(t, client, cluster.BrokerIDs()[0])
	stallGroup(t, cluster, client)

	measureAppends(t, client, "no sidecar")
	if *otherBinary != "" {
		t.Run("other", func(t *testing.T) { watch(t, cluster, client, *otherBinary) })
	}
	t.Run("current", func(t *testing.T) { require.EqualValues(t, 1, watch(t, cluster, client, binary)) })
}

// addProducers writes one message for each of many producer IDs. A broker accepts an unknown ID with the sequence number 0.
func addProducers(t *testing.T, client *kgo.Client, broker int32) {
	topics, err := kadm.NewClient(client).ListTopics(await.Context(t), topic)
	require.NoError(t, err)
	var writes errgroup.Group
	writes.SetLimit(64)
	for id := range int64(producerIDs) {
		now := time.Now().UnixMilli()
		header := recordbatch.Header{BaseTimestamp: now, MaxTimestamp: now, ProducerID: 1_000_000 + id}
		batch, err := recordbatch.Append(nil, header, []recordbatch.Record{{Timestamp: now, Value: []byte("order")}})
		require.NoError(t, err)
		req := kmsg.NewPtrProduceRequest()
		req.Acks = -1
		req.Topics = []kmsg.ProduceRequestTopic{{
			Topic: topic, TopicID: topics[topic].ID, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}},
		}}
		writes.Go(func() error {
			resp, err := req.RequestWith(t.Context(), client.Broker(int(broker)))
			if err != nil {
				return err
			}
			return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
		})
	}
	require.NoError(t, writes.Wait())
}

// stallGroup commits the first offset for a group without members, in a cluster that uses transactions.
func stallGroup(t *testing.T, cluster *realkafka.Cluster, client *kgo.Client) {
	await.Until(t, "the transaction coordinator", func() error {
		req := kmsg.NewPtrInitProducerIDRequest()
		req.TransactionalID, req.TransactionTimeoutMillis = new("payments"), 60_000
		resp, err := req.RequestWith(t.Context(), client)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.ErrorCode)
	})
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, 0, -1)
	await.Until(t, "the commit", func() error { return cluster.Admin().CommitAllOffsets(t.Context(), "billing", offsets) })
}

// watch measures the writes while a sidecar runs, and returns the number of its DescribeProducers requests.
func watch(t *testing.T, cluster *realkafka.Cluster, client *kgo.Client, binary string) int64 {
	var described atomic.Int64
	address := proxy.New(t).Kafka(cluster.Bootstrap()[0], func(req kmsg.Request) {
		if kmsg.Key(req.Key()) == kmsg.DescribeProducers {
			described.Add(1)
			<-time.After(faults["late"].Delay)
		}
	})
	launch.ForTest(t, launch.Sidecar(binary, "--kafka.bootstrap", address, "--metadata.source=poll", "--lag.source=kafka",
		"--store.dir", t.TempDir(), "--http.listen=127.0.0.1:0", "--admin.listen="))
	measureAppends(t, client, binary)
	t.Logf("%d DescribeProducers requests", described.Load())
	return described.Load()
}

func measureAppends(t *testing.T, client *kgo.Client, name string) {
	var latencies []time.Duration
	for began := time.Now(); time.Since(began) < measuredFor; <-time.After(appendInterval) {
		sent := time.Now()
		require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord("order")).FirstErr())
		latencies = append(latencies, time.Since(sent))
	}
	slices.Sort(latencies)
	n := len(latencies)
	fast, _ := slices.BinarySearch(latencies, slowAppend)
	t.Logf("%s: %d writes; median %v, 99.9th percentile %v, slowest %v; %d took over %v",
		name, n, latencies[n/2], latencies[n*999/1000], latencies[n-1], n-fast, slowAppend)
}
